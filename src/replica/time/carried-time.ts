/**
 * Log time as a member knows it (R12): what its leader last told, run on by its own clock, slowly enough never to be
 * ahead of the leader's. Whoever leads next starts there, so no lifetime ends early or begins anew with a failover.
 */
import type { ElapsedTime } from '../../lib/elapsed-time.ts'

/** More than two clocks of one cluster drift apart. */
const SLOWER = 1 / 1000
/**
 * What the same leader tells may be this much of the time since behind what is carried: a fast clock here explains it.
 * More than that and it has waited in a socket while this process, or its link, stood still.
 */
const DRIFT = 1 / 10
const JITTER_MS = 50

export class CarriedTime {
  readonly #elapsed: Pick<ElapsedTime, 'nowMs'>
  #atMs: number | null = null
  #elapsedMs = 0
  #term = 0

  constructor(elapsed: Pick<ElapsedTime, 'nowMs'>) {
    this.#elapsed = elapsed
  }

  /** Null when this process never heard of it. */
  nowMs(): number | null {
    if (this.#atMs === null) return null
    return this.#atMs + (this.#elapsed.nowMs() - this.#elapsedMs) * (1 - SLOWER)
  }

  /** How long ago it was told; Infinity when it never was. */
  ageMs(): number {
    return this.#atMs === null ? Number.POSITIVE_INFINITY : this.#elapsed.nowMs() - this.#elapsedMs
  }

  /** The leader of `term` says that it is `logMs`. */
  told(logMs: number, term: number): void {
    const carriedMs = this.nowMs()
    const elapsedMs = this.#elapsed.nowMs()
    if (carriedMs !== null && term === this.#term) {
      const lateMs = carriedMs - logMs
      if (lateMs > JITTER_MS + (elapsedMs - this.#elapsedMs) * DRIFT) return
    }
    this.#atMs = logMs
    this.#elapsedMs = elapsedMs
    this.#term = term
  }
}
