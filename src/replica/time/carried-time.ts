/**
 * Carried time: log time as a follower knows it (R12). It is the leader's last report, advanced by the local clock
 * slowly enough never to overtake the leader's. The next leader starts from it, so a failover neither shortens nor
 * restarts a TTL.
 */
import type { ElapsedTime } from '../../lib/elapsed-time.ts'

/** More than the drift between two clocks of one cluster. */
const SLOWDOWN = 1 / 1000
/**
 * A report from the same leader may lag the carried time by this share of the interval, which a fast local clock
 * explains. A report that lags more has waited in a socket during a stall of this process or its link.
 */
const DRIFT = 1 / 10
const JITTER_MS = 50
/**
 * After a long interval, one report that lags by more than this may have either cause. It counts only if another lags
 * too, CONFIRM_MS later, because the reports that waited arrive together.
 */
const DOUBTFUL_MS = 100
export const CONFIRM_MS = 250

export class CarriedTime {
  readonly #elapsed: Pick<ElapsedTime, 'nowMs'>
  #atMs: number | null = null
  #elapsedMs = 0
  #term = 0
  /** When the first doubtful report since the last accepted one arrived. */
  #doubtedMs: number | null = null

  constructor(elapsed: Pick<ElapsedTime, 'nowMs'>) {
    this.#elapsed = elapsed
  }

  /** The term of the last report that counted; 0 if there was none, or if this node has led since. */
  get term(): number {
    return this.#term
  }

  /** Null if this process has never received the log time. */
  nowMs(): number | null {
    if (this.#atMs === null) return null
    return this.#atMs + (this.#elapsed.nowMs() - this.#elapsedMs) * (1 - SLOWDOWN)
  }

  /** The time since the last report; Infinity if there was none. */
  ageMs(): number {
    return this.#atMs === null ? Number.POSITIVE_INFINITY : this.#elapsed.nowMs() - this.#elapsedMs
  }

  /** The leader of `term` reports that log time is `logMs`. */
  update(logMs: number, term: number): void {
    const carriedMs = this.nowMs()
    const elapsedMs = this.#elapsed.nowMs()
    if (carriedMs !== null && term === this.#term) {
      const lateMs = carriedMs - logMs
      if (lateMs > JITTER_MS + (elapsedMs - this.#elapsedMs) * DRIFT) return
      if (lateMs > DOUBTFUL_MS) {
        this.#doubtedMs ??= elapsedMs
        if (elapsedMs - this.#doubtedMs < CONFIRM_MS) return
      }
    }
    this.#doubtedMs = null
    this.#atMs = logMs
    this.#elapsedMs = elapsedMs
    this.#term = term
  }
}
