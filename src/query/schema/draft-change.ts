/**
 * Schema changes in a transaction (P21). A change takes its locks, is planned again if it had to, and then joins the
 * transaction's draft. Nothing reaches the public schema before the commit.
 */

import { type LockRequest, objectLock } from '../../engine/locks/lock-request.ts'
import { locksOfSchemaChange } from '../../engine/locks/schema-locks.ts'
import { linksOf } from '../../engine/write-plans/key-link.ts'
import { must } from '../../lib/assert.ts'
import { locksRows, type RelationUse, reachesTable } from '../../sql/binder/uses.ts'
import { SchemaDraft } from '../../sql/ddl/schema-draft.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import {
  type Definitions,
  emptied,
  type ForeignKeyDefinition,
  foreignKeysOf,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { committed, isUnvalidated, unvalidatedOf } from '../../sql/schema/pending-change.ts'
import type { TableReplacement } from '../../sql/schema/schema-change.ts'
import { topicRefusal } from '../../sql/schema/topics.ts'
import type { ProposedChange } from '../authorize-change.ts'
import { type TransactionCall, withNewestSchema } from '../call.ts'
import { leadingLocks } from '../locks/lock-order.ts'
import { asFinal, Restart, thrownFailure } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { checkDeferred } from '../transaction/deferred-checks.ts'
import { validateKey } from '../transaction/existing-rows.ts'
import { mayBeLarge } from '../transaction/obstacles.ts'
import { keepsCommittedRows, nextRewrite } from '../transaction/state/rewrites.ts'
import { addIdBlock, makeRoom, oidOfTable, type TransactionWork, workOf } from '../transaction/work.ts'
import { lock, unlessBusy } from '../waits.ts'
import { fillHiddenColumns, newHiddenColumns } from './hidden-fill.ts'
import { locksAhead } from './locks-ahead.ts'
import { checkNarrowings, checkRewritable, rewriteRows, type TableRewrite } from './rewrite.ts'
import { validateUniqueKeys, validationSteps } from './row-validation.ts'
import { mayHaveShardedRows } from './sharded-rows.ts'

export interface PlannedChange extends ProposedChange {
  /** For a table whose rows must be converted. */
  readonly rewrite?: TableRewrite
}

const REWRITE_HINT =
  'add a new column and fill it in batches, or drop the source until the table is rewritten'

/** After a failure, the transaction's state is as before. */
export function* draftChange(given: TransactionCall, planned: PlannedChange): Pauses {
  const { group } = given.host
  const { note } = given.options
  const run = workOf(given)
  const { call } = run
  const { transaction } = call
  const { state } = transaction
  if (call.definitions !== transaction.schema.newest) throw new Restart('schema')
  const applied = group.state.tables
  const tables = planned.tables.map((table) =>
    finished(table, applied.rowsOf(table.id) > 0 || state.writeSet.isPrivate(table.id)),
  )
  const { objects = [] } = planned
  // A copy of a counter is safe, because the sequence's lock stops every draw from the original.
  const change = {
    ...planned,
    tables,
    objects: transaction.schema.withOwnCounters(objects),
  }
  try {
    checkUnused(call, planned)
    checkRowsReachable(call, planned)
    // The statement starts again if it lacks a lock, and only the locks of new definitions depend on the draft.
    // The first change reserves its ids before it takes any lock, which it then holds for less time.
    const isNumbered = state.draft.blocks > 0 && objects.length === 0 && tables.every(({ id }) => id !== 0)
    if (isNumbered) yield* requireLocks(call, locksOf(call, change, call.definitions))
    const draft = state.draft.with(applied.definitions, change, note, Math.floor(group.logTimeMs()))
    if (!(draft instanceof SchemaDraft)) {
      yield* addIdBlock(run, draft)
      throw new Restart('transaction')
    }
    if (!isNumbered) yield* requireLocks(call, locksOf(call, change, draft.over(applied.definitions)))
    transaction.mayUseLayer ||= mayBeLarge(call)
    yield* settleKeys(run, change)
    const rewritten = tables.flatMap(({ id, isEmptied }) => {
      const table = isEmptied ? call.definitions.tableById(id) : null
      if (table?.oid === undefined || !keepsCommittedRows(draft, run.host, table)) return []
      return [[table.oid, nextRewrite(state.rewrites.get(table.oid), state.writeSet, id)] as const]
    })
    for (const step of adopt(run, planned, draft)) yield* step
    if (rewritten.length > 0)
      transaction.update({ rewrites: new Map([...transaction.state.rewrites, ...rewritten]) })
    yield* makeRoom(run)
  } catch (thrown) {
    if (thrown instanceof Restart) throw thrown
    transaction.restore(state)
    if (thrownFailure(thrown)?.code !== 'TOO_LARGE_TO_REWRITE' || !mayBeLarge(call)) throw asFinal(thrown)
    call.hints.mustRewrite = true
    throw new Restart('schema')
  }
}

/** Takes the locks. Throws Restart if the transaction lacked one of them, because the schema may then have changed. */
export function* requireLocks(call: TransactionCall, requests: readonly LockRequest[]): Pauses {
  const holder = holderOf(call.transaction.host, call.session)
  const missing = requests.filter((request) => !holder.holds(request))
  if (missing.length === 0) return
  yield* lock(holder, call, missing)
  const ahead = locksAhead(withNewestSchema(call)).filter((request) => !holder.holds(request))
  if (ahead.length > 0) yield* unlessBusy(lock(holder, call, ahead, 'nowait'))
  throw new Restart('locks')
}

/** Throws SqlFailure if the transaction cannot validate or rewrite all the rows that the change concerns. */
function checkRowsReachable(call: TransactionCall, { tables, rewrite }: PlannedChange): void {
  // M11: only the shards' leaders can validate their rows.
  for (const { after, isEmptied } of tables) {
    if (
      after !== null &&
      !isEmptied &&
      unvalidatedOf(after).length > 0 &&
      mayHaveShardedRows(call.host, after)
    )
      throw new SqlFailure('SHARDED_VALIDATION', [`${after.namespace}.${after.name}`])
  }
  if (rewrite !== undefined && !mayBeLarge(call))
    checkRewritable(rewrite, call.tables.rowsOf(rewrite.table.id))
}

/**
 * F5: a routine cannot change a table that its callers are using. A reader does not mind a new comment, trigger or
 * incoming foreign key. Throws SqlFailure.
 */
export function checkUnused(
  { control, definitions, transaction }: TransactionCall,
  { tables }: { readonly tables: readonly (Partial<TableReplacement> & { readonly id: number })[] },
): void {
  for (const { id, after, isEmptied } of tables) {
    const table = definitions.tableById(id)
    if (table === null) continue
    const keepsRows = !isEmptied && after?.columns === table.columns && after.indexes === table.indexes
    // F40: the events hold rows of the table as it is, and need their triggers to stay enabled.
    const isDisabling = after?.triggers?.some(({ oid, mode }) =>
      table.triggers?.some((old) => old.oid === oid && old.mode !== mode),
    )
    if ((!keepsRows || isDisabling) && transaction.state.deferred?.tableOids.has(table.oid ?? 0))
      throw new SqlFailure('PENDING_TRIGGER_EVENTS', [table.name])
    const minds = (each: RelationUse): boolean => reachesTable(each, table) && (locksRows(each) || !keepsRows)
    if (control.statement.isInside(({ relations }) => relations.some(minds)))
      throw new SqlFailure('TABLE_IN_USE', [table.name])
  }
}

/**
 * The definition as it will be once the rows have passed. A change that was planned for an empty table may not suit
 * the stored rows that the transaction has deleted, so the table gets a new id.
 */
function finished(replacement: TableReplacement, hasStoredRows: boolean): TableReplacement {
  const { after, isEmpty } = replacement
  if (after === null) return replacement
  const isEmptied = replacement.isEmptied || (isEmpty && hasStoredRows)
  const ready = unvalidatedOf(after).length > 0 ? committed(after) : after
  return { ...replacement, isEmptied, after: isEmptied ? emptied(ready) : ready }
}

/**
 * A new table is locked too, which spares the locks of its rows. So are the tables that reference a rewritten one,
 * whose keys must not be validated against the old rows meanwhile.
 */
function locksOf(
  { definitions }: TransactionCall,
  change: PlannedChange,
  schema: Definitions,
): readonly LockRequest[] {
  const created = change.tables.flatMap(({ id, after }) =>
    id === 0 && after !== null ? must(schema.table(after.namespace, after.name)?.oid, 'OID of a table') : [],
  )
  const children = definitions.tablesReferencing(change.rewrite?.table.oid ?? 0)
  return [
    ...leadingLocks(definitions, change.tables),
    ...locksOfSchemaChange(definitions, change),
    ...created.map((oid) => objectLock(oid, 'exclusive')),
    ...children.map(({ oid = 0 }) => objectLock(oid, 'shared')),
  ]
}

/**
 * P12: runs the deferred checks that the commit would miss after the change. It assumes that immediate keys have been
 * checked, and does not know which rows a parent had lost under an earlier id.
 */
function* settleKeys(run: TransactionWork, { tables, rewrite }: PlannedChange): Pauses {
  const { definitions, transaction } = run.call
  const { writeSet } = transaction.state
  const changes = new Map(tables.map((change) => [change.id, change]))
  const remainingKeys = (table: TableDefinition): readonly ForeignKeyDefinition[] => {
    const { after = table, isEmptied = false } = changes.get(table.id) ?? {}
    return after === null || (isEmptied && table !== rewrite?.table) ? [] : foreignKeysOf(after)
  }
  const isDeferred = (key: ForeignKeyDefinition): boolean => transaction.isDeferred(key)
  const due = new Set<number | undefined>()
  for (const { id, after, isEmptied } of tables) {
    const table = definitions.tableById(id)
    if (table === null) continue
    const deferred = new Set(
      foreignKeysOf(table)
        .filter(isDeferred)
        .map(({ oid }) => oid),
    )
    for (const key of remainingKeys(table)) if (deferred.has(key.oid) && !isDeferred(key)) due.add(key.oid)
    const children = isEmptied && writeSet.has(id) ? definitions.tablesReferencing(table.oid ?? 0) : []
    for (const key of children.flatMap(remainingKeys))
      if (key.parent === table.oid && (table.defersKeys || isDeferred(key))) due.add(key.oid)
    if (!table.defersKeys || after === null || after.defersKeys || !writeSet.has(id)) continue
    // F7: ENABLE TRIGGER ALL.
    const { outgoing, incoming } = linksOf(definitions, table)
    for (const { declaredKey: key } of [...outgoing, ...incoming]) if (!isDeferred(key)) due.add(key.oid)
  }
  try {
    if (due.size > 0) yield* checkDeferred(run, ({ oid }) => due.has(oid))
  } catch (thrown) {
    const failure = thrownFailure(thrown)
    throw failure?.form.state === '23503' ? new SqlFailure('DEFERRED_CHECK_FAILS', [failure.message]) : thrown
  }
}

/** F16: the indexes are built from the rows as the fill has left them. */
function* validateRows(run: TransactionWork, planned: TableDefinition, table: TableDefinition): Pauses {
  if (newHiddenColumns(table).length > 0) yield* fillHiddenColumns(run, table)
  for (const step of validationSteps(run, planned, table)) yield* step
}

/**
 * Makes `draft` the transaction's, and returns the work that remains to be done to the rows, which has not started.
 * That work is prepared first, because it must read the rows with the earlier write set. Throws SqlFailure.
 */
function adopt(run: TransactionWork, planned: PlannedChange, draft: SchemaDraft): readonly Pauses[] {
  const { definitions, transaction, session } = run.call
  const { rewrite, objects = [] } = planned
  const applied = run.host.group.state.tables.definitions
  const schema = draft.over(applied)
  transaction.snapshot?.checkDraft(draft, applied, planned.tables)
  const steps: Pauses[] = []
  const keyed: [TableDefinition, ForeignKeyDefinition][] = []
  let { writeSet } = transaction.state
  for (const { id, after, isEmptied, isEmpty } of planned.tables) {
    const before = definitions.tableById(id)
    const table = schema.tableByOid(before?.oid ?? 0)
    const isWritten = writeSet.has(id)
    if (table?.id !== id) writeSet = writeSet.withWrites(id, null)
    if (table === null || after === null) continue
    // A job may have removed an index with the same id since the transaction wrote to it.
    for (const index of after.indexes)
      if (before?.indexes.every((old) => old.id !== index.id)) writeSet = writeSet.withoutIndex(id, index.id)
    const own = rewrite?.table === before ? rewrite : undefined
    // Q20: under a new id, the commit would take all rows for inserts, and would not know of the deleted ones.
    if (table.id !== id && (isWritten || own?.effects.isRewritten)) {
      const refusal = own?.effects.isRewritten
        ? topicRefusal(schema, table, 'a table rewrite', REWRITE_HINT)
        : topicRefusal(
            schema,
            table,
            'this statement after writes in the same transaction',
            'commit the writes first',
          )
      if (refusal !== null) throw refusal
    }
    if (own?.effects.narrowings.size) steps.push(checkNarrowings(run, own))
    if (own?.effects.isRewritten)
      steps.push(rewriteRows(run, own, table, after), validateUniqueKeys(run, table))
    else if (!isEmptied && !isEmpty) steps.push(validateRows(run, after, table))
    const isConverted = (columns: readonly number[]): boolean =>
      own?.effects.isRewritten === true &&
      columns.some((column) => own.effects.newValues.has(column) || columnOf(table, column).generated)
    for (const key of foreignKeysOf(after))
      if (isUnvalidated(key) || (key.state === 'ready' && isConverted(key.columns))) keyed.push([table, key])
    for (const child of table.id === id ? [] : schema.tablesReferencing(oidOfTable(table))) {
      for (const key of foreignKeysOf(child))
        if (key.parent === table.oid && key.state === 'ready' && isConverted(key.parentColumns))
          keyed.push([child, key])
    }
  }
  transaction.schema.beginCounters(objects)
  transaction.update({ draft, writeSet })
  // A statement that was rolled back may have used the same OID.
  for (const { oid } of objects) if (definitions.objectByOid(oid) === null) session.sequenceValues.delete(oid)
  return [...steps, ...keyed.map(([table, key]) => validateKey(run, table, key))]
}
