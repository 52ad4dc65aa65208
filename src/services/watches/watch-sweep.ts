/**
 * Catch-up scan: a scheduler task that finds the next event for watches that lag behind the end of the history. One
 * scan serves all of them and looks each event up in the index, so a thousand watches cost about as much as one.
 */
import type { Scheduler, Task } from '../../lib/scheduler.ts'
import type { Slice } from '../../lib/slice.ts'
import type { HistoryWatch } from './history-watch.ts'
import { cursorAfter, eventKeyAt, type HistoryCursor, isBefore } from './watch-history.ts'
import type { WatchIndex } from './watch-index.ts'

export class WatchSweep implements Task {
  readonly #scheduler: Scheduler
  readonly #index: WatchIndex<HistoryWatch>
  /** The watches at or after the scan's position, and those before it, which have to wait for the next scan. */
  #current = new Set<HistoryWatch>()
  #later = new Set<HistoryWatch>()
  /** The next event; null between scans. */
  #cursor: HistoryCursor | null = null

  constructor(scheduler: Scheduler, index: WatchIndex<HistoryWatch>) {
    this.#scheduler = scheduler
    this.#index = index
  }

  /** The watch waits for its next event, or for the end of the history. */
  join(watch: HistoryWatch): void {
    const at = watch.cursor
    const isAhead = this.#cursor !== null && at !== null && !isBefore(at, this.#cursor)
    if (isAhead) this.#current.add(watch)
    else this.#later.add(watch)
    this.#scheduler.wake(this, 'high')
  }

  leave(watch: HistoryWatch): void {
    this.#current.delete(watch)
    this.#later.delete(watch)
  }

  step(slice: Slice): 'again' | 'waiting' {
    if (this.#cursor === null || this.#cursor.chunk.isEvicted) this.#begin()
    while (this.#cursor !== null && slice.shouldContinue()) {
      if (this.#current.size === 0) this.#cursor = null
      else this.#examine(this.#cursor)
    }
    return this.#cursor !== null || this.#later.size > 0 ? 'again' : 'waiting'
  }

  /** Starts a scan at the lowest position of any waiting watch. Watches whose position was evicted are notified. */
  #begin(): void {
    const waiting = [...this.#current, ...this.#later]
    this.#current = new Set()
    this.#later = new Set()
    this.#cursor = null
    for (const watch of waiting) {
      const at = watch.cursor
      if (at === null || at.chunk.isEvicted) {
        watch.onSwept()
        continue
      }
      this.#current.add(watch)
      if (this.#cursor === null || isBefore(at, this.#cursor)) this.#cursor = at
    }
  }

  #examine(cursor: HistoryCursor): void {
    this.#index.visit(eventKeyAt(cursor), (watch) => {
      if (!this.#current.has(watch) || watch.cursor === null || isBefore(cursor, watch.cursor)) return
      if (watch.onEvent(cursor)) this.#current.delete(watch)
    })
    this.#cursor = cursorAfter(cursor)
    if (this.#cursor !== null) return
    for (const watch of this.#current) watch.onSwept()
    this.#current = new Set()
  }
}
