/**
 * PausedQueries: the queries of a node that wait for their client or sleep. Their snapshots and memory must not keep
 * other queries from running, so they are ended when those need the room (P17).
 */

import type { Principal } from '../../api/execute.ts'
import type { Clock } from '../../lib/clock.ts'

/** A client that reads its rows promptly stays below this, and is never ended for another query's sake. */
const GRACE_MS = 1_000

/** Each snapshot makes opening the next one slower, and its scan holds a block that is not counted. */
const SNAPSHOTS_MAX = 1_000

export interface PausedQuery {
  readonly hasSnapshot: boolean
  readonly heldBytes: number
  /** The total time of its pauses up to `nowMs`. */
  pausedMs(nowMs: number): number
  /** Fails the query, and releases what it holds before it returns. */
  evict(): void
}

export class PausedQueries {
  /** Both are in the order in which the queries paused. */
  readonly #all = new Set<PausedQuery>()
  /** With the names of their accounts. */
  readonly #withSnapshot = new Map<PausedQuery, string>()
  readonly #clock: Clock

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** It may end any query, including this one. */
  add(query: PausedQuery, principal?: Principal): void {
    this.#all.add(query)
    if (!query.hasSnapshot || this.#withSnapshot.has(query)) return
    this.#withSnapshot.set(query, principal?.account?.name ?? '')
    if (this.#withSnapshot.size > SNAPSHOTS_MAX) this.#endFirst(this.#ofLargestAccount())
  }

  delete(query: PausedQuery): void {
    this.#all.delete(query)
    this.#withSnapshot.delete(query)
  }

  /** Ends a query that has a snapshot. Returns false if there is none. */
  readonly freeSnapshot = (): boolean => this.#endFirst(this.#withSnapshot.keys())

  /** An account that opens too many snapshots loses its own, and not those of others. */
  #ofLargestAccount(): readonly PausedQuery[] {
    const byAccount = new Map<string, PausedQuery[]>()
    for (const [query, account] of this.#withSnapshot)
      if (byAccount.get(account)?.push(query) === undefined) byAccount.set(account, [query])
    return [...byAccount.values()].reduce((a, b) => (b.length > a.length ? b : a))
  }

  #endFirst(queries: Iterable<PausedQuery>): boolean {
    const nowMs = this.#clock.monotonicMs()
    for (const query of queries) {
      if (query.pausedMs(nowMs) < GRACE_MS) continue
      query.evict()
      return true
    }
    return false
  }

  /** Ends the query that holds the most memory. Returns false if none holds any. */
  readonly freeMemory = (): boolean => {
    const nowMs = this.#clock.monotonicMs()
    let largest: PausedQuery | null = null
    for (const query of this.#all)
      if (query.heldBytes > (largest?.heldBytes ?? 0) && query.pausedMs(nowMs) >= GRACE_MS) largest = query
    largest?.evict()
    return largest !== null
  }
}
