/**
 * How much of a snapshot is asked for at once. A chunk fills the way between two nodes for a moment in which heartbeats
 * wait behind it, so its size follows the speed of the way: far below an election timeout, and no smaller than need be,
 * since each chunk costs a round trip.
 */
import { limits } from '../protocol/limits.ts'

/** A chunk that was under way for less than this, beside the round trip, is followed by a larger one. */
const SHORT_MS = 50
/** One that took longer, by a smaller one. */
const LONG_MS = 200
const BYTES_MIN = 16 * 1024
const FIRST_BYTES = 256 * 1024

export class ChunkPace {
  #bytes = FIRST_BYTES

  /** What to ask for next. */
  get bytes(): number {
    return this.#bytes
  }

  /** A chunk of `bytes` came `tookMs` after it was asked for, over a way with this round trip (NaN: not known). */
  came(bytes: number, tookMs: number, rttMs: number): void {
    const underWayMs = tookMs - (Number.isNaN(rttMs) ? 0 : rttMs)
    // The end of a file, or a sender that knows one size only: says little of others.
    if (bytes < this.#bytes && underWayMs <= LONG_MS) return
    if (underWayMs < SHORT_MS) this.#bytes = Math.min(limits.snapshotChunkBytesMax, this.#bytes * 2)
    else if (underWayMs > LONG_MS) this.#bytes = Math.max(BYTES_MIN, this.#bytes / 2)
  }

  /** Nothing came for too long. */
  stalled(): void {
    this.#bytes = Math.max(BYTES_MIN, this.#bytes / 4)
  }
}
