/** Table rewrites (P22): the table gets a new id, and its converted rows are inserted through the write set. */

import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { checkRow } from '../../engine/write-plans/constraints.ts'
import { NewRow } from '../../engine/write-plans/new-row.ts'
import { TableRows } from '../../engine/write-plans/table-rows.ts'
import { shapeForOldRows, shapeOf } from '../../engine/write-plans/table-shape.ts'
import { limits } from '../../protocol/limits.ts'
import { dueExpressions } from '../../sql/binder/due-expressions.ts'
import type { TableDdlContext } from '../../sql/ddl/constraints.ts'
import type { DdlSideEffects } from '../../sql/ddl/side-effects.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import { compileOutput } from '../../sql/expression/compile.ts'
import { columnsOf, type Evaluate } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { RowCalls, type Waiter } from '../../sql/expression/suspension.ts'
import { maySuspend } from '../../sql/expression-binder/hoist.ts'
import { inSessionZone } from '../../sql/expression-binder/session-zone.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../../sql/schema/definition.ts'
import type { StoredExpression } from '../../sql/schema/definition-parts.ts'
import { isGateway } from '../../sql/schema/gateway-expressions.ts'
import { isUnvalidated, pendingView } from '../../sql/schema/pending-change.ts'
import { compareValues } from '../../sql/types/compare.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import { sizeOfValue } from '../../sql/types/value-codec.ts'
import type { BorrowedRow } from '../../storage/lsm/types.ts'
import type { TransactionCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { Batcher } from '../transaction/batcher.ts'
import { blamingRows } from '../transaction/existing-rows.ts'
import { hasTooManyTokens, mayBeLarge } from '../transaction/obstacles.ts'
import { isLogged, makePrivate, mayBePrivate } from '../transaction/private-tables.ts'
import { keepsCommittedRows } from '../transaction/state/rewrites.ts'
import { type MakeRow, TableAppender } from '../transaction/table-appender.ts'
import { TableWalk, type WalkedRow, walkedRow } from '../transaction/table-walk.ts'
import { currentTable, locally, makeRoom, type TransactionWork } from '../transaction/work.ts'
import { proposalShape, RowCompleter, rowTuple } from '../write/row-completer.ts'
import { onExistingRows } from './row-validation.ts'

export interface TableRewrite extends Pick<TableDdlContext, 'effects' | 'inputs'> {
  /** The definition before the change. */
  readonly table: TableDefinition
}

type Batch = readonly (readonly Value[])[]
type StoreBatch = (batch: Batch) => Pauses<unknown>

/** The size of the completed rows that are inserted together. An expression can make much of a short row. */
const COMPLETED_BYTES = 2 * 1024 * 1024

/** For a transaction that cannot be large. Throws SqlFailure if one commit cannot hold that many rows. */
export function checkRewritable({ table, effects }: TableRewrite, rows: number): void {
  if (effects.isRewritten && rows > limits.sqlChangedRows)
    throw tooLarge(effects.rewriteCause, table, 'sqlChangedRows')
}

function tooLarge(
  cause: string,
  { name }: TableDefinition,
  limit: 'sqlChangedRows' | 'sqlChangedBytes',
): SqlFailure {
  const most = `${limits[limit]} ${limit === 'sqlChangedRows' ? 'rows' : 'bytes'}`
  return new SqlFailure('TOO_LARGE_TO_REWRITE', [cause, name, most, limit])
}

/** Spares a large table its rewrite, by checking that every value already fits its column's lower limit. */
export function checkNarrowings(run: TransactionWork, { table, effects, inputs }: TableRewrite): Pauses {
  const context = new GatewayContext(run.host, run.call)
  const frame = { values: inputs.values, context }
  const casts = [...effects.narrowings].map(([column, cast]) => ({ column, evaluate: compileOutput(cast) }))
  return new TableWalk(run, table).eachRow(context, (row) => {
    for (const { column, evaluate } of casts) {
      const value = row.at(column)
      if (value !== null && compareValues(value, evaluate(row, frame) as NonNullable<Value>) !== 0)
        throw tooLarge('shortening or rounding values', table, 'sqlChangedRows')
    }
  })
}

/**
 * Reads the old rows with the write set as it is now, and inserts them into `after` once the transaction sees that.
 * `planned` is the same definition, but still marks its new checks.
 */
export function rewriteRows(
  run: TransactionWork,
  rewrite: TableRewrite,
  after: TableDefinition,
  planned: TableDefinition,
): Pauses {
  const { reads, call } = run
  const { table, effects } = rewrite
  const assignments = carriedColumns(after, effects).map(({ id }, at) => ({
    column: id,
    value: (source: Tuple) => source.at(at),
  }))
  const makeRow: MakeRow<readonly Value[]> = (shape, values, statement) => {
    const source = { at: (column: number) => values[column] as Value }
    return NewRow.inserted(shape, assignments, source, { values: [], context: statement })
  }
  const appender = new TableAppender(false)
  const insert = (batch: Batch, make: MakeRow<readonly Value[]>): Pauses => {
    const shape = shapeForOldRows(shapeOf(currentTable(run, after)))
    if (call.transaction.state.writeSet.isPrivate(shape.table.id))
      return appender.append(run, shape.table, batch, make)
    return locally(run, (local, statement) => {
      const rows = new TableRows(local, shape, TableKeyspace.of(shape.table, ''), new WriteBudget(), true)
      const changes = batch.map((values) => {
        const row = make(shape, values, statement)
        checkRow(row, rows, statement)
        return { before: null, after: row }
      })
      rows.change(changes)
    })
  }
  const store = completing(run, after, planned, effects, makeRow, (batch, make) =>
    new Batcher(batch.length).each(batch, {
      run: (part) => insert(part, make),
      isTooLarge: hasTooManyTokens,
      after: () => makeRoom(run),
    }),
  )
  const batches = convertRows(run, rewrite, after, function* (batch) {
    yield* store(batch)
    yield* reads.ids.prepare(call.options)
  })
  // A table that is private from its first row on can be appended to without lookups.
  const isLarge = call.transaction.newestTables.rowsOf(table.id) > limits.sqlChangedRows
  // D4: rows that the transaction has inserted into a new or truncated table must be logged.
  const hasNewRows =
    isLogged(run, after) && !keepsCommittedRows(call.transaction.state.draft, run.host, table)
  const beginsPrivate = isLarge && !hasNewRows && mayBePrivate(run, after)
  function* rewriteAll(): Pauses {
    if (beginsPrivate) yield* makePrivate(run, after)
    yield* reads.ids.prepare(call.options)
    yield* batches
  }
  return blamingRows(after, rewriteAll())
}

/** The columns whose values come from the old row. */
function carriedColumns(after: TableDefinition, { newValues }: DdlSideEffects): ColumnDefinition[] {
  return liveColumns(after).filter(({ id }) => newValues.get(id) !== null)
}

/** Computes the carried columns of each old row. Unless USING can pause, that happens during the scan. */
function convertRows(
  run: TransactionWork,
  { table, effects, inputs }: TableRewrite,
  after: TableDefinition,
  storeBatch: StoreBatch,
): Pauses {
  const { host, reads, call } = run
  const context = new GatewayContext(host, call, reads.ids)
  const frame = { values: inputs.values, context }
  const view = pendingView(after)
  const converters = carriedColumns(after, effects).map(({ id }): Evaluate => {
    const expression = effects.newValues.get(id)
    return expression
      ? compileOutput(inSessionZone(expression, call.environment.timeZone))
      : (row) => view(row).at(id)
  })
  const stored = new StoredRow(context.meter)
  let bytes = 0
  const convert = (record: BorrowedRow): readonly Value[] => {
    // Some values are views of the row's bytes.
    const row = stored.read(table, record).copy()
    return converters.map((converter) => converter(row, frame))
  }
  const sizeOf = (values: readonly Value[]): number => {
    const size = values.reduce<number>((sum, value) => sum + sizeOfValue(value), 0)
    bytes += size
    if (bytes <= limits.sqlChangedBytes || mayBeLarge(call)) return size
    throw tooLarge(effects.rewriteCause, table, 'sqlChangedBytes')
  }
  const waitingConverter: RowMaker<WalkedRow> = (_call, waiter) =>
    function* ({ storageKey, bytes }) {
      const row = new StoredRow().set(table, storageKey, bytes)
      const calls = new RowCalls(waiter)
      const source = { at: (column: number) => row.at(column), calls }
      const own = { ...waiter.frame, values: inputs.values }
      const values = yield* calls.finish(() => {
        own.context.beginSlice?.(waiter.slice)
        return converters.map((converter) => converter(source, own))
      })
      sizeOf(values)
      return values
    }
  const walk = new TableWalk(run, table)
  return [...effects.newValues.values()].some((value) => value !== null && maySuspend(value))
    ? walk.eachBatchOf(
        null,
        walkedRow,
        (row) => row.bytes.length,
        (rows) => inChunks(run, after, [...rows], waitingConverter, storeBatch),
      )
    : walk.eachBatchOf(context, convert, sizeOf, storeBatch)
}

type RowMaker<Item> = (call: TransactionCall, waiter: Waiter) => (item: Item) => Pauses<Value[]>

/** Empties `items`, makes a row of each with expressions that can pause, and stores the rows in bounded chunks. */
function* inChunks<Item>(
  run: TransactionWork,
  table: TableDefinition,
  items: Item[],
  makerOf: RowMaker<Item>,
  store: StoreBatch,
): Pauses {
  const { control, transaction } = run.call
  do {
    const rows: Value[][] = []
    transaction.rewrittenTables.push(table)
    try {
      yield* onExistingRows(run, table, function* (call, waiter) {
        const make = makerOf(call, waiter)
        for (let size = 0; items.length > 0 && size < COMPLETED_BYTES;) {
          if (!waiter.slice.shouldContinue()) yield 'again'
          if (control.failure !== null) throw control.failure
          const values = yield* make(items.shift() as Item)
          size += sizeOfValues(values)
          rows.push(values)
        }
      })
    } finally {
      transaction.rewrittenTables.pop()
    }
    yield* store(rows)
  } while (items.length > 0)
}

/** Returns the function that stores a batch. Gateway expressions can pause, so they run between two local runs. */
function completing(
  run: TransactionWork,
  after: TableDefinition,
  planned: TableDefinition,
  effects: DdlSideEffects,
  makeRow: MakeRow<readonly Value[]>,
  insert: (batch: Batch, make: typeof makeRow) => Pauses<unknown>,
): StoreBatch {
  const due = dueInRewrite(after, planned, effects)
  if (due.length === 0) return (batch) => insert(batch, makeRow)
  const validated = { ...after, checks: after.checks.filter(({ state }) => state !== 'not valid') }
  const complete: RowMaker<Tuple> = (call, waiter) => {
    const completer = new RowCompleter(call, waiter, validated, new Set(due))
    return function* (proposed) {
      const values = yield* completer.withDefaults(proposed, (id) => effects.newValues.get(id) === null)
      yield* completer.complete(values)
      return values
    }
  }
  const store: StoreBatch = (rows) => insert(rows, (_shape, values) => rowTuple(values))
  const shape = proposalShape(shapeOf(after))
  return function* (batch) {
    const proposed = yield* locally(run, (_local, statement) =>
      batch.map((values) => makeRow(shape, values, statement)),
    )
    yield* inChunks(run, after, proposed, complete, store)
  }
}

/** F16: every hidden column is computed again. Other gateway expressions are due if they or their inputs are new. */
function dueInRewrite(
  after: TableDefinition,
  planned: TableDefinition,
  { newValues }: DdlSideEffects,
): readonly StoredExpression[] {
  const added = after.columns.filter(({ addedIn, generated }) => generated && addedIn === after.version)
  const assigned = [...newValues.keys(), ...added.map(({ id }) => id)]
  const checks = after.checks.filter(
    ({ name, condition }) =>
      planned.checks.some((check) => check.name === name && isUnvalidated(check)) ||
      assigned.some((id) => columnsOf(condition.expression).has(id)),
  )
  return [
    ...dueExpressions({ table: { ...after, checks: [] }, event: 'update', assigned }),
    ...checks.map(({ condition }) => condition),
    ...after.columns.map(({ isHidden, generated }) => (isHidden ? generated : null)),
  ].filter(isGateway)
}
