/**
 * Page cache reader: reads blocks synchronously for get() and fetch() (R2). The OS page cache is the store's large
 * cache, and a block from there costs a tenth of an asynchronous load. All reads share one buffer, which the next read
 * overwrites. A slow read blocks the event loop, so the misses after it are loaded asynchronously.
 */
import type { BlockingReads } from '../../engine/state/store.ts'
import type { Clock } from '../../lib/clock.ts'
import type { DiskFile } from '../disk.ts'

/** Larger blocks are loaded asynchronously. */
export const TRANSIENT_BYTES_MAX = 16 * 1024
/** G4: the misses that skip the synchronous read after a slow one. It doubles while reads stay slow. */
const BACKOFF_MIN = 32
const BACKOFF_MAX = 1_024
/** G5: the most reads in one event-loop iteration, for fairness. The disk declines sooner if they are slow. */
const ITERATION_READS_MAX = 1_024
/** Only after this many reads is a reset of the counter scheduled. Most iterations have fewer and avoid the cost. */
const WAITING_READS = 64
/** A blocking read counts as at least this long, so that their number is bounded whatever the clock shows. */
const BLOCKING_MS_MIN = 0.002

export class PageCacheReader {
  readonly blocking: BlockingReads = { leftMs: 0 }
  readonly #clock: Clock
  readonly #buffer = Buffer.allocUnsafeSlow(TRANSIENT_BYTES_MAX)
  /** Reads since the last reset. */
  #iterationReads = 0
  /** The number of misses that will still skip the synchronous read. */
  #backoff = 0
  #nextBackoff = BACKOFF_MIN
  /** The blocks read, and how many of those reads were slow. */
  reads = 0
  coldReads = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the bytes [offset, offset + size), valid until the next call, or null if they must be loaded. */
  read(file: DiskFile, offset: number, size: number): Buffer | null {
    if (this.blocking.leftMs > 0) return this.#readBlocking(file, offset, size)
    if (size > TRANSIENT_BYTES_MAX) return null
    if (this.#backoff > 0) {
      this.#backoff--
      return null
    }
    if (this.#iterationReads === ITERATION_READS_MAX) return null
    const bytes = this.#buffer.subarray(0, size)
    const outcome = file.readNow(offset, bytes)
    if (outcome === 'none') return null
    this.reads++
    if (++this.#iterationReads === WAITING_READS) this.#clock.defer(this.#onIterationEnd)
    if (outcome === 'warm') this.#nextBackoff = BACKOFF_MIN
    else this.#onCold()
    return outcome === 'stuck' ? null : bytes
  }

  /** G5: reads into a new buffer, however long the disk takes. */
  #readBlocking(file: DiskFile, offset: number, size: number): Buffer | null {
    const bytes = Buffer.allocUnsafe(size)
    const sinceMs = this.#clock.monotonicMs()
    const outcome = file.readNow(offset, bytes, true)
    this.blocking.leftMs -= Math.max(this.#clock.monotonicMs() - sinceMs, BLOCKING_MS_MIN)
    if (outcome === 'none' || outcome === 'stuck') return null
    this.reads++
    return bytes
  }

  #onCold(): void {
    this.coldReads++
    this.#backoff = this.#nextBackoff
    this.#nextBackoff = Math.min(2 * this.#nextBackoff, BACKOFF_MAX)
  }

  readonly #onIterationEnd = (): void => {
    this.#iterationReads = 0
  }
}
