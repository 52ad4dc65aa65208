/**
 * Cached clock: one clock read per event-loop callback, however many commands it times. The cached value expires with
 * the callback's microtasks.
 */
import type { Clock } from '../../lib/clock.ts'
import { runAsMicrotask } from '../connection/microtask.ts'

export class LoopClock {
  readonly #clock: Clock
  #nowMs = 0
  #isFresh = false
  readonly #expire = (): void => {
    this.#isFresh = false
  }

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Like nowMs(), but schedules no microtask. The caller must call end() in the same callback. */
  begin(): number {
    if (!this.#isFresh) {
      this.#isFresh = true
      this.#nowMs = this.#clock.monotonicMs()
    }
    return this.#nowMs
  }

  end(): void {
    this.#isFresh = false
  }

  /** Monotonic milliseconds as of the first call in this callback. */
  nowMs(): number {
    if (!this.#isFresh) {
      this.#isFresh = true
      this.#nowMs = this.#clock.monotonicMs()
      runAsMicrotask(this.#expire)
    }
    return this.#nowMs
  }
}
