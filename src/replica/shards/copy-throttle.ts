/** Copy throttle (M24): limits the rate at which a node receives the snapshots of all its new replicas together. */
import type { Clock } from '../../lib/clock.ts'

/** The time that receiving a chunk took counts toward its pause, up to this much. */
const CREDIT_MS = 100

export class CopyThrottle {
  readonly #clock: Clock
  readonly #bytesPerSecond: () => number
  /** When the bytes received so far will have been paid for. */
  #paidMs = Number.NEGATIVE_INFINITY

  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
  }

  /** Counts a chunk, and calls `proceed` when the next one may be requested. */
  pace(bytes: number, proceed: () => void): void {
    if (this.#bytesPerSecond() === 0) return proceed()
    const nowMs = this.#clock.monotonicMs()
    this.#paidMs = Math.max(this.#paidMs, nowMs - CREDIT_MS) + (1000 * bytes) / this.#bytesPerSecond()
    if (this.#paidMs <= nowMs) proceed()
    else this.#clock.setTimer(this.#paidMs - nowMs, proceed)
  }
}
