/**
 * PausedQueries: the queries of a node that wait for their client or sleep. Their snapshots and memory must not keep
 * other queries from running, so they are ended when those need the room (P17).
 */

import type { Clock } from '../../lib/clock.ts'

/** A client that reads its rows promptly stays below this, and is never ended for another query's sake. */
const GRACE_MS = 1_000

export interface PausedQuery {
  readonly hasSnapshot: boolean
  readonly heldBytes: number
  /** The total time of its pauses up to `nowMs`. */
  pausedMs(nowMs: number): number
  /** Fails the query, and releases what it holds before it returns. */
  evict(): void
}

export class PausedQueries {
  /** In the order in which they paused. */
  readonly queries = new Set<PausedQuery>()
  readonly #clock: Clock

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Ends a query that has a snapshot. Returns false if there is none. */
  readonly freeSnapshot = (): boolean => {
    const nowMs = this.#clock.monotonicMs()
    const query = [...this.queries].find((each) => each.hasSnapshot && each.pausedMs(nowMs) >= GRACE_MS)
    query?.evict()
    return query !== undefined
  }

  /** Ends the query that holds the most memory. Returns false if none holds any. */
  readonly freeMemory = (): boolean => {
    const nowMs = this.#clock.monotonicMs()
    let largest: PausedQuery | null = null
    for (const query of this.queries)
      if (query.heldBytes > (largest?.heldBytes ?? 0) && query.pausedMs(nowMs) >= GRACE_MS) largest = query
    largest?.evict()
    return largest !== null
  }
}
