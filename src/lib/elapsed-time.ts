/**
 * ElapsedTime: a clock that includes system suspends. The monotonic clock stops during a suspend, so this adds the
 * amount by which the uptime has outrun it. The uptime is coarse, so suspends shorter than SLEPT_MS go undetected.
 */
import type { Clock } from './clock.ts'

const SLEPT_MS = 1_000
/** The uptime is sampled this often, and whenever the wall clock suggests a suspend. */
const SAMPLE_MS = 1_000
const HINT_MS = 500
/** A sample that takes longer is discarded, because its two readings are too far apart. */
const HELD_UP_MS = 100

export class ElapsedTime {
  readonly #clock: Clock
  #sleptMs = 0
  #sampledMs: number
  #uptimeMs: number
  /** Wall clock minus monotonic clock at the last sample. Both a suspend and a wall clock step change it. */
  #wallAheadMs: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#sampledMs = clock.monotonicMs()
    this.#uptimeMs = clock.uptimeMs()
    this.#wallAheadMs = clock.wallMs() - this.#sampledMs
  }

  /** Milliseconds since some point before this object was made; never goes back. */
  nowMs(): number {
    const nowMs = this.#clock.monotonicMs()
    const wallAheadMs = this.#clock.wallMs() - nowMs
    const isHint = Math.abs(wallAheadMs - this.#wallAheadMs) >= HINT_MS
    if (isHint || nowMs - this.#sampledMs >= SAMPLE_MS) this.#sample(nowMs, wallAheadMs)
    return nowMs + this.#sleptMs
  }

  #sample(nowMs: number, wallAheadMs: number): void {
    const uptimeMs = this.#clock.uptimeMs()
    // A pause between the two readings would be counted twice, so leave the sample to the next call.
    if (this.#clock.monotonicMs() - nowMs > HELD_UP_MS) return
    const sleptMs = uptimeMs - this.#uptimeMs - (nowMs - this.#sampledMs)
    if (sleptMs >= SLEPT_MS) this.#sleptMs += sleptMs
    this.#sampledMs = nowMs
    this.#uptimeMs = uptimeMs
    this.#wallAheadMs = wallAheadMs
  }
}
