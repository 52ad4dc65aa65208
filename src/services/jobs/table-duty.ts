/**
 * What the leader does for SQL tables by itself: it completes their indexes, forgets deleted rows, and erases what
 * dropped users leave.
 */

import { TableFiller } from './index-backfill.ts'
import { Forgetter, type ForgetterOptions } from './tombstone-gc.ts'
import { Eraser } from './user-purge.ts'

export class TableDuty {
  readonly #duties: readonly { tick(nowMs: number): void }[]

  constructor(options: ForgetterOptions) {
    const leads = (): boolean => options.stampMs() !== null
    this.#duties = [new TableFiller({ ...options, leads }), new Forgetter(options), new Eraser(options)]
  }

  /** Called every 10 ms while something is under way. */
  tick(nowMs: number): void {
    for (const duty of this.#duties) duty.tick(nowMs)
  }
}
