/**
 * Segment pool: keeps two preallocated segments ready (the reserve of R6), and recycles or removes retired ones. It
 * does one task at a time, off the write path. Invariants: a file gets its final name only with a valid, synced header
 * that has its own number and a fresh salt. Retired segments are removed oldest first, each durably before the next, so
 * the remaining ones always form one chain.
 */
import type { Clock, Timer } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { Random } from '../../lib/random.ts'
import type { Callback, Disk, DiskFile } from '../disk.ts'
import type { JobHandle, Jobs } from '../jobs.ts'
import { type CallbackStep, steps } from '../steps.ts'
import { encodeSegmentHeader, segmentName } from './format.ts'
import { ZERO_FILL, type ZeroFillSpec } from './preallocate.ts'
import { Segment } from './segment.ts'

/** R6: segments kept ready ahead of the one in use. */
export const RESERVE_SEGMENTS = 2
/** Retired segments are recycled while fewer than this many are ready; the rest is removed. */
const READY_SEGMENTS_MAX = 4
const RETRY_MS = 1_000

/** Which work waits for a retry. A full disk pauses only preallocation, because recycling is the way out. */
type Pause = 'none' | 'preparing' | 'all'

export interface SegmentPoolOptions {
  readonly folder: string
  readonly disk: Disk
  readonly jobs: Jobs
  readonly clock: Clock
  readonly random: Random
  /** The full size of a segment. */
  readonly segmentBytes: number
  /** The size of the next segment. It starts small and doubles, so that a new node does not wait for zero-filling. */
  readonly nextBytes: number
  /** The number of the next segment made. */
  readonly nextNumber: number
  /** The cluster version for new headers. */
  readonly engineLevel: () => number
  /** The sequence of the newest durable batch, for new headers. */
  readonly lastSequence: () => number
  /** A segment became ready. */
  readonly onReady: () => void
  readonly onFatal: (error: Error) => void
}

export class SegmentPool {
  readonly #options: SegmentPoolOptions
  readonly #ready: Segment[] = []
  readonly #retired: Segment[] = []
  #nextNumber: number
  #nextBytes: number
  #isWorking = false
  #isClosed = false
  #spaceShort = false
  #pause: Pause = 'none'
  #timer: Timer | null = null
  #job: JobHandle | null = null
  #onIdle: (() => void) | null = null

  constructor(options: SegmentPoolOptions) {
    this.#options = options
    this.#nextNumber = options.nextNumber
    this.#nextBytes = options.nextBytes
  }

  get readyBytes(): number {
    let bytes = 0
    for (const segment of this.#ready) bytes += segment.size
    return bytes
  }

  /** True after a preparation failed for lack of space, until one succeeds. */
  get spaceShort(): boolean {
    return this.#spaceShort
  }

  get count(): number {
    return this.#ready.length + this.#retired.length
  }

  /** Takes the next ready segment. If it returns null, try again after onReady. */
  take(): Segment | null {
    const segment = this.#ready.shift() ?? null
    if (segment !== null) this.#nextBytes = Math.min(this.#nextBytes * 2, this.#options.segmentBytes)
    this.work()
    return segment
  }

  /** Returns a segment that is no longer needed. Older segments must be retired first. */
  retire(segment: Segment): void {
    this.#retired.push(segment)
    this.work()
  }

  /** Starts the next task, unless one is running or waiting for its retry. */
  work(): void {
    if (this.#isWorking || this.#isClosed) return
    const retired = this.#retired[0]
    const mayDispose = this.#pause !== 'all' && retired !== undefined && retired.readers === 0
    if (mayDispose) this.#begin('all', (done) => this.#dispose(retired, done))
    else if (this.#pause === 'none' && this.#ready.length < RESERVE_SEGMENTS) {
      this.#begin('preparing', (done) => this.#prepare(done))
    }
  }

  /** Stops; `done` runs when nothing is in flight any more and all files are closed. */
  close(done: () => void): void {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#job?.cancel()
    this.#onIdle = () => {
      const files = [...this.#ready, ...this.#retired].map((segment) => segment.file)
      steps(
        files.map(
          (file): CallbackStep =>
            (next) =>
              file.close(() => next(null)),
        ),
        done,
      )
    }
    if (!this.#isWorking) this.#onIdle()
  }

  /** `pause` is the work to pause until the retry if the task fails. */
  #begin(pause: Pause, task: (done: (error: Error | null) => void) => void): void {
    this.#isWorking = true
    task((error) => {
      this.#isWorking = false
      if (this.#onIdle !== null) this.#onIdle()
      else if (error === null) this.work()
      else this.#retryLater(error, pause)
    })
  }

  #retryLater(error: Error, pause: Pause): void {
    const code = errorCode(error)
    if (code === 'ENOSPC' || code === 'EDQUOT') this.#spaceShort = true
    this.#pause = pause
    this.#timer?.cancel()
    this.#timer = this.#options.clock.setTimer(RETRY_MS, () => {
      this.#pause = 'none'
      this.work()
    })
    this.work()
  }

  /** Preallocates a new segment. On any failure the unfinished file is removed and the task is retried (R6). */
  #prepare(done: (error: Error | null) => void): void {
    const number = this.#nextNumber++
    const path = this.#unfinished(number)
    const bytes = this.#nextBytes
    const spec: ZeroFillSpec = { kind: ZERO_FILL, path, bytes }
    this.#job = this.#options.jobs.run(spec, (error, _) => {
      this.#job = null
      if (error === null) this.#finish(number, bytes, done)
      else this.#discard(path, error, done)
    })
  }

  #dispose(segment: Segment, done: (error: Error | null) => void): void {
    const isUseful = segment.size * 2 >= this.#nextBytes && segment.size <= this.#options.segmentBytes
    if (isUseful && this.#ready.length < READY_SEGMENTS_MAX) this.#recycle(segment, done)
    else this.#remove(segment, done)
  }

  #remove(segment: Segment, done: (error: Error | null) => void): void {
    const { disk } = this.#options
    disk.remove(segment.file.path, (error) => {
      if (error !== null) {
        done(error)
        return
      }
      this.#retired.shift()
      steps([(next) => segment.file.close(() => next(null)), (next) => this.#syncFolder(next)], done)
    })
  }

  /** The old name must be durably gone before the header changes, so no crash leaves a mismatched header. */
  #recycle(segment: Segment, done: (error: Error | null) => void): void {
    const number = this.#nextNumber++
    this.#options.disk.rename(segment.file.path, this.#unfinished(number), (error) => {
      if (error !== null) {
        done(error)
        return
      }
      this.#retired.shift()
      steps([(next) => segment.file.close(() => next(null)), (next) => this.#syncFolder(next)], (failure) => {
        if (failure === null) this.#finish(number, segment.size, done)
        else this.#discard(this.#unfinished(number), failure, done)
      })
    })
  }

  /** Writes a header with a fresh salt to the unfinished file `number`, renames it and marks it ready. */
  #finish(number: number, bytes: number, done: (error: Error | null) => void): void {
    const { disk, folder, random, engineLevel, lastSequence } = this.#options
    const unfinished = this.#unfinished(number)
    const path = `${folder}/${segmentName(number)}`
    const salt = random.u32()
    const header = encodeSegmentHeader(engineLevel(), number, salt, lastSequence(), bytes)
    steps(
      [
        (next) => this.#writeHeader(unfinished, header, next),
        (next) => disk.rename(unfinished, path, next),
        (next) => this.#syncFolder(next),
        (next) =>
          disk.open(path, 'write', (error, file) => {
            if (error === null) this.#ready.push(new Segment(file, number, salt, bytes))
            next(error)
          }),
      ],
      (error) => {
        if (error !== null) {
          this.#discard(unfinished, error, done)
          return
        }
        this.#spaceShort = false
        this.#options.onReady()
        done(null)
      },
    )
  }

  #writeHeader(path: string, header: Buffer, done: Callback): void {
    this.#options.disk.open(path, 'write', (error, file) => {
      if (error !== null) done(error)
      else writeAndClose(file, header, done)
    })
  }

  #discard(path: string, error: Error, done: (error: Error | null) => void): void {
    // The file may not exist, or the removal may fail. The next startup removes any leftover.
    this.#options.disk.remove(path, () => done(error))
  }

  /** After a failed directory sync it is unknown which names are durable, so the process must exit (R6). */
  #syncFolder(next: Callback): void {
    this.#options.disk.syncFolder(this.#options.folder, (error) => {
      if (error !== null) {
        this.#isClosed = true
        this.#options.onFatal(error)
      }
      next(error)
    })
  }

  #unfinished(number: number): string {
    return `${this.#options.folder}/${segmentName(number)}.tmp`
  }
}

function writeAndClose(file: DiskFile, bytes: Buffer, done: Callback): void {
  steps([(next) => file.write(0, [bytes], next), (next) => file.sync(next)], (error) => {
    file.close((closing) => done(error ?? closing))
  })
}
