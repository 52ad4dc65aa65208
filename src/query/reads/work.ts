/**
 * Work of one statement in turns of the loop. It ends at once when its client is gone or out of time, and with whatever
 * it throws: what users write must not end a node.
 */

import type { Clock } from '../../lib/clock.ts'
import type { Slice } from '../../lib/slice.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Moment } from '../../sql/expression/expression.ts'
import type { StatementCall } from '../host.ts'
import type { Task, Turns } from './turns.ts'

/** Who wants the work: how long, and who hears of the time that it took this node. */
export type Caller = Pick<StatementCall, 'options' | 'worked'>

/** What is done in slices; an error is GONE or CORRUPT. May throw. */
export interface Work {
  step(slice: Slice): 'again' | 'waiting' | 'done' | Error
}

/** `work`, whose time slices are told what its expressions cost. */
export function weighed(work: Work, moment: Moment): Work {
  return {
    step: (slice) => {
      moment.beginSlice?.(slice)
      return work.step(slice)
    },
  }
}

export class WorkTask implements Task {
  readonly #turns: Turns
  readonly #clock: Clock
  readonly #caller: Caller
  readonly #done: (error: Error | null) => void
  #work: Work | null = null

  /** `done` gets what went wrong, or null. */
  constructor(turns: Turns, clock: Clock, caller: Caller, done: (error: Error | null) => void) {
    this.#turns = turns
    this.#clock = clock
    this.#caller = caller
    this.#done = done
  }

  /** `begin` makes the work, now; the work calls `ready` when it can go on after 'waiting'. */
  start(begin: (ready: () => void) => Work): void {
    try {
      this.#work = begin(this.#ready)
    } catch (error) {
      return this.#done(error as Error)
    }
    this.#turns.wake(this)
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

  #step(slice: Slice, nowMs: number): ReturnType<Work['step']> {
    const { session, deadlineMs } = this.#caller.options
    if (session.closed || nowMs >= deadlineMs) return new SqlFailure('QUERY_TIMEOUT')
    try {
      return (this.#work as Work).step(slice)
    } catch (error) {
      return error as Error
    }
  }

  /** Blocks may come when nobody waits for them any more. */
  readonly #ready = (): void => {
    if (this.#work !== null) this.#turns.wake(this)
  }
}
