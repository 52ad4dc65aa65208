/**
 * Adaptive chunk size for snapshot transfers. Heartbeats queue after a chunk on the network, so its size follows the
 * bandwidth: a chunk must take far less than an election timeout, but should be as large as that allows, since each one
 * costs a round trip.
 */
import { limits } from '../protocol/limits.ts'

/** The size grows after a chunk that took less than this, not counting the round trip. */
const SHORT_MS = 50
/** The size shrinks after a chunk that took longer than this. */
const LONG_MS = 200
const BYTES_MIN = 16 * 1024
const FIRST_BYTES = 256 * 1024

export class ChunkSizer {
  readonly #bytesMax: number
  #bytes = FIRST_BYTES

  constructor(bytesMax: number = limits.snapshotChunkBytesMax) {
    this.#bytesMax = bytesMax
  }

  /** The size of the next chunk to request. */
  get bytes(): number {
    return this.#bytes
  }

  /** Records that a chunk of `bytes` arrived `tookMs` after its request. `rttMs` is NaN if it is unknown. */
  onChunk(bytes: number, tookMs: number, rttMs: number): void {
    const transferMs = tookMs - (Number.isNaN(rttMs) ? 0 : rttMs)
    // A short chunk (the end of a file, or a sender with a fixed size) says little about larger ones.
    if (bytes < this.#bytes && transferMs <= LONG_MS) return
    if (transferMs < SHORT_MS) this.#bytes = Math.min(this.#bytesMax, this.#bytes * 2)
    else if (transferMs > LONG_MS) this.#bytes = Math.max(BYTES_MIN, Math.floor(this.#bytes / 2))
  }

  /** Shrinks the size after a request timed out. */
  stalled(): void {
    this.#bytes = Math.max(BYTES_MIN, Math.floor(this.#bytes / 4))
  }
}
