/** Outcomes: what a statement returns and throws, and the form in which requests and connections keep that. */

import { errorOf, StatementFailure } from '../../api/command-error.ts'
import { clusterError, type RowSink, type StatementError, type StatementResult } from '../../api/sql.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { notice } from './reports.ts'

/** What has changed since the statement was planned. A nested attempt loop may handle only some of these. */
type RestartReason =
  | 'schema'
  | 'snapshot'
  | 'privileges'
  | 'locks'
  | 'sequence'
  | 'keys'
  | 'stale row'
  | 'transaction'
  | 'settings'
  | 'idempotency'
  | 'constants'

/** Thrown to have a statement planned and run again. The scopes that it leaves must undo all effects of the attempt. */
export class Restart {
  readonly reason: RestartReason

  constructor(reason: RestartReason) {
    this.reason = reason
  }
}

/** Nothing has happened. A session that can open a transaction runs the step again in it, and reports no error. */
export class NeedsTransaction {
  /** For a session that cannot. */
  get error(): StatementError {
    return { kind: 'sql', failure: new SqlFailure('NO_WRITE_PLAN', ['statement']) }
  }
}

export function refusal(code: ErrorCode, detail = ''): StatementFailure {
  return new StatementFailure(clusterError(code, detail))
}

/** The result of a statement that returns a message and no rows. */
export function message(text: string, report?: ErrorReport): StatementResult {
  return { kind: 'done', message: text, count: 0, ...(report && { notice: report }) }
}

/** The result of a statement that starts jobs. PostgreSQL clients get no message, so a notice carries the ids. */
export function started(text: string): StatementResult {
  return message(text, notice(text))
}

export function sinkOf(result: StatementResult): RowSink | undefined {
  return result.kind === 'rows' ? result.sink : result.kind === 'changed' ? result.returned?.sink : undefined
}

export interface FailedOutcome {
  readonly kind: 'error'
  readonly error: StatementError
  /** It was NeedsTransaction. */
  readonly needsTransaction?: true
}

export function failed(failure: SqlFailure): FailedOutcome {
  return { kind: 'error', error: { kind: 'sql', failure } }
}

export function refusedWith(code: ErrorCode, detail = ''): FailedOutcome {
  return { kind: 'error', error: clusterError(code, detail) }
}

/** M24: the request needs a shard that this node lacks, is still copying, or has lost meanwhile. */
export function absentShard(id: number): StatementError {
  return clusterError('NOT_READY', `this node does not serve shard ${id}; try another node`)
}

type BugHandler = { readonly onBug: (error: Error) => void }

/** One for each statement. A transaction also has one for its BEGIN, and one for its end. */
export type ResultList = readonly StatementResult[]

/** The outcome of a statement or of a whole transaction. */
export type StepOutcome = { readonly kind: 'results'; readonly results: ResultList } | FailedStep

/** `statement` is the index of the one that failed. */
export type FailedStep = FailedOutcome & { readonly statement?: number }

/** A SqlFailure of one statement of a transaction. */
class TransactionFailure extends Error {
  readonly failure: SqlFailure
  /** Its index, where the statement after BEGIN is 0. */
  readonly statement: number

  constructor(failure: SqlFailure, statement: number) {
    super(failure.message)
    this.failure = failure
    this.statement = statement
  }
}

/** Attributes a SqlFailure that `work` throws to a statement of a transaction. outcomeOfThrown() reports it. */
export function atStatement<T>(statement: number, work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw error instanceof SqlFailure ? new TransactionFailure(error, statement) : error
  }
}

export function outcomeOfThrown(host: BugHandler, error: unknown): FailedStep {
  if (error instanceof NeedsTransaction) return { kind: 'error', error: error.error, needsTransaction: true }
  if (error instanceof TransactionFailure) return { ...failed(error.failure), statement: error.statement }
  const statement = error instanceof StatementFailure ? error.statement : undefined
  return { kind: 'error', error: errorOf(host, error), ...(statement !== undefined && { statement }) }
}

/** The error of a statement that has failed. Undefined for Restart, for NeedsTransaction and for a bug. */
export function thrownError(thrown: unknown): StatementError | undefined {
  if (thrown instanceof SqlFailure) return { kind: 'sql', failure: thrown }
  return thrown instanceof StatementFailure ? thrown.error : undefined
}

/** Like thrownError(), for SQL errors only. */
export function thrownFailure(thrown: unknown): SqlFailure | null {
  const error = thrownError(thrown)
  return error?.kind === 'sql' ? error.failure : null
}

/** Returns undefined if `work` throws SqlFailure. */
export function unlessFailed<T>(work: () => T): T | undefined {
  try {
    return work()
  } catch (error) {
    if (error instanceof SqlFailure) return undefined
    throw error
  }
}

/** What a scope throws in place of `thrown`, so that it is not taken for a planning error. */
export function asFinal(thrown: unknown): unknown {
  return thrown instanceof SqlFailure ? new StatementFailure(thrown) : thrown
}

/** For the callers that store a step's failure, or answer with it. */
export function* settle(host: BugHandler, step: Pauses<ResultList>): Pauses<StepOutcome> {
  try {
    return { kind: 'results', results: yield* step }
  } catch (thrown) {
    return outcomeOfThrown(host, thrown)
  }
}

/** The reverse of settle(). */
export function resultsOf(outcome: StepOutcome): ResultList {
  if (outcome.kind === 'results') return outcome.results
  throw outcome.needsTransaction
    ? new NeedsTransaction()
    : new StatementFailure(outcome.error, outcome.statement)
}

/** A serialization failure, a deadlock, or a snapshot that another query needed the room of. */
export function isConflict({ form: { state } }: SqlFailure): boolean {
  return state === '40001' || state === '40P01' || state === '72000'
}

/** The SQLSTATEs of cancellations, timeouts and conflicts, which end a valid statement or its wait. */
export const ENDED_WAIT = /^(57|55P03|40)/

/** Planning such a statement again would stall the node a second time. */
export function isTooExpensive(error: StatementError): boolean {
  const codes = ['CPU_LIMIT', 'MEMORY_LIMIT', 'PLAN_TOO_COMPLEX', 'QUERIES_TOO_LARGE']
  return error.kind === 'sql' && codes.includes(error.failure.code)
}
