/**
 * Query writes: statements whose operators lock or write rows. These are the writes that have no write plan or are too
 * long for one, and SELECT with a locking clause or a writing WITH query. They run in a transaction, on one snapshot.
 */

import { errorOf, StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import { type BlockWrite, operationsOf } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type Pauses, withoutPauses } from '../../sql/expression/pauses.ts'
import { QueryMeter } from '../../sql/expression-binder/query-meter.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { isViewTable } from '../../sql/schema/view-table.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import { isLong } from '../plan-cache.ts'
import { type PreparedQuery, prepare, type QueryDeps, runSelect } from '../reads/select.ts'
import type { OpenWriter } from '../reads/select-run.ts'
import { runAttempts } from '../runtime/attempt-loop.ts'
import { thrownError } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { fitsInBatches, mayBeLarge } from '../transaction/obstacles.ts'
import { AttemptMark } from '../transaction/scope.ts'
import { usesSession } from './command-fit.ts'
import { InsertLoad } from './load.ts'
import { LateTableLocks, runOnTables } from './statement-runs.ts'
import { TriggerWriter } from './triggers/trigger-writer.ts'
import { escalate, TransactionWriter } from './writer.ts'

type QueryResult = Extract<StatementResult, { readonly kind: 'rows' }>

/** How an attempt begins. */
interface Beginning {
  /** Its snapshot precedes its table locks. */
  readonly locksLate?: boolean
  /** It writes in batches from its first row on. */
  readonly isLarge?: boolean
  /** It has too many row locks for memory. If it cannot store them, it locks their table before its snapshot. */
  readonly locksTable?: boolean
}

/** The plans that have polled a queue, and can take their table locks late. */
const polls = new WeakSet<PreparedQuery['prepared']>()

/** Plans the statement as a query. It has already begun, so a failure is final. */
export function* planAsQuery(
  { host, reads, selects }: QueryDeps,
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

/** Throws SqlFailure if the result type of a prepared statement has changed. */
export function checkResult({ resultType }: StatementCall, { prepared }: PreparedQuery): void {
  if (returnsRows(prepared)) resultType?.check(prepared.plan.columns)
}

function returnsRows({ plan: { write, columns } }: PreparedQuery['prepared']): boolean {
  return write === null || columns.length > 0
}

/** `locksTable` says that the search of a write plan has found too many rows to lock in memory. */
export function runOperators(
  deps: QueryDeps,
  given: TransactionCall,
  query: PreparedQuery,
  locksTable: boolean,
): Pauses<StatementResult> {
  const call = returnsRows(query.prepared) ? given : { ...given, rows: () => ({ add: () => 0 }) }
  const { write } = query.prepared.plan
  const mark = new AttemptMark(call)
  let beginning: Beginning = locksTable
    ? { isLarge: true, locksTable }
    : { locksLate: mayAvoidLock(deps, query) }
  return runAttempts({
    attempt: () => (beginning.locksLate ? execute : lockAndExecute)(deps, call, query, beginning),
    restore: ({ reason }) => {
      if (!beginning.locksLate || reason !== 'locks') return false
      beginning = {}
      return mark.restore()
    },
    // Its stored rows may be too wide to be collected. Two such statements would deadlock if both kept their locks.
    *recover(thrown) {
      const error = thrownError(thrown)
      const isView = write !== null && isViewTable(write.table)
      if (!error || beginning.isLarge || isView || !fitsInBatches(error, mayBeLarge(call, write?.table)))
        throw thrown
      if (!(yield* mark.restore())) throw thrown
      beginning = { isLarge: true }
    },
  })
}

/** Polls and writes with triggers or policies are frequent and small, so they avoid a command for table locks. */
function mayAvoidLock(deps: QueryDeps, { prepared }: PreparedQuery): boolean {
  const { uses, write } = prepared.plan
  const runsCode = uses.triggers || (write !== null && operationsOf(write).some(({ checks }) => checks))
  return polls.has(prepared) || (runsCode && mayLockLate(deps, prepared))
}

/** Some functions have effects that would outlast an attempt, and the snapshots of two groups are not simultaneous. */
function mayLockLate({ host }: QueryDeps, { plan: { uses, tables } }: PreparedQuery['prepared']): boolean {
  return !uses.sequences && !usesSession(uses) && !(host.hosts.hasShards && [...tables.keys()].some(isOwned))
}

/** The snapshot must be taken after the table locks, so that it shows what their exclusive holder did. */
function* lockAndExecute(
  deps: QueryDeps,
  call: TransactionCall,
  query: PreparedQuery,
  beginning: Beginning,
): Pauses<StatementResult> {
  const { write, locked } = query.prepared.plan
  if (beginning.locksTable && write !== null) yield* escalate(call, write.table, write.verb)
  yield* runOnTables(call, query.frame.context.nowMicros, (tables) => {
    for (const { id, version } of locked) tables.open(id, version).lockTable()
  })
  return yield* execute(deps, call, query, beginning)
}

/** Runs the query with a writer. It throws Restart('locks') if its late table locks come too late. */
function* execute(
  deps: QueryDeps,
  call: TransactionCall,
  { prepared, frame }: PreparedQuery,
  { locksLate, isLarge, locksTable }: Beginning,
): Pauses<StatementResult> {
  const { write, uses, locked } = prepared.plan
  // An insert that reads nothing does not depend on its snapshot, and its first local run locks the table.
  const onlyInserts = write?.verb === 'insert' && uses.relations.length === 1 && !polls.has(prepared)
  const mark = new AttemptMark(call)
  let writer = null as TriggerWriter | null
  const openWriter: OpenWriter = (query) => {
    // A query starts again if its snapshot is evicted or a counter that it sets has changed. It keeps only its locks.
    writer?.close()
    if (writer !== null && !withoutPauses(mark.restore({ keepsLocks: true })))
      throw new SqlFailure('SNAPSHOT_TOO_OLD')
    const store = new TransactionWriter(call, frame.context, query)
    const hasCheckOption = write?.verb !== 'merge' && Boolean(write?.viewChecks?.written.length)
    store.returnsRows = returnsRows(prepared) || hasCheckOption || writtenRelations(uses) > 1
    store.noteSnapshot(locked)
    store.runs.snapshotSeq = call.transaction.host.group.state.tables.lastSeq
    if (isLarge) store.beginLarge(locksTable ? operationsOf(must(write, 'write')) : [])
    writer = new TriggerWriter(call, store, uses)
    writer.numbered = write
    const isPlainInsert = write?.verb === 'insert' && write.conflict === null && !store.returnsRows
    if (isPlainInsert && !locksLate && !writer.isRowByRow && writesOnce(uses))
      writer.load = new InsertLoad(store, frame.context.nowMicros)
    if (locksLate && !onlyInserts)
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
      if (writer.load !== null) yield* writer.load.finish()
    }
  }
}

/** Whether it has one write, and calls no function that would write or make the query run several times. */
export function writesOnce(uses: StatementUses): boolean {
  return !uses.sequences && !uses.advisoryLocks && !uses.volatileRoutines && writtenRelations(uses) === 1
}

/** A table counts once for each write in the statement. */
function writtenRelations({ relations }: StatementUses): number {
  return relations.filter(({ relation, use }) => use === 'write to' && relation.kind !== 'view').length
}

function resultOf(rows: QueryResult, write: BlockWrite | null, writer: TransactionWriter): StatementResult {
  if (write === null) return rows
  const { columns, sink, count } = rows
  const returned = columns.length === 0 ? null : { columns, sink, count }
  const changed = operationsOf(write).reduce((sum, each) => sum + writer.countOf(each), 0)
  return { kind: 'changed', verb: write.verb, count: changed, returned }
}
