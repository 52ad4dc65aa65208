/** BackfillWork: what a scan of existing rows needs from the job or the transaction that it works for (Q22). */

import type { BackfillProgress } from '../../api/backfill-scan.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { kindAt, kinds, rowRangeOf } from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { BorrowedRow } from '../../storage/lsm/types.ts'
import { GatewayContext } from '../gateway-context.ts'
import { unlessFailed } from '../runtime/outcome.ts'
import { ResumableScan, type StepReader } from '../scans/resumable-scan.ts'

/** A snapshot serves at most this many rows. */
const PART_ROWS = 200_000

export interface BackfillWork extends StepReader {
  readonly table: TableDefinition
  /**
   * Processes the current versions of the rows with these storage keys, as replicas do. It throws if one violates the
   * change, so every error has that one source.
   */
  confirm(keys: readonly ByteString[]): Pauses
  report(progress: BackfillProgress): void
}

/** Returns false for a row that it cannot settle. It may also throw SqlFailure for that. */
export type ExamineRow = (row: StoredRow, record: BorrowedRow) => boolean

/** A scan that settles the ordinary rows on this node, and has the others confirmed. */
export class RowExaminer {
  readonly scan: ResumableScan
  /** The user is the one that constraints see at apply. */
  readonly context: GatewayContext
  readonly #work: BackfillWork
  #rows = 0
  /** The first doubtful row is probably a violation, and is confirmed at once. If they pass, more go together. */
  #mostDoubtful = 1

  constructor(work: BackfillWork) {
    this.#work = work
    this.scan = new ResumableScan(work, rowRangeOf(work.table))
    this.context = new GatewayContext(work.host, 'root')
  }

  /** Reads the next part, which ends early once `isFull` holds. */
  *part(examine: ExamineRow, isFull: () => boolean = () => false): Pauses {
    const { table, host } = this.#work
    const { context } = this
    const row = new StoredRow(context.meter)
    const hasOtherRecords = isOwned(table)
    const doubtful: ByteString[] = []
    const end = this.#rows + PART_ROWS
    let current: BorrowedRow
    const attempt = (): boolean => examine(row.read(table, current), current)
    yield* this.scan.read(context, (record) => {
      if (hasOtherRecords && kindAt(record.key) !== kinds.row) return true
      current = record
      context.beginRow()
      // Replicas must be able to process every row, and only they know the exact cost.
      if (unlessFailed(attempt) !== true || context.meter.cost > limits.commandCost / 2)
        doubtful.push(record.key)
      return ++this.#rows < end && doubtful.length < this.#mostDoubtful && !isFull()
    })
    const total = Math.max(this.#rows, host.group.state.tables.rowsOf(table.id))
    this.#work.report({ phase: 'scanning', done: this.#rows, total })
    if (doubtful.length === 0) return
    yield* this.#work.confirm(doubtful)
    this.#mostDoubtful = Math.min(2 * this.#mostDoubtful, limits.sqlBackfillRows)
  }
}
