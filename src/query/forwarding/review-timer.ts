/** ReviewTimer: one timer for all work that must poll, because a session does not report that it closes. */

import type { Clock } from '../../lib/clock.ts'

type Review = (nowMs: number) => void

export class ReviewTimer {
  readonly #clock: Clock
  readonly #intervalMs: number
  /** Entries are emptied when they leave, because V8 keeps those of a long-lived Set until a full GC. */
  readonly #all = new Set<{ review: Review | null }>()
  #isSet = false

  constructor(clock: Clock, intervalMs = 100) {
    this.#intervalMs = intervalMs
    this.#clock = clock
  }

  /** Returns a function that ends the reviews. */
  add(review: Review): () => void {
    const entry: { review: Review | null } = { review }
    this.#all.add(entry)
    this.#schedule()
    return () => {
      this.#all.delete(entry)
      entry.review = null
    }
  }

  #schedule(): void {
    if (this.#isSet || this.#all.size === 0) return
    this.#isSet = true
    this.#clock.setTimer(this.#intervalMs, () => {
      this.#isSet = false
      const nowMs = this.#clock.monotonicMs()
      for (const { review } of this.#all) review?.(nowMs)
      this.#schedule()
    })
  }
}
