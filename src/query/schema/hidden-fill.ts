/** Hidden column fill (F16): computes the new hidden columns of a table's old rows, and stores them in trailers. */

import { errorOfAnyResult } from '../../api/command-error.ts'
import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { encodeFill, type RowFill } from '../../engine/write-plans/fill-hidden.ts'
import { must } from '../../lib/assert.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { countedSize, StoredRow, schemaVersionAt } from '../../sql/rows/row-codec.ts'
import { encodeTrailer, withTrailer } from '../../sql/rows/row-trailer.ts'
import type { ColumnDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import type { StoredExpression } from '../../sql/schema/definition-parts.ts'
import type { Value } from '../../sql/types/value.ts'
import { showIndexProgress } from '../backfill/index-progress.ts'
import type { StatementCall } from '../call.ts'
import { blamingRows } from '../transaction/existing-rows.ts'
import { TableWalk, type WalkedRow } from '../transaction/table-walk.ts'
import {
  checkCanceled,
  locally,
  spillIfDue,
  type TransactionWork,
  withoutEffect,
  writeUncommitted,
} from '../transaction/work.ts'
import { RowCompleter } from '../write/row-completer.ts'
import { onExistingRows } from './row-validation.ts'

/** The size of the values that are stored together. An expression can make much of a short row. */
const CHUNK_BYTES = 512 * 1024

/** The hidden columns that this version of the table adds. */
export function newHiddenColumns({ columns, version }: TableDefinition): ColumnDefinition[] {
  return columns.filter(
    ({ isHidden, addedIn, droppedIn }) => isHidden && addedIn === version && droppedIn === 0,
  )
}

/** Gives the new hidden columns their trailer id. That is a table id, because those are never used again. */
export function* withTrailerId(
  { reads, options }: StatementCall,
  table: TableDefinition,
): Pauses<TableDefinition> {
  const added = newHiddenColumns(table)
  if (added.length === 0) return table
  const trailerId = yield* reads.schemaIds.takeTableId(options)
  return {
    ...table,
    columns: table.columns.map((each) => (added.includes(each) ? { ...each, trailerId } : each)),
  }
}

/**
 * `table` is the version that adds the columns, and no write can still store a row of an earlier one. `check` runs
 * before each batch, and may throw.
 */
export function* fillHiddenColumns(
  run: TransactionWork,
  table: TableDefinition,
  check = (): void => {},
): Pauses {
  const columns = newHiddenColumns(table)
  const { call } = run
  const index = must(table.indexes.at(-1), 'new index')
  const total = call.tables.rowsOf(table.id)
  let done = 0
  // The batches need no room for index entries.
  const batches = new TableWalk(run, { ...table, indexes: [] }).eachBatch(function* (batch) {
    showIndexProgress(call, table, index, { phase: 'scanning', done, total: Math.max(done, total) })
    done += batch.length
    const rows = batch.filter(({ bytes }) => schemaVersionAt(bytes, 0) < table.version)
    for (let at = 0; at < rows.length;) {
      check()
      const fills = yield* computeChunk(run, table, columns, rows.slice(at))
      yield* storeChunk(run, table, columns, fills)
      at += fills.length
    }
  })
  try {
    yield* blamingRows(table, batches)
  } finally {
    call.session.indexProgress = undefined
  }
}

/** Computes the values of the first rows, and of at least one. */
function* computeChunk(
  run: TransactionWork,
  table: TableDefinition,
  columns: readonly ColumnDefinition[],
  rows: readonly WalkedRow[],
): Pauses<RowFill[]> {
  const fills: RowFill[] = []
  const due = new Set(columns.map(({ generated }) => generated as StoredExpression))
  const { rewrittenTables } = run.call.transaction
  // A routine must not read the table, whose new index a transaction already sees.
  rewrittenTables.push(table)
  try {
    yield* onExistingRows(run, table, function* (call, waiter) {
      const completer = new RowCompleter(call, waiter, table, due)
      const stored = new StoredRow()
      const values: Value[] = []
      const row = { at: (id: number) => (values[id] === undefined ? stored.at(id) : values[id]) }
      let size = 0
      for (const { storageKey, bytes } of rows) {
        stored.set(table, storageKey, bytes)
        yield* completer.computeHidden(row, values)
        const entries = encodeTrailer(columns, values)
        // The row must remain small enough to be updated.
        new WriteBudget().expectBytes(countedSize(bytes) + entries.length)
        fills.push({ storageKey, start: stored.trailerStart, entries })
        size += entries.length
        if (size >= CHUNK_BYTES) break
      }
    })
  } finally {
    rewrittenTables.pop()
  }
  return fills
}

/** The transaction's own rows get their values in its write set, and all others through the log. */
function* storeChunk(
  run: TransactionWork,
  table: TableDefinition,
  columns: readonly ColumnDefinition[],
  all: readonly RowFill[],
): Pauses {
  const { writeSet } = run.call.transaction.state
  const own: RowFill[] = []
  const stored: RowFill[] = []
  for (const fill of all)
    if (fill.entries.length > 0) (writeSet.get(fill.storageKey) === undefined ? stored : own).push(fill)
  if (stored.length > 0) {
    const args = encodeFill(table, columns, stored)
    const error = errorOfAnyResult(
      yield* writeUncommitted(run, { spec: writePlanCommands.fillHidden, database: 0, args }),
    )
    if (error !== null) throw withoutEffect(error)
  }
  checkCanceled(run.call)
  if (own.length === 0) return
  yield* locally(run, ({ rows }) => {
    for (const { storageKey, start, entries } of own) {
      const row = must(rows.get(storageKey), 'row of the write set')
      rows.put(
        storageKey,
        withTrailer(row, start, entries, () => false),
      )
    }
  })
  yield* spillIfDue(run)
}
