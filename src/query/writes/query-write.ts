/**
 * Query writes (P11, P15): statements whose query plan locks or writes rows. These are the writes that cannot be write
 * plans, and SELECT with a locking clause or a writing WITH query. They run in a transaction, on one snapshot.
 */

import { errorOf } from '../../api/command-error.ts'
import { effectOfError, type StatementError, type StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import type { WriteOperation } from '../../sql/binder/write-operation.ts'
import { TRANSACTIONS_LEVEL } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CompiledPlan } from '../../sql/executor/operators/compile-plan.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import { authorizeRowLocks } from '../authorization.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import { hasWritingWith } from '../effect.ts'
import { prepare, runSelect } from '../reads/select.ts'
import type { OpenWriter } from '../reads/select-run.ts'
import { failed, refusedWith, type StatementOutcome } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import { inTransaction } from '../write-sets/in-transaction.ts'
import { mayBeLarge, mayBePrivate } from '../write-sets/private-tables.ts'
import { isSizeError } from '../write-sets/size-errors.ts'
import { workOf } from '../write-sets/work.ts'
import { beginLargeWrite, cascadesOf, endLargeWrite } from './large-write.ts'
import type { WriteDeps } from './statement-part.ts'
import { runOnTables, TransactionWriter } from './transaction-writer.ts'

type Done = (outcome: StatementOutcome) => void
type QueryResult = Extract<StatementResult, { readonly kind: 'rows' }>

interface PreparedQuery {
  readonly prepared: CompiledPlan
  readonly frame: EvalFrame
  readonly returnsRows: boolean
  readonly isLarge?: boolean
}

/** Throws SqlFailure if the statement cannot be planned. */
export function runQueryWrite(deps: WriteDeps, call: StatementCall, done: Done): void {
  runPrepared(deps, call, prepareQuery(deps, call), done)
}

/**
 * Whether a write plan has failed only because it is one. It may have met a value that replicas cannot convert, such as
 * a text with a named time zone. Its table may change faster than it can be searched without locks, or it is too large.
 */
export function suitsQueryWrite(call: StatementCall, error: StatementError): boolean {
  const { environment, record, session, transaction } = call
  if (environment.dialect !== 'postgres' || environment.clusterVersion < TRANSACTIONS_LEVEL) return false
  if (effectOfError(error) !== 'none' || (session.allowsBatches && transaction === null)) return false
  if (isSizeError(error)) return mayBeLarge(call)
  // The failure of a write with an idempotency key is already stored as its answer.
  const code = error.kind === 'sql' && record === null ? error.failure.code : null
  return code === 'NOT_SUPPORTED' || code === 'SEARCH_OVERTAKEN'
}

/** Like runQueryWrite(), but for a callback, which must not throw. */
export function continueWithQueryWrite(deps: WriteDeps, call: StatementCall, done: Done): void {
  let query: PreparedQuery
  try {
    query = prepareQuery(deps, call)
  } catch (error) {
    return done({ kind: 'error', error: errorOf(deps.host, error) })
  }
  runPrepared(deps, call, query, done)
}

function prepareQuery({ host, reads, selects }: WriteDeps, call: StatementCall): PreparedQuery {
  const query = prepare(host, reads, selects, call)
  const { locked, write, columns } = query.prepared.plan
  authorizeRowLocks(call.actor, locked, call.parsed.statement.at)
  const returnsRows = write === null || columns.length > 0
  if (returnsRows) call.resultType?.check(columns)
  return { ...query, returnsRows }
}

function runPrepared(deps: WriteDeps, call: StatementCall, query: PreparedQuery, done: Done): void {
  if (call.environment.clusterVersion < TRANSACTIONS_LEVEL) return done(refusedWith('UPGRADING'))
  // The request runs the statement again, in a transaction that it can retry.
  if (call.transaction === null && call.isRequest)
    return done(failed(new SqlFailure('NO_WRITE_PLAN', ['statement'])))
  const own = query.returnsRows ? call : { ...call, rows: () => ({ add: () => 0 }) }
  inTransaction(deps, own, (inner, end) => runAtAnySize(deps, inner, query, end), done)
}

/** P23: a write that turns out to be too large for one step runs again, in batches on a private table. */
function runAtAnySize(deps: WriteDeps, call: TransactionCall, query: PreparedQuery, done: Done): void {
  const { transaction, session } = call
  const { state } = transaction
  const lastCommand = session.holder?.lastCommand ?? 0
  lockTables(deps, call, query, (outcome) => {
    const { write, uses } = query.prepared.plan
    if (outcome.kind !== 'error' || write === null || !isSizeError(outcome.error)) return done(outcome)
    const run = workOf(deps.host, call)
    const cascades = cascadesOf(call.definitions, write)
    // Such functions make a query run several times, but staged rows cannot be taken back.
    const runsOnce = !uses.sequences && !uses.advisoryLocks && !hasWritingWith(call.parsed)
    if (cascades === null || !runsOnce || !mayBePrivate(run, write.table)) return done(outcome)
    transaction.restore(state)
    // Two such statements would deadlock if both kept their shared locks on the table.
    holderOf(deps.host, session).release(lastCommand, () =>
      beginLargeWrite(
        run,
        write.table,
        cascades,
      )((failure) => {
        if (failure === null) return runLarge(deps, call, write, done)
        const isDropped = [write.table, ...cascades].some(
          ({ oid = 0 }) => transaction.schema.newest.tableByOid(oid) === null,
        )
        const isConflict = failure.error.kind === 'sql' && failure.error.failure.code === 'SCHEMA_CONFLICT'
        done(isDropped && isConflict ? { kind: 'again' } : failure)
      }),
    )
  })
}

function runLarge(deps: WriteDeps, planned: TransactionCall, first: WriteOperation, done: Done): void {
  const { tables } = planned.transaction
  const call = { ...planned, tables, definitions: tables.definitions }
  let query: PreparedQuery
  try {
    query = { ...prepareQuery(deps, call), isLarge: true }
  } catch (error) {
    return done({ kind: 'error', error: errorOf(deps.host, error) })
  }
  // While it waited for the lock, another table may have taken the name, or a new key may have closed a cycle.
  const write = must(query.prepared.plan.write, 'write')
  if (write.table.oid !== first.table.oid || cascadesOf(call.definitions, write) === null)
    return done({ kind: 'again' })
  lockTables(deps, call, query, (outcome) => {
    if (outcome.kind !== 'result') return done(outcome)
    endLargeWrite(workOf(deps.host, call))((failure) => done(failure ?? outcome))
  })
}

/** P15: the snapshot must be taken after the table locks, so that it shows what their exclusive holder did. */
function lockTables(deps: WriteDeps, call: TransactionCall, query: PreparedQuery, done: Done): void {
  runOnTables(
    call,
    query.frame.context.nowMicros,
    (tables) => {
      for (const { id, version } of query.prepared.plan.locked) tables.open(id, version).lockTable()
    },
    (outcome) => (outcome.kind === 'done' ? execute(deps, call, query, done) : done(outcome)),
  )
}

/** A query starts again if its snapshot is evicted or its sequence values were taken. It keeps only its locks. */
function execute(
  deps: WriteDeps,
  call: TransactionCall,
  { prepared, frame, isLarge = false }: PreparedQuery,
  done: Done,
): void {
  const { transaction } = call
  const { state } = transaction
  const largeTable = isLarge ? must(prepared.plan.write, 'write').table.id : null
  let current: TransactionWriter | null = null
  const openWriter: OpenWriter = (query) => {
    current?.close(() => {})
    if (!transaction.canRestore(state)) throw new SqlFailure('SNAPSHOT_TOO_OLD')
    transaction.restore(state)
    current = new TransactionWriter(deps, call, frame.context, query, largeTable)
    return current
  }
  const end: Done = (outcome) => {
    const writer = current
    if (writer === null) return done(outcome)
    const close: Done = (last) => writer.close(() => done(last))
    if (writer.failure !== null || outcome.kind !== 'result') return close(writer.failure ?? outcome)
    const result = resultOf(outcome.result as QueryResult, prepared.plan.write, writer)
    writer.finish((checked) => close(checked.kind === 'done' ? { kind: 'result', result } : checked))
  }
  runSelect(deps.host, deps.reads, call, prepared, frame, end, openWriter)
}

function resultOf(
  rows: QueryResult,
  write: WriteOperation | null,
  writer: TransactionWriter,
): StatementResult {
  if (write === null) return rows
  const { columns, sink, count } = rows
  const returned = columns.length === 0 ? null : { columns, sink, count }
  return { kind: 'changed', verb: write.verb, count: writer.countOf(write), returned }
}
