/**
 * A sequence of steps that a background failure can abort, such as a flush without space or a failed log write.
 * Operations in flight may still call back afterwards, but no further step runs.
 */
import type { Clock } from '../../lib/clock.ts'
import type { Callback } from '../../storage/disk.ts'
import { type CallbackStep, steps } from '../../storage/steps.ts'

const POLL_MS = 10

/** The error that `work` throws, for a step to pass on; null if there is none. */
export function attempted(work: () => void): Error | null {
  try {
    work()
    return null
  } catch (error) {
    return error as Error
  }
}

export class AbortableSteps {
  #done: Callback | null = null
  #failure: Error | null = null

  /** Polling loops must stop when this is true. */
  get isOver(): boolean {
    return this.#done === null
  }

  /** Calls `done` once, with the first error of a step or of fail(). */
  run(list: readonly CallbackStep[], done: Callback): void {
    this.#done = done
    const guarded = list.map((step): CallbackStep => {
      return (next) => {
        if (this.#failure !== null) return next(this.#failure)
        step((error) => {
          if (this.#done !== null) next(error)
        })
      }
    })
    steps(guarded, (error) => this.#end(error))
  }

  /** Polls until the condition holds. `done` is not called if the steps end first. */
  until(clock: Clock, condition: () => boolean, done: () => void): void {
    if (this.isOver) return
    if (condition()) done()
    else clock.setTimer(POLL_MS, () => this.until(clock, condition, done))
  }

  readonly fail = (error: Error): void => {
    this.#failure ??= error
    this.#end(error)
  }

  #end(error: Error | null): void {
    const done = this.#done
    this.#done = null
    done?.(error, undefined)
  }
}
