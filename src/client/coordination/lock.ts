/** Distributed lock: waits in a lock queue (lock-queue.ts), then holds the lock under a lease of its own. */
import { type Condition, transact } from '../keys/operations.ts'
import { randomId } from '../link/bytes.ts'
import { closedError, KvorumError } from '../link/error.ts'
import type { Link } from '../link/link.ts'
import { Scope } from '../link/scope.ts'
import { Lease, RELEASE_TIMEOUT_MS } from './lease.ts'
import type { LockQueue } from './lock-queue.ts'
import type { JoinRequest, QueueJoiner } from './queue-joiner.ts'

/** Options for a lock or a campaign. */
export interface LockOptions {
  /** How long the lock lasts if its holder stops renewing it, from 1 second to 1 day. Default 10 s. */
  readonly ttlMs?: number | undefined
  /** Cancels the wait with `ABORTED` and leaves the queue. */
  readonly signal?: AbortSignal | undefined
}

/**
 * An exclusive lock. A holder may be paused for longer than the TTL, so the guarded resource should check `token` or
 * `held`.
 */
export class Lock {
  /** The fencing token: higher than that of every earlier holder of this lock. */
  readonly token: number
  /** A transaction condition that is true only while this holder has the lock. */
  readonly held: Condition
  /** The lock's lease. Keys attached to it are deleted when the lock ends. */
  readonly lease: Lease

  /** @internal */
  constructor(lease: Lease, key: string, token: number) {
    this.lease = lease
    this.token = token
    this.held = { key, createRevision: token }
  }

  /** Aborts when the lock can no longer be relied on. */
  get signal(): AbortSignal {
    return this.lease.signal
  }

  /** Releases the lock to the next waiter. */
  release(): Promise<void> {
    return this.lease.release()
  }

  /** Releases the lock at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }
}

export interface LockRequest extends JoinRequest {
  readonly waits: boolean
}

/** Returns undefined if another client is ahead in the queue and the request was not to wait. */
export async function acquireLock<T>(
  link: Link,
  joiner: QueueJoiner,
  queue: LockQueue<T>,
  request: LockRequest,
): Promise<Lock | undefined> {
  const waiter = await joiner.join(queue.prefix, request)
  if (waiter?.isAlone && !request.signal?.aborted && !link.closed.aborted)
    return monitored(link, new Lock(waiter.lease, waiter.key, waiter.token))
  const lease = waiter?.lease ?? (await Lease.grant(link, request))
  const scope = new Scope(request.signal, lease.signal)
  const { signal } = scope
  let lock: Lock | undefined
  try {
    const key = waiter?.key ?? queue.prefix + randomId()
    const put = { set: key, value: request.value, lease }
    const token = waiter?.token ?? (await transact(link, { then: [put] }, { signal })).revision
    const isFirst = request.waits
      ? await becomesFirst(queue, key, signal)
      : (await queue.read({ signal })).entries[0]?.key === key
    if (signal.aborted || lease.signal.aborted) throw signal.reason
    if (isFirst) lock = monitored(link, new Lock(lease, key, token))
    else if (request.waits)
      throw new KvorumError('LEASE_GONE', `The lock queue entry ${key} no longer exists`)
    return lock
  } catch (error) {
    if (request.signal?.aborted)
      throw new KvorumError('ABORTED', 'Stopped waiting, because the signal was aborted', {
        cause: signal.reason,
      })
    if (link.closed.aborted) throw closedError()
    throw signal.aborted ? signal.reason : error
  } finally {
    scope.close()
    // If the release fails, the lease is no longer renewed and expires.
    if (lock === undefined) await lease.release({ timeoutMs: RELEASE_TIMEOUT_MS }).catch(() => {})
  }
}

/** Releases the lease if, at a renewal, the lock's key has been deleted or its database flushed. */
function monitored(link: Link, lock: Lock): Lock {
  lock.lease.onRenewal(async () => {
    const result = await transact(link, { conditions: [lock.held] }, { signal: lock.signal }).catch(
      () => null,
    )
    if (result?.succeeded === false) await lock.release().catch(() => {})
  })
  return lock
}

async function becomesFirst<T>(queue: LockQueue<T>, key: string, signal: AbortSignal): Promise<boolean> {
  for await (const waiters of queue.follow(signal)) {
    if (!waiters.has(key)) break
    if (waiters.keys().next().value === key) return true
  }
  return false
}
