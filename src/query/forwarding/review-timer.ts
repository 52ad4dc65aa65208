/** ReviewTimer: one timer for all forwarded work, which must poll because a session does not report that it closes. */

import type { Clock } from '../../lib/clock.ts'

const REVIEW_MS = 100

interface Reviewed {
  review(nowMs: number): void
}

export class ReviewTimer {
  readonly #clock: Clock
  readonly #all = new Set<Reviewed>()
  #isSet = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(work: Reviewed): void {
    this.#all.add(work)
    this.#schedule()
  }

  delete(work: Reviewed): void {
    this.#all.delete(work)
  }

  #schedule(): void {
    if (this.#isSet || this.#all.size === 0) return
    this.#isSet = true
    this.#clock.setTimer(REVIEW_MS, () => {
      this.#isSet = false
      const nowMs = this.#clock.monotonicMs()
      for (const work of this.#all) work.review(nowMs)
      this.#schedule()
    })
  }
}
