/** Distributed lock: waits in a lock queue (lock-queue.ts), then holds the lock under a lease of its own. */
import { type Condition, transact } from '../keys/operations.ts'
import { closedError, KvorumError } from '../link/error.ts'
import type { Link } from '../link/link.ts'
import { Scope, sleep } from '../link/scope.ts'
import { type Lease, RELEASE_TIMEOUT_MS, RENEWALS_PER_TTL } from './lease.ts'
import type { LockQueue } from './lock-queue.ts'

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

export interface LockRequest<T> extends LockOptions {
  /** The value that other clients see for the holder. */
  readonly value: T
  readonly waits: boolean
}

/** Returns undefined if another client is ahead in the queue and the request was not to wait. */
export async function acquireLock<T>(
  link: Link,
  queue: LockQueue<T>,
  lease: Lease,
  request: LockRequest<T>,
): Promise<Lock | undefined> {
  const scope = new Scope(request.signal, lease.signal)
  const { signal } = scope
  let lock: Lock | undefined
  try {
    const key = queue.newKey()
    const { revision } = await transact(
      link,
      { then: [{ set: key, value: request.value, lease }] },
      { signal },
    )
    const isFirst = request.waits
      ? await becomesFirst(queue, key, signal)
      : (await queue.read({ signal })).entries[0]?.key === key
    if (signal.aborted || lease.signal.aborted) throw signal.reason
    if (isFirst) lock = new Lock(lease, key, revision)
    else if (request.waits)
      throw new KvorumError('LEASE_GONE', `The lock queue entry ${key} no longer exists`)
    if (lock !== undefined) monitorLock(link, lock)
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

/** Releases the lease if the lock's key is deleted or its database is flushed. Never rejects. */
async function monitorLock(link: Link, { lease, held, signal }: Lock): Promise<void> {
  while (!signal.aborted) {
    await sleep(lease.ttlMs / RENEWALS_PER_TTL, signal)
    const result = await transact(link, { conditions: [held] }, { signal }).catch(() => null)
    if (result?.succeeded === false) await lease.release().catch(() => {})
  }
}

async function becomesFirst<T>(queue: LockQueue<T>, key: string, signal: AbortSignal): Promise<boolean> {
  for await (const waiters of queue.follow(signal)) {
    if (!waiters.has(key)) break
    if (waiters.keys().next().value === key) return true
  }
  return false
}
