/**
 * TimeoutBarrier: ReadIndex rounds for blocked clients that have timed out. "Nothing arrived" is a read of the state,
 * so it requires a round that began during the wait (C15). One round serves all of them, and at most one is in flight.
 */
import type { Clock } from '../../lib/clock.ts'

interface Asker {
  readonly sinceMs: number
  readonly done: (isConfirmed: boolean) => void
}

export class Confirmation {
  readonly #clock: Clock
  readonly #ask: (done: (isConfirmed: boolean) => void) => void
  /** When the newest confirmed round began. */
  #beganMs = Number.NEGATIVE_INFINITY
  #waiting: Asker[] = []
  #isAsking = false

  constructor(clock: Clock, ask: (done: (isConfirmed: boolean) => void) => void) {
    this.#clock = clock
    this.#ask = ask
  }

  /** Calls `done` once a round that began at `sinceMs` or later is confirmed, or with false if it fails. */
  since(sinceMs: number, done: (isConfirmed: boolean) => void): void {
    if (this.#beganMs >= sinceMs) return done(true)
    this.#waiting.push({ sinceMs, done })
    if (!this.#isAsking) this.#begin()
  }

  #begin(): void {
    const beganMs = this.#clock.monotonicMs()
    this.#isAsking = true
    this.#ask((isConfirmed) => {
      this.#isAsking = false
      if (isConfirmed) this.#beganMs = beganMs
      const asked = this.#waiting
      this.#waiting = asked.filter(({ sinceMs }) => sinceMs > beganMs)
      for (const { sinceMs, done } of asked) if (sinceMs <= beganMs) done(isConfirmed)
      if (this.#waiting.length > 0 && !this.#isAsking) this.#begin()
    })
  }
}
