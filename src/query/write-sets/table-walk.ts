/**
 * Table walks (P22): read the rows of a table for a schema change in a transaction. Its locks keep other sessions from
 * changing them, so a walk reads the newest state at every isolation level, and needs no single snapshot.
 */

import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import { type ByteString, copyToKeep } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import {
  indexAt,
  kindAt,
  kinds,
  type StorageKeyRange,
  TableKeyspace,
  tableRange,
} from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import { isGinIndex } from '../../sql/schema/index-keys.ts'
import type { BorrowedRow, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import type { TransactionCall } from '../call.ts'
import { metered } from '../scans/query-task.ts'
import { RangeScan } from '../scans/range-scan.ts'
import type { SqlReads } from '../scans/reads.ts'
import { withWriteSet } from '../transactions/merged-state.ts'
import type { TransactionWork } from './work.ts'

export interface WalkedRow {
  readonly storageKey: ByteString
  readonly bytes: Buffer
}

export function walkedRow({ key, bytes, start, end }: BorrowedRow): WalkedRow {
  return { storageKey: key, bytes: copyToKeep(bytes, start, end) }
}

/** A batch is the work of one local run, which cannot pause. An index entry counts as ten values. */
const BATCH_ROWS = 1_000
const BATCH_VALUES = 40_000
const BATCH_BYTES = 2 * 1024 * 1024
/** A GIN index may have an entry for each byte. */
const GIN_BATCH_BYTES = 64 * 1024

export function batchLimitsOf({ columns, indexes }: TableDefinition): { rows: number; bytes: number } {
  const fitting = Math.ceil(BATCH_VALUES / (columns.length + 10 * indexes.length))
  return {
    rows: Math.min(BATCH_ROWS, limits.sqlChangedRows, fitting),
    bytes: indexes.some(isGinIndex) ? GIN_BATCH_BYTES : BATCH_BYTES,
  }
}

/** In a table with owners, the range has other records too. */
function rowRangeOf(table: TableDefinition): StorageKeyRange {
  return isOwned(table) ? tableRange(table.id) : TableKeyspace.of(table, '').range(kinds.row)
}

function entryRangeOf(table: TableDefinition, index: number): StorageKeyRange {
  const keyspace = TableKeyspace.of(table, '')
  return { from: keyspace.index(index), to: keyspace.index(index + 1) }
}

interface WalkOptions {
  /** It takes precedence over the committed rows. The default is that of the transaction when the walk is created. */
  readonly writeSet?: WriteSet
  /** The id of an index, whose entries the walk reads instead of the rows. */
  readonly index?: number
}

export class TableWalk {
  readonly #reads: SqlReads
  readonly #call: TransactionCall
  readonly #table: TableDefinition
  readonly #writeSet: WriteSet
  readonly #index: number | undefined
  #range: StorageKeyRange

  constructor(
    { reads, call }: TransactionWork,
    table: TableDefinition,
    { writeSet, index }: WalkOptions = {},
  ) {
    this.#reads = reads
    this.#call = call
    this.#table = table
    this.#writeSet = writeSet ?? call.transaction.state.writeSet
    this.#index = index
    this.#range = index === undefined || isOwned(table) ? rowRangeOf(table) : entryRangeOf(table, index)
  }

  /** Visits the storage keys in order, until `visit` returns false. */
  eachKey(visit: (key: ByteString) => boolean): Pauses {
    return this.#read(null, ({ key }) => visit(key))
  }

  /** Visits each row once, in time slices. `visit` may throw SqlFailure, and `row` is reused. */
  eachRow(context: StatementContext, visit: (row: StoredRow) => void): Pauses {
    const row = new StoredRow(context.meter)
    return this.#read(context, (record) => {
      context.beginRow?.()
      visit(row.read(this.#table, record))
      return true
    })
  }

  /** Calls `handle` with each batch of rows. */
  eachBatch(handle: (rows: readonly WalkedRow[]) => Pauses<unknown>): Pauses {
    return this.eachBatchOf(null, walkedRow, ({ bytes }) => bytes.length, handle)
  }

  /** The same for what `convert` makes of each row, in time slices. It may throw SqlFailure. */
  *eachBatchOf<Item>(
    context: StatementContext | null,
    convert: (record: BorrowedRow) => Item,
    sizeOf: (item: Item) => number,
    handle: (items: readonly Item[]) => Pauses<unknown>,
  ): Pauses {
    const most = batchLimitsOf(this.#table)
    for (let isFull = true; isFull; ) {
      const items: Item[] = []
      let size = 0
      isFull = false
      yield* this.#read(context, (record) => {
        context?.beginRow?.()
        const item = convert(record)
        items.push(item)
        size += sizeOf(item)
        isFull = items.length >= most.rows || size >= most.bytes
        return !isFull
      })
      if (items.length > 0) yield* handle(items)
    }
  }

  /** Continues after the last row that was visited, also if the snapshot is evicted. */
  #read(context: StatementContext | null, visit: VisitBorrowedRow): Pauses {
    const visitRecord: VisitBorrowedRow = (record) => {
      this.#range = { from: `${record.key}\0`, to: this.#range.to }
      const isWanted =
        this.#index === undefined ? kindAt(record.key) === kinds.row : indexAt(record.key) === this.#index
      return !isWanted || visit(record)
    }
    return this.#reads.pinnedStep({ ...this.#call, transaction: null }, (stored, ready) => {
      const state = withWriteSet(stored, this.#writeSet)
      const scan = new RangeScan(state, [{ ...this.#range, reverse: false }], visitRecord, ready)
      return context === null ? scan : metered(scan, context)
    })
  }
}
