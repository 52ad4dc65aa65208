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

class TimeSlice {
  readonly #clock: Clock
  readonly #resume: () => void
  #startMs = 0
  #lengthMs = SLICE_MS
  #isPaused = false

  /** `resume` is called at the end of a pause. */
  constructor(clock: Clock, resume: () => void) {
    this.#clock = clock
    this.#resume = resume
  }

  get isOver(): boolean {
    return this.#clock.monotonicMs() - this.#startMs >= this.#lengthMs
  }

  /** After an overrun, no slice may begin until timers and sockets have been served. */
  get isPaused(): boolean {
    return this.#isPaused
  }

  begin(lengthMs = SLICE_MS): void {
    this.#startMs = this.#clock.monotonicMs()
    this.#lengthMs = lengthMs
  }

  /** Returns the time since begin(). */
  end(onOverrun: TimeSliceOptions['onOverrun']): number {
    const ms = this.#clock.monotonicMs() - this.#startMs
    if (ms < OVERRUN_MS) return ms
    this.#isPaused = true
    this.#clock.setTimer(PAUSE_MS, () => {
      this.#isPaused = false
      this.#resume()
    })
    onOverrun(ms)
    return ms
  }
}

/** The time slice that the appliers of a node share (M4). Once it is used up, they continue round-robin. */
export class ApplySlice {
  readonly #clock: Clock
  readonly #slice: TimeSlice
  readonly #waiting: (() => void)[] = []
  #leftMs = SLICE_MS
  #isRunning = false
  #isScheduled = false

  constructor(clock: Clock) {
    this.#clock = clock
    this.#slice = new TimeSlice(clock, this.#continue)
  }

  /** Valid between begin() and end(). */
  get isOver(): boolean {
    return this.#slice.isOver
  }

  /** A new event-loop iteration has begun. If appliers are waiting, its time is theirs. */
  renew(): void {
    if (this.#waiting.length === 0) this.#leftMs = SLICE_MS
  }

  /** Returns false if the caller must wait(). */
  begin(): boolean {
    if (this.#isRunning || !this.#hasTime()) return false
    this.#isRunning = true
    this.#slice.begin(this.#leftMs)
    return true
  }

  /** Returns the time since begin(). */
  end(onOverrun: TimeSliceOptions['onOverrun']): number {
    const ms = this.#slice.end(onOverrun)
    this.#leftMs -= ms
    this.#isRunning = false
    return ms
  }

  /** Calls `resume` in a later slice, after the appliers that are already waiting. */
  wait(resume: () => void): void {
    this.#waiting.push(resume)
    this.#schedule()
  }

  #hasTime(): boolean {
    return this.#leftMs > 0 && !this.#slice.isPaused
  }

  #schedule(): void {
    if (this.#isScheduled || this.#slice.isPaused) return
    this.#isScheduled = true
    this.#clock.defer(this.#continue)
  }

  readonly #continue = (): void => {
    this.#isScheduled = false
    this.#leftMs = SLICE_MS
    while (this.#waiting.length > 0 && this.#hasTime()) this.#waiting.shift()?.()
    if (this.#waiting.length > 0) this.#schedule()
  }
}

/** Runs independent jobs in their order of arrival, one time slice per event-loop iteration. */
export class SlicedQueue {
  readonly #options: TimeSliceOptions
  readonly #slice: TimeSlice
  #jobs: (() => void)[] = []
  #isOpen = false

  constructor(options: TimeSliceOptions) {
    this.#options = options
    this.#slice = new TimeSlice(options.clock, () => this.#runJobs())
  }

  /** Whether a job may run at once. If not, pass it to push(). */
  hasTime(): boolean {
    if (this.#isOpen) return !this.#slice.isOver
    this.#isOpen = true
    this.#slice.begin()
    this.#options.clock.defer(this.#endSlice)
    return true
  }

  push(job: () => void): void {
    this.#jobs.push(job)
  }

  readonly #endSlice = (): void => {
    this.#slice.end(this.#options.onOverrun)
    if (!this.#slice.isPaused) this.#runJobs()
  }

  #runJobs(): void {
    this.#isOpen = false
    let count = 0
    while (count < this.#jobs.length && this.hasTime()) this.#jobs[count++]?.()
    if (count > 0) this.#jobs = this.#jobs.slice(count)
  }
}
