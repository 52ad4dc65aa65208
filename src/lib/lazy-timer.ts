/**
 * LazyTimer: a timeout that is started and stopped far more often than it expires. It leaves the clock's timer running,
 * because setting and canceling one for every message of a client is a noticeable part of the message's cost.
 */

import type { Clock, Timer } from './clock.ts'

export class LazyTimer {
  readonly #clock: Clock
  #onTimeout: (() => void) | null = null
  #dueMs = 0
  #timer: Timer | null = null
  #timerMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Replaces the current timeout. */
  start(delayMs: number, onTimeout: () => void): void {
    this.#onTimeout = onTimeout
    this.#dueMs = this.#clock.monotonicMs() + delayMs
    if (this.#timer === null || this.#timerMs > this.#dueMs) this.#arm(delayMs)
  }

  stop(): void {
    this.#onTimeout = null
  }

  /** Like stop(), and also cancels the clock's timer. */
  close(): void {
    this.stop()
    this.#timer?.cancel()
    this.#timer = null
  }

  #arm(delayMs: number): void {
    this.#timer?.cancel()
    this.#timerMs = this.#dueMs
    this.#timer = this.#clock.setTimer(delayMs, () => this.#fire())
  }

  #fire(): void {
    const onTimeout = this.#onTimeout
    this.#timer = null
    if (onTimeout === null) return
    if (this.#dueMs > this.#timerMs) return this.#arm(Math.max(0, this.#dueMs - this.#clock.monotonicMs()))
    this.stop()
    onTimeout()
  }
}
