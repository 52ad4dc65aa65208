/**
 * Manual clock for tests of frontend timeouts. Time passes only when the test advances it, however slow the machine is.
 * Deferred functions run in the next event-loop iteration as usual.
 */
import type { Clock, Timer } from '../../lib/clock.ts'

interface PendingTimer {
  readonly dueMs: number
  readonly fn: () => void
}

export class ManualClock implements Clock {
  #nowMs = 1_000
  readonly #waiting = new Set<PendingTimer>()

  monotonicMs(): number {
    return this.#nowMs
  }

  wallMs(): number {
    return 1_700_000_000_000 + this.#nowMs
  }

  uptimeMs(): number {
    return this.#nowMs
  }

  setTimer(delayMs: number, fn: () => void): Timer {
    const timer = { dueMs: this.#nowMs + delayMs, fn }
    this.#waiting.add(timer)
    return { cancel: () => this.#waiting.delete(timer) }
  }

  defer(fn: () => void): void {
    setImmediate(fn)
  }

  /** Timers that are set and have not fired. */
  get timers(): number {
    return this.#waiting.size
  }

  /** Advances time and fires the due timers in order. Timers that they set wait for the next call. */
  pass(ms: number): void {
    this.#nowMs += ms
    const due = [...this.#waiting].filter(({ dueMs }) => dueMs <= this.#nowMs)
    for (const timer of due.sort((a, b) => a.dueMs - b.dueMs)) {
      if (this.#waiting.delete(timer)) timer.fn()
    }
  }

  /** Like pass(), but stops at each timer's due time, so that timers set on the way fire too. */
  advance(ms: number): void {
    const untilMs = this.#nowMs + ms
    do {
      const nextMs = Math.min(untilMs, ...[...this.#waiting].map(({ dueMs }) => dueMs))
      this.pass(nextMs - this.#nowMs)
    } while (this.#nowMs < untilMs)
  }
}
