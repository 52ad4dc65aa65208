/**
 * Cooperative scheduler for the long work of one node (Q11). All of that work shares one time budget per event-loop
 * iteration, so no amount or mix of it delays commands and heartbeats by much more than BUDGET_MS.
 *
 * An iteration runs one enqueued callback, then the tasks of each priority, the highest first. Tasks of one
 * priority run round-robin, and each priority gets at least MIN_SLICE_MS, so nothing starves. A step cannot be
 * interrupted: the budget holds only if tasks keep their steps short.
 *
 * Applying the log does not run here, because it must never wait for queries: see replica/time-slice.ts.
 */

import type { Clock } from './clock.ts'
import { NO_TIME, type Slice } from './slice.ts'

/** Leaves room for a garbage collection in the same iteration: together they stay below 5 ms. */
const BUDGET_MS = 3
/** This is also all that the two lower priorities get, each, while the event loop has other work. */
const MIN_SLICE_MS = 0.5
/** The longest that one task runs while others of its priority wait. */
const QUANTUM_MS = 1
/** An event loop with no other work takes less than this between two iterations. */
const IDLE_GAP_MS = 0.05
/** How often shouldContinue() aims to read the clock. */
const CHECK_INTERVAL_MS = 0.1
/**
 * Steps between two clock reads. The stride starts small and is capped, because the next steps may cost a thousand
 * times as much as the previous ones.
 */
const FIRST_STRIDE = 8
const MAX_STRIDE = 256
/** This many bytes passed to weigh() count as one step. */
const STEP_BYTES = 32
/** A simulated clock does not advance within an iteration, which must end all the same. */
const MAX_STEPS = 50_000

/**
 * - high: work that has to keep up with the log, such as delivering changes. If it gave way to commands, it would fall
 *   further behind the busier the node is.
 * - normal: scans that only take longer when they give way, such as a listing.
 * - low: SQL queries. Users can start any number of them, so they must not share a round-robin with other work.
 */
export type Priority = 'high' | 'normal' | 'low'

export interface TaskSlice extends Slice {
  /** Like shouldContinue(), but reads the clock on every call. Use it between steps whose cost is unknown. */
  hasTime(): boolean
}

/** Work that runs in time slices. */
export interface Task {
  /** After 'again' the task is queued again. Otherwise it does not run until the next wake(). Must not throw. */
  step(slice: TaskSlice): 'again' | 'waiting' | 'done'
}

export type SchedulerClock = Pick<Clock, 'defer' | 'monotonicMs'>

export class Scheduler {
  readonly #clock: SchedulerClock
  readonly #slice: TimedSlice
  /** Runnable tasks, in the order in which they will run. */
  readonly #tasks: Record<Priority, Set<Task>> = { high: new Set(), normal: new Set(), low: new Set() }
  readonly #callbacks: (() => void)[] = []
  #isScheduled = false
  #currentSlice = NO_TIME
  #endedMs = Number.NEGATIVE_INFINITY

  constructor(clock: SchedulerClock) {
    this.#clock = clock
    this.#slice = new TimedSlice(clock)
  }

  /** The slice of the task that is running, for work that continues inside it. Outside a task there is no time. */
  get currentSlice(): Slice {
    return this.#currentSlice
  }

  /** Makes a task runnable, unless it already is. The task never runs within this call. */
  wake(task: Task, priority: Priority = 'normal'): void {
    this.#tasks[priority].add(task)
    this.#schedule()
  }

  /**
   * Runs callbacks in order, one per iteration. This is for work whose cost the clock does not show in full, such as a
   * chunk of a large response, which Node.js writes to the socket after the callback has returned.
   */
  enqueue(callback: () => void): void {
    this.#callbacks.push(callback)
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#clock.defer(this.#iterate)
  }

  readonly #iterate = (): void => {
    const { high, normal, low } = this.#tasks
    const startMs = this.#clock.monotonicMs()
    const isIdle = startMs - this.#endedMs < IDLE_GAP_MS
    this.#callbacks.shift()?.()
    const endMs = startMs + BUDGET_MS
    this.#run(high, endMs - Math.max(MIN_SLICE_MS, reservedMs(normal) + reservedMs(low)))
    this.#run(normal, isIdle ? endMs - reservedMs(low) : startMs)
    this.#run(low, isIdle ? endMs : startMs)
    this.#endedMs = this.#clock.monotonicMs()
    this.#isScheduled = false
    if (this.#callbacks.length + high.size + normal.size + low.size > 0) this.#schedule()
  }

  /** Runs `tasks` round-robin until `untilMs`, but for MIN_SLICE_MS at least. */
  #run(tasks: Set<Task>, untilMs: number): void {
    if (tasks.size === 0) return
    const slice = this.#slice
    let nowMs = this.#clock.monotonicMs()
    const endMs = Math.max(untilMs, nowMs + MIN_SLICE_MS)
    slice.resetSteps()
    // Iterating over a Set also visits what is added to it on the way.
    for (const task of tasks) {
      tasks.delete(task)
      slice.begin(nowMs, tasks.size === 0 ? endMs : Math.min(endMs, nowMs + QUANTUM_MS))
      this.#currentSlice = slice
      if (task.step(slice) === 'again') tasks.add(task)
      this.#currentSlice = NO_TIME
      nowMs = this.#clock.monotonicMs()
      if (nowMs >= endMs || slice.isSpent) return
    }
  }
}

function reservedMs(tasks: ReadonlySet<Task>): number {
  return tasks.size === 0 ? 0 : MIN_SLICE_MS
}

/**
 * A slice that ends at a deadline. Reading the clock costs more than a cheap step, so shouldContinue() does it rarely.
 */
class TimedSlice implements TaskSlice {
  readonly #clock: SchedulerClock
  #endMs = 0
  #checkedMs = 0
  /** Steps between two clock reads: as many as fit into CHECK_INTERVAL_MS. */
  #stride = FIRST_STRIDE
  #left = 0
  #steps = 0

  constructor(clock: SchedulerClock) {
    this.#clock = clock
  }

  get isSpent(): boolean {
    return this.#steps >= MAX_STEPS
  }

  resetSteps(): void {
    this.#steps = 0
  }

  begin(nowMs: number, endMs: number): void {
    this.#endMs = endMs
    this.#checkedMs = nowMs
    this.#stride = FIRST_STRIDE
    this.#left = FIRST_STRIDE
  }

  weigh(bytes: number): void {
    this.#left -= bytes / STEP_BYTES
  }

  shouldContinue(): boolean {
    return this.#left-- > 0 || this.#check()
  }

  hasTime(): boolean {
    this.#steps++
    return this.#clock.monotonicMs() < this.#endMs && !this.isSpent
  }

  #check(): boolean {
    const nowMs = this.#clock.monotonicMs()
    this.#steps += this.#stride
    const tookMs = nowMs - this.#checkedMs
    if (tookMs > CHECK_INTERVAL_MS) this.#stride = Math.max(1, this.#stride >> 1)
    else if (tookMs < CHECK_INTERVAL_MS / 2) this.#stride = Math.min(MAX_STRIDE, this.#stride << 1)
    this.#checkedMs = nowMs
    if (nowMs >= this.#endMs || this.isSpent) return false
    this.#left = this.#stride - 1
    return true
  }
}
