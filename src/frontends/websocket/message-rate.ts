/** Rate limit for one WebSocket client's messages (R20): a token bucket. */
import type { Clock } from '../../lib/clock.ts'

const PER_SECOND = 50
const AT_ONCE = 200

export class MessageRate {
  readonly #clock: Clock
  #credit = AT_ONCE
  #sinceMs: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#sinceMs = clock.monotonicMs()
  }

  /** Takes a token for one message, if there is one. */
  allows(): boolean {
    const nowMs = this.#clock.monotonicMs()
    this.#credit = Math.min(AT_ONCE, this.#credit + ((nowMs - this.#sinceMs) * PER_SECOND) / 1000)
    this.#sinceMs = nowMs
    if (this.#credit < 1) return false
    this.#credit--
    return true
  }
}
