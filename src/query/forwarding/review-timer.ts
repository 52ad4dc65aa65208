/** ReviewTimer: one timer for all forwarded work, which must poll because a session does not report that it closes. */

import type { Clock } from '../../lib/clock.ts'

const REVIEW_MS = 100

interface Reviewed {
  review(nowMs: number): void
}

export class ReviewTimer {
  readonly #clock: Clock
  /** Entries are emptied when they leave, because V8 keeps those of a long-lived Set until a full GC. */
  readonly #all = new Set<{ work: Reviewed | null }>()
  #isSet = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns a function that ends the reviews. */
  add(work: Reviewed): () => void {
    const entry: { work: Reviewed | null } = { work }
    this.#all.add(entry)
    this.#schedule()
    return () => {
      this.#all.delete(entry)
      entry.work = null
    }
  }

  #schedule(): void {
    if (this.#isSet || this.#all.size === 0) return
    this.#isSet = true
    this.#clock.setTimer(REVIEW_MS, () => {
      this.#isSet = false
      const nowMs = this.#clock.monotonicMs()
      for (const { work } of this.#all) work?.review(nowMs)
      this.#schedule()
    })
  }
}
