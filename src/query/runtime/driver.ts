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
 *
 * A statement has one driver. Work gets another only to run in parallel, or through onOwnDriver().
 */

import { must } from '../../lib/assert.ts'
import type { Priority, Scheduler, Task } from '../../lib/scheduler.ts'
import { isPauses, type MayPause, type Pauses } from '../../sql/expression/pauses.ts'

/** The innermost driver on the JavaScript stack. */
let running: Driver | null = null

export function currentDriver(): Driver {
  return must(running, 'driver of a waiting generator')
}

/**
 * Calls `start`, and waits for its callback. If `start` throws, it does not count as a wait. `check` turns the answer
 * into the result or a failure, which saves its caller a generator.
 */
export function wait<Answer = void>(start: (done: (answer: Answer) => void) => void): Pauses<Answer>
export function wait<Answer, Result>(
  start: (done: (answer: Answer) => void) => void,
  check: (answer: Answer) => Result,
): Pauses<Result>
export function* wait<Answer, Result>(
  start: (done: (answer: Answer) => void) => void,
  check?: (answer: Answer) => Result,
): Pauses<Result> {
  const driver = currentDriver()
  let isAnswered = false
  let result: Answer | undefined
  let isPaused = false
  start((answer) => {
    if (isAnswered) return
    isAnswered = true
    result = answer
    if (!isPaused) return
    driver.unanswered--
    driver.ready()
  })
  driver.waits++
  isPaused = !isAnswered
  if (isPaused) driver.unanswered++
  while (!isAnswered) yield 'waiting'
  return check === undefined ? (result as Result) : check(result as Answer)
}

/**
 * Waits for `work` as for one request. It is for work that the operators of a query start: they can be closed and run
 * only in time slices, whereas `work` runs to its end and continues with each answer. It is also resumed without the
 * frames of its caller, so recursion does not grow the stack. `onPause` is called if `work` does not end at once, and
 * returns what to call when it does.
 */
export function* onOwnDriver<Result>(
  work: Pauses<Result>,
  onPause?: (() => () => void) | null,
): Pauses<Result> {
  const { scheduler, priority } = currentDriver()
  let hasFailed = false
  const outcome = yield* wait<unknown>((done) => {
    let afterPause: (() => void) | undefined
    const end = (result: unknown): void => {
      afterPause?.()
      done(result)
    }
    const fail = (thrown: unknown): void => {
      hasFailed = true
      end(thrown)
    }
    const driver = new Driver(scheduler, work, end, fail, priority, true)
    driver.ready()
    if (!driver.hasEnded) afterPause = onPause?.()
  })
  if (hasFailed) throw outcome
  return outcome as Result
}

/** Starts `work` on a driver of its own. The returned generator waits for its end, and throws its failure. */
export function inBackground(work: Pauses): Pauses {
  const { scheduler, priority } = currentDriver()
  let outcome: { readonly thrown?: unknown } | null = null
  let onEnd = (): void => {}
  const end = (ended: typeof outcome): void => {
    outcome = ended
    onEnd()
  }
  drive(
    scheduler,
    work,
    () => end({}),
    (thrown) => end({ thrown }),
    priority,
  )
  return wait<void, void>(
    (done) => {
      if (outcome === null) onEnd = done
      else done()
    },
    () => {
      if (outcome !== null && 'thrown' in outcome) throw outcome.thrown
    },
  )
}

/** Runs all of `works` at the same time. Throws the first failure once all of them have ended. */
export function* inParallel<Result>(works: readonly Pauses<Result>[]): Pauses<Result[]> {
  const { scheduler, priority } = currentDriver()
  const results: Result[] = []
  const failures: unknown[] = []
  let left = works.length
  if (left === 0) return results
  yield* wait((done) => {
    const end = (): void => {
      if (--left === 0) done()
    }
    const fail = (thrown: unknown): void => {
      failures.push(thrown)
      end()
    }
    for (const [at, work] of works.entries()) {
      const keep = (result: Result): void => {
        results[at] = result
        end()
      }
      drive(scheduler, work, keep, fail, priority)
    }
  })
  if (failures.length > 0) throw failures[0]
  return results
}

/** For code that returns a generator only if it has to wait. */
export function* resultOf<Result>(work: MayPause<Result>): Pauses<Result> {
  return isPauses(work) ? yield* work : work
}

/** Runs `work` at once, until its first pause. Exactly one of the callbacks is called, possibly before this returns. */
export function drive<Result>(
  scheduler: Scheduler,
  work: Pauses<Result>,
  done: (result: Result) => void,
  fail: (thrown: unknown) => void,
  priority: Priority = 'low',
): void {
  new Driver(scheduler, work, done as (result: unknown) => void, fail, priority, false).ready()
}

/** The `fail` of a generator that answers all its failures itself. Anything that it throws is a bug. */
export function rethrow(thrown: unknown): never {
  throw thrown
}

class Driver implements Task {
  /** The number of requests and pauses so far. */
  waits = 0
  /** How often it has given up its time slice. */
  slices = 0
  unanswered = 0
  /** How many of the drivers on the JavaScript stack were started by onOwnDriver(). */
  nesting = 0
  /** Called whenever the generator pauses. */
  onPause: (() => void) | null = null
  readonly scheduler: Scheduler
  readonly priority: Priority
  readonly #work: Pauses<unknown>
  readonly #done: (result: unknown) => void
  readonly #fail: (thrown: unknown) => void
  readonly #isNested: boolean
  /** 'woken' means that ready() was called while the generator was running. */
  #state: 'waiting' | 'running' | 'woken' | 'scheduled' | 'ended' = 'waiting'

  constructor(
    scheduler: Scheduler,
    work: Pauses<unknown>,
    done: (result: unknown) => void,
    fail: (thrown: unknown) => void,
    priority: Priority,
    isNested: boolean,
  ) {
    this.scheduler = scheduler
    this.priority = priority
    this.#work = work
    this.#done = done
    this.#fail = fail
    this.#isNested = isNested
  }

  /** A request of wait() is unanswered. */
  get isInFlight(): boolean {
    return this.unanswered > 0
  }

  get hasEnded(): boolean {
    return this.#state === 'ended'
  }

  /** Resumes the generator after 'waiting'. It may be called too often, so every wait must check its condition. */
  readonly ready = (): void => {
    if (this.#state === 'running') this.#state = 'woken'
    else if (this.#state === 'waiting' && this.step() === 'again') this.scheduler.wake(this, this.priority)
  }

  /** Like ready(), but also after 'again', without waiting for the next slice. */
  interrupt(): void {
    if (this.#state === 'scheduled') this.#state = 'waiting'
    this.ready()
  }

  step(): 'again' | 'waiting' | 'done' {
    // After interrupt(), the scheduler still has the task.
    if (this.hasEnded) return 'done'
    const outer = running
    let step: ReturnType<Pauses<unknown>['next']>
    running = this
    this.nesting = (outer?.nesting ?? 0) + (this.#isNested ? 1 : 0)
    try {
      do step = this.#resume()
      while (step.done !== true && step.value === 'waiting' && this.#state === 'woken')
    } catch (thrown) {
      running = outer
      this.#state = 'ended'
      this.#fail(thrown)
      return 'done'
    }
    if (step.done !== true) this.onPause?.()
    running = outer
    if (step.done === true) {
      this.#state = 'ended'
      this.#done(step.value)
      return 'done'
    }
    this.waits++
    if (step.value === 'again') this.slices++
    this.#state = step.value === 'again' ? 'scheduled' : 'waiting'
    return step.value
  }

  #resume(): ReturnType<Pauses<unknown>['next']> {
    this.#state = 'running'
    return this.#work.next()
  }
}
