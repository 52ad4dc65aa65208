/**
 * Steps one after the other that also end when something beside them fails: a flush that finds no room, a log that
 * cannot be written. What was asked for before that may still answer; nothing goes on then.
 */
import type { Callback } from '../../storage/disk.ts'
import { type Step, steps } from '../../storage/steps.ts'

export class Attempt {
  #done: Callback | null = null
  #failure: Error | null = null

  /** Whoever looks again and again stops with it. */
  get isOver(): boolean {
    return this.#done === null
  }

  /** Calls `done` once, with the first error of a step or of fail(). */
  run(list: readonly Step[], done: Callback): void {
    this.#done = done
    const guarded = list.map((step): Step => {
      return (next) => {
        if (this.#failure !== null) return next(this.#failure)
        step((error) => {
          if (this.#done !== null) next(error)
        })
      }
    })
    steps(guarded, (error) => this.#end(error))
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
