/**
 * Driver: runs a generator to its end. It is the one way in which a statement waits.
 *
 * Everything that can wait is a generator (`Pauses`), is called with `yield*`, and throws its failures. It pauses only
 * at the bottom of that stack, for one of two reasons:
 *
 *   'waiting'  wait() has sent a request. The answer resumes the generator at once, on the stack of its callback, so
 *              that the next command can join the same group commit. An answer that comes at once causes no pause.
 *   'again'    The time slice is over. The scheduler resumes the generator in the next one.
 *
 * A driver never abandons its generator, so every `finally` runs. A cancellation (RunControl) makes a pending request
 * answer with a failure, or is thrown at the next check. A write in flight ignores it, because its answer must be true.
 */

import { must } from '../../lib/assert.ts'
import type { Scheduler, Task } from '../../lib/scheduler.ts'
import { isPauses, type MayPause } from '../../sql/expression/pauses.ts'
import { awaited, type Pauses } from '../../sql/expression/suspension.ts'

/** What a running generator sees of its driver. */
export interface RunningDriver {
  /** Resumes the generator after 'waiting'. It may be called too often, so every wait must check its condition. */
  readonly ready: () => void
  /** The number of requests and pauses so far. */
  waits: number
}

/** The innermost driver on the JavaScript stack. */
let running: RunningDriver | null = null

export function currentDriver(): RunningDriver {
  return must(running, 'driver of a waiting generator')
}

/** Calls `start`, and waits for its callback. */
export function wait<Answer = void>(start: (done: (answer: Answer) => void) => void): Pauses<Answer> {
  const driver = currentDriver()
  driver.waits++
  return awaited(driver, start)
}

/** For code that returns a generator only if it has to wait. */
export function* resultOf<Result>(work: MayPause<Result>): Pauses<Result> {
  return isPauses(work) ? yield* work : work
}

/** For a task that resumes generators by itself. */
export function drivenBy<Result>(driver: RunningDriver, step: () => Result): Result {
  const outer = running
  running = driver
  try {
    return step()
  } finally {
    running = outer
  }
}

/** Runs `work` at once, until its first pause. Exactly one of the callbacks is called, possibly before this returns. */
export function drive<Result>(
  scheduler: Scheduler,
  work: Pauses<Result>,
  done: (result: Result) => void,
  fail: (thrown: unknown) => void,
): void {
  new Driver(scheduler, work, done, fail).ready()
}

/** The `fail` of a generator that answers all its failures itself. Anything that it throws is a bug. */
export function rethrow(thrown: unknown): never {
  throw thrown
}

/** Runs all of `works` at once, and returns their results in order. Throws the first failure when all have ended. */
export function* inParallel<Result>(
  scheduler: Scheduler,
  works: readonly Pauses<Result>[],
): Pauses<Result[]> {
  const results: Result[] = []
  const failures: unknown[] = []
  let left = works.length
  if (left > 0)
    yield* wait((done) => {
      const end = (): void => {
        if (--left === 0) done()
      }
      for (const [at, work] of works.entries()) {
        const succeed = (result: Result): void => {
          results[at] = result
          end()
        }
        drive(scheduler, work, succeed, (thrown) => {
          failures.push(thrown)
          end()
        })
      }
    })
  if (failures.length > 0) throw failures[0]
  return results
}

class Driver<Result> implements RunningDriver, Task {
  waits = 0
  readonly #scheduler: Scheduler
  readonly #work: Pauses<Result>
  readonly #done: (result: Result) => void
  readonly #fail: (thrown: unknown) => void
  /** 'woken' means that ready() was called while the generator was running. */
  #state: 'waiting' | 'running' | 'woken' | 'scheduled' | 'ended' = 'waiting'

  constructor(
    scheduler: Scheduler,
    work: Pauses<Result>,
    done: (result: Result) => void,
    fail: (thrown: unknown) => void,
  ) {
    this.#scheduler = scheduler
    this.#work = work
    this.#done = done
    this.#fail = fail
  }

  readonly ready = (): void => {
    if (this.#state === 'running') this.#state = 'woken'
    else if (this.#state === 'waiting' && this.step() === 'again') this.#scheduler.wake(this, 'low')
  }

  step(): 'again' | 'waiting' | 'done' {
    const outer = running
    let step: ReturnType<Pauses<Result>['next']>
    running = this
    try {
      do step = this.#resume()
      while (step.done !== true && step.value === 'waiting' && this.#state === 'woken')
    } catch (thrown) {
      running = outer
      this.#state = 'ended'
      this.#fail(thrown)
      return 'done'
    }
    running = outer
    if (step.done === true) {
      this.#state = 'ended'
      this.#done(step.value)
      return 'done'
    }
    this.waits++
    this.#state = step.value === 'again' ? 'scheduled' : 'waiting'
    return step.value
  }

  #resume(): ReturnType<Pauses<Result>['next']> {
    this.#state = 'running'
    return this.#work.next()
  }
}
