/**
 * Table walks (P22): read the rows of a table for a schema change in a transaction. Its locks keep other sessions from
 * changing them, so a walk reads the newest state at every isolation level, and needs no single snapshot.
 */

import type { WriteSet, WrittenEntry } from '../../engine/write-plans/write-set.ts'
import { type ByteString, copyToKeep } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import {
  indexAt,
  kindAt,
  kinds,
  rowRangeOf,
  type StorageKeyRange,
  TableKeyspace,
} from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import { isGinIndex } from '../../sql/schema/index-keys.ts'
import type { BorrowedRow } from '../../storage/lsm/types.ts'
import { ResumableScan, type StepReader } from '../scans/resumable-scan.ts'
import { withWriteSet } from './state/merged-state.ts'
import { checkCanceled, spillIfDue, type TransactionWork } from './work.ts'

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

function batchLimitsOf({ columns, indexes }: TableDefinition): { rows: number; bytes: number } {
  const fitting = Math.ceil(BATCH_VALUES / (columns.length + 10 * indexes.length))
  return {
    rows: Math.min(BATCH_ROWS, limits.sqlChangedRows, fitting),
    bytes: indexes.some(isGinIndex) ? GIN_BATCH_BYTES : BATCH_BYTES,
  }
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

/** Reads the newest state, in which `writeSet` takes precedence. */
export function stepReader(
  { host, reads, call }: TransactionWork,
  writeSet = call.transaction.state.writeSet,
): StepReader {
  return {
    host,
    reads,
    caller: { ...call, transaction: null },
    view: (stored) => withWriteSet(stored, writeSet),
  }
}

export class TableWalk {
  readonly #table: TableDefinition
  readonly #index: number | undefined
  readonly #scan: ResumableScan

  constructor(run: TransactionWork, table: TableDefinition, { writeSet, index }: WalkOptions = {}) {
    this.#table = table
    this.#index = index
    const range = index === undefined || isOwned(table) ? rowRangeOf(table) : entryRangeOf(table, index)
    this.#scan = new ResumableScan(stepReader(run, writeSet), range)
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
    for (let isFull = true; isFull;) {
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

  #read(context: StatementContext | null, visit: (record: BorrowedRow) => boolean): Pauses {
    if (!isOwned(this.#table)) return this.#scan.read(context, visit)
    const isWanted = ({ key }: BorrowedRow): boolean =>
      this.#index === undefined ? kindAt(key) === kinds.row : indexAt(key) === this.#index
    return this.#scan.read(context, (record) => !isWanted(record) || visit(record))
  }
}

/** Those that the transaction has inserted, updated or deleted. It writes only rows that `owner` can see. */
export function writtenRows(
  writeSet: WriteSet,
  table: TableDefinition,
  owner: string,
): Iterable<WrittenEntry> {
  const { from, to } = TableKeyspace.visibleTo(owner, table).range(kinds.row)
  return writeSet.range(from, to)
}

/**
 * Calls `handle` with each batch of `entries`, which belong to `tables`, and leaves out rows that were inserted and
 * deleted again.
 */
export function* eachWrittenBatch(
  run: Pick<TransactionWork, 'call'>,
  tables: readonly TableDefinition[],
  entries: Iterable<WrittenEntry>,
  handle: (batch: readonly WrittenEntry[]) => Pauses<unknown>,
): Pauses {
  const most = { rows: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY }
  for (const { rows, bytes } of tables.map(batchLimitsOf)) {
    most.rows = Math.min(most.rows, rows)
    most.bytes = Math.min(most.bytes, bytes)
  }
  let batch: WrittenEntry[] = []
  let [seen, size] = [0, 0]
  for (const entry of entries) {
    const { bytes, replacedSeq, replacedBytes = 0 } = entry.value
    if (bytes !== null || replacedSeq > 0) batch.push(entry)
    size += (bytes?.length ?? 0) + replacedBytes
    if (++seen < most.rows && size < most.bytes) continue
    if (batch.length > 0) yield* handle(batch)
    yield* spillIfDue(run)
    // A local run that lacks nothing does not wait.
    yield 'again'
    checkCanceled(run.call)
    batch = []
    seen = size = 0
  }
  if (batch.length > 0) yield* handle(batch)
}
