/**
 * Synchronous reads from the page cache on the event loop (DiskFile.readNow), at a tenth of the cost of the thread
 * pool. A hung disk would block the loop, and with it everything that R4 requires of a node. So such reads are refused
 * while a log write is slow, while the watchdog thread is not running, and once the reads of one event-loop iteration
 * have used up their budget (G5).
 */
import { readSync } from 'node:fs'
import type { ReadNow } from '../../storage/disk.ts'
import { ReadAhead } from './read-ahead.ts'
import { ReadWatchdog } from './read-watch.ts'

/** G4: reads that average this long cost the event loop more than a trip through the thread pool. */
const COLD_MS = 0.15
/** The newest read's weight in the average, and a cap on each sample, since a thread may be preempted. */
const LATEST_SHARE = 1 / 8
const SAMPLE_MAX_MS = 0.5
/** A disk that delays a log write for this long may be about to hang. */
const LATE_MS = 50
/** G5: the time budget for the reads of one event-loop iteration. The last read may exceed it. */
const ITERATION_BUDGET_MS = 4
/** The budget reset is scheduled only once this much is spent, so most iterations need none. */
const RESET_THRESHOLD_MS = ITERATION_BUDGET_MS / 16

export class WarmReads {
  readonly #now: () => number
  readonly ahead = new ReadAhead()
  /** Starts with the first read. */
  #watchdog: ReadWatchdog | null = null
  /** The moving average of the read time. */
  #averageMs = 0
  #logWrites = 0
  /** When the log write in flight began. */
  #logWriteMs = 0
  /** The time spent in reads since the last budget reset. */
  #spentMs = 0

  constructor(now = () => performance.now()) {
    this.#now = now
  }

  read(fd: number, offset: number, into: Buffer, mayBlock = false): ReadNow {
    if (!mayBlock && this.#spentMs >= ITERATION_BUDGET_MS) return 'none'
    const startMs = this.#now()
    if (!mayBlock && this.#logWrites > 0 && startMs - this.#logWriteMs > LATE_MS) return 'none'
    this.#watchdog ??= new ReadWatchdog()
    if (!this.#watchdog.isOn) return 'none'
    let length = 0
    this.#watchdog.begin()
    try {
      length = readSync(fd, into, 0, into.length, offset)
    } catch {
      // The asynchronous read that follows fails too, and reports the error.
    }
    this.#watchdog.end()
    const tookMs = this.#now() - startMs
    this.#count(tookMs)
    this.ahead.onRead()
    if (length < into.length) return tookMs > COLD_MS ? 'stuck' : 'none'
    return this.#isCold(tookMs) ? 'cold' : 'warm'
  }

  /** The log writes of one Disk run one at a time. */
  logWriteBegan(): void {
    if (this.#logWrites === 0) this.#logWriteMs = this.#now()
    this.#logWrites++
  }

  logWriteEnded(): void {
    this.#logWrites--
    this.#logWriteMs = this.#now()
  }

  close(): void {
    this.#watchdog?.close()
    this.ahead.close()
  }

  #count(tookMs: number): void {
    const isWaiting = this.#spentMs >= RESET_THRESHOLD_MS
    this.#spentMs += tookMs
    if (!isWaiting && this.#spentMs >= RESET_THRESHOLD_MS) setImmediate(this.#resetBudget)
  }

  readonly #resetBudget = (): void => {
    this.#spentMs = 0
  }

  /** After a cold read, the next slow read is also cold, and the next fast one is not. */
  #isCold(tookMs: number): boolean {
    this.#averageMs += (Math.min(tookMs, SAMPLE_MAX_MS) - this.#averageMs) * LATEST_SHARE
    if (this.#averageMs <= COLD_MS) return false
    this.#averageMs = COLD_MS
    return true
  }
}
