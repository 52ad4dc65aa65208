/**
 * Ends streams and WebSockets whose credential is no longer valid. A request is authenticated once, at its start, but
 * these last longer than a token or a console session.
 */
import type { Clock, Timer } from '../../lib/clock.ts'

const CHECK_MS = 5_000

interface Check {
  /** Must be cheap: it is called for every open stream. */
  readonly isValid: () => boolean
  readonly ended: () => void
}

export class StreamChecks {
  readonly #clock: Clock
  readonly #checks = new Set<Check>()
  #timer: Timer | null = null

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `ended` within CHECK_MS after `isValid` turns false. The result cancels that. */
  add(isValid: () => boolean, ended: () => void): () => void {
    const check = { isValid, ended }
    this.#checks.add(check)
    this.#schedule()
    return () => {
      this.#checks.delete(check)
      this.#schedule()
    }
  }

  run(): void {
    for (const check of this.#checks) {
      if (check.isValid()) continue
      this.#checks.delete(check)
      check.ended()
    }
    this.#schedule()
  }

  #schedule(): void {
    if (this.#checks.size > 0) {
      this.#timer ??= this.#clock.setTimer(CHECK_MS, () => {
        this.#timer = null
        this.run()
      })
    } else {
      this.#timer?.cancel()
      this.#timer = null
    }
  }
}
