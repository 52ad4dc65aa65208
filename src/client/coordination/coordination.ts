/** The client's coordination API: leases, and the locks and elections built on them. */
import type { Link } from '../link/link.ts'
import type { Subscriptions } from '../link/subscriptions.ts'
import { Election } from './election.ts'
import { Lease, type LeaseOptions } from './lease.ts'
import { acquireLock, type Lock, type LockOptions, type LockRequest } from './lock.ts'
import { LockQueue } from './lock-queue.ts'
import { QueueJoiner } from './queue-joiner.ts'

/** Leases, locks and elections. */
export interface Coordination {
  /** Grants a lease, which is renewed until it is released or this process exits. */
  lease(options?: LeaseOptions): Promise<Lease>
  /** Waits for a lock. Waiters acquire it in the order in which they arrived. */
  lock(name: string, options?: LockOptions): Promise<Lock>
  /** Acquires a lock if nobody holds it or waits for it; otherwise resolves with undefined. */
  tryLock(name: string, options?: LockOptions): Promise<Lock | undefined>
  /** Returns a handle for the election with this name. No request is sent yet. */
  election<T = string>(name: string): Election<T>
}

export function coordination(link: Link, subscriptions: Subscriptions): Coordination {
  const joiner = new QueueJoiner(link)
  const take = async (name: string, request: LockRequest): Promise<Lock | undefined> =>
    acquireLock(link, joiner, new LockQueue(link, subscriptions, name), request)
  const waitFor = <T>(name: string, value: T, options?: LockOptions): Promise<Lock> =>
    take(name, { ...options, value, waits: true }) as Promise<Lock>
  return {
    lease: (options = {}) => Lease.grant(link, options),
    lock: (name, options) => waitFor(name, '', options),
    tryLock: (name, options) => take(name, { ...options, value: '', waits: false }),
    election: <T>(name: string) =>
      new Election(new LockQueue<T>(link, subscriptions, name), (value, options) =>
        waitFor(name, value, options),
      ),
  }
}
