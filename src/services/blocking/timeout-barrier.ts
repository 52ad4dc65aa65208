/**
 * TimeoutBarrier: ReadIndex rounds for blocked clients that have timed out. "Nothing arrived" is a read of the state,
 * so it requires a round that began during the wait (C15). One round serves all of them, and at most one is in flight.
 */
import type { Clock } from '../../lib/clock.ts'

interface PendingTimeout {
  readonly sinceMs: number
  readonly done: (isConfirmed: boolean) => void
}

export class TimeoutBarrier {
  readonly #clock: Clock
  readonly #runRound: (done: (isConfirmed: boolean) => void) => void
  /** When the newest confirmed round began. */
  #beganMs = Number.NEGATIVE_INFINITY
  #waiting: PendingTimeout[] = []
  #isInFlight = false

  constructor(clock: Clock, runRound: (done: (isConfirmed: boolean) => void) => void) {
    this.#clock = clock
    this.#runRound = runRound
  }

  /** Calls `done` once a round that began at `sinceMs` or later is confirmed, or with false if it fails. */
  since(sinceMs: number, done: (isConfirmed: boolean) => void): void {
    if (this.#beganMs >= sinceMs) return done(true)
    this.#waiting.push({ sinceMs, done })
    if (!this.#isInFlight) this.#begin()
  }

  #begin(): void {
    const beganMs = this.#clock.monotonicMs()
    this.#isInFlight = true
    this.#runRound((isConfirmed) => {
      this.#isInFlight = false
      if (isConfirmed) this.#beganMs = beganMs
      const pending = this.#waiting
      this.#waiting = pending.filter(({ sinceMs }) => sinceMs > beganMs)
      for (const { sinceMs, done } of pending) if (sinceMs <= beganMs) done(isConfirmed)
      if (this.#waiting.length > 0 && !this.#isInFlight) this.#begin()
    })
  }
}
