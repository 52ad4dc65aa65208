/**
 * Q11: all queries of a node take turns of the loop together. A turn is long while the loop has nothing else to do, and
 * short when there was other work since the last one. Within a turn the queries follow each other, so a short one does
 * not wait for the end of a long one.
 */

import type { Clock } from '../../lib/clock.ts'
import type { Slice } from '../../lib/slice.ts'

/** Beside it there is room for a collection of garbage that falls into the turn: together they stay below 5 ms. */
const IDLE_MS = 3
const BUSY_MS = 0.5
/** The longest that one query goes on while others wait. */
const SHARE_MS = 1
/** The loop takes less between two turns when nobody else wants it. */
const GAP_MS = 0.05
/** How often a slice looks at the clock. */
const LOOK_MS = 0.1
/**
 * Steps from one look to the next: few at first, since what comes may cost a thousand times what came before, and never
 * so many that this could happen in between.
 */
const FIRST_STRIDE = 8
const LAST_STRIDE = 256
/** As many bytes count as a step. */
const STEP_BYTES = 32
/** Time may stand still within a turn of a simulation, which must end nevertheless. */
const STEPS_MAX = 50_000

/** Work in slices. */
export interface Task {
  /** Called again while it answers 'again'; after 'waiting', when Turns.wake() was called. */
  step(slice: Slice): 'again' | 'waiting' | 'done'
}

export class Turns {
  readonly #clock: Clock
  /** In the order in which they go on. */
  readonly #tasks: Task[] = []
  #isScheduled = false
  #endedMs = Number.NEGATIVE_INFINITY
  readonly #slice: TimedSlice

  constructor(clock: Clock) {
    this.#clock = clock
    this.#slice = new TimedSlice(clock)
  }

  /** Begins a task, or goes on with one that was waiting. */
  wake(task: Task): void {
    this.#tasks.push(task)
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled || this.#tasks.length === 0) return
    this.#isScheduled = true
    this.#clock.defer(this.#turn)
  }

  readonly #turn = (): void => {
    this.#isScheduled = false
    const beganMs = this.#clock.monotonicMs()
    const isIdle = beganMs - this.#endedMs < GAP_MS
    const endMs = beganMs + (isIdle ? IDLE_MS : BUSY_MS)
    const slice = this.#slice
    slice.beginTurn()
    for (let nowMs = beganMs; nowMs < endMs && !slice.isSpent; nowMs = this.#clock.monotonicMs()) {
      const task = this.#tasks.shift()
      if (task === undefined) break
      slice.begin(nowMs, this.#tasks.length === 0 ? endMs : Math.min(endMs, nowMs + SHARE_MS))
      if (task.step(slice) === 'again') this.#tasks.push(task)
    }
    this.#endedMs = this.#clock.monotonicMs()
    this.#schedule()
  }
}

/** Ends at a time, and looks at the clock only every so many steps. */
class TimedSlice implements Slice {
  readonly #clock: Clock
  #endMs = 0
  #lookedMs = 0
  /** Steps from one look to the next: as many as fit into LOOK_MS. */
  #stride = FIRST_STRIDE
  #left = 0
  #steps = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isSpent(): boolean {
    return this.#steps >= STEPS_MAX
  }

  beginTurn(): void {
    this.#steps = 0
  }

  begin(nowMs: number, endMs: number): void {
    this.#endMs = endMs
    this.#lookedMs = nowMs
    this.#stride = FIRST_STRIDE
    this.#left = FIRST_STRIDE
  }

  weigh(bytes: number): void {
    this.#left -= bytes / STEP_BYTES
  }

  goesOn(): boolean {
    return this.#left-- > 0 || this.#look()
  }

  #look(): boolean {
    const nowMs = this.#clock.monotonicMs()
    this.#steps += this.#stride
    const tookMs = nowMs - this.#lookedMs
    if (tookMs > LOOK_MS) this.#stride = Math.max(1, this.#stride >> 1)
    else if (tookMs < LOOK_MS / 2) this.#stride = Math.min(LAST_STRIDE, this.#stride << 1)
    this.#lookedMs = nowMs
    if (nowMs >= this.#endMs || this.isSpent) return false
    this.#left = this.#stride - 1
    return true
  }
}
