/**
 * Work of one statement in turns of the loop. It ends at once when its client is gone or out of time, and with whatever
 * it throws: what users write must not end a node.
 */

import type { Clock } from '../../lib/clock.ts'
import type { Scheduler, Task } from '../../lib/scheduler.ts'
import type { Slice } from '../../lib/slice.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Moment } from '../../sql/expression/expression.ts'
import type { StatementCall } from '../host.ts'

/** Who wants the work: how long, and who hears of the time that it took this node. */
export type Caller = Pick<StatementCall, 'options' | 'worked'>

/** What is done in slices; an error is GONE or CORRUPT. May throw. */
export interface QueryExecution {
  step(slice: Slice): 'again' | 'waiting' | 'done' | Error
}

/** `work`, whose time slices are told what its expressions cost. */
export function weighed(work: QueryExecution, moment: Moment): QueryExecution {
  return {
    step: (slice) => {
      moment.beginSlice?.(slice)
      return work.step(slice)
    },
  }
}

export class QueryTask implements Task {
  readonly #scheduler: Scheduler
  readonly #clock: Clock
  readonly #caller: Caller
  readonly #done: (error: Error | null) => void
  #work: QueryExecution | null = null

  /** `done` gets what went wrong, or null. */
  constructor(scheduler: Scheduler, clock: Clock, caller: Caller, done: (error: Error | null) => void) {
    this.#scheduler = scheduler
    this.#clock = clock
    this.#caller = caller
    this.#done = done
  }

  /** `begin` makes the work, now; the work calls `ready` when it can go on after 'waiting'. */
  start(begin: (ready: () => void) => QueryExecution): void {
    try {
      this.#work = begin(this.#ready)
    } catch (error) {
      return this.#done(error as Error)
    }
    this.#scheduler.wake(this)
  }

  step(slice: Slice): 'again' | 'waiting' | 'done' {
    const beganMs = this.#clock.monotonicMs()
    const outcome = this.#step(slice, beganMs)
    this.#caller.worked(this.#clock.monotonicMs() - beganMs)
    if (outcome === 'again' || outcome === 'waiting') return outcome
    this.#work = null
    this.#done(outcome === 'done' ? null : outcome)
    return 'done'
  }

  #step(slice: Slice, nowMs: number): ReturnType<QueryExecution['step']> {
    const { session, deadlineMs } = this.#caller.options
    if (session.closed || nowMs >= deadlineMs) return new SqlFailure('QUERY_TIMEOUT')
    try {
      return (this.#work as QueryExecution).step(slice)
    } catch (error) {
      return error as Error
    }
  }

  /** Blocks may come when nobody waits for them any more. */
  readonly #ready = (): void => {
    if (this.#work !== null) this.#scheduler.wake(this)
  }
}
