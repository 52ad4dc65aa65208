/** A turn in a line (line.ts): waiting for it, and holding it under a lease of its own. */
import { type Condition, transact } from '../keys/operations.ts'
import { closedError, KvorumError } from '../link/error.ts'
import type { Link } from '../link/link.ts'
import { Scope, sleep } from '../link/scope.ts'
import { LEAVE_MS, type Lease, RENEWALS } from './lease.ts'
import type { Line } from './line.ts'

/** Of a lock, or of a campaign. */
export interface LockOptions {
  /** How long it outlives its holder: 10 s unless given, from a second to a day. */
  readonly ttlMs?: number | undefined
  /** Ends the waiting with `ABORTED`, and gives up the place in the line. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Held by one at a time. A holder may be stopped for longer than it lasts: let what it guards check `token` or `held`.
 */
export class Lock {
  /** The fencing token: higher than that of everybody who held this lock before. */
  readonly token: number
  /** Holds while the lock is this holder's: for transactions that nobody else may run. */
  readonly held: Condition
  /** Keys that are set with it go when the lock does. */
  readonly lease: Lease

  /** @internal */
  constructor(lease: Lease, key: string, token: number) {
    this.lease = lease
    this.token = token
    this.held = { key, createRevision: token }
  }

  /** Aborts when the lock cannot be counted on any more. */
  get signal(): AbortSignal {
    return this.lease.signal
  }

  /** The next in the line gets it. */
  release(): Promise<void> {
    return this.lease.release()
  }

  /** `await using` releases it. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }
}

export interface Wish<T> extends LockOptions {
  /** What others see of the holder. */
  readonly value: T
  readonly waits: boolean
}

/** Undefined: somebody else has the turn, and the wish was not to wait. */
export async function takeTurn<T>(
  link: Link,
  line: Line<T>,
  lease: Lease,
  wish: Wish<T>,
): Promise<Lock | undefined> {
  const scope = new Scope(wish.signal, lease.signal)
  const { signal } = scope
  let lock: Lock | undefined
  try {
    const key = line.newKey()
    const { revision } = await transact(link, { then: [{ set: key, value: wish.value, lease }] }, { signal })
    const isFirst = wish.waits
      ? await becomesFirst(line, key, signal)
      : (await line.read({ signal })).entries[0]?.key === key
    if (signal.aborted || lease.signal.aborted) throw signal.reason
    if (isFirst) lock = new Lock(lease, key, revision)
    else if (wish.waits) throw new KvorumError('LEASE_GONE', `The place in the line, ${key}, is gone`)
    if (lock !== undefined) lookAfter(link, lock)
    return lock
  } catch (error) {
    if (wish.signal?.aborted)
      throw new KvorumError('ABORTED', 'The waiting was aborted', { cause: signal.reason })
    if (link.closed.aborted) throw closedError()
    throw signal.aborted ? signal.reason : error
  } finally {
    scope.close()
    // Where it cannot be released it is not renewed either.
    if (lock === undefined) await lease.release({ timeoutMs: LEAVE_MS }).catch(() => {})
  }
}

/** Its key may be deleted, or its database flushed, while the lease goes on. Never rejects. */
async function lookAfter(link: Link, { lease, held, signal }: Lock): Promise<void> {
  while (!signal.aborted) {
    await sleep(lease.ttlMs / RENEWALS, signal)
    const told = await transact(link, { conditions: [held] }, { signal }).catch(() => null)
    if (told?.succeeded === false) await lease.release().catch(() => {})
  }
}

async function becomesFirst<T>(line: Line<T>, key: string, signal: AbortSignal): Promise<boolean> {
  for await (const places of line.follow(signal)) {
    if (!places.has(key)) break
    if (places.keys().next().value === key) return true
  }
  return false
}
