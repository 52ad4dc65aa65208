/**
 * Reads blocks at once for get() and fetch() (R2): the system's page cache is the large cache of a store, and a block
 * from there costs a tenth of one that is loaded. All lie in one buffer, which the next read overwrites. While reads
 * are slow the loop stands still for them, so the next misses are loaded beside it.
 */
import type { BlockingReads } from '../../engine/state/store.ts'
import type { Clock } from '../../lib/clock.ts'
import type { DiskFile } from '../disk.ts'

/** Larger blocks are loaded. */
export const PASSING_BYTES = 16 * 1024
/** G4: misses that are passed by behind a cold read; doubled each time that the read after them is cold again. */
const REST_MIN = 32
const REST_MAX = 1_024
/** G5: reads of one turn; others want theirs. The disk ends them sooner when they take long. */
const TURN_READS = 1_024
/** From so many reads on the end of the turn is waited for: most turns have fewer, and need not be. */
const WAITING_READS = 64
/** A blocking read counts as at least this long, so that their number is bounded whatever the clock shows. */
const BLOCKING_MS_MIN = 0.002

export class WarmBlocks {
  readonly blocking: BlockingReads = { leftMs: 0 }
  readonly #clock: Clock
  readonly #buffer = Buffer.allocUnsafeSlow(PASSING_BYTES)
  /** Since the last turn whose end was waited for. */
  #turnReads = 0
  /** Misses that are still to be passed by. */
  #rest = 0
  #nextRest = REST_MIN
  /** Blocks that were read, and how many of them took long. */
  reads = 0
  coldReads = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The bytes [offset, offset + size), until the next call; null: they must be loaded. */
  read(file: DiskFile, offset: number, size: number): Buffer | null {
    if (this.blocking.leftMs > 0) return this.#readBlocking(file, offset, size)
    if (size > PASSING_BYTES) return null
    if (this.#rest > 0) {
      this.#rest--
      return null
    }
    if (this.#turnReads === TURN_READS) return null
    const bytes = this.#buffer.subarray(0, size)
    const outcome = file.readNow(offset, bytes)
    if (outcome === 'none') return null
    this.reads++
    if (++this.#turnReads === WAITING_READS) this.#clock.defer(this.#onTurn)
    if (outcome === 'warm') this.#nextRest = REST_MIN
    else this.#onCold()
    return outcome === 'stuck' ? null : bytes
  }

  /** G5: into a buffer of its own, however long the disk takes. */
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
    this.#rest = this.#nextRest
    this.#nextRest = Math.min(2 * this.#nextRest, REST_MAX)
  }

  readonly #onTurn = (): void => {
    this.#turnReads = 0
  }
}
