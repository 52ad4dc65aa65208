/** Member clocks: the latest clock readings that the members have sent to their leader (R12). */
import type { PeerId } from '../../protocol/members.ts'
import type { MemberClockFrame } from './clock-frames.ts'

/** An older reading is ignored, because the clock may have been set since. */
const FRESH_MS = 5_000

interface ClockReading {
  readonly atMs: number
  /** The member's wall clock minus the leader's elapsed time. */
  readonly wallAheadMs: number
  /** The log time that it carried then; 0 = none. */
  readonly carriedMs: number
}

/** All times here are those of the leader's ElapsedTime. */
export class MemberClocks {
  readonly #readings = new Map<PeerId, ClockReading>()

  clear(): void {
    this.#readings.clear()
  }

  /** Assumes that half of the round trip has passed since the member read its clock. */
  record(from: PeerId, { sentMs, wallMs, logMs }: MemberClockFrame, nowMs: number): void {
    const oneWayMs = Math.max(0, nowMs - sentMs) / 2
    this.#readings.set(from, { atMs: nowMs, wallAheadMs: wallMs + oneWayMs - nowMs, carriedMs: logMs })
  }

  has(peer: PeerId, nowMs: number): boolean {
    const reading = this.#readings.get(peer)
    return reading !== undefined && nowMs - reading.atMs <= FRESH_MS
  }

  /** The estimated current reading of each wall clock. */
  wallsMs(nowMs: number): number[] {
    return this.#fresh(nowMs).map(({ wallAheadMs }) => nowMs + wallAheadMs)
  }

  /** The latest log time that any member carries; 0 if none does. */
  carriedMs(nowMs: number): number {
    return this.#fresh(nowMs).reduce((latest, { atMs, carriedMs }) => {
      return carriedMs === 0 ? latest : Math.max(latest, carriedMs + nowMs - atMs)
    }, 0)
  }

  #fresh(nowMs: number): ClockReading[] {
    return [...this.#readings.values()].filter(({ atMs }) => nowMs - atMs <= FRESH_MS)
  }
}
