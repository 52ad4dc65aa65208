/**
 * Table walks (P22): read the rows of a table for a schema change in a transaction. Its locks keep other sessions from
 * changing them, so a walk reads the newest state at every isolation level, and needs no single snapshot.
 */

import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import { type ByteString, copyToKeep } from '../../lib/bytes.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import {
  kindAt,
  kinds,
  type StorageKeyRange,
  TableKeyspace,
  tableRange,
} from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { VisitBorrowedRow } from '../../storage/lsm/types.ts'
import type { FailedOutcome } from '../host.ts'
import { metered } from '../reads/query-task.ts'
import { RangeScan } from '../reads/range-scan.ts'
import type { SqlReads } from '../reads/reads.ts'
import type { TransactionCall } from '../transactions/in-transaction.ts'
import { withWriteSet } from '../transactions/merged-state.ts'
import type { WriteDeps } from '../writes/statement-part.ts'

/** One step of a schema change. It reports null on success. */
export type DdlStep = (done: (failure: FailedOutcome | null) => void) => void

export interface DdlRun extends Pick<WriteDeps, 'host' | 'reads'> {
  readonly call: TransactionCall
}

export interface WalkedRow {
  readonly storageKey: ByteString
  readonly bytes: Buffer
}

const BATCH_ROWS = 1_000
const BATCH_BYTES = 2 * 1024 * 1024

/** In a table with owners, the range has other records too. */
export function rowRangeOf(table: TableDefinition): StorageKeyRange {
  return isOwned(table) ? tableRange(table.id) : TableKeyspace.of(table, '').range(kinds.row)
}

export class TableWalk {
  readonly #reads: SqlReads
  readonly #call: TransactionCall
  readonly #table: TableDefinition
  readonly #writeSet: WriteSet
  #range: StorageKeyRange

  /** `writeSet` takes precedence over the committed rows. */
  constructor({ reads, call }: DdlRun, table: TableDefinition, writeSet = call.transaction.state.writeSet) {
    this.#reads = reads
    this.#call = call
    this.#table = table
    this.#writeSet = writeSet
    this.#range = rowRangeOf(table)
  }

  /** Visits each row once, in time slices. `visit` may throw SqlFailure, and `row` is reused. */
  eachRow(context: StatementContext, visit: (row: StoredRow) => void): DdlStep {
    const row = new StoredRow(context.meter)
    return this.#read(context, (record) => {
      context.beginRow?.()
      visit(row.read(this.#table, record))
      return true
    })
  }

  /** Runs a step for each batch of rows, up to the first failure. */
  eachBatch(stepFor: (rows: readonly WalkedRow[]) => DdlStep): DdlStep {
    const next: DdlStep = (done) => {
      const rows: WalkedRow[] = []
      let size = 0
      const isFull = (): boolean => rows.length >= BATCH_ROWS || size >= BATCH_BYTES
      this.#read(null, ({ key, bytes, start, end }) => {
        rows.push({ storageKey: key, bytes: copyToKeep(bytes, start, end) })
        size += end - start
        return !isFull()
      })((failure) => {
        if (failure !== null || rows.length === 0) return done(failure)
        stepFor(rows)((failure) => (failure === null && isFull() ? next(done) : done(failure)))
      })
    }
    return next
  }

  /** Continues after the last row that was visited, also if the snapshot is evicted. */
  #read(context: StatementContext | null, visit: VisitBorrowedRow): DdlStep {
    const visitRecord: VisitBorrowedRow = (record) => {
      this.#range = { from: `${record.key}\0`, to: this.#range.to }
      return kindAt(record.key) !== kinds.row || visit(record)
    }
    return (done) =>
      this.#reads.pinned(
        { ...this.#call, transaction: null },
        null,
        (stored, ready) => {
          const state = withWriteSet(stored, this.#writeSet)
          const scan = new RangeScan(state, [{ ...this.#range, reverse: false }], visitRecord, ready)
          return context === null ? scan : metered(scan, context)
        },
        (outcome) => done(outcome.kind === 'error' ? outcome : null),
      )
  }
}
