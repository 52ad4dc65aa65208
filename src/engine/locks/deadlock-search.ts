/**
 * Deadlock search (P16): a breadth-first search of the wait graph for a cycle through one holder. A waiting request is
 * blocked by conflicting grants and by conflicting requests ahead of it in the queue.
 *
 * A queue of n requests has up to n² edges. The search remembers how far it has followed each lock for each mode, and
 * so looks at a grant or a request at most once per mode.
 */

import { type LockMode, modesConflict } from './lock-request.ts'
import type { StoredClaim, StoredHolder, StoredLock } from './lock-store.ts'

export class DeadlockSearch {
  /** The grants and requests that it has looked at. */
  steps = 0
  readonly #start: StoredHolder
  /** For each waiting holder that was reached, the request that it blocks. It is also the work list. */
  readonly #reached = new Map<StoredHolder, StoredClaim | null>()
  /** The position in the queue up to which a mode has been followed. Its grants have been followed too. */
  readonly #followed = new Map<StoredLock, Partial<Record<LockMode, number>>>()

  constructor(start: StoredHolder) {
    this.#start = start
    this.#reached.set(start, null)
  }

  /** The waiting requests of a shortest cycle, each blocked by the holder of the next; null if there is none. */
  find(): StoredClaim[] | null {
    this.steps += this.#start.grants.length
    if (!this.#start.grants.some(({ lock }) => lock.queue.length > 0)) return null
    for (const { waiting } of this.#reached.keys()) {
      const request = waiting as StoredClaim
      const followed = this.#followedOf(request)
      if (this.followGrants(request, followed) || this.followQueue(request, followed))
        return this.#path(request)
    }
    return null
  }

  /** Returns true if it reaches the start, as followQueue() does. */
  followGrants(request: StoredClaim, followed: Partial<Record<LockMode, number>>): boolean {
    if (followed[request.mode] !== undefined) return false
    followed[request.mode] = 0
    return request.lock.grants.some((grant) => this.#follow(request, grant))
  }

  followQueue(request: StoredClaim, followed: Partial<Record<LockMode, number>>): boolean {
    const { queue } = request.lock
    let at = followed[request.mode] ?? 0
    for (; (queue[at] as StoredClaim).rank < request.rank; at++) {
      if (this.#follow(request, queue[at] as StoredClaim)) return true
    }
    followed[request.mode] = at
    return false
  }

  /** The start skips its own grants, which may block other requests for that mode. Its progress is not shared. */
  #followedOf({ lock, holder }: StoredClaim): Partial<Record<LockMode, number>> {
    if (holder === this.#start) return {}
    const followed = this.#followed.get(lock) ?? {}
    this.#followed.set(lock, followed)
    return followed
  }

  #follow(request: StoredClaim, { holder, mode }: StoredClaim): boolean {
    this.steps++
    if (holder === request.holder || !modesConflict(request.mode, mode)) return false
    if (holder.waiting !== null && !this.#reached.has(holder)) this.#reached.set(holder, request)
    return holder === this.#start
  }

  #path(last: StoredClaim): StoredClaim[] {
    const path: StoredClaim[] = []
    for (let at: StoredClaim | null = last; at !== null; at = this.#reached.get(at.holder) ?? null)
      path.push(at)
    return path.reverse()
  }
}
