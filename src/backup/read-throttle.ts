/**
 * Spaces the reads of all backups of a node, so that clients notice little: one at a time, and behind each a pause in
 * proportion to how long it took. A loop or a disk that has more to do makes reads, and so the pauses, longer.
 */
import type { Clock } from '../lib/clock.ts'

/** Milliseconds of pause for each one of a read. */
const PAUSE_SHARE = 3
/** A process that stood still during a read does not pause for as long again. */
const PAUSE_MAX_MS = 1_000

/** Calls `ended` once it is done. */
type Work = (ended: () => void) => void

export class ReadPace {
  readonly #clock: Clock
  readonly #waiting: Work[] = []
  #isBusy = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `work` in its turn, perhaps at once. */
  run(work: Work): void {
    this.#waiting.push(work)
    if (!this.#isBusy) this.#next()
  }

  #next(): void {
    const work = this.#waiting.shift()
    this.#isBusy = work !== undefined
    if (work === undefined) return
    const sinceMs = this.#clock.monotonicMs()
    work(() => {
      const tookMs = this.#clock.monotonicMs() - sinceMs
      this.#clock.setTimer(Math.min(tookMs * PAUSE_SHARE, PAUSE_MAX_MS), () => this.#next())
    })
  }
}
