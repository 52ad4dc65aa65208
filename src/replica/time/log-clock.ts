/**
 * Log clock: the clock with which a leader stamps entries (R12). It counts elapsed time from the start of leadership,
 * slews by at most SLEW towards the cluster's wall clocks, and never goes backwards.
 */
import { assert } from '../../lib/assert.ts'
import type { ElapsedTime } from '../../lib/elapsed-time.ts'

const SLEW = 1 / 2000

export class LogClock {
  readonly #elapsed: Pick<ElapsedTime, 'nowMs'>
  #atMs = 0
  #elapsedMs = 0
  /** The error that remains to be slewed away: positive if the clock is ahead, negative if it is behind. */
  #aheadMs = 0

  constructor(elapsed: Pick<ElapsedTime, 'nowMs'>) {
    this.#elapsed = elapsed
  }

  start(atMs: number): void {
    this.#atMs = atMs
    this.#elapsedMs = this.#elapsed.nowMs()
    this.#aheadMs = 0
  }

  /** In whole milliseconds; never less than before since start(). */
  nowMs(): number {
    const elapsedMs = this.#elapsed.nowMs()
    const passedMs = elapsedMs - this.#elapsedMs
    assert(passedMs >= 0, () => `Elapsed time went back by ${-passedMs} ms`)
    this.#elapsedMs = elapsedMs
    const correctionMs = Math.sign(this.#aheadMs) * Math.min(Math.abs(this.#aheadMs), passedMs * SLEW)
    this.#aheadMs -= correctionMs
    this.#atMs += passedMs - correctionMs
    return Math.floor(this.#atMs)
  }

  /** Starts to slew away an error: the clock is `aheadMs` ahead of where it should be. */
  slewBy(aheadMs: number): void {
    this.#aheadMs = aheadMs
  }
}
