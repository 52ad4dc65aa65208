/**
 * PausedQueries: the queries of a node that wait for their client or sleep. Their snapshots and memory must not keep
 * other queries from running, so they are ended when those need the room (P17).
 */

import { type AccountPool, accountNameOf, ofLargestAccount } from '../../api/account-pool.ts'
import { type Principal, ROOT } from '../../api/execute.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { onOwnDriver } from './driver.ts'

/** A client that reads its rows promptly stays below this, and is never ended for another query's sake. */
const GRACE_MS = 1_000

/** A query that holds less, such as a plain pg_sleep(), is not worth ending. */
const EVICTED_BYTES = 16 * 1024

/** Each snapshot makes opening the next one slower, and its scan holds blocks that are not counted. */
const SNAPSHOTS_MAX = 1_000

export interface PausedQuery {
  readonly hasSnapshot: boolean
  /** D6: its snapshot is exported, so ending the query would not free it. */
  readonly sharesSnapshot?: boolean
  readonly heldBytes: number
  /** The total time of its pauses up to `nowMs`. By default, that is the time since it was added. */
  pausedMs?(nowMs: number): number
  /** Fails the query, and releases what it holds before it returns. */
  evict(): void
}

export class PausedQueries {
  /** Both are in the order in which the queries paused. */
  readonly #all = new Map<PausedQuery, { readonly principal: Principal; readonly sinceMs: number }>()
  /** With the names of their accounts. */
  readonly #withSnapshot = new Map<PausedQuery, string>()
  readonly #clock: Clock

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** It may end any query, including this one. */
  add(query: PausedQuery, principal: Principal = ROOT): void {
    this.#all.set(query, { principal, sinceMs: this.#clock.monotonicMs() })
    if (!query.hasSnapshot || this.#withSnapshot.has(query)) return
    this.#withSnapshot.set(query, accountNameOf(principal))
    if (this.#withSnapshot.size > SNAPSHOTS_MAX) this.#endFirst(this.#ofLargestAccount())
  }

  /**
   * Runs `work` to its end for a query that has a snapshot if `release` is given. The work may wait for a session that
   * needs a snapshot to finish, so the query meanwhile gives up its own if there is no other room.
   */
  waitFor<Result>(work: Pauses<Result>, release: (() => void) | null, principal: Principal): Pauses<Result> {
    return onOwnDriver(
      work,
      release && (() => this.hold({ hasSnapshot: true, heldBytes: 0, evict: release }, principal)),
    )
  }

  /** Like add(), for a query that pauses only once. Returns what to call when it continues. */
  hold(query: PausedQuery, principal: Principal): () => void {
    this.add(query, principal)
    return () => this.delete(query)
  }

  delete(query: PausedQuery): void {
    this.#all.delete(query)
    this.#withSnapshot.delete(query)
  }

  /** Ends a query that has a snapshot. Returns false if there is none. */
  readonly freeSnapshot = (): boolean =>
    this.#endFirst([...this.#withSnapshot.keys()].filter((query) => !query.sharesSnapshot))

  /** An account that opens too many snapshots loses its own, and not those of others. */
  #ofLargestAccount(): readonly PausedQuery[] {
    return ofLargestAccount(this.#withSnapshot, ([, account]) => account).map(([query]) => query)
  }

  #endFirst(queries: Iterable<PausedQuery>): boolean {
    const nowMs = this.#clock.monotonicMs()
    for (const query of queries) {
      if (this.#pausedMs(query, nowMs) < GRACE_MS) continue
      this.delete(query)
      query.evict()
      return true
    }
    return false
  }

  #pausedMs(query: PausedQuery, nowMs: number): number {
    return query.pausedMs?.(nowMs) ?? nowMs - (this.#all.get(query)?.sinceMs ?? nowMs)
  }

  /**
   * Ends a query so that `bytes` more of `principal` may fit into `pool`, or returns false. The query is the account's
   * own, or belongs to one that would still hold more.
   */
  freeMemory(pool: AccountPool, principal: Principal, bytes: number): boolean {
    const nowMs = this.#clock.monotonicMs()
    const own = pool.shareOf(principal)
    const candidates = [...this.#all].filter(([query, owner]) => {
      if (query.heldBytes < EVICTED_BYTES || this.#pausedMs(query, nowMs) < GRACE_MS) return false
      const share = pool.shareOf(owner.principal)
      return share === own || share.used > own.used + bytes
    })
    const available = candidates.reduce((sum, [query]) => sum + query.heldBytes, pool.roomFor(principal))
    if (available < bytes) return false
    const [largest] = ofLargestAccount(
      candidates,
      ([, owner]) => accountNameOf(owner.principal),
      ([query]) => query.heldBytes,
    ).reduce((a, b) => (b[0].heldBytes > a[0].heldBytes ? b : a))
    largest.evict()
    return true
  }
}
