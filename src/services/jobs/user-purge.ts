/**
 * The leader's loop that erases what dropped users leave: one command behind the other while somebody's time has come
 * (engine/accounts/erasure.ts).
 */

import type { ExecuteDone } from '../../api/execute.ts'
import { erasuresDue } from '../../engine/accounts/erasure.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { fromByteString } from '../../lib/bytes.ts'
import type { OwnCommand } from '../../replica/clients/pending.ts'
import type { Store } from '../../storage/store/types.ts'

/** Between two looks while nobody's has. */
const INTERVAL_MS = 1_000

export interface EraserOptions {
  readonly store: Pick<Store, 'fetchRange'>
  /** The leader's log clock, or null when this node does not lead. */
  readonly stampMs: () => number | null
  readonly submit: (command: OwnCommand, done: ExecuteDone) => void
}

export class Eraser {
  readonly #options: EraserOptions
  #isBusy = false
  #nextMs = 0

  constructor(options: EraserOptions) {
    this.#options = options
  }

  /** Called every 10 ms while something is under way. */
  tick(nowMs: number): void {
    if (this.#isBusy || nowMs < this.#nextMs) return
    const stampMs = this.#options.stampMs()
    if (stampMs === null) return
    const { from, to } = erasuresDue(stampMs)
    this.#isBusy = true
    this.#options.store.fetchRange(from, to, 1, (error, [entry]) => {
      if (error !== null || entry === undefined) return this.#rest(nowMs)
      const command = { code: internalCommands.eraseOwner.code, args: [fromByteString(entry.key)] }
      this.#options.submit(command, (result) => {
        if (result.error === null) this.#isBusy = false
        else this.#rest(nowMs)
      })
    })
  }

  #rest(nowMs: number): void {
    this.#isBusy = false
    this.#nextMs = nowMs + INTERVAL_MS
  }
}
