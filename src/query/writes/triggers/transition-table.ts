/** TransitionTable (F40): the old or the new versions of the rows that one statement has changed in one table. */

import { limits } from '../../../protocol/limits.ts'
import { sizeOfValues } from '../../../sql/executor/pipeline/retained-values.ts'
import { detached } from '../../../sql/expression/compile.ts'
import { NO_PAUSE, type Pauses } from '../../../sql/expression/pauses.ts'
import type { TransitionRows } from '../../../sql/expression/routine-access.ts'
import type { TransactionCall } from '../../call.ts'
import type { QueryMemory } from '../../runtime/query-memory.ts'
import { SpilledList } from '../../transactions/spilled-list.ts'
import type { Transaction } from '../../transactions/transaction.ts'
import type { RowFields } from './event-triggers.ts'

/** The share of sqlWriteSetBytes above which the rows spill. */
const SPILL_SHARE = 1 / 16

export class TransitionTable implements TransitionRows {
  count = 0
  readonly #transaction: Transaction
  readonly #memory: QueryMemory
  readonly #spilled: SpilledList
  #newest: RowFields[] = []

  constructor({ transaction, options }: TransactionCall) {
    this.#transaction = transaction
    this.#memory = transaction.host.transactionMemory.open(options.principal, Number.POSITIVE_INFINITY)
    this.#spilled = new SpilledList(transaction)
  }

  get parts(): number {
    return this.#spilled.parts + 1
  }

  /** Throws SqlFailure. */
  add(row: RowFields): Pauses {
    this.#memory.take(sizeOfValues(row), 'A transition table')
    this.#newest.push(row.map(detached))
    this.count++
    const isDue = this.#transaction.mayUseLayer && this.#memory.bytes > SPILL_SHARE * limits.sqlWriteSetBytes
    return isDue ? this.#spill() : NO_PAUSE
  }

  *read(part: number): Pauses<readonly RowFields[]> {
    return part < this.#spilled.parts ? yield* this.#spilled.read(part) : this.#newest
  }

  close(): void {
    this.#newest = []
    this.#spilled.clear()
    this.#memory.release()
  }

  *#spill(): Pauses {
    for (const row of this.#newest) yield* this.#spilled.push(row)
    this.#newest = []
    this.#memory.release()
  }
}
