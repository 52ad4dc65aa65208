/**
 * Private tables. A transaction that loads or rewrites a table locks it exclusively and gives it a new id, which only
 * that transaction can see. Finished rows can then be stored ahead of the commit, which only switches the id.
 *
 *   load or rewrite ──────────────────────► `stage` commands ──► store, under the private id
 *   any other write ──► write set ──► at the commit, or before the next load ──┘
 *
 * Staging cannot be undone, except by giving up the id. It waits for the commit while a savepoint has that id.
 */

import { errorOfAnyResult, StatementFailure } from '../../api/command-error.ts'
import { privateTableLock, tableLock } from '../../engine/locks/lock-request.ts'
import { WriteBudget } from '../../engine/write-plans/budget.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { linksOf } from '../../engine/write-plans/key-link.ts'
import { StageWriter } from '../../engine/write-plans/stage.ts'
import { TableRows } from '../../engine/write-plans/table-rows.ts'
import { shapeOf } from '../../engine/write-plans/table-shape.ts'
import { NO_WRITES } from '../../engine/write-plans/write-set.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { kinds, SHARED_START, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { type Definitions, emptied, type TableDefinition } from '../../sql/schema/definition.ts'
import type { DeferrableConstraint } from '../../sql/schema/definition-parts.ts'
import { isCheckedAfterWrites } from '../../sql/schema/index-keys.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { topicRefusal } from '../../sql/schema/topics.ts'
import { mayWrite } from '../privileges/object-access.ts'
import { asFinal } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { lock } from '../waits.ts'
import { Batcher, rowsPerRun } from './batcher.ts'
import { validateKey, validateUnique } from './existing-rows.ts'
import { hasTooManyTokens, mayBeLarge } from './obstacles.ts'
import { keepsCommittedRows } from './state/rewrites.ts'
import { waitForChangeOf } from './table-wait.ts'
import { TableWalk, type WalkedRow } from './table-walk.ts'
import {
  checkCanceled,
  currentTable,
  locally,
  oidOfTable,
  spillIfDue,
  type TransactionWork,
  withoutEffect,
  writeUncommitted,
} from './work.ts'

/** A running statement cannot follow a table that it writes or locks to a new id, so a nested one must leave that. */
export function mayBePrivate({ call }: TransactionWork, table: TableDefinition): boolean {
  if (table.kind !== 'shared' || !mayBeLarge(call)) return false
  if (call.executor.routine !== null && call.control.statement.isOuterTarget(table)) return false
  return linkedTables(call.transaction.schema.newest, table).every((each) =>
    mayWrite(call.actor, call.definitions, each),
  )
}

/** The rows of a private table would bypass the replication log. */
export function isLogged({ host, call }: TransactionWork, table: TableDefinition): boolean {
  return host.group.state.replication.logged(call.transaction.schema.newest, table) !== null
}

/** Replicas do not evaluate staged rows, so they could not publish them to a topic. */
export function sourceRefusal({ call }: TransactionWork, table: TableDefinition): SqlFailure | null {
  const hint = `change at most ${limits.sqlCommitRows} rows and ${limits.sqlChangedBytes} bytes in one transaction`
  return topicRefusal(
    call.transaction.schema.newest,
    table,
    'a large transaction',
    `${hint}, as SET wide_statements = 'batches' does`,
  )
}

/** The table must have no rows. The locks on the linked tables let the gateway check foreign keys without row locks. */
export function* makePrivate(run: TransactionWork, planned: TableDefinition): Pauses {
  const { host, reads, call } = run
  const { transaction } = call
  const holder = holderOf(host, call.session)
  const conflict = (): StatementFailure => new StatementFailure(new SqlFailure('SCHEMA_CONFLICT'))
  // The schema can change during each wait, until all the locks are held.
  for (;;) {
    const definitions = transaction.schema.newest
    const table = definitions.tableByOid(oidOfTable(planned))
    if (table === null) throw conflict()
    // With the exclusive locks, a write could no longer wait for a key that is not ready.
    const unready = linksOf(definitions, table).incoming.filter(
      (link) => link.isPending || link.children === null,
    )
    const busy = [table, ...unready.map((link) => link.table)].find(isBeingChanged)
    if (busy !== undefined) {
      // The job of a pending change ignores locks, so this wait cannot be part of a deadlock.
      yield* waitForChangeOf(host, call, busy)
      // A draft that no longer fits keeps its last schema, in which the change never ends.
      if (transaction.schema.newest.tableById(busy.id) === busy) throw conflict()
      continue
    }
    const missing = linkedTables(definitions, table)
      .map((each) => tableLock(each, 'exclusive'))
      .filter((request) => !holder.holds(request))
    if (missing.length === 0) break
    yield* lock(holder, call, missing)
  }
  const id = yield* reads.schemaIds.takeTableId(call.options)
  yield* lock(holder, call, [privateTableLock(id)])
  try {
    changeId(run, currentTable(run, planned), id, true)
  } catch (thrown) {
    throw asFinal(thrown)
  }
}

/** The table itself and those that foreign keys link it to, in one order for all transactions. */
export function linkedTables(definitions: Definitions, planned: TableDefinition): readonly TableDefinition[] {
  // The planned definition may be older, and have keys that `definitions` cannot resolve.
  const table = definitions.tableByOid(planned.oid ?? 0)
  if (table === null) return [planned]
  const { outgoing, incoming } = linksOf(definitions, table)
  const tables = new Set([
    table,
    ...outgoing.map(({ parent }) => parent),
    ...incoming.map((link) => link.table),
  ])
  return [...tables].sort((a, b) => (a.oid ?? 0) - (b.oid ?? 0))
}

/** The table has no rows under its new id. Throws SqlFailure. */
function changeId(run: TransactionWork, table: TableDefinition, id: number, isPrivate: boolean): void {
  const { transaction } = run.call
  const { draft, writeSet } = transaction.state
  const applied = run.host.group.state.tables.definitions
  // A source may have been added before the table was locked. From now on, ADD SOURCE waits for the lock.
  const refusal = sourceRefusal(run, table)
  if (refusal !== null) throw refusal
  const next = draft.withCopy(applied, table, { ...emptied(table), id })
  if (isPrivate) transaction.snapshot?.checkDraft(next, applied, [table])
  const writes = isPrivate ? { ...NO_WRITES, isPrivate } : null
  transaction.update({ draft: next, writeSet: writeSet.withWrites(table.id, null).withWrites(id, writes) })
}

/** Moves the rows of a private table into the write set, under an id that is not private. */
function* makePublic(run: TransactionWork, table: TableDefinition): Pauses {
  const id = yield* run.reads.schemaIds.takeTableId(run.call.options)
  const walk = new TableWalk(run, table)
  changeId(run, table, id, false)
  const copy = currentTable(run, table)
  const insert = (batch: readonly WalkedRow[]): Pauses =>
    locally(run, (context) => {
      const changes = batch.map(({ storageKey, bytes }) => {
        const after = new StoredRow(context.meter).set(table, storageKey, bytes)
        return { before: null, after, xmin: after.xmin }
      })
      const rows = new TableRows(context, shapeOf(copy), TableKeyspace.of(copy, ''), new WriteBudget(), true)
      rows.change(changes)
    })
  const steps = { run: insert, isTooLarge: hasTooManyTokens, after: () => spillIfDue(run) }
  yield* walk.eachBatch((batch) => new Batcher(batch.length).each(batch, steps))
}

/**
 * Checks the keys that `isDue` selects for the private tables, whose changes are not known one by one. A table that
 * references one is scanned only if that has lost a row or a key.
 */
export function* checkPrivateKeys(
  run: TransactionWork,
  isDue: (key: DeferrableConstraint) => boolean,
): Pauses {
  const { schema, state } = run.call.transaction
  const tables = state.writeSet.privateIds.map((id) => must(schema.newest.tableById(id), 'private table'))
  const links = tables.flatMap((table) => {
    const { outgoing, incoming } = linksOf(schema.newest, table)
    return state.writeSet.writesOf(table.id).hasReplaced ? [...outgoing, ...incoming] : outgoing
  })
  const due = new Map(links.filter(({ key }) => isDue(key)).map((link) => [link.key.oid, link]))
  for (const table of tables)
    for (const index of table.indexes.filter(isCheckedAfterWrites))
      if (isDue(index)) yield* validateUnique(run, table, index)
  for (const { table, key } of due.values()) yield* validateKey(run, table, key)
}

/** What must precede the commit of a transaction with private tables. */
export function* finishPrivateTables(run: TransactionWork): Pauses {
  yield* checkPrivateKeys(run, (key) => run.call.transaction.mayHaveDeferred(key))
  const { state, schema } = run.call.transaction
  for (const id of state.writeSet.privateIds) {
    const table = must(schema.newest.tableById(id), 'private table')
    // A table that has become logged since its load began must log all its rows as new.
    const mustLog = isLogged(run, table) && !keepsCommittedRows(state.draft, run.host, table)
    yield* mustLog ? makePublic(run, table) : stageWrites(run, table)
  }
}

/** Moves the records of a private table from the write set to the store. */
export function* stageWrites(run: TransactionWork, table: TableDefinition): Pauses {
  const { transaction } = run.call
  const { writeSet } = transaction.state
  const { heldBytes, spilled, addedRows, hasReplaced } = writeSet.writesOf(table.id)
  if (heldBytes === 0 && spilled === null) return
  const writer = new StageWriter(table.id)
  let skipped = 0
  for (const kind of [kinds.row, kinds.index]) {
    const { from, to } = TableKeyspace.of(table, '').range(kind)
    for (const { key, value } of writeSet.range(from, to)) {
      if (kind === kinds.index || value.bytes !== null || value.replacedSeq > 0)
        writer.add(kind, key.slice(SHARED_START), value.bytes, value.replacedSeq)
      else if (++skipped % rowsPerRun() === 0) yield 'again'
      if (writer.hasCommand) yield* sendStages(run, writer.take())
    }
  }
  yield* sendStages(run, writer.finish())
  const staged = { ...NO_WRITES, addedRows, hasReplaced, isPrivate: true }
  const { state } = transaction
  transaction.restore({ ...state, writeSet: state.writeSet.withWrites(table.id, staged) })
}

export function* sendStages(run: TransactionWork, commands: Iterable<Buffer[]>): Pauses {
  checkCanceled(run.call)
  for (const args of commands) {
    const result = yield* writeUncommitted(run, { spec: writePlanCommands.stage, database: 0, args })
    const error = errorOfAnyResult(result)
    if (error !== null) throw withoutEffect(error)
    checkCanceled(run.call)
  }
}
