/**
 * RequestTransaction (P11): a statement or a transaction of an HTTP request that cannot be a write plan. It runs on a
 * serializable write set, and starts again after a conflict until the request times out.
 *
 * Contention cannot starve it. After a conflict on a row, the next attempt keeps the locks, so that row cannot change
 * again. After several conflicts, or one of a large attempt, it locks the tables that it reads before it takes its
 * snapshot.
 */

import { type Actor, actorOf, isUnchanged, missingActorCode } from '../../api/actor.ts'
import { StatementFailure } from '../../api/command-error.ts'
import { effectOfError, type StatementError, type StatementResult } from '../../api/sql.ts'
import { keyspaceLock, type LockRequest, objectLock, tableLock } from '../../engine/locks/lock-request.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import type { ExecutableStatement } from '../call.ts'
import { linearizableInShard, type QueryHost } from '../host.ts'
import { withGrants } from '../privileges/holders.ts'
import { mayWrite } from '../privileges/object-access.ts'
import { storedAnswerOf } from '../results/stored-answer.ts'
import { rolledBack, transactionMessages } from '../results/transaction-results.ts'
import { wait } from '../runtime/driver.ts'
import {
  atStatement,
  isConflict,
  outcomeOfThrown,
  type ResultList,
  refusal,
  resultsOf,
  sinkOf,
} from '../runtime/outcome.ts'
import { changeSettings } from '../session/change-settings.ts'
import { holderOf } from '../session/session-holder.ts'
import type { StatementExecutor } from '../statements/executor.ts'
import { checkUndoable, isRefusedIn } from '../statements/table.ts'
import { commitTransaction } from '../transaction/commit.ts'
import { Transaction } from '../transaction/state/transaction.ts'
import { lock, readBarrier } from '../waits.ts'
import type { StepRecord } from './step-record.ts'

/** The number of failed attempts after which tables are locked. */
const ATTEMPTS_BEFORE_TABLE_LOCKS = 4

export class RequestTransaction {
  /** Its last attempt to commit had notifications, or changes that a routine may have made. */
  hasHiddenChanges = false
  readonly #host: QueryHost
  readonly #executor: StatementExecutor
  readonly #record: StepRecord | null
  readonly #statements: readonly ExecutableStatement[]
  /** The ids of the tables that failed attempts have read. */
  readonly #readTables = new Set<number>()
  /** A large attempt has failed. It counts as having read whole tables, so any other writer would end the next too. */
  #isLarge = false

  /** It runs the current step of `executor`. */
  constructor(executor: StatementExecutor, record: StepRecord | null) {
    const { step, services } = executor
    // A write must not miss rows, whatever the request has chosen for its reads.
    executor.options = services.host.hosts.hasShards
      ? linearizableInShard(executor.options)
      : { ...executor.options, consistency: 'linearizable' }
    this.#host = services.host
    this.#executor = executor
    this.#record = record
    this.#statements = step.length === 1 ? step : step.slice(1, -1)
  }

  *run(): Pauses<ResultList> {
    const { session, options, services } = this.#executor
    const { host, reads } = services
    const settings = session.saveSettings()
    for (const [index, parsed] of this.#statements.entries()) atStatement(index, () => checkAllowed(parsed))
    // A repeat must not draw from sequences, or wait for locks, only to find at its commit that it is one.
    const earlier = this.#record && (yield* this.#record.recallAnswer())
    if (earlier !== null) return resultsOf(earlier)
    let transaction = new Transaction(host, reads, session)
    let isCommitted = false
    try {
      for (let failures = 1; ; failures++) {
        const actor = actorOf(options.principal)
        if (actor === null) throw refusal(missingActorCode(options.principal))
        const results: StatementResult[] = []
        session.restoreSettings(settings)
        try {
          // Rows in a shard are not locked ahead. The attempt after this one then keeps the lock that it takes.
          transaction.escalates = this.#isLarge
          yield* this.#begin(transaction, actor, this.#isLarge || failures > ATTEMPTS_BEFORE_TABLE_LOCKS)
          yield* this.#runStatements(results)
          const answer = yield* this.#finish(transaction, actor, results)
          isCommitted = this.#isKept
          return answer
        } catch (thrown) {
          const isLate = options.session.closed || host.clock.monotonicMs() >= options.deadlineMs
          const { error, statement } = outcomeOfThrown(host, thrown)
          if (!mayPass(error) || isLate) throw new StatementFailure(error, statement)
          this.#noteReads(transaction)
          this.#isLarge ||= transaction.progress.changedRows > limits.sqlChangedRows
          for (const result of results) sinkOf(result)?.discard?.()
          // Two transactions that keep their shared locks on a table could never lock it exclusively.
          const locksTables =
            (this.#isLarge || failures >= ATTEMPTS_BEFORE_TABLE_LOCKS) && this.#tableLocks(actor).length > 0
          if (locksTables || !mayKeepLocks(error)) yield* wait((done) => transaction.rollBack(done))
          else transaction.end()
        }
        const { group } = transaction.host
        transaction = new Transaction(host, reads, session)
        // After the barrier, this node knows of whatever the attempt conflicted with.
        yield* readBarrier(group, options)
      }
    } finally {
      session.transaction = null
      if (!isCommitted) {
        session.endTransaction(false)
        yield* wait((done) => transaction.rollBack(done))
      }
    }
  }

  get #isKept(): boolean {
    return this.#executor.step.at(-1)?.statement.kind !== 'rollback'
  }

  *#begin(transaction: Transaction, actor: Actor, locksTables: boolean): Pauses {
    const host = this.#host
    const { session, control, options, step } = this.#executor
    const first = (step[0] as ExecutableStatement).statement
    control.isWriting = false
    session.endTransaction(false)
    session.transaction = transaction
    session.transactionMs = host.hosts.transactionTimeMs(options.principal)
    if (first.kind === 'begin') changeSettings(session, first.modes ?? [])
    const locks = locksTables ? this.#tableLocks(actor) : []
    if (locks.length > 0) yield* lock(holderOf(host, session), { options, control, actor }, locks)
  }

  /** P13: an account may not block writers that it could not block with row locks. The order prevents deadlocks. */
  #tableLocks(actor: Actor): LockRequest[] {
    const { group, hosts } = this.#host
    const { definitions } = group.state.tables
    const locksOwnRows = this.#isLarge && !hosts.hasShards && group.state.locks.hasOwnerLocks
    return [...this.#readTables]
      .flatMap((id) => definitions.tableById(id) ?? [])
      .filter((table) => mayWrite(withGrants(actor, definitions), definitions, table))
      .sort((a, b) => (a.oid ?? 0) - (b.oid ?? 0))
      .flatMap((table) => {
        if (!isOwned(table)) return table.oid === undefined ? [] : [objectLock(table.oid, 'exclusive')]
        return locksOwnRows && table.kind === 'user'
          ? [tableLock(table, 'shared'), keyspaceLock(table, actor.owner)]
          : []
      })
  }

  *#runStatements(results: StatementResult[]): Pauses {
    const { control, step } = this.#executor
    for (const [index, parsed] of this.#statements.entries()) {
      if (control.failure !== null) break
      try {
        results.push(...(yield* this.#executor.run(parsed)))
      } catch (thrown) {
        throw step.length > 1 && thrown instanceof StatementFailure
          ? new StatementFailure(thrown.error, index)
          : thrown
      }
    }
    if (control.failure !== null) throw control.failure
  }

  /** Commits, unless the step ends with ROLLBACK. */
  *#finish(transaction: Transaction, actor: Actor, own: ResultList): Pauses<ResultList> {
    const record = this.#record
    const { step, options, session, hasRunRoutines } = this.#executor
    // The statements were authorized with other privileges.
    if (!isUnchanged(actor, options.principal)) throw refusal('ACCOUNT_CHANGED')
    const call = this.#executor.callOf(step.at(-1) as ExecutableStatement)
    const isKept = this.#isKept
    const inner = isKept || call.environment.dialect === 'postgres' ? own : own.map(rolledBack)
    const [begun, ended] = step.length === 1 ? [] : transactionMessages(this.#host, isKept)
    const results = begun === undefined || ended === undefined ? inner : [begun, ...inner, ended]
    if (!isKept) return results
    this.#noteReads(transaction)
    const hasRoutineChanges = hasRunRoutines && transaction.hasChanged()
    const hasCallChanges = hasRoutineChanges || transaction.state.messages !== null
    if (hasCallChanges && session.isRepeatable) throw new SqlFailure('WRITE_NEEDS_KEY')
    this.hasHiddenChanges = hasCallChanges || transaction.state.notifications.bytes > 0
    const answer = record && {
      idempotency: record.idempotency,
      reply: storedAnswerOf(results, record.changes.encode(this.hasHiddenChanges)),
    }
    yield* commitTransaction(transaction, call, answer)
    if (record !== null) record.isChecked = true
    return results
  }

  #noteReads({ snapshot }: Transaction): void {
    for (const id of snapshot?.reads?.tableIds ?? []) this.#readTables.add(id)
  }
}

/** F27: the step has found newer stored settings, and has had no effect. */
export function hasOutdatedSettings(error: StatementError): boolean {
  return error.kind === 'sql' && error.failure.code === 'OUTDATED_DESCRIPTION'
}

/** Whether another attempt may succeed. */
function mayPass(error: StatementError): boolean {
  if (effectOfError(error) !== 'none' || hasOutdatedSettings(error)) return false
  return error.kind === 'cluster' ? error.code === 'ACCOUNT_CHANGED' : isConflict(error.failure)
}

function mayKeepLocks(error: StatementError): boolean {
  return error.kind === 'sql' && error.failure.form.state !== '40P01'
}

/** Throws SqlFailure. */
function checkAllowed(parsed: ParsedStatement): void {
  const { kind, at } = parsed.statement
  if (isRefusedIn('request transaction', parsed))
    throw new SqlFailure('BLOCK_FORBIDDEN', [kind.toUpperCase()], at)
  checkUndoable(parsed)
}
