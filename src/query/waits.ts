/** What a statement can wait for: a read barrier, a command, a lock and a job. Each throws StatementFailure. */

import type { Accounts } from '../api/accounts.ts'
import { errorOfResult, StatementFailure } from '../api/command-error.ts'
import type { ExecuteOptions, ExecuteResult } from '../api/execute.ts'
import type { Group } from '../api/group.ts'
import type { StatementError } from '../api/sql.ts'
import type { TopicDone } from '../api/topics.ts'
import type { Account } from '../engine/accounts/account.ts'
import type { LockRequest } from '../engine/locks/lock-request.ts'
import type { LockScope } from '../engine/locks/lock-view.ts'
import { type Backoff, backoffMs } from '../lib/backoff.ts'
import type { Clock } from '../lib/clock.ts'
import type { Command } from '../protocol/commands.ts'
import type { ErrorCode } from '../protocol/errors.ts'
import type { Pauses } from '../sql/expression/pauses.ts'
import type { Holder, LockCaller, LockWait } from './locks/holder.ts'
import { wait } from './runtime/driver.ts'
import { refusal, thrownFailure } from './runtime/outcome.ts'
import type { RunControl } from './runtime/run-control.ts'

const POLL_BACKOFF: Backoff = { initialMs: 5, maxMs: 20 }

/** For a request whose callback gets an error or null. */
export function succeed(start: (done: (error: StatementError | null) => void) => void): Pauses {
  return wait(start, (error) => {
    if (error !== null) throw new StatementFailure(error)
  })
}

/** For a request whose callback gets an error or a value that has no `kind`. */
export function obtain<Value extends number | object>(
  start: (done: (answer: Value | StatementError) => void) => void,
): Pauses<Value> {
  return wait(start, (answer) => {
    if (typeof answer === 'object' && 'kind' in answer) throw new StatementFailure(answer as StatementError)
    return answer as Value
  })
}

/** Afterward the group's applied state is as new as `options` demands. */
export function* readBarrier(group: Pick<Group, 'readBarrier'>, options: ExecuteOptions): Pauses {
  const code = yield* wait<ErrorCode | null>((done) => group.readBarrier(options, done))
  if (code !== null) throw refusal(code)
}

/** Returns the reply of a command that ignores locks. See sendWrite() for one that does not. */
export function execute(
  group: Pick<Group, 'execute'>,
  command: Command,
  options: ExecuteOptions,
): Pauses<Buffer> {
  return wait((done) => group.execute(command, options, done), replyOf)
}

/** Throws StatementFailure if the cluster or the command has returned an error. */
export function replyOf(result: ExecuteResult): Buffer {
  const error = errorOfResult(result)
  if (error !== null) throw new StatementFailure(error)
  return result.reply
}

/** See Holder.lock(). */
export function lock(
  holder: Holder,
  caller: LockCaller,
  requests: readonly LockRequest[],
  policy: LockWait = 'wait',
  scope: LockScope = 'transaction',
): Pauses {
  return succeed((done) => holder.lock(caller, requests, policy, done, scope))
}

/** Returns false if `request` fails because a lock is busy. */
export function* unlessBusy(request: Pauses): Pauses<boolean> {
  try {
    yield* request
    return true
  } catch (thrown) {
    if (thrownFailure(thrown)?.code === 'LOCK_BUSY') return false
    throw thrown
  }
}

/** Releases the transaction locks that were taken after the holder's command number `command`. */
export function takeTransactionId(holder: Holder, caller: LockCaller): Pauses {
  return succeed((done) => holder.takeTransactionId(caller, done))
}

export function releaseLocks(holder: Holder, command: number): Pauses {
  return wait((done) => holder.release(command, done))
}

/** See Holder.write(). It throws only if the write had no effect, because it did not get or keep its locks. */
export function heldWrite(holder: Holder, caller: LockCaller, command: Command): Pauses<ExecuteResult> {
  return obtain<ExecuteResult>((done) => holder.write(caller, command, done))
}

/** Like heldWrite(), but see Holder.writeKeepingLocks(). */
export function writeKeepingLocks(
  holder: Holder,
  caller: LockCaller,
  command: Command,
): Pauses<ExecuteResult> {
  return obtain<ExecuteResult>((done) => holder.writeKeepingLocks(caller, command, done))
}

export interface WaitingCaller {
  readonly options: ExecuteOptions
  readonly control?: RunControl
}

/**
 * Waits for a job, which runs on the leader. Returns true once `isOver` holds, and false if the statement is canceled,
 * has lost its client or is past its deadline first.
 */
export function* poll(
  clock: Clock,
  { options, control }: WaitingCaller,
  isOver: () => boolean,
): Pauses<boolean> {
  for (let retries = 0; !isOver(); retries++) {
    if (control?.failure != null || options.session.closed || clock.monotonicMs() >= options.deadlineMs)
      return false
    yield* wait((done) => clock.setTimer(backoffMs(POLL_BACKOFF, retries), done))
  }
  return true
}

/** The current record of a name, even if the account was dropped. */
export function* readAccount(
  accounts: Accounts,
  name: string,
  options: ExecuteOptions,
): Pauses<Account | null> {
  const [account, code] = yield* wait<[Account | null, ErrorCode | null]>((done) =>
    accounts.read(name, options, (...answer) => done(answer)),
  )
  if (code !== null) throw refusal(code)
  return account
}

/** `start` checks the request against the topic's definition, so a SqlFailure that it throws is a planning error. */
export function* topicRequest<Value>(start: (done: TopicDone<Value>) => void): Pauses<Value> {
  const result = yield* wait(start)
  if (result.error !== null) throw new StatementFailure(result.error)
  return result.value
}
