/**
 * TTL oracle (R12): checks TTLs against true time, which no node knows. It verifies the remaining time, the expiry, and
 * that an expired key stays gone. The tolerances are those of docs/guides/ttl.md; clock and machine faults widen them.
 */
import { check } from '../node-sim/violation.ts'

/** The fraction of a TTL by which it may expire early. */
const EARLY_SHARE = 0.0007
const LATE_MS = 400
/** The fraction of leaderless time by which a TTL may expire late. */
const LATE_SHARE = 0.001
/** Replies are in whole milliseconds. */
const ROUNDING_MS = 1

/** The interval of true time, in milliseconds, in which something happened. */
export interface TrueInterval {
  readonly fromMs: number
  readonly toMs: number
}

/** Tolerance accumulated since the start. A TTL gets the part that was added after it was set. */
export interface Tolerance {
  readonly earlyMs: number
  readonly lateMs: number
  readonly leaderlessMs: number
}

export interface TrackedTtl {
  readonly key: string
  readonly ttlMs: number
  readonly set: TrueInterval
  readonly before: Tolerance
  /** Extra tolerance in both directions for an absolute expiry time, which is accurate to a second. */
  readonly slackMs: number
  isGone: boolean
}

/** What a node reported: the remaining milliseconds, or only whether the key exists. */
export type ObservedTtl = number | 'there' | 'gone'

export class TtlOracle {
  /** The drift of the machines' clocks, as a fraction of elapsed time. */
  readonly #drift: number
  #tolerance: Tolerance = { earlyMs: 0, lateMs: 0, leaderlessMs: 0 }
  judged = 0

  constructor(drift: number) {
    this.#drift = drift
  }

  allow({ earlyMs = 0, lateMs = 0, leaderlessMs = 0 }: Partial<Tolerance>): void {
    const before = this.#tolerance
    this.#tolerance = {
      earlyMs: before.earlyMs + earlyMs,
      lateMs: before.lateMs + lateMs,
      leaderlessMs: before.leaderlessMs + leaderlessMs,
    }
  }

  begin(key: string, ttlMs: number, set: TrueInterval, slackMs = 0): TrackedTtl {
    return { key, ttlMs, set, before: this.#tolerance, slackMs, isGone: false }
  }

  /** `by` names the source of the reply. `more` is extra tolerance for this reply only. */
  verify(
    ttlKey: TrackedTtl,
    seen: ObservedTtl,
    at: TrueInterval,
    by: string,
    more: Partial<Tolerance> = {},
  ): void {
    this.judged++
    const { key, ttlMs, set, before, slackMs } = ttlKey
    const now = this.#tolerance
    const longestMs = at.toMs - set.fromMs
    const shortestMs = at.fromMs - set.toMs
    const earlyMs = now.earlyMs - before.earlyMs + (more.earlyMs ?? 0) + slackMs + ROUNDING_MS
    const leaderlessMs = now.leaderlessMs - before.leaderlessMs
    const lateMs =
      now.lateMs - before.lateMs + (more.lateMs ?? 0) + slackMs + LATE_MS + LATE_SHARE * leaderlessMs
    const most = longestMs * (1 + EARLY_SHARE) + earlyMs
    const least = shortestMs * (1 - this.#drift) - lateMs
    const what = (): string =>
      `${key} of ${ttlMs} ms is ${seen} by ${by} after ${shortestMs.toFixed(1)} to ${longestMs.toFixed(1)} ms ` +
      `(allowed: ${earlyMs.toFixed(0)} early, ${lateMs.toFixed(0)} late)`
    const passedMs = typeof seen === 'number' ? ttlMs - seen : seen === 'gone' ? ttlMs : null
    check(passedMs === null || passedMs <= most, () => `Early: ${what()}`)
    if (seen === 'gone') return
    check((passedMs ?? ttlMs) >= least, () => `Late: ${what()}`)
  }
}
