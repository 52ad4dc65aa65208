/**
 * Time slices for work that shares the event loop with heartbeats: applying entries and running reads (R1). A command
 * cannot be interrupted, and any command can be slow, so its caller checks the slice between every two commands.
 *
 * These slices are separate from the node's Scheduler (lib/scheduler.ts), which always defers its tasks and gives way
 * to commands. A command must run in the iteration in which it becomes ready, however many queries are running.
 */
import type { Clock } from '../lib/clock.ts'

const SLICE_MS = 4
/** A slice of this length has delayed a heartbeat. */
const OVERRUN_MS = 50
/** One event-loop iteration is not enough to answer a peer: the log write and the reply each need their own. */
const PAUSE_MS = 10

export interface TimeSliceOptions {
  readonly clock: Clock
  /** A slice blocked the event loop for `ms`. */
  readonly onOverrun: (ms: number) => void
}

export class TimeSlice {
  readonly #options: TimeSliceOptions
  readonly #resume: () => void
  #startMs = 0
  #isPaused = false
  /** The duration of all slices together. */
  totalMs = 0

  /** `resume` is called at the end of a pause. */
  constructor(options: TimeSliceOptions, resume: () => void) {
    this.#options = options
    this.#resume = resume
  }

  get isOver(): boolean {
    return this.#options.clock.monotonicMs() - this.#startMs >= SLICE_MS
  }

  /** After an overrun, no slice may begin until timers and sockets have been served. */
  get isPaused(): boolean {
    return this.#isPaused
  }

  begin(): void {
    this.#startMs = this.#options.clock.monotonicMs()
  }

  end(): void {
    const { clock, onOverrun } = this.#options
    const ms = clock.monotonicMs() - this.#startMs
    this.totalMs += ms
    if (ms < OVERRUN_MS) return
    this.#isPaused = true
    clock.setTimer(PAUSE_MS, () => {
      this.#isPaused = false
      this.#resume()
    })
    onOverrun(ms)
  }
}

/** Runs independent jobs in their order of arrival, one time slice per event-loop iteration. */
export class SlicedQueue {
  readonly #clock: Clock
  readonly #slice: TimeSlice
  #jobs: (() => void)[] = []
  #isOpen = false

  constructor(options: TimeSliceOptions) {
    this.#clock = options.clock
    this.#slice = new TimeSlice(options, () => this.#runJobs())
  }

  /** Whether a job may run at once. If not, pass it to push(). */
  hasTime(): boolean {
    if (this.#isOpen) return !this.#slice.isOver
    this.#isOpen = true
    this.#slice.begin()
    this.#clock.defer(this.#endSlice)
    return true
  }

  push(job: () => void): void {
    this.#jobs.push(job)
  }

  readonly #endSlice = (): void => {
    this.#slice.end()
    if (!this.#slice.isPaused) this.#runJobs()
  }

  #runJobs(): void {
    this.#isOpen = false
    let count = 0
    while (count < this.#jobs.length && this.hasTime()) this.#jobs[count++]?.()
    if (count > 0) this.#jobs = this.#jobs.slice(count)
  }
}
