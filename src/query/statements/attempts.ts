/**
 * StatementAttempts: the scope of a statement's outermost attempt loop. By the time that this loop catches anything,
 * the attempt has restored the write set and released the statement's own transaction. A statement starts again after:
 *
 * - Restart: the schema, the privileges or the route have changed.
 * - A planning error, which is whatever else is thrown before the first wait, except for StatementFailure. It is final
 *   only after a read barrier, so that a lagging node never denies an object that was just created through another.
 * - A failure whose cause passes: lost locks, a job that is still running, or a changed account.
 */

import { type Actor, isUnchanged, missingActorCode } from '../../api/actor.ts'
import { errorOf, StatementFailure } from '../../api/command-error.ts'
import { effectOfError } from '../../api/sql.ts'
import { objectLock } from '../../engine/locks/lock-request.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { MayPause, Pauses } from '../../sql/expression/pauses.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { SessionExecutor, WriteRecord } from '../call.ts'
import type { QueryHost } from '../host.ts'
import type { AttemptScope } from '../runtime/attempt-loop.ts'
import { currentDriver } from '../runtime/driver.ts'
import {
  absentShard,
  type FailedStep,
  isTooExpensive,
  NeedsTransaction,
  outcomeOfThrown,
  refusal,
} from '../runtime/outcome.ts'
import { waitForChange } from '../transaction/table-wait.ts'
import { readBarrier } from '../waits.ts'
import { isSchemaChange } from './changes.ts'

/** A statement that has to be planned this often is racing with a loop of schema changes. */
const PLANS_MAX = 32
/** Of concurrent changes of views, sequences or types, only one succeeds in each round. */
const SCHEMA_PLANS_MAX = 1_000

interface AttemptingExecutor extends SessionExecutor {
  readonly services: { readonly host: QueryHost }
  readonly record: WriteRecord | null
  readonly isNested: boolean
  /** Whether the step must start again with another session state. */
  readonly isOutdated: (() => boolean) | null
  workMs: number
  findImpersonated(statements: readonly ParsedStatement[]): Pauses
  endAttempts(): MayPause<void>
}

/** Its loop throws only StatementFailure and NeedsTransaction, unless `mayRestart` is false. */
export class StatementAttempts<Result> implements AttemptScope<Result> {
  mayRestart = true
  readonly #executor: AttemptingExecutor
  readonly #run: (actor: Actor) => MayPause<Result>
  readonly #onEnd: ((outcome: Result | StatementFailure) => void) | undefined
  #isConfirmed: boolean
  #plans = 0
  /** The driver's number of waits when the attempt began; null if it was refused. */
  #waits: number | null = null
  #beganMs = 0

  /** `onEnd` gets the result or the StatementFailure. */
  constructor(
    executor: AttemptingExecutor,
    run: (actor: Actor) => MayPause<Result>,
    onEnd?: (outcome: Result | StatementFailure) => void,
  ) {
    this.#executor = executor
    this.#run = run
    this.#onEnd = onEnd
    this.#isConfirmed =
      executor.options.consistency === 'stale' || executor.control.statement.outer?.isFresh === true
  }

  attempt(): MayPause<Result> {
    this.#waits = null
    const actor = beginAttempt(this.#executor, ++this.#plans)
    const driver = currentDriver()
    this.#waits = driver.waits
    // If the timer is running already, it covers this attempt too.
    if (driver.onPause === null) {
      this.#beganMs = this.#executor.services.host.clock.monotonicMs()
      driver.onPause = this.#endPlanning
    }
    return this.#run(actor)
  }

  /** The planning ends at the first pause. A query reports the time of its own slices. */
  readonly #endPlanning = (): void => {
    this.#executor.workMs += this.#executor.services.host.clock.monotonicMs() - this.#beganMs
    currentDriver().onPause = null
  }

  restore(): boolean {
    return this.mayRestart
  }

  *recover(thrown: unknown): Pauses {
    if (thrown instanceof NeedsTransaction || this.#waits === null) throw thrown
    const executor = this.#executor
    const { host } = executor.services
    const failure = outcomeOfThrown(host, thrown)
    const isOfPlanning = currentDriver().waits === this.#waits && !(thrown instanceof StatementFailure)
    if (isOfPlanning && !this.#isConfirmed && !isTooExpensive(failure.error)) {
      this.#isConfirmed = true
      yield* readBarrier(host.group, executor.options)
    } else if (!(yield* waitForCause(executor, failure)))
      throw new StatementFailure(failure.error, failure.statement)
  }

  end(outcome: Result | StatementFailure | undefined): MayPause<void> {
    if (currentDriver().onPause === this.#endPlanning) this.#endPlanning()
    if (outcome !== undefined) this.#onEnd?.(outcome)
    return this.#executor.endAttempts()
  }
}

/** Undoes what an earlier attempt has done to the session. Throws StatementFailure if no attempt may follow. */
function beginAttempt(executor: AttemptingExecutor, plans: number): Actor {
  const { transaction, session, options, record } = executor
  const obstacle = executor.restartRoutines()
  if (obstacle !== null) throw new StatementFailure(obstacle)
  session.connection.confirmDatabase?.()
  if (executor.isOutdated?.() || executor.step.some(({ isOutdated }) => isOutdated?.(executor.resolution)))
    throw new StatementFailure(new SqlFailure('OUTDATED_DESCRIPTION'))
  if (record !== null) {
    record.isChecked = false
    record.home = null
  }
  if (transaction === null) session.forgetAbortedHolder()
  else if (transaction.host.holders.isRemoved)
    throw new StatementFailure(absentShard(transaction.host.group.id))
  else if (session.holder?.isAborted()) throw new StatementFailure(new SqlFailure('LOCKS_ENDED'))
  if (plans > PLANS_MAX && (plans > SCHEMA_PLANS_MAX || !executor.step.some(isSchemaChange)))
    throw new StatementFailure(new SqlFailure('SCHEMA_CHANGES'))
  const actor = executor.currentActor()
  if (actor === null) throw refusal(missingActorCode(options.principal))
  // F26: the privileges of a routine were derived from those that the account had when it was called.
  if (executor.routine !== null && !isUnchanged(actor, options.principal))
    throw new StatementFailure(new SqlFailure('PRIVILEGES_CHANGED'))
  return actor
}

/** Waits until the cause of a failure has passed. Returns false if it will not. */
function* waitForCause(executor: AttemptingExecutor, { error, statement }: FailedStep): Pauses<boolean> {
  const { host } = executor.services
  const hasNoEffect = effectOfError(error) === 'none'
  // M8: a step that is a transaction by itself can start again, as after any other schema change.
  const hasLostLocks = error.kind === 'sql' && error.failure.code === 'LOCKS_ENDED' && hasNoEffect
  if (hasLostLocks && executor.session.transaction === null && !executor.isNested) return true
  // A routine cannot start again, because its transaction has the changes of its earlier statements.
  if (error.report !== undefined) return false
  if (error.kind === 'cluster') {
    if (error.code !== 'ACCOUNT_CHANGED' || !hasNoEffect) return false
    // The account's privileges changed after the statement was authorized.
    yield* readBarrier(host.group, executor.options)
    yield* executor.findImpersonated(executor.step.slice(0, 1))
    return true
  }
  // P12, Q18: a write needs a foreign key that is not ready, or a drop has reached a table with a pending change.
  const { code, values } = error.failure
  const oid = Number(code === 'KEY_NOT_READY' ? values[2] : code === 'TABLE_BUSY' && values[1])
  // P21: the backfill skips a table that is locked exclusively.
  if (!oid || (code === 'KEY_NOT_READY' && executor.session.holder?.holds(objectLock(oid, 'exclusive'))))
    return false
  try {
    yield* waitForChange(host, executor, (definitions) => definitions.tableByOid(oid), error.failure)
    return true
  } catch (thrown) {
    throw new StatementFailure(errorOf(host, thrown), statement)
  }
}
