/**
 * Read rounds for those whose time to wait is over: "nothing came" is an answer about the state, so it wants a round
 * that began while they waited (C15). One round serves all of them, and only one is under way.
 */
import type { Clock } from '../../lib/clock.ts'

interface Asker {
  readonly sinceMs: number
  readonly done: (isConfirmed: boolean) => void
}

export class Confirmation {
  readonly #clock: Clock
  readonly #ask: (done: (isConfirmed: boolean) => void) => void
  /** When the newest round began that was confirmed. */
  #beganMs = Number.NEGATIVE_INFINITY
  #waiting: Asker[] = []
  #isAsking = false

  constructor(clock: Clock, ask: (done: (isConfirmed: boolean) => void) => void) {
    this.#clock = clock
    this.#ask = ask
  }

  /** Calls `done` when a round is confirmed that began at `sinceMs` or later; with false when it cannot be. */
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
