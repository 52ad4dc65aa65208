/**
 * Throttles the reads of all backups of a node to protect client latency: one read at a time, each followed by a pause
 * in proportion to its duration. A busier event loop or disk makes the reads, and so the pauses, longer.
 */
import type { Clock } from '../lib/clock.ts'

/** Milliseconds of pause per millisecond of reading. */
const PAUSE_SHARE = 3
/** The cap keeps a process stall during a read from causing a long pause as well. */
const PAUSE_MAX_MS = 1_000

/** Calls `ended` once it is done. */
type Work = (ended: () => void) => void

export class ReadThrottle {
  readonly #clock: Clock
  readonly #waiting: Work[] = []
  #isBusy = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `work` after the earlier reads, possibly at once. */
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
