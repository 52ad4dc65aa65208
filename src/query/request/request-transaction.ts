/**
 * RequestTransaction (P11): a statement or a transaction of an HTTP request that cannot be a write plan. It runs on a
 * serializable write set, and starts again after a conflict until the request times out.
 *
 * Contention cannot starve it. After a conflict on a row, the next attempt keeps the locks, so that row cannot change
 * again. After several conflicts, it locks the tables that it reads before it takes its snapshot.
 */

import { type Actor, actorOf, isUnchanged, missingActorCode } from '../../api/actor.ts'
import { effectOfError, type RowSink, type StatementResult } from '../../api/sql.ts'
import { objectLock } from '../../engine/locks/lock-request.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import type { ExecutableStatement, StatementCall } from '../call.ts'
import { linearizableInShard, type QueryHost } from '../host.ts'
import { withGrants } from '../privileges/holders.ts'
import { mayWrite } from '../privileges/object-access.ts'
import { storedAnswerOf } from '../results/stored-answer.ts'
import { rolledBack, transactionMessages } from '../results/transaction-results.ts'
import {
  atStatement,
  failed,
  isConflict,
  outcomeOfThrown,
  refusedWith,
  type StepCallback,
  type StepOutcome,
} from '../runtime/outcome.ts'
import { StepLoop } from '../runtime/step-loop.ts'
import { changeSettings } from '../session/change-settings.ts'
import { holderOf } from '../session/session-holder.ts'
import type { SavedSettings } from '../session/session-state.ts'
import type { StatementExecutor } from '../statements/executor.ts'
import { checkUndoable, isRefusedIn } from '../statements/table.ts'
import { Transaction } from '../transactions/transaction.ts'
import { commitTransactionCallback } from '../write-sets/commit.ts'
import type { StepRecord } from './step-record.ts'

/** The number of failed attempts after which tables are locked. */
const ATTEMPTS_BEFORE_TABLE_LOCKS = 4

export class RequestTransaction {
  /** Its last attempt to commit had notifications, or changes that a routine may have made. */
  hasHiddenChanges = false
  readonly #host: QueryHost
  readonly #executor: StatementExecutor
  readonly #record: StepRecord | null
  readonly #done: StepCallback
  readonly #statements: readonly ExecutableStatement[]
  readonly #steps = new StepLoop(() => this.#step())
  /** The ids of the tables that failed attempts have read. */
  readonly #readTables = new Set<number>()
  /** Each attempt begins with these. */
  readonly #settings: SavedSettings
  #results: StatementResult[] = []
  #failures = 0
  #transaction: Transaction
  /** The account as it was when the attempt began. */
  #actor: Actor | null = null

  /** It runs the current step of `executor`. */
  constructor(executor: StatementExecutor, record: StepRecord | null, done: StepCallback) {
    const { session, step } = executor
    const { host, reads } = executor.services
    // A write must not miss rows, whatever the request has chosen for its reads.
    executor.options = host.hosts.hasShards
      ? linearizableInShard(executor.options)
      : { ...executor.options, consistency: 'linearizable' }
    this.#host = host
    this.#executor = executor
    this.#record = record
    this.#done = done
    this.#settings = session.saveSettings()
    this.#statements = step.length === 1 ? step : step.slice(1, -1)
    this.#transaction = new Transaction(host, reads, session)
  }

  begin(): void {
    const host = this.#host
    const record = this.#record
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
    const host = this.#host
    const { session, control, options, step } = this.#executor
    const first = (step[0] as ExecutableStatement).statement
    const actor = actorOf(options.principal)
    if (actor === null) return this.#end(refusedWith(missingActorCode(options.principal)))
    this.#actor = actor
    control.isWriting = false
    session.restoreSettings(this.#settings)
    session.endTransaction(false)
    session.transaction = this.#transaction
    session.transactionMs = host.hosts.transactionTimeMs(options.principal)
    try {
      if (first.kind === 'begin') changeSettings(session, first.modes ?? [])
    } catch (error) {
      return this.#end(outcomeOfThrown(host, error))
    }
    if (this.#failures < ATTEMPTS_BEFORE_TABLE_LOCKS) return this.#steps.next()
    const locks = this.#lockableOids(actor).map((oid) => objectLock(oid, 'exclusive'))
    if (locks.length === 0) return this.#steps.next()
    holderOf(host, session).lock({ options, control, actor }, locks, 'wait', (error) =>
      error === null ? this.#steps.next() : this.#fail({ kind: 'error', error }),
    )
  }

  /** P13: an account may not block writers that it could not block with row locks. The order prevents deadlocks. */
  #lockableOids(actor: Actor): number[] {
    const { definitions } = this.#host.group.state.tables
    const oids: number[] = []
    for (const id of this.#readTables) {
      const table = definitions.tableById(id)
      if (
        table?.oid !== undefined &&
        !isOwned(table) &&
        mayWrite(withGrants(actor, definitions), definitions, table)
      )
        oids.push(table.oid)
    }
    return oids.sort((a, b) => a - b)
  }

  #step(): void {
    const { control, step } = this.#executor
    const index = this.#results.length
    const parsed = this.#statements[index]
    if (control.failure !== null) return this.#end(failed(control.failure))
    if (parsed === undefined) return this.#finish()
    this.#executor.run(parsed, (outcome) => {
      if (outcome.kind === 'error')
        return this.#fail(step.length === 1 ? outcome : { ...outcome, statement: index })
      this.#results.push(...outcome.results)
      this.#steps.next()
    })
  }

  #finish(): void {
    const host = this.#host
    const record = this.#record
    const { step, options } = this.#executor
    const last = step.at(-1) as ExecutableStatement
    const actor = this.#actor as Actor
    // The statements were authorized with other privileges.
    if (!isUnchanged(actor, options.principal)) return this.#retry(refusedWith('ACCOUNT_CHANGED'), false)
    let call: StatementCall
    try {
      call = this.#executor.callOf(last)
    } catch (error) {
      return this.#end(outcomeOfThrown(host, error))
    }
    const isKept = last.statement.kind !== 'rollback'
    const isPlain = isKept || call.environment.dialect === 'postgres'
    const inner = isPlain ? this.#results : this.#results.map(rolledBack)
    const [begun, ended] = step.length === 1 ? [] : transactionMessages(host, isKept)
    const results = begun === undefined || ended === undefined ? inner : [begun, ...inner, ended]
    if (!isKept) return this.#end({ kind: 'results', results })
    this.#noteReads()
    const { session, hasRunRoutines } = this.#executor
    const hasRoutineChanges = hasRunRoutines && this.#transaction.hasChanged()
    if (hasRoutineChanges && session.isRepeatable) return this.#end(failed(new SqlFailure('WRITE_NEEDS_KEY')))
    this.hasHiddenChanges = hasRoutineChanges || this.#transaction.state.notifications.bytes > 0
    const answer = record && {
      idempotency: record.idempotency,
      reply: storedAnswerOf(results, record.changes.encode(this.hasHiddenChanges)),
    }
    commitTransactionCallback(
      this.#transaction,
      call,
      (error) => {
        if (error !== null) return this.#fail({ kind: 'error', error })
        if (record !== null) record.isChecked = true
        this.#executor.session.transaction = null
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
    if (isConflict(error.failure)) this.#retry(outcome, error.failure.form.state !== '40P01')
    else this.#end(outcome)
  }

  #retry(failure: StepOutcome, mayKeepLocks: boolean): void {
    const { host, reads } = this.#executor.services
    const { session, options } = this.#executor
    if (options.session.closed || host.clock.monotonicMs() >= options.deadlineMs) return this.#end(failure)
    const earlier = this.#transaction
    this.#noteReads()
    for (const result of this.#results) sinkOf(result)?.discard?.()
    this.#results = []
    const again = (): void => {
      this.#transaction = new Transaction(host, reads, session)
      // After the barrier, this node knows of whatever the attempt conflicted with.
      earlier.host.group.readBarrier(options, (code) =>
        code === null ? this.#attempt() : this.#end(refusedWith(code)),
      )
    }
    // Two transactions that keep their shared locks on a table could never lock it exclusively.
    const locksTables =
      ++this.#failures >= ATTEMPTS_BEFORE_TABLE_LOCKS && this.#lockableOids(this.#actor as Actor).length > 0
    if (locksTables || !mayKeepLocks) return earlier.rollBack(again)
    earlier.end()
    again()
  }

  #noteReads(): void {
    for (const id of this.#transaction.snapshot?.reads?.tableIds ?? []) this.#readTables.add(id)
  }

  #end(outcome: StepOutcome): void {
    const { session } = this.#executor
    session.transaction = null
    session.endTransaction(false)
    this.#transaction.rollBack(() => this.#done(outcome))
  }
}

/** Throws SqlFailure. */
function checkAllowed(parsed: ParsedStatement): void {
  const { kind, at } = parsed.statement
  if (isRefusedIn('request transaction', parsed))
    throw new SqlFailure('BLOCK_FORBIDDEN', [kind.toUpperCase()], at)
  checkUndoable(parsed)
}

function sinkOf(result: StatementResult): RowSink | undefined {
  return result.kind === 'rows' ? result.sink : result.kind === 'changed' ? result.returned?.sink : undefined
}
