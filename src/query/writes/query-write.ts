/**
 * Query writes (P11, P15): statements whose query plan locks or writes rows. These are the writes that cannot be write
 * plans, and SELECT with a locking clause or a writing WITH query. They run in a transaction, on one snapshot.
 */

import { errorOf, StatementFailure } from '../../api/command-error.ts'
import type { StatementError, StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { type BlockWrite, operationsOf } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import { withNewestGrants } from '../newest-grants.ts'
import { type PreparedQuery, prepare, runSelectCallback } from '../reads/select.ts'
import type { OpenWriter } from '../reads/select-run.ts'
import { usesSession } from '../routing/command-fit.ts'
import { chooseRoute, routingStateOf, writesOnce } from '../routing/route.ts'
import { fromRunner } from '../runtime/bridges.ts'
import type { StatementOutcome } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { inTransactionCallback } from '../write-sets/in-transaction.ts'
import { isCopyCheap, mayBePrivate } from '../write-sets/private-tables.ts'
import { exceedsCommit } from '../write-sets/size-errors.ts'
import { workOf } from '../write-sets/work.ts'
import { beginLargeWriteCallback, cascadesOf } from './large-write.ts'
import { LateTableLocks } from './late-table-locks.ts'
import type { WriteDeps } from './statement-part.ts'
import { runOnTables, TransactionWriter } from './transaction-writer.ts'
import { TriggerWriter } from './triggers/trigger-writer.ts'

type Done = (outcome: StatementOutcome) => void
type QueryResult = Extract<StatementResult, { readonly kind: 'rows' }>

type WritingQuery = PreparedQuery & { readonly isLarge?: boolean }

/** The plans that have polled a queue, and can take their table locks late. */
const polls = new WeakSet<PreparedQuery['prepared']>()

/**
 * `obstacle` has ended an attempt with a write plan. Throws SqlFailure before it starts, if the result type of a
 * prepared statement has changed.
 */
export function runQueryWriteCallback(
  deps: WriteDeps,
  call: StatementCall,
  query: PreparedQuery,
  done: Done,
  obstacle?: StatementError,
): void {
  const own = checkResult(call, query) ? call : { ...call, rows: () => ({ add: () => 0 }) }
  const [anchor = null] = query.prepared.plan.locked
  inTransactionCallback(
    deps,
    own,
    anchor,
    (inner, end) => runAtAnySize(deps, inner, query, end, obstacle),
    done,
  )
}

/** Plans the statement as a query for `run`. It is for a callback, so a failure goes to `done`. */
export function withQueryPlanCallback(
  { host, reads, selects }: WriteDeps,
  call: StatementCall,
  done: Done,
  run: (query: PreparedQuery) => void,
): void {
  let query: PreparedQuery
  try {
    query = prepare(host, reads, selects, call)
    checkResult(call, query)
  } catch (error) {
    return done({ kind: 'error', error: errorOf(host, error) })
  }
  run(query)
}

/** Returns whether the statement has result rows. */
function checkResult({ resultType }: StatementCall, { prepared }: PreparedQuery): boolean {
  const { write, columns } = prepared.plan
  const returnsRows = write === null || columns.length > 0
  if (returnsRows) resultType?.check(columns)
  return returnsRows
}

/** P23: a write that turns out to be too large for one step runs again, in batches on a private table. */
function runAtAnySize(
  deps: WriteDeps,
  call: TransactionCall,
  query: PreparedQuery,
  done: Done,
  obstacle?: StatementError,
): void {
  const { transaction, session } = call
  const { state } = transaction
  const lastCommand = session.holder?.lastCommand ?? 0
  const begin = transaction.canRestore(state) ? firstStep(deps, query.prepared) : lockTables
  const afterAttempt: Done = (outcome) => {
    const { plan } = query.prepared
    const { write } = plan
    if (outcome.kind !== 'error' || write === null) return done(outcome)
    const run = workOf(call)
    const cascades = cascadesOf(call.definitions, write)
    const attempt = {
      route: 'query write',
      error: outcome.error,
      mayBePrivate: cascades !== null && transaction.batchedTable === null && mayBePrivate(run, write.table),
    } as const
    const route = chooseRoute({ kind: 'query', plan }, routingStateOf(call), attempt)
    if (route !== 'private table' || cascades === null) return done(outcome)
    // F6: its routines may have done what cannot be undone.
    if (!transaction.canRestore(state) || call.executor.restartRoutines() !== null) return done(outcome)
    transaction.restore(state)
    // Two such statements would deadlock if both kept their shared locks on the table.
    holderOf(deps.host, session).release(lastCommand, () =>
      beginLargeWriteCallback(
        run,
        write.table,
        cascades,
        outcome.error,
      )((failure) => {
        if (failure === null) return runLarge(deps, call, write, done)
        const isDropped = [write.table, ...cascades].some(
          ({ oid = 0 }) => transaction.schema.newest.tableByOid(oid) === null,
        )
        const isConflict = failure.error.kind === 'sql' && failure.error.failure.code === 'SCHEMA_CONFLICT'
        done(isDropped && isConflict ? { kind: 'again' } : failure)
      }),
    )
  }
  // O17: another attempt would only lock and compute the same rows.
  if (obstacle !== undefined && exceedsCommit(obstacle)) afterAttempt({ kind: 'error', error: obstacle })
  else begin(deps, call, query, afterAttempt)
}

/** O17: whether the copy is cheap, and runAtAnySize() can turn to it. */
function prefersCopy(call: TransactionCall, { plan: { write, uses } }: PreparedQuery['prepared']): boolean {
  if (write === null || !writesOnce(uses) || uses.volatileRoutines || call.transaction.batchedTable !== null)
    return false
  return cascadesOf(call.definitions, write) !== null && isCopyCheap(workOf(call), write.table)
}

/** Polls and writes with triggers or policies are frequent and small, so they avoid a command for table locks. */
function firstStep(deps: WriteDeps, prepared: PreparedQuery['prepared']): typeof lockTables {
  if (polls.has(prepared)) return lockTablesLate
  const { uses, write } = prepared.plan
  const hasChecks = write !== null && operationsOf(write).some(({ checks }) => checks)
  if (!(uses.triggers || hasChecks) || !mayLockLate(deps, prepared)) return lockTables
  // An insert that reads nothing does not depend on its snapshot, and its first local run locks the table.
  return write?.verb === 'insert' && uses.relations.length === 1 ? execute : lockTablesLate
}

function runLarge(deps: WriteDeps, planned: TransactionCall, first: BlockWrite, done: Done): void {
  const { tables } = planned.transaction
  let call = { ...planned, tables, definitions: tables.definitions }
  try {
    // Otherwise any grant during the copy would start the statement again, with another copy.
    call = withNewestGrants(call)
  } catch (error) {
    return done({ kind: 'error', error: errorOf(deps.host, error) })
  }
  withQueryPlanCallback(deps, call, done, (query) => {
    // While it waited for the lock, another table may have taken the name, or a new key may have closed a cycle.
    const write = must(query.prepared.plan.write, 'write')
    if (write.table.oid !== first.table.oid || cascadesOf(call.definitions, write) === null)
      return done({ kind: 'again' })
    lockTables(deps, call, { ...query, isLarge: true }, done)
  })
}

/** P15: the snapshot must be taken after the table locks, so that it shows what their exclusive holder did. */
function lockTables(deps: WriteDeps, call: TransactionCall, query: WritingQuery, done: Done): void {
  runOnTables(
    call,
    query.frame.context.nowMicros,
    (tables) => {
      for (const { id, version } of query.prepared.plan.locked) tables.open(id, version).lockTable()
    },
    (outcome) => (outcome.kind === 'done' ? execute(deps, call, query, done) : done(outcome)),
  )
}

function lockTablesLate(deps: WriteDeps, call: TransactionCall, query: WritingQuery, done: Done): void {
  const holder = holderOf(deps.host, call.session)
  const { lastCommand } = holder
  execute(deps, call, query, done, () =>
    holder.release(lastCommand, () => lockTables(deps, call, query, done)),
  )
}

/** Some functions have effects that would outlast an attempt, and the snapshots of two groups are not simultaneous. */
function mayLockLate({ host }: WriteDeps, { plan: { uses, tables } }: PreparedQuery['prepared']): boolean {
  return !uses.sequences && !usesSession(uses) && !(host.hosts.hasShards && [...tables.keys()].some(isOwned))
}

/**
 * A query starts again if its snapshot is evicted or a counter that it sets has changed. It keeps only its locks.
 * `onTooLate` is given if it has not locked its tables, and then may be called in place of `done`.
 */
function execute(
  deps: WriteDeps,
  call: TransactionCall,
  { prepared, frame, isLarge = false }: WritingQuery,
  done: Done,
  onTooLate?: () => void,
): void {
  const { transaction } = call
  const { state } = transaction
  const largeTable = isLarge ? must(prepared.plan.write, 'write').table.id : null
  let current: TriggerWriter | null = null
  const openWriter: OpenWriter = (query) => {
    current?.close(() => {})
    if (!transaction.canRestore(state)) throw new SqlFailure('SNAPSHOT_TOO_OLD')
    transaction.restore(state)
    const store = new TransactionWriter(deps, call, frame.context, query, largeTable)
    current = new TriggerWriter(call, store, prepared.plan.uses)
    current.prefersCopy = () => prefersCopy(call, prepared)
    if (onTooLate !== undefined)
      store.tableLocks = new LateTableLocks(holderOf(deps.host, call.session), prepared.plan.locked)
    if (store.tableLocks?.isTooLate) throw new SqlFailure('CANCELED')
    return current
  }
  const end: Done = (outcome) => {
    const writer = current
    if (writer === null) return done(outcome)
    const { store } = writer
    if (store.isPoll && mayLockLate(deps, prepared)) polls.add(prepared)
    if (onTooLate !== undefined && store.tableLocks?.isTooLate) return writer.close(onTooLate)
    const close: Done = (final) => writer.close(() => done(final))
    const last = store.requests.failure ?? outcome
    if (last.kind === 'error') return close({ ...last, error: store.blameSize(last.error) })
    if (last.kind !== 'result') return close(last)
    close({ kind: 'result', result: resultOf(last.result as QueryResult, prepared.plan.write, store) })
  }
  runSelectCallback(deps.host, deps.reads, call, prepared, frame, end, openWriter)
}

function resultOf(rows: QueryResult, write: BlockWrite | null, writer: TransactionWriter): StatementResult {
  if (write === null) return rows
  const { columns, sink, count } = rows
  const returned = columns.length === 0 ? null : { columns, sink, count }
  const changed = operationsOf(write).reduce((sum, each) => sum + writer.countOf(each), 0)
  return { kind: 'changed', verb: write.verb, count: changed, returned }
}

export function runQueryWrite(
  deps: WriteDeps,
  call: StatementCall,
  query: PreparedQuery,
): Pauses<StatementResult> {
  return fromRunner((done) => runQueryWriteCallback(deps, call, query, done))
}

/** Plans the statement as a query. It has already begun, so a failure is final. */
export function planAsQuery({ host, reads, selects }: WriteDeps, call: StatementCall): PreparedQuery {
  try {
    const query = prepare(host, reads, selects, call)
    checkResult(call, query)
    return query
  } catch (error) {
    throw new StatementFailure(errorOf(host, error))
  }
}
