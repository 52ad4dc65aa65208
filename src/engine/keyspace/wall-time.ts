/**
 * Conversion between log time and wall time (R12). Records, stamps and the expiry index use log time, which counts only
 * elapsed time, while clients use wall-clock time. The offset between the two is replicated, so every replica
 * interprets a client's time in the same way.
 */
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'

const MS_MAX = Number.MAX_SAFE_INTEGER
/** How many former offsets are kept. The oldest one also applies to all earlier times. */
const FORMER_MAX = 32

/** An offset that held for log times before `untilMs`. */
interface Former {
  readonly untilMs: number
  readonly offsetMs: number
}

/** Replicated state. */
export class WallTime {
  #offsetMs = 0
  /** Oldest first; never changed in place. */
  #former: readonly Former[] = []

  /** Log time minus wall time, in ms: whole seconds. */
  get offsetMs(): number {
    return this.#offsetMs
  }

  /** `offsetMs` applies from log time `fromMs` on, which must be later than every write so far. */
  set(offsetMs: number, fromMs: number): void {
    this.#former = [...this.#former, { untilMs: fromMs, offsetMs: this.#offsetMs }].slice(-FORMER_MAX)
    this.#offsetMs = offsetMs
  }

  /** A copy of the current offsets, for a pinned state. */
  copy(): WallTime {
    const copy = new WallTime()
    copy.#offsetMs = this.#offsetMs
    copy.#former = this.#former
    return copy
  }

  /** Converts a client's time to log time. Never returns 0, which means none. */
  toLog(wallMs: number): number {
    return Math.min(Math.max(1, wallMs + this.#offsetMs), MS_MAX)
  }

  /** Converts a present or future log time for a client. 0 means none and stays 0. */
  toWall(logMs: number): number {
    return logMs === 0 ? 0 : Math.max(1, logMs - this.#offsetMs)
  }

  /** The wall time at a past `logMs`. The answer is stable, even if clocks are adjusted later. */
  pastToWall(logMs: number): number {
    const held = this.#former.find(({ untilMs }) => logMs < untilMs)
    return Math.max(1, logMs - (held ?? this).offsetMs)
  }

  /** The last log time up to `nowMs` at which clocks showed `wallMs`; null when they never did. */
  whenShown(wallMs: number, nowMs: number): number | null {
    let untilMs = nowMs + 1
    let isBeforeNext = false
    for (const { fromMs, offsetMs } of this.#periods()) {
      const logMs = wallMs + offsetMs
      if (logMs >= fromMs && logMs < untilMs) return logMs
      // Clocks jumped forward over this time.
      if (logMs >= untilMs && isBeforeNext) return untilMs
      isBeforeNext = logMs < fromMs
      untilMs = fromMs
    }
    return null
  }

  /** Each offset with the time from which it applied, newest first. */
  #periods(): { readonly fromMs: number; readonly offsetMs: number }[] {
    const offsets = [...this.#former.map(({ offsetMs }) => offsetMs), this.#offsetMs]
    const starts = [Number.NEGATIVE_INFINITY, ...this.#former.map(({ untilMs }) => untilMs)]
    return offsets.map((offsetMs, at) => ({ fromMs: starts[at] as number, offsetMs })).reverse()
  }

  /** Offsets may be negative, so wall times are written. */
  save(writer: ByteWriter, stampMs: number): void {
    writer.u64(stampMs - this.#offsetMs)
    writer.u8(this.#former.length)
    for (const { untilMs, offsetMs } of this.#former) {
      writer.u64(untilMs)
      writer.u64(untilMs - offsetMs)
    }
  }

  load(reader: ByteReader, stampMs: number): void {
    this.#offsetMs = stampMs - reader.u64()
    this.#former = Array.from({ length: reader.u8() }, () => {
      const untilMs = reader.u64()
      return { untilMs, offsetMs: untilMs - reader.u64() }
    })
  }

  /** Resets to a state that predates offsets. */
  clear(): void {
    this.#offsetMs = 0
    this.#former = []
  }
}
