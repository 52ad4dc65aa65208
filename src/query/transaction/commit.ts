/** Commit (P11): finishes a transaction's private tables, stages its layer, and sends the rest of its write set. */

import { withDependents } from '../../sql/ddl/dependencies.ts'
import { SchemaDraft } from '../../sql/ddl/schema-draft.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import {
  type Definitions,
  emptied,
  foreignKeysOf,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { parentOf, partitionsOf } from '../../sql/schema/partitions.ts'
import type { SchemaChange } from '../../sql/schema/schema-change.ts'
import { isTemporaryObject, temporaryNamespacesOf } from '../../sql/schema/temporary.ts'
import { temporaryRemoval } from '../../sql/schema/temporary-changes.ts'
import type { CommittedAnswer, StagedLayer } from '../../sql/write-format/commit-request.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import { sharesByGrants } from '../privileges/holders.ts'
import { wait } from '../runtime/driver.ts'
import { asFinal } from '../runtime/outcome.ts'
import { readBarrier } from '../waits.ts'
import { checkDeferred } from './deferred-checks.ts'
import { awaitMerge, layeredTables, stageLayer } from './layer/commit-layer.ts'
import { finishPrivateTables } from './private-tables.ts'
import { sendCommit } from './send-commit.ts'
import type { Transaction } from './state/transaction.ts'
import { addIdBlock, type TransactionWork, workOf } from './work.ts'

/** Ends the transaction, also if it fails. The effect of an error may be unknown (P20). */
export function* commitTransaction(
  transaction: Transaction,
  call: StatementCall,
  answer: CommittedAnswer | null = null,
): Pauses {
  const { host } = transaction
  let isCommitted = false
  let hasLocked = false
  let layer: StagedLayer | null = null
  try {
    if (transaction.state.deferred !== null) yield* call.executor.fireDeferred({ ...call, transaction })
    const { state } = transaction
    const { excess } = transaction
    if (excess !== null) throw excess
    if (state.writeSet.privateIds.length > 0 && !transaction.isExactCopy)
      yield* finishPrivateTables(workOf({ ...call, transaction }))
    if (call.session.temporarySchema !== null) yield* applyOnCommit(workOf({ ...call, transaction }))
    const layered = layeredTables(transaction)
    if (layered.length > 0) layer = yield* stageLayer(workOf({ ...call, transaction }), layered)
    let caller = call
    if (state.notifications.bytes > 0 && sharesByGrants(call.actor)) {
      // F27: CONNECT decides who gets the notifications, and a commit does not compare the rules epoch.
      yield* readBarrier(host.hosts.meta.group, call.options)
      caller = { ...call, actor: { ...call.actor, holders: call.executor.currentActor()?.holders } }
    }
    hasLocked = transaction.hasLocked
    isCommitted = yield* sendCommit(host, caller, transaction.seal(layer), answer)
  } catch (thrown) {
    throw asFinal(thrown)
  } finally {
    if (isCommitted) transaction.end()
    else yield* wait((done) => transaction.rollBack(done))
  }
  // R23: although it has written nothing, its sequence values and its id must not be issued again after a crash.
  if (hasLocked && !isCommitted) yield* wait((done) => host.group.syncLocks(done))
  if (layer !== null) yield* awaitMerge(transaction, call, layer)
}

// ON COMMIT (F11): what becomes of a transaction's temporary tables. The actions only take things out of the commit. A
// table with ON COMMIT DROP never reaches the cluster, and neither do the rows of one with ON COMMIT DELETE ROWS.

/** Must be the last step before the commit is sent, because it removes rows that deferred checks have to see. */
function* applyOnCommit(run: TransactionWork): Pauses {
  const { transaction, isRequest } = run.call
  const { writeSet, draft } = transaction.state
  const definitions = transaction.schema.newest
  const ids = new Set([...writeSet.tableIds, ...draft.change.tables.flatMap(({ after }) => after?.id ?? [])])
  const own = [...ids]
    .flatMap((id) => definitions.tableById(id) ?? [])
    .filter((table) => (isRequest ? isTemporaryObject(table) : table.onCommit !== undefined))
  if (own.length === 0 && !isRequest) return
  // As in PostgreSQL, only DROP reaches the partitions of a table.
  const reached = own.flatMap((table) => (table.onCommit === 'drop' ? partitionsOf(definitions, table) : []))
  const tables = [...new Set([...own, ...reached])]
  const due = new Set(tables.flatMap((table) => constraintsOn(definitions, table)))
  yield* checkDeferred(run, ({ oid }) => due.has(oid))
  yield* removeFromCommit(run, tables)
}

/** The OIDs of the indexes and foreign keys that the rows of the table can violate. */
function constraintsOn(definitions: Definitions, table: TableDefinition): (number | undefined)[] {
  const incoming = definitions.tablesReferencing(table.oid ?? 0).flatMap(foreignKeysOf)
  const keys = [...foreignKeysOf(table), ...incoming.filter(({ parent }) => parent === table.oid)]
  return [...table.indexes, ...keys].map(({ oid }) => oid)
}

function* removeFromCommit(run: TransactionWork, tables: readonly TableDefinition[]): Pauses {
  const { host, call } = run
  const { transaction } = call
  for (;;) {
    const change = call.isRequest ? removalOfRequest(call) : removalOf(call, tables)
    const { state } = transaction
    const { definitions } = host.hosts.tables
    const isChanged = change.namespaces.length + change.tables.length > 0
    const nowMs = Math.floor(host.group.logTimeMs())
    const draft = isChanged ? state.draft.with(definitions, change, undefined, nowMs) : state.draft
    if (draft instanceof SchemaDraft) {
      const writeSet = tables.reduce((rest, { id }) => rest.withWrites(id, null), state.writeSet)
      return transaction.update({ draft, writeSet })
    }
    yield* addIdBlock(run, draft)
  }
}

/**
 * A repeated request gets the stored answers of its finished steps without running them (R13). No step may therefore
 * rely on the temporary objects of an earlier one.
 */
function removalOfRequest({ transaction }: TransactionCall): SchemaChange {
  const definitions = transaction.schema.newest
  const created = new Set(transaction.state.draft.change.namespaces.map(({ name }) => name))
  const own = temporaryNamespacesOf(definitions).filter(({ name }) => created.has(name))
  return temporaryRemoval(definitions, own)
}

/** Throws SqlFailure. */
function removalOf({ transaction }: TransactionCall, tables: readonly TableDefinition[]): SchemaChange {
  const definitions = transaction.schema.newest
  const replacements = tables.flatMap((table) => {
    const replacement = { id: table.id, before: table.version, isEmpty: false }
    if (table.onCommit === 'drop' || parentOf(definitions, table)?.onCommit === 'drop')
      return { ...replacement, after: null, isEmptied: false }
    checkChildren(definitions, table)
    // P23: a private table has stored rows already. They go with its id.
    if (!transaction.state.writeSet.isPrivate(table.id)) return []
    return { ...replacement, after: emptied(table), isEmptied: true }
  })
  return { namespaces: [], ...withDependents(definitions, { tables: replacements }, true) }
}

function checkChildren(definitions: Definitions, { oid = 0, name }: TableDefinition): void {
  const child = definitions.tablesReferencing(oid).find(({ onCommit }) => onCommit !== 'delete')
  if (child !== undefined) throw new SqlFailure('ON_COMMIT_KEY', [child.name, name])
}
