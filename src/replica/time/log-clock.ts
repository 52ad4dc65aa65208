/**
 * The clock that a leader stamps entries with (R12): counts elapsed time from where its reign began, gains or loses at
 * most SLEW of it towards what the clocks of the cluster show, and never goes back.
 */
import { assert } from '../../lib/assert.ts'
import type { ElapsedTime } from '../../lib/elapsed-time.ts'

const SLEW = 1 / 2000

export class LogClock {
  readonly #elapsed: Pick<ElapsedTime, 'nowMs'>
  #atMs = 0
  #elapsedMs = 0
  /** How far it is ahead of where it should be (negative: behind), and may be brought nearer. */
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
    assert(passedMs >= 0, () => `Elapsed time fell by ${-passedMs} ms`)
    this.#elapsedMs = elapsedMs
    const correctionMs = Math.sign(this.#aheadMs) * Math.min(Math.abs(this.#aheadMs), passedMs * SLEW)
    this.#aheadMs -= correctionMs
    this.#atMs += passedMs - correctionMs
    return Math.floor(this.#atMs)
  }

  /** It is `aheadMs` ahead of where it should be. */
  aim(aheadMs: number): void {
    this.#aheadMs = aheadMs
  }
}
