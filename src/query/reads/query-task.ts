/**
 * QueryTask: the scheduler task that executes one statement. It ends as soon as the client has disconnected or the
 * deadline has passed. Exceptions become the statement's error, because no SQL text may crash a node.
 */

import type { Clock } from '../../lib/clock.ts'
import type { Priority, Scheduler, Task } from '../../lib/scheduler.ts'
import type { Slice } from '../../lib/slice.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { StatementCall } from '../host.ts'

/** The statement's session and deadline, and the callback that receives its execution time. */
export interface QueryCaller extends Pick<StatementCall, 'options' | 'worked'> {
  /** Default: low. */
  readonly priority?: Priority
}

/** A part of a statement that runs in time slices. step() may throw; a returned error is GONE or CORRUPT. */
export interface QueryExecution {
  step(slice: Slice): 'again' | 'waiting' | 'done' | Error
}

/** Wraps `execution` so that the cost of its expressions is reported to each time slice. */
export function metered(execution: QueryExecution, context: StatementContext): QueryExecution {
  return {
    step: (slice) => {
      context.beginSlice?.(slice)
      return execution.step(slice)
    },
  }
}

export class QueryTask implements Task {
  readonly #scheduler: Scheduler
  readonly #clock: Clock
  readonly #caller: QueryCaller
  readonly #done: (error: Error | null) => void
  #execution: QueryExecution | null = null

  /** `done` gets the error, or null on success. */
  constructor(scheduler: Scheduler, clock: Clock, caller: QueryCaller, done: (error: Error | null) => void) {
    this.#scheduler = scheduler
    this.#clock = clock
    this.#caller = caller
    this.#done = done
  }

  /** Calls `begin` at once. The execution that it returns calls `ready` when it can continue after 'waiting'. */
  start(begin: (ready: () => void) => QueryExecution): void {
    try {
      this.#execution = begin(this.#ready)
    } catch (error) {
      return this.#done(error as Error)
    }
    this.#ready()
  }

  step(slice: Slice): 'again' | 'waiting' | 'done' {
    const beganMs = this.#clock.monotonicMs()
    const outcome = this.#step(slice, beganMs)
    this.#caller.worked(this.#clock.monotonicMs() - beganMs)
    if (outcome === 'again' || outcome === 'waiting') return outcome
    this.#execution = null
    this.#done(outcome === 'done' ? null : outcome)
    return 'done'
  }

  #step(slice: Slice, nowMs: number): ReturnType<QueryExecution['step']> {
    const { session, deadlineMs } = this.#caller.options
    if (session.closed || nowMs >= deadlineMs) return new SqlFailure('QUERY_TIMEOUT')
    try {
      return (this.#execution as QueryExecution).step(slice)
    } catch (error) {
      return error as Error
    }
  }

  /** A block may finish loading after the statement has ended. */
  readonly #ready = (): void => {
    if (this.#execution !== null) this.#scheduler.wake(this, this.#caller.priority ?? 'low')
  }
}
