/**
 * RequestTransaction (P11): a statement or a transaction of an HTTP request that cannot be a write plan. It runs on a
 * serializable write set, and starts again after a conflict until the request times out.
 *
 * Contention cannot starve it. After a conflict on a row, the next attempt keeps the locks, so that row cannot change
 * again. After several conflicts, it locks the tables that it reads before it takes its snapshot.
 */

import { type Actor, actorOf, isUnchanged } from '../../api/actor.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import { effectOfError, type RowSink, type StatementError, type StatementResult } from '../../api/sql.ts'
import { objectLock } from '../../engine/locks/lock-request.ts'
import { TRANSACTIONS_LEVEL } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { mayWrite } from '../authorization.ts'
import type { ExecutableStatement, StatementCall } from '../call.ts'
import { isDdl } from '../effect.ts'
import type { QueryHost } from '../host.ts'
import { storedAnswerOf } from '../results/stored-answer.ts'
import { rolledBack, transactionMessages } from '../results/transaction-results.ts'
import { atStatement, failed, outcomeOfThrown, refusedWith, type StepOutcome } from '../runtime/outcome.ts'
import type { RunControl } from '../runtime/run-control.ts'
import { StepLoop } from '../runtime/step-loop.ts'
import type { SqlReads } from '../scans/reads.ts'
import { changeSettings } from '../session/change-settings.ts'
import { holderOf } from '../session/session-holder.ts'
import type { SessionState } from '../session/session-state.ts'
import { checkUndoable, needsTransaction } from '../statements/routes.ts'
import { Transaction } from '../transactions/transaction.ts'
import type { StepRecord } from './step-record.ts'

/** The number of failed attempts after which tables are locked. */
const ATTEMPTS_BEFORE_TABLE_LOCKS = 4
/** The kinds of statements that a transaction can have if it is to be one write plan. */
const PLANNED: ReadonlySet<string> = new Set(['select', 'insert', 'update', 'delete', 'execute as'])
/** These would outlast the attempt, or end it. */
const REFUSED: ReadonlySet<string> = new Set(['begin', 'use namespace', 'subscribe', 'check storage'])
/** How a transaction reports that it cannot be one write plan. If it is not supported at all, it fails so again. */
const NO_PLAN: ReadonlySet<string> = new Set(['NO_WRITE_PLAN', 'NOT_IN_TRANSACTION', 'NOT_SUPPORTED'])
/** A serialization failure, a deadlock, and a snapshot that another query needed the room of. */
const CONFLICTS: ReadonlySet<string> = new Set(['40001', '40P01', '72000'])

type OnOutcome = (outcome: StepOutcome) => void

/** What a RequestTransaction needs of its request. */
export interface TransactionRequest {
  readonly host: QueryHost
  readonly reads: SqlReads
  readonly session: SessionState
  readonly control: RunControl
  readonly options: ExecuteOptions
  readonly record: StepRecord | null
  /** One statement, or all from BEGIN to COMMIT or ROLLBACK. */
  readonly step: readonly ExecutableStatement[]
  /** Runs a statement in `session.transaction`. */
  run(parsed: ExecutableStatement, done: OnOutcome): void
  /** The call of a statement, with the user that it runs as. Throws SqlFailure. */
  callOf(parsed: ExecutableStatement, actor: Actor): StatementCall
}

/** Whether the syntax alone shows that a step cannot be a write plan. */
export function needsWriteSet({ group }: QueryHost, step: readonly ParsedStatement[]): boolean {
  if (group.state.engineLevel < TRANSACTIONS_LEVEL) return false
  if (step.length === 1) return step.every((one) => needsTransaction(one, true) && !isDdl(one))
  return step.slice(1, -1).some((one) => !PLANNED.has(one.statement.kind) || needsTransaction(one, true))
}

/** Whether a step has failed only because it cannot be a write plan. */
export function lacksWriteSet(
  { group }: QueryHost,
  step: readonly ParsedStatement[],
  error: StatementError,
): boolean {
  if (error.kind !== 'sql' || effectOfError(error) !== 'none') return false
  const { code } = error.failure
  return (
    (step.length === 1 ? code === 'NO_WRITE_PLAN' : NO_PLAN.has(code)) &&
    group.state.engineLevel >= TRANSACTIONS_LEVEL
  )
}

export class RequestTransaction {
  readonly #request: TransactionRequest
  readonly #done: OnOutcome
  readonly #statements: readonly ExecutableStatement[]
  readonly #steps = new StepLoop(() => this.#step())
  /** The ids of the tables that failed attempts have read. */
  readonly #readTables = new Set<number>()
  #results: StatementResult[] = []
  #failures = 0
  #transaction: Transaction
  /** The account as it was when the attempt began. */
  #actor: Actor | null = null

  constructor(request: TransactionRequest, done: OnOutcome) {
    const { host, reads, session, step } = request
    this.#request = request
    this.#done = done
    this.#statements = step.length === 1 ? step : step.slice(1, -1)
    this.#transaction = new Transaction(host, reads, session)
  }

  begin(): void {
    const { host, record } = this.#request
    try {
      for (const [index, parsed] of this.#statements.entries()) atStatement(index, () => checkAllowed(parsed))
    } catch (error) {
      return this.#done(outcomeOfThrown(host, error))
    }
    // A repeat must not draw from sequences, or wait for locks, only to find at its commit that it is one.
    if (record === null) this.#attempt()
    else record.recallAnswer((earlier) => (earlier === null ? this.#attempt() : this.#done(earlier)))
  }

  #attempt(): void {
    const { host, session, control, options, step } = this.#request
    const first = (step[0] as ExecutableStatement).statement
    const actor = actorOf(options.principal)
    if (actor === null) return this.#end(refusedWith('UNAUTHENTICATED'))
    this.#actor = actor
    control.isWriting = false
    session.endTransaction(false)
    session.transaction = this.#transaction
    session.transactionMs = host.group.logTimeMs()
    try {
      if (first.kind === 'begin') changeSettings(session, first.modes ?? [])
    } catch (error) {
      return this.#end(outcomeOfThrown(host, error))
    }
    if (this.#failures < ATTEMPTS_BEFORE_TABLE_LOCKS) return this.#steps.next()
    const locks = this.#lockableOids(actor).map((oid) => objectLock(oid, 'exclusive'))
    holderOf(host, session).lock({ options, control, actor }, locks, 'wait', (error) =>
      error === null ? this.#steps.next() : this.#fail({ kind: 'error', error }),
    )
  }

  /** P13: an account may not block writers that it could not block with row locks. The order prevents deadlocks. */
  #lockableOids(actor: Actor): number[] {
    const { definitions } = this.#request.host.group.state.tables
    const oids: number[] = []
    for (const id of this.#readTables) {
      const table = definitions.tableById(id)
      if (table?.oid !== undefined && !isOwned(table) && mayWrite(actor.role, table)) oids.push(table.oid)
    }
    return oids.sort((a, b) => a - b)
  }

  #step(): void {
    const { control, step } = this.#request
    const index = this.#results.length
    const parsed = this.#statements[index]
    if (control.failure !== null) return this.#end(failed(control.failure))
    if (parsed === undefined) return this.#finish()
    this.#request.run(parsed, (outcome) => {
      if (outcome.kind === 'error')
        return this.#fail(step.length === 1 ? outcome : { ...outcome, statement: index })
      this.#results.push(...outcome.results)
      this.#steps.next()
    })
  }

  #finish(): void {
    const { host, step, options, record } = this.#request
    const last = step.at(-1) as ExecutableStatement
    const actor = this.#actor as Actor
    // The statements were authorized with other privileges.
    if (!isUnchanged(actor, options.principal)) return this.#retry(refusedWith('ACCOUNT_CHANGED'), false)
    let call: StatementCall
    try {
      call = this.#request.callOf(last, actor)
    } catch (error) {
      return this.#end(outcomeOfThrown(host, error))
    }
    const isKept = last.statement.kind !== 'rollback'
    const isPlain = isKept || call.environment.dialect === 'postgres'
    const inner = isPlain ? this.#results : this.#results.map(rolledBack)
    const [begun, ended] = step.length === 1 ? [] : transactionMessages(host, isKept)
    const results = begun === undefined || ended === undefined ? inner : [begun, ...inner, ended]
    if (!isKept) return this.#end({ kind: 'results', results })
    const answer = record && { idempotency: record.idempotency, reply: storedAnswerOf(results) }
    this.#noteReads()
    this.#transaction.commit(
      call,
      (error) => {
        if (error !== null) return this.#fail({ kind: 'error', error })
        if (record !== null) record.isChecked = true
        this.#request.session.transaction = null
        this.#done({ kind: 'results', results })
      },
      answer,
    )
  }

  #fail(outcome: Extract<StepOutcome, { readonly kind: 'error' }>): void {
    const { error } = outcome
    if (effectOfError(error) !== 'none') return this.#end(outcome)
    if (error.kind === 'cluster')
      return error.code === 'ACCOUNT_CHANGED' ? this.#retry(outcome, false) : this.#end(outcome)
    const { state } = error.failure.form
    if (CONFLICTS.has(state)) this.#retry(outcome, state !== '40P01')
    else this.#end(outcome)
  }

  #retry(failure: StepOutcome, mayKeepLocks: boolean): void {
    const { host, reads, session, options } = this.#request
    if (options.session.closed || host.clock.monotonicMs() >= options.deadlineMs) return this.#end(failure)
    const earlier = this.#transaction
    this.#noteReads()
    for (const result of this.#results) sinkOf(result)?.discard?.()
    this.#results = []
    const again = (): void => {
      this.#transaction = new Transaction(host, reads, session)
      // After the barrier, this node knows of whatever the attempt conflicted with.
      host.group.readBarrier(options, (code) =>
        code === null ? this.#attempt() : this.#end(refusedWith(code)),
      )
    }
    // Two transactions that keep their shared locks on a table could never lock it exclusively.
    const locksTables =
      ++this.#failures >= ATTEMPTS_BEFORE_TABLE_LOCKS && this.#lockableOids(this.#actor as Actor).length > 0
    if (locksTables || !mayKeepLocks) return earlier.rollBack(again)
    earlier.abandon()
    again()
  }

  #noteReads(): void {
    for (const id of this.#transaction.snapshot?.reads?.tableIds ?? []) this.#readTables.add(id)
  }

  #end(outcome: StepOutcome): void {
    const { session } = this.#request
    session.transaction = null
    session.endTransaction(false)
    this.#transaction.rollBack(() => this.#done(outcome))
  }
}

/** Throws SqlFailure. */
function checkAllowed(parsed: ParsedStatement): void {
  const { kind, at } = parsed.statement
  if (REFUSED.has(kind)) throw new SqlFailure('BLOCK_FORBIDDEN', [kind.toUpperCase()], at)
  checkUndoable(parsed)
}

function sinkOf(result: StatementResult): RowSink | undefined {
  return result.kind === 'rows' ? result.sink : result.kind === 'changed' ? result.returned?.sink : undefined
}
