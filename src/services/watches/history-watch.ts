/**
 * HistoryWatch: one watch, a filter with a cursor into the history. At the end of the history it is idle. Before the
 * end, it either waits for the catch-up scan to find its next event, or is positioned at an event and reads from there.
 */

import type { HistoryEvent, WatchCursor, WatchRequest } from '../../api/watch.ts'
import type { WallTime } from '../../engine/keyspace/wall-time.ts'
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import {
  cursorAfter,
  type EventFilter,
  eventAt,
  type HistoryCursor,
  matchesFilter,
  revisionAt,
  sizeAt,
  type WatchHistory,
} from './watch-history.ts'
import { databasePrefix, type IndexedWatch } from './watch-index.ts'

/** The most events that one take() examines. If none matches, the catch-up scan continues the search. */
const EXAMINED_MAX = 512
const NONE: readonly HistoryEvent[] = []

type State = 'positioned' | 'sweeping' | 'idle' | 'compacted' | 'closed'

/** What a watch needs from the hub. */
export interface WatchHost {
  readonly history: WatchHistory
  readonly wallTime: WallTime
  /** The applied revision. It can be ahead of the history's, because a write to a table need not have any effects. */
  readonly revision: number
  /** Calls onCalled() asynchronously. */
  call(watch: HistoryWatch): void
  /** Calls onEvent() or onSwept() asynchronously. */
  sweep(watch: HistoryWatch): void
  countIdle(change: 1 | -1): void
  forget(watch: HistoryWatch): void
}

export class HistoryWatch implements WatchCursor, IndexedWatch {
  readonly from: ByteString
  readonly to: ByteString
  readonly #host: WatchHost
  readonly #filter: EventFilter
  readonly #onReady: () => void
  /** All earlier events have been examined. Null at the end of the history. */
  #cursor: HistoryCursor | null = null
  #state: State = 'positioned'
  #isScheduled = false

  constructor(host: WatchHost, options: WatchRequest, onReady: () => void) {
    this.#host = host
    this.#onReady = onReady
    const { database, after, afterSub = Number.POSITIVE_INFINITY } = options
    const from = Buffer.from(options.from)
    const to = options.to === null ? null : Buffer.from(options.to)
    this.#filter = { database, from, to, after, afterSub }
    this.from = databasePrefix(database) + toByteString(from)
    this.to = to === null ? databasePrefix(database + 1) : databasePrefix(database) + toByteString(to)
  }

  get database(): number {
    return this.#filter.database
  }

  get cursor(): HistoryCursor | null {
    return this.#cursor
  }

  get isIdle(): boolean {
    return this.#state === 'idle'
  }

  get revision(): number {
    const seen = this.isIdle ? this.#host.revision : this.#revisionBefore()
    return Math.max(this.#completeRevision, seen)
  }

  /** Positions the cursor. Called once. */
  start(): void {
    const { history } = this.#host
    const { after, afterSub } = this.#filter
    if (history.isCompacted(after, afterSub)) return this.#endCompacted()
    this.#cursor = history.seek(after, afterSub)
    if (this.#cursor === null) this.#setState('idle')
    else this.#sweep()
  }

  take(maxEvents: number, maxBytes: number): readonly HistoryEvent[] | 'compacted' {
    if (this.#state === 'positioned' && this.#cursor?.chunk.isEvicted) this.#setState('compacted')
    if (this.#state === 'compacted') return 'compacted'
    if (this.#state !== 'positioned') return NONE
    const events: HistoryEvent[] = []
    let bytes = 0
    for (let left = EXAMINED_MAX; left > 0 && this.#cursor !== null; left--) {
      if (matchesFilter(this.#cursor, this.#filter)) {
        if (events.length >= maxEvents || (events.length > 0 && bytes >= maxBytes)) return events
        events.push(eventAt(this.#cursor, this.#host.wallTime))
        bytes += sizeAt(this.#cursor)
      }
      this.#cursor = cursorAfter(this.#cursor)
    }
    if (this.#cursor === null) this.#setState('idle')
    else if (events.length === 0) this.#sweep()
    return events
  }

  close(): void {
    if (this.#state === 'closed') return
    this.#setState('closed')
    this.#cursor = null
    this.#host.forget(this)
  }

  // --- For the hub and the sweep ---

  /** Offers an event on its keys. If it passes the filter, the watch moves there, is notified and returns true. */
  onEvent(cursor: HistoryCursor): boolean {
    if (!matchesFilter(cursor, this.#filter)) return false
    this.#cursor = cursor
    this.#setState('positioned')
    this.#schedule()
    return true
  }

  /** The catch-up scan has reached the end of the history, or the cursor's chunk was evicted. */
  onSwept(): void {
    if (this.#cursor?.chunk.isEvicted) return this.#endCompacted()
    this.#cursor = null
    this.#setState('idle')
  }

  /** The history restarts at another revision. It had reached `before`. */
  onReset(before: number): void {
    const seen = this.isIdle ? Math.max(before, this.#completeRevision) : -1
    if (seen < this.#host.history.revision) this.#endCompacted()
  }

  onCalled(): void {
    this.#isScheduled = false
    if (this.#state !== 'closed') this.#onReady()
  }

  #sweep(): void {
    this.#setState('sweeping')
    this.#host.sweep(this)
  }

  /** The history no longer reaches back to the cursor. */
  #endCompacted(): void {
    this.#setState('compacted')
    this.#cursor = null
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#host.call(this)
  }

  #setState(state: State): void {
    if (this.#state === state) return
    if (this.#state === 'idle') this.#host.countIdle(-1)
    if (state === 'idle') this.#host.countIdle(1)
    this.#state = state
  }

  /** The last revision that the client had seen completely when the watch was opened. */
  get #completeRevision(): number {
    const { after, afterSub } = this.#filter
    return afterSub === Number.POSITIVE_INFINITY ? after : after - 1
  }

  /** The revision at the cursor may have been delivered only in part. */
  #revisionBefore(): number {
    return this.#cursor === null || this.#cursor.chunk.isEvicted ? 0 : revisionAt(this.#cursor) - 1
  }
}
