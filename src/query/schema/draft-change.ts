/**
 * Schema changes in a transaction (P21). A change takes its locks, is planned again if it had to, and then joins the
 * transaction's draft. Nothing reaches the public schema before the commit.
 */

import { errorOf } from '../../api/command-error.ts'
import type { StatementError } from '../../api/sql.ts'
import { type LockRequest, objectLock } from '../../engine/locks/lock-request.ts'
import { locksOfSchemaChange } from '../../engine/locks/schema-locks.ts'
import { linksOf } from '../../engine/write-plans/key-link.ts'
import { must } from '../../lib/assert.ts'
import { SEQUENCE_LOCKS_LEVEL } from '../../protocol/cluster-versions.ts'
import { locksRows, type RelationUse, reachesTable } from '../../sql/binder/uses.ts'
import { tablesUsing } from '../../sql/ddl/dependencies.ts'
import { type IdBlock, SchemaDraft } from '../../sql/ddl/schema-draft.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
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
import type { TransactionCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { leadingLocks } from '../locks/partition-locks.ts'
import { type FailedOutcome, failed } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { isDeferredIn } from '../transactions/constraint-modes.ts'
import { checkDeferredCallback } from '../write-sets/deferred-checks.ts'
import { keyValidation } from '../write-sets/existing-rows.ts'
import { makeRoom, mayBeLarge, orInCopy } from '../write-sets/private-tables.ts'
import { inSequence, type TransactionWork, type WorkStep, workOf } from '../write-sets/work.ts'
import { checkNarrowings, checkRewritable, rewriteRows, type TableRewrite } from './rewrite.ts'
import { uniqueValidations, validationSteps } from './row-validation.ts'
import { mayHaveShardedRows } from './sharded-rows.ts'

export interface PlannedChange extends ProposedChange {
  /** For a table whose rows must be converted. */
  readonly rewrite?: TableRewrite
}

const REWRITE_HINT =
  'add a new column and fill it in batches, or drop the source until the table is rewritten'

type DraftDone = (outcome: FailedOutcome | { readonly kind: 'again' } | null) => void

/** `done` gets null on success. After a failure, the transaction's state is as before. */
export function draftChange(
  host: QueryHost,
  given: TransactionCall,
  planned: PlannedChange,
  done: DraftDone,
): void {
  const { note } = given.options
  const run = workOf(given)
  const { call } = run
  const { transaction } = call
  const { state } = transaction
  const again = (error: StatementError | null): void =>
    done(error === null ? { kind: 'again' } : { kind: 'error', error })
  if (call.definitions !== transaction.schema.newest) return again(null)
  const applied = host.group.state.tables
  const tables = planned.tables.map((table) =>
    finished(table, applied.rowsOf(table.id) > 0 || state.writeSet.isPrivate(table.id)),
  )
  const { objects = [] } = planned
  // A copy of a counter is safe only if the sequence's lock stops every draw from the original.
  const mayCopyCounters = call.environment.clusterVersion >= SEQUENCE_LOCKS_LEVEL
  const change = {
    ...planned,
    tables,
    objects: mayCopyCounters ? transaction.schema.withOwnCounters(objects) : objects,
  }
  const holder = holderOf(host, call.session)
  const end: DraftDone = (outcome) => {
    if (outcome !== null) transaction.restore(state)
    const error = outcome?.kind === 'error' ? outcome.error : null
    if (error?.kind !== 'sql' || error.failure.code !== 'TOO_LARGE_TO_REWRITE' || !mayBeLarge(call))
      return done(outcome)
    call.control.mustRewrite = true
    again(null)
  }
  const nextStep = (): (() => void) => {
    const { rewrite } = planned
    checkUnused(call, planned)
    // M11: only the shards' leaders can validate their rows.
    for (const { after, isEmptied } of planned.tables) {
      if (after !== null && !isEmptied && unvalidatedOf(after).length > 0 && mayHaveShardedRows(host, after))
        throw new SqlFailure('SHARDED_VALIDATION', [`${after.namespace}.${after.name}`])
    }
    if (rewrite !== undefined && !mayBeLarge(call))
      checkRewritable(rewrite, call.tables.rowsOf(rewrite.table.id))
    const draft = state.draft.with(applied.definitions, change, note, Math.floor(host.group.logTimeMs()))
    if (!(draft instanceof SchemaDraft))
      return () => transaction.schema.nextBlock(draft, call.options, useBlock)
    const locks = locksOf(call, change, draft.over(applied.definitions))
    const missing = locks.filter((lock) => !holder.holds(lock))
    if (missing.length > 0) return () => holder.lock(call, missing, 'wait', again)
    const applyDraft = (): (() => void) => {
      const steps = adopt(run, planned, draft)
      return () => inSequence([...steps, makeRoom(run)])(end)
    }
    const settle = settleKeys(run, change)
    return () => settle((failure) => (failure === null ? perform(applyDraft) : end(failure)))
  }
  const useBlock = (block: IdBlock | StatementError): void => {
    if ('kind' in block) return again(block)
    transaction.restore({ ...state, draft: state.draft.withBlock(applied.definitions, block) })
    again(null)
  }
  const perform = (prepare: () => () => void): void => {
    let next: () => void
    try {
      next = prepare()
    } catch (error) {
      next = () => end({ kind: 'error', error: errorOf(host, error) })
    }
    next()
  }
  perform(nextStep)
}

/**
 * F5: a routine cannot change a table that its callers are using. A reader does not mind a new comment, trigger or
 * incoming foreign key. Throws SqlFailure.
 */
export function checkUnused(
  { control, definitions }: TransactionCall,
  { tables }: { readonly tables: readonly (Partial<TableReplacement> & { readonly id: number })[] },
): void {
  for (const { id, after, isEmptied } of tables) {
    const table = definitions.tableById(id)
    if (table === null) continue
    const keepsRows = !isEmptied && after?.columns === table.columns && after.indexes === table.indexes
    const minds = (each: RelationUse): boolean => reachesTable(each, table) && (locksRows(each) || !keepsRows)
    if (control.isInside(({ relations }) => relations.some(minds)))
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
  { definitions, environment }: TransactionCall,
  change: PlannedChange,
  schema: Definitions,
): readonly LockRequest[] {
  const created = change.tables.flatMap(({ id, after }) =>
    id === 0 && after !== null ? must(schema.table(after.namespace, after.name)?.oid, 'OID of a table') : [],
  )
  // Until replicas check the locks of sequences, only that of its table stops a write plan from drawing a default.
  const drawing = (environment.clusterVersion < SEQUENCE_LOCKS_LEVEL ? (change.objects ?? []) : [])
    .filter(({ oid, after }) => {
      const before = definitions.objectByOid(oid)
      return before?.kind === 'sequence' && after?.kind === 'sequence' && before.restarts !== after.restarts
    })
    .flatMap(({ oid }) => tablesUsing(definitions, oid).flatMap((table) => table.oid ?? []))
  const children = definitions.tablesReferencing(change.rewrite?.table.oid ?? 0)
  return [
    ...leadingLocks(definitions, change.tables),
    ...[...new Set(drawing)].map((oid) => objectLock(oid, 'exclusive')),
    ...locksOfSchemaChange(definitions, change),
    ...created.map((oid) => objectLock(oid, 'exclusive')),
    ...children.map(({ oid = 0 }) => objectLock(oid, 'shared')),
  ]
}

/**
 * P12: runs the deferred checks that the commit would miss after the change. It assumes that immediate keys have been
 * checked, and does not know which rows a parent had lost under an earlier id.
 */
function settleKeys(run: TransactionWork, { tables, rewrite }: PlannedChange): WorkStep {
  const { definitions, transaction } = run.call
  const { constraints, writeSet } = transaction.state
  const changes = new Map(tables.map((change) => [change.id, change]))
  const remainingKeys = (table: TableDefinition): readonly ForeignKeyDefinition[] => {
    const { after = table, isEmptied = false } = changes.get(table.id) ?? {}
    return after === null || (isEmptied && table !== rewrite?.table) ? [] : foreignKeysOf(after)
  }
  const isDeferred = (key: ForeignKeyDefinition): boolean => isDeferredIn(constraints, key)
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
  const check = due.size === 0 ? inSequence([]) : checkDeferredCallback(run, ({ oid }) => due.has(oid))
  return (done) =>
    check((outcome) => {
      const failure = outcome?.error.kind === 'sql' ? outcome.error.failure : null
      const isViolation = failure?.form.state === '23503'
      done(isViolation ? failed(new SqlFailure('DEFERRED_CHECK_FAILS', [failure.message])) : outcome)
    })
}

/** Makes `draft` the transaction's, and returns what remains to be done to the rows. Throws SqlFailure. */
function adopt(run: TransactionWork, planned: PlannedChange, draft: SchemaDraft): readonly WorkStep[] {
  const { definitions, transaction, session } = run.call
  const { rewrite, objects = [] } = planned
  const applied = run.host.group.state.tables.definitions
  const schema = draft.over(applied)
  transaction.snapshot?.checkDraft(draft, applied, planned.tables)
  const steps: WorkStep[] = []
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
      const what = own?.effects.isRewritten
        ? 'a table rewrite'
        : 'this statement after writes in the same transaction'
      const refusal = topicRefusal(
        schema,
        table,
        what,
        own?.effects.isRewritten ? REWRITE_HINT : 'commit the writes first',
      )
      if (refusal !== null) throw refusal
    }
    if (own?.effects.narrowings.size) steps.push(checkNarrowings(run, own))
    if (own?.effects.isRewritten)
      steps.push(rewriteRows(run, own, table, after), ...uniqueValidations(run, table))
    else if (!isEmptied && !isEmpty)
      steps.push(...validationSteps(run, after, table).map((step) => orInCopy(run, table, step)))
    const isConverted = (columns: readonly number[]): boolean =>
      own?.effects.isRewritten === true &&
      columns.some((column) => own.effects.newValues.has(column) || columnOf(table, column).generated)
    for (const key of foreignKeysOf(after))
      if (isUnvalidated(key) || (key.state === 'ready' && isConverted(key.columns))) keyed.push([table, key])
    for (const child of table.id === id ? [] : schema.tablesReferencing(must(table.oid, 'OID of a table'))) {
      for (const key of foreignKeysOf(child))
        if (key.parent === table.oid && key.state === 'ready' && isConverted(key.parentColumns))
          keyed.push([child, key])
    }
  }
  transaction.schema.beginCounters(objects)
  transaction.update({ draft, writeSet })
  // A statement that was rolled back may have used the same OID.
  for (const { oid } of objects) if (definitions.objectByOid(oid) === null) session.sequenceValues.delete(oid)
  return [...steps, ...keyed.map(([table, key]) => keyValidation(run, table, key))]
}
