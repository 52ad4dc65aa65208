/**
 * Reads on the loop, for what the system has in memory (DiskFile.readNow): there a read costs a tenth of one through
 * the thread pool. A disk that hangs would hold up the loop, too, and with it all that R4 asks of a node then. So
 * nothing is read at once while a log write waits long, nor without the thread that ends the process in its place, nor
 * when the reads of a turn have taken their time (G5).
 */
import { readSync } from 'node:fs'
import type { ReadNow } from '../../storage/disk.ts'
import { ReadAhead } from './read-ahead.ts'
import { ReadWatch } from './read-watch.ts'

/** G4: reads that take so long on average cost the loop more than a trip through the thread pool. */
const COLD_MS = 0.15
/** The latest read's share of the average. No read counts as longer than the other: a thread may lose its core. */
const LATEST_SHARE = 1 / 8
const COUNTED_MS = 0.5
/** A disk that lets the log wait for so long may be about to hang. */
const LATE_MS = 50
/** G5: what the reads of one turn may take, but for the last. */
const TURN_MS = 4
/** From so much on the end of the turn is waited for: most turns take less, and need not be. */
const WAITING_MS = TURN_MS / 16

export class WarmReads {
  readonly #now: () => number
  readonly ahead = new ReadAhead()
  /** Starts with the first read. */
  #watch: ReadWatch | null = null
  /** What the latest reads took on average. */
  #averageMs = 0
  #logWrites = 0
  /** When the log write in flight began. */
  #logWriteMs = 0
  /** What reads took since the last turn whose end was waited for. */
  #turnMs = 0

  constructor(now = () => performance.now()) {
    this.#now = now
  }

  read(fd: number, offset: number, into: Buffer, mayBlock = false): ReadNow {
    if (!mayBlock && this.#turnMs >= TURN_MS) return 'none'
    const startMs = this.#now()
    if (!mayBlock && this.#logWrites > 0 && startMs - this.#logWriteMs > LATE_MS) return 'none'
    this.#watch ??= new ReadWatch()
    if (!this.#watch.isOn) return 'none'
    let length = 0
    this.#watch.begin()
    try {
      length = readSync(fd, into, 0, into.length, offset)
    } catch {
      // The asynchronous read that follows fails as well, and its error is looked at.
    }
    this.#watch.end()
    const tookMs = this.#now() - startMs
    this.#count(tookMs)
    this.ahead.onRead()
    if (length < into.length) return tookMs > COLD_MS ? 'stuck' : 'none'
    return this.#isCold(tookMs) ? 'cold' : 'warm'
  }

  /** Those of one Disk are in flight one after the other. */
  logWriteBegan(): void {
    if (this.#logWrites === 0) this.#logWriteMs = this.#now()
    this.#logWrites++
  }

  logWriteEnded(): void {
    this.#logWrites--
    this.#logWriteMs = this.#now()
  }

  close(): void {
    this.#watch?.close()
    this.ahead.close()
  }

  #count(tookMs: number): void {
    const isWaiting = this.#turnMs >= WAITING_MS
    this.#turnMs += tookMs
    if (!isWaiting && this.#turnMs >= WAITING_MS) setImmediate(this.#onTurn)
  }

  readonly #onTurn = (): void => {
    this.#turnMs = 0
  }

  /** Behind a cold read the next slow one is cold, too, and the next quick one is not. */
  #isCold(tookMs: number): boolean {
    this.#averageMs += (Math.min(tookMs, COUNTED_MS) - this.#averageMs) * LATEST_SHARE
    if (this.#averageMs <= COLD_MS) return false
    this.#averageMs = COLD_MS
    return true
  }
}
