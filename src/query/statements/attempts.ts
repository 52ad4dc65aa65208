/**
 * Attempts: the one loop that starts a statement again. By the time that it catches anything, the scopes of the attempt
 * have restored the write set and released the statement's own transaction.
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
import { isPauses, type MayPause, type Pauses } from '../../sql/expression/pauses.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { SessionExecutor, WriteRecord } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { currentDriver } from '../runtime/driver.ts'
import {
  absentShard,
  type FailedStep,
  isTooExpensive,
  NeedsTransaction,
  outcomeOfThrown,
  Restart,
  refusal,
} from '../runtime/outcome.ts'
import { readBarrier } from '../waits.ts'
import { waitForChange } from '../write-sets/table-wait.ts'
import { isSchemaChange } from './changes.ts'

/** A statement that has to be planned this often is racing with a loop of schema changes. */
const PLANS_MAX = 32
/** Of concurrent changes of views, sequences or types, only one succeeds in each round. */
const SCHEMA_PLANS_MAX = 1_000

interface AttemptingExecutor extends SessionExecutor {
  readonly services: { readonly host: QueryHost }
  readonly step: readonly ParsedStatement[]
  readonly record: WriteRecord | null
  readonly isNested: boolean
  workMs: number
  findImpersonated(statements: readonly ParsedStatement[]): Pauses
  endAttempts(): Pauses | null
}

/** Throws only StatementFailure and NeedsTransaction. `onEnd` gets the result or the StatementFailure. */
export function* runAttempts<Result>(
  executor: AttemptingExecutor,
  run: (actor: Actor) => MayPause<Result>,
  onEnd?: (outcome: Result | StatementFailure) => void,
): Pauses<Result> {
  const { host } = executor.services
  const driver = currentDriver()
  let isConfirmed =
    executor.options.consistency === 'stale' || executor.control.statement.outer?.isFresh === true
  try {
    for (let plans = 1; ; plans++) {
      const actor = beginAttempt(executor, plans)
      const { waits } = driver
      try {
        const beganMs = host.clock.monotonicMs()
        const work = run(actor)
        // The planning ends at the first pause. A query reports the time of its own slices.
        const first = isPauses(work) ? work.next() : { done: true as const, value: work }
        executor.workMs += host.clock.monotonicMs() - beganMs
        if (first.done !== true) yield first.value
        const result = first.done === true ? first.value : yield* work as Pauses<Result>
        onEnd?.(result)
        return result
      } catch (thrown) {
        if (thrown instanceof Restart) continue
        if (thrown instanceof NeedsTransaction) throw thrown
        const failure = outcomeOfThrown(host, thrown)
        const isOfPlanning = driver.waits === waits && !(thrown instanceof StatementFailure)
        if (isOfPlanning && !isConfirmed && !isTooExpensive(failure.error)) {
          isConfirmed = true
          yield* readBarrier(host.group, executor.options)
        } else if (!(yield* waitForCause(executor, failure)))
          throw new StatementFailure(failure.error, failure.statement)
      }
    }
  } catch (thrown) {
    if (thrown instanceof StatementFailure) onEnd?.(thrown)
    throw thrown
  } finally {
    const unlocking = executor.endAttempts()
    if (unlocking !== null) yield* unlocking
  }
}

/** Undoes what an earlier attempt has done to the session. Throws StatementFailure if no attempt may follow. */
function beginAttempt(executor: AttemptingExecutor, plans: number): Actor {
  const { transaction, session, options, record } = executor
  const obstacle = executor.restartRoutines()
  if (obstacle !== null) throw new StatementFailure(obstacle)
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
