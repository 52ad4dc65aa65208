/**
 * Query writes (P11, P15): statements whose query plan locks or writes rows. These are the writes that cannot be write
 * plans, and SELECT with a locking clause or a writing WITH query. They run in a transaction, on one snapshot.
 */

import { errorOf, StatementFailure } from '../../api/command-error.ts'
import type { StatementError, StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { type BlockWrite, operationsOf } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type Pauses, withoutPauses } from '../../sql/expression/pauses.ts'
import { QueryMeter } from '../../sql/expression-binder/query-meter.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import { isViewTable, tableOfView } from '../../sql/schema/view-table.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import { withNewestGrants } from '../newest-grants.ts'
import { isLong } from '../plan-cache.ts'
import { type PreparedQuery, prepare, runSelect } from '../reads/select.ts'
import type { OpenWriter } from '../reads/select-run.ts'
import { usesSession } from '../routing/command-fit.ts'
import { chooseRoute, routingStateOf, writesOnce, writtenRelations } from '../routing/route.ts'
import { runAttempts } from '../runtime/attempt-loop.ts'
import { Restart, thrownError, thrownFailure } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { AttemptMark } from '../write-sets/attempt-mark.ts'
import { inTransaction } from '../write-sets/in-transaction.ts'
import {
  allowsLayers,
  copiesOf,
  isCopyCheap,
  mayBePrivate,
  writesPrivateTable,
} from '../write-sets/private-tables.ts'
import { exceedsCommit, hasTooManyRows } from '../write-sets/size-errors.ts'
import { stageAll } from '../write-sets/staging.ts'
import { workOf } from '../write-sets/work.ts'
import { AppendedInsert, mayAppend } from './appended-insert.ts'
import { beginLargeWrite, makeWrittenPrivate } from './large-write.ts'
import { LateTableLocks } from './late-table-locks.ts'
import type { WriteDeps } from './statement-part.ts'
import { runOnTables } from './statement-runs.ts'
import { escalate, type LargeMode, TransactionWriter } from './transaction-writer.ts'
import { TriggerWriter } from './triggers/trigger-writer.ts'

type QueryResult = Extract<StatementResult, { readonly kind: 'rows' }>

/**
 * With 'late locks', the snapshot precedes the table locks (P15). A 'load' runs in batches, and has just made its table
 * private (L13), so staging its rows costs no savepoint.
 */
type AttemptMode = 'normal' | 'late locks' | 'load' | LargeMode

/** The plans that have polled a queue, and can take their table locks late. */
const polls = new WeakSet<PreparedQuery['prepared']>()

/**
 * `obstacle` has ended an attempt with a write plan. Throws SqlFailure before it starts, if the result type of a
 * prepared statement has changed.
 */
export function runQueryWrite(
  deps: WriteDeps,
  call: StatementCall,
  query: PreparedQuery,
  obstacle?: StatementError,
): Pauses<StatementResult> {
  const own = checkResult(call, query) ? call : { ...call, rows: () => ({ add: () => 0 }) }
  const { locked, views } = query.prepared.plan
  const [anchor = null] = locked.length > 0 ? locked : views.map(tableOfView)
  return inTransaction(deps, own, anchor, (inner) => runAtAnySize(deps, inner, query, obstacle))
}

/** Plans the statement as a query. It has already begun, so a failure is final. */
export function* planAsQuery(
  { host, reads, selects }: WriteDeps,
  call: StatementCall,
): Pauses<PreparedQuery> {
  try {
    if (isLong(call.parsed)) yield* selects.planAhead(call, new QueryMeter(host.group.sendHeartbeats))
    const query = prepare(host, reads, selects, call)
    checkResult(call, query)
    return query
  } catch (error) {
    throw new StatementFailure(errorOf(host, error))
  }
}

/** Returns whether the statement has result rows. */
function checkResult({ resultType }: StatementCall, { prepared }: PreparedQuery): boolean {
  const { write, columns } = prepared.plan
  const returnsRows = write === null || columns.length > 0
  if (returnsRows) resultType?.check(columns)
  return returnsRows
}

/** A write that turns out to be too large, and cannot go on in batches from where it is, runs again. */
function* runAtAnySize(
  deps: WriteDeps,
  call: TransactionCall,
  query: PreparedQuery,
  obstacle?: StatementError,
): Pauses<StatementResult> {
  const { plan } = query.prepared
  const mark = new AttemptMark(call)
  try {
    // O17: another attempt would only lock and compute the same rows.
    if (obstacle !== undefined && (allowsLayers(call) ? hasTooManyRows : exceedsCommit)(obstacle))
      throw new StatementFailure(obstacle)
    return yield* runInPlace(deps, call, query, mark)
  } catch (thrown) {
    const { write } = plan
    const error = thrownError(thrown)
    if (error === undefined || (write !== null && isViewTable(write.table))) throw thrown
    const copies = copiesOf(workOf(call))
    const cascades = write && (copies?.cascadesOf(write) ?? null)
    const mayCopy =
      cascades !== null &&
      call.transaction.batchedTable === null &&
      mayBePrivate(workOf(call), must(write, 'write').table)
    const attempt = { route: 'query write', error, mayBePrivate: mayCopy } as const
    const route = chooseRoute({ kind: 'query', plan }, routingStateOf(call), attempt)
    // Two such statements would deadlock if both kept their shared locks on the table.
    if (typeof route !== 'string' || !(yield* mark.restore())) throw thrown
    if (route === 'large statement') return yield* runInBatches(deps, call, query, error)
    return yield* runOnCopy(deps, call, must(write, 'write').table, cascades ?? [], error)
  }
}

/** L2: `cause` has ended the last attempt. */
function* runInBatches(
  deps: WriteDeps,
  call: TransactionCall,
  query: PreparedQuery,
  cause: StatementError,
): Pauses<StatementResult> {
  const { write, uses } = query.prepared.plan
  if (write !== null && prefersCopy(call, query.prepared) && !writesPrivateTable(call, uses.relations))
    return yield* runOnCopy(deps, call, write.table, [], cause)
  if (writesPrivateTable(call, uses.relations)) yield* stageAll(workOf(call))
  if (write === null || !hasTooManyRows(cause)) return yield* lockAndExecute(deps, call, query, 'batches')
  yield* escalate(call, write.table, write.verb)
  return yield* lockAndExecute(deps, call, query, 'escalated')
}

/** O17: whether the copy is cheap, and runAtAnySize() can turn to it. */
function prefersCopy(call: TransactionCall, { plan: { write, uses } }: PreparedQuery['prepared']): boolean {
  if (write === null || !writesOnce(uses) || uses.volatileRoutines || call.transaction.batchedTable !== null)
    return false
  // L13: with layers, only a load gains from a private table.
  const copies = copiesOf(workOf(call))
  return (
    (copies === null ? write.verb === 'insert' : copies.cascadesOf(write) !== null) &&
    isCopyCheap(workOf(call), write.table)
  )
}

/** Polls and writes with triggers or policies are frequent and small, so they avoid a command for table locks. */
function runInPlace(
  deps: WriteDeps,
  call: TransactionCall,
  query: PreparedQuery,
  mark: AttemptMark,
): Pauses<StatementResult> {
  const { prepared } = query
  const { uses, write } = prepared.plan
  const isPoll = polls.has(prepared)
  const runsCode = uses.triggers || (write !== null && operationsOf(write).some(({ checks }) => checks))
  let isLate = mark.canRestore() && (isPoll || (runsCode && mayLockLate(deps, prepared)))
  if (!isLate) return lockAndExecute(deps, call, query, 'normal')
  // An insert that reads nothing does not depend on its snapshot, and its first local run locks the table.
  if (!isPoll && write?.verb === 'insert' && uses.relations.length === 1)
    return execute(deps, call, query, 'normal')
  return runAttempts({
    attempt: () =>
      isLate ? execute(deps, call, query, 'late locks') : lockAndExecute(deps, call, query, 'normal'),
    restore: ({ reason }) => {
      if (!isLate || reason !== 'locks') return false
      isLate = false
      return mark.restore()
    },
  })
}

function* runOnCopy(
  deps: WriteDeps,
  planned: TransactionCall,
  table: TableDefinition,
  cascades: readonly TableDefinition[],
  cause: StatementError,
): Pauses<StatementResult> {
  const { transaction } = planned
  const hasLayers = allowsLayers(planned)
  try {
    yield* (hasLayers ? makeWrittenPrivate : beginLargeWrite)(workOf(planned), table, cascades, cause)
  } catch (thrown) {
    const isConflict = thrownFailure(thrown)?.code === 'SCHEMA_CONFLICT'
    const isDropped = [table, ...cascades].some(
      ({ oid = 0 }) => transaction.schema.newest.tableByOid(oid) === null,
    )
    throw isConflict && isDropped ? new Restart('schema') : thrown
  }
  const { tables } = transaction
  // Otherwise any grant during the copy would start the statement again, with another copy.
  const call = withNewestGrants({ ...planned, tables, definitions: tables.definitions })
  const query = yield* planAsQuery(deps, call)
  // While it waited for the lock, another table may have taken the name, or a new key may have closed a cycle.
  const write = must(query.prepared.plan.write, 'write')
  if (write.table.oid !== table.oid || copiesOf(workOf(call))?.cascadesOf(write) === null)
    throw new Restart('schema')
  return yield* lockAndExecute(deps, call, query, hasLayers ? 'load' : 'copy')
}

/** P15: the snapshot must be taken after the table locks, so that it shows what their exclusive holder did. */
function* lockAndExecute(
  deps: WriteDeps,
  call: TransactionCall,
  query: PreparedQuery,
  mode: AttemptMode,
): Pauses<StatementResult> {
  yield* runOnTables(call, query.frame.context.nowMicros, (tables) => {
    for (const { id, version } of query.prepared.plan.locked) tables.open(id, version).lockTable()
  })
  return yield* execute(deps, call, query, mode)
}

/** Some functions have effects that would outlast an attempt, and the snapshots of two groups are not simultaneous. */
function mayLockLate({ host }: WriteDeps, { plan: { uses, tables } }: PreparedQuery['prepared']): boolean {
  return !uses.sequences && !usesSession(uses) && !(host.hosts.hasShards && [...tables.keys()].some(isOwned))
}

/** Runs the query with a writer. It throws Restart('locks') if its late table locks come too late. */
function* execute(
  deps: WriteDeps,
  call: TransactionCall,
  { prepared, frame }: PreparedQuery,
  mode: AttemptMode,
): Pauses<StatementResult> {
  const { write, uses, locked } = prepared.plan
  const copy = mode === 'copy' ? must(write, 'write').table.id : null
  const mark = new AttemptMark(call)
  let writer = null as TriggerWriter | null
  const openWriter: OpenWriter = (query) => {
    // A query starts again if its snapshot is evicted or a counter that it sets has changed. It keeps only its locks.
    writer?.close()
    if (writer !== null && !withoutPauses(mark.restore({ keepsLocks: true })))
      throw new SqlFailure('SNAPSHOT_TOO_OLD')
    const store = new TransactionWriter(call, frame.context, query, copy)
    const hasCheckOption = write?.verb !== 'merge' && Boolean(write?.viewChecks?.written.length)
    store.returnsRows =
      write === null || hasCheckOption || prepared.plan.columns.length > 0 || writtenRelations(uses) > 1
    if (store.mayBatch) store.noteSnapshot(locked)
    store.runs.snapshotSeq = call.transaction.host.group.state.tables.lastSeq
    if (mode !== 'normal' && mode !== 'late locks')
      store.beginLarge(mode === 'escalated' ? operationsOf(must(write, 'write')) : [])
    writer = new TriggerWriter(call, store, uses)
    writer.prefersCopy = () => prefersCopy(call, prepared)
    if (mode === 'load' && !store.returnsRows && !writer.isRowByRow && mayAppend(must(write, 'write')))
      writer.appended = new AppendedInsert(store, frame.context.nowMicros)
    if (mode === 'late locks')
      store.runs.tableLocks = new LateTableLocks(holderOf(deps.host, call.session), locked)
    return writer
  }
  try {
    const rows = yield* runSelect(deps.host, deps.reads, call, prepared, frame, openWriter)
    return writer === null ? rows : resultOf(rows as QueryResult, write, writer.store)
  } catch (thrown) {
    const error = thrownError(thrown)
    throw writer === null || error === undefined
      ? thrown
      : new StatementFailure(writer.store.blameSize(error))
  } finally {
    if (writer !== null) {
      if (writer.store.isPoll && mayLockLate(deps, prepared)) polls.add(prepared)
      writer.close()
      if (writer.appended !== null) yield* writer.appended.finish()
    }
  }
}

function resultOf(rows: QueryResult, write: BlockWrite | null, writer: TransactionWriter): StatementResult {
  if (write === null) return rows
  const { columns, sink, count } = rows
  const returned = columns.length === 0 ? null : { columns, sink, count }
  const changed = operationsOf(write).reduce((sum, each) => sum + writer.countOf(each), 0)
  return { kind: 'changed', verb: write.verb, count: changed, returned }
}
