/** AdvisoryCalls: the advisory lock functions of one query (P13). Each call waits for its own command (F4). */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementError } from '../../api/sql.ts'
import type { LockRequest } from '../../engine/locks/lock-request.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { AdvisoryAccess, AdvisoryCall, AdvisoryKey } from '../../sql/expression/lock-access.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { wait } from '../runtime/driver.ts'
import type { QueryRequests } from '../runtime/query-requests.ts'
import { warning } from '../runtime/reports.ts'
import type { Holder, LockCaller } from './holder.ts'
import { countKey, isConfinedKey, isCounted } from './session-locks.ts'
import { unlockAdvisory } from './unlock-advisory.ts'

/** Each call can add a command to the log, or a warning to the client's output. */
const CALLS_MAX = 100_000

interface AdvisoryQuery {
  readonly call: LockCaller
  readonly holder: Holder
  readonly requests: QueryRequests
  readonly nameOf: (key: AdvisoryKey) => ByteString
  /** F27: the names depend on grants, which this node may not have applied. */
  readonly namesNeedBarrier: boolean
  /** F26: whether a call of this author is the code of a service in an administrator's session. */
  readonly isConfined: (author?: number) => boolean
  readonly notice: (report: ErrorReport) => void
  readonly readBarrier: () => Pauses
}

export class AdvisoryCalls implements AdvisoryAccess {
  /** F6: another session may have the lock by now, so the query cannot start again. */
  hasUnlocked = false
  readonly #query: AdvisoryQuery
  /** The session locks that the query has requested, and how often the session had each before. */
  readonly #requested = new Map<string, { readonly request: LockRequest; readonly before: number }>()
  /** The applied state is known to be as new as the statement. */
  #isFresh = false
  #calls = 0

  constructor(query: AdvisoryQuery) {
    this.#query = query
  }

  *call({ action, scope, mode }: AdvisoryCall, key: AdvisoryKey, author?: number): Pauses<boolean> {
    if (++this.#calls > CALLS_MAX) throw new SqlFailure('TOO_MANY_ADVISORY_CALLS', [`${CALLS_MAX}`])
    const { call, holder, requests, nameOf, namesNeedBarrier } = this.#query
    if (namesNeedBarrier) yield* this.#catchUp()
    const request = { name: nameOf(key), mode }
    const isConfined = this.#query.isConfined(author)
    const lock = countKey(request, isConfined)
    yield* this.#sleep()
    if (action === 'unlock') return yield* this.#unlock(request, isConfined)
    const isHeld = holder.holds(request, scope)
    if (!isHeld && action === 'try' && (yield* this.#isBusy(request))) return false
    const before = holder.sessionLocks.get(lock) ?? 0
    if (scope === 'session' && !this.#requested.has(lock)) this.#requested.set(lock, { request, before })
    const policy = action === 'try' ? 'nowait' : 'wait'
    const error = yield* requests.send<StatementError | null>((done) =>
      holder.lock(call, isHeld ? [] : [request], policy, done, scope),
    )
    if (error?.kind === 'sql' && error.failure.code === 'LOCK_BUSY') return false
    if (error !== null) throw new StatementFailure(error)
    if (scope === 'session') this.#setCount(lock, before + 1)
    return true
  }

  *unlockAll(author?: number): Pauses {
    const { holder, requests, isConfined } = this.#query
    yield* this.#sleep()
    if (isConfined(author) && ![...holder.sessionLocks.keys()].every(isConfinedKey)) throw releaseDenied()
    this.hasUnlocked ||= holder.sessionLocks.size > 0
    this.#requested.clear()
    yield* requests.send((done) => unlockAdvisory(holder, done))
  }

  /** Stops counting the session locks that the query took. They stay granted until close(), for its next attempt. */
  undo(): void {
    const { sessionLocks } = this.#query.holder
    for (const [lock, { before }] of this.#requested)
      this.#setCount(lock, Math.min(before, sessionLocks.get(lock) ?? 0))
  }

  /** Releases what the client does not know of: locks that were undone, or granted after a cancellation (P16). */
  *close(): Pauses {
    const { holder } = this.#query
    const surplus = [...this.#requested.values()]
      .map(({ request }) => request)
      .filter((request) => !isCounted(holder.sessionLocks, request) && holder.holds(request, 'session'))
    if (surplus.length > 0) yield* wait((done) => holder.unlock(surplus, done))
  }

  /** An earlier pg_sleep() decides how long a lock is held. The task serves it between two time slices. */
  *#sleep(): Pauses {
    if (this.#query.call.control.sleepMs > 0) yield 'again'
  }

  /** A lock that is not free needs no command, but this node must not have missed its release. */
  *#isBusy(request: LockRequest): Pauses<boolean> {
    const { holder } = this.#query
    if (!holder.isBlocked(request)) return false
    yield* this.#catchUp()
    return holder.isBlocked(request)
  }

  *#unlock(request: LockRequest, isConfined: boolean): Pauses<boolean> {
    const { holder, requests, notice } = this.#query
    const { sessionLocks } = holder
    // An administrator can also release what a service's code has left behind.
    const lock = countKey(request, isConfined || !sessionLocks.has(countKey(request, false)))
    const count = sessionLocks.get(lock) ?? 0
    if (count === 0) {
      if (isCounted(sessionLocks, request)) throw releaseDenied()
      const type = request.mode === 'shared' ? 'ShareLock' : 'ExclusiveLock'
      notice(warning('01000', `you don't own a lock of type ${type}`))
      return false
    }
    this.hasUnlocked = true
    this.#setCount(lock, count - 1)
    if (isCounted(sessionLocks, request)) return true
    this.#requested.delete(lock)
    yield* requests.send((done) => holder.unlock([request], done))
    return true
  }

  #setCount(lock: string, count: number): void {
    const { sessionLocks } = this.#query.holder
    if (count > 0) sessionLocks.set(lock, count)
    else sessionLocks.delete(lock)
  }

  *#catchUp(): Pauses {
    if (!this.#isFresh) yield* this.#query.requests.perform(this.#query.readBarrier())
    this.#isFresh = true
  }
}

function releaseDenied(): SqlFailure {
  return new SqlFailure('NOT_PERMITTED', [
    "release an administrator's advisory lock in the code of a service",
  ])
}
