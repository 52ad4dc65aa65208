/**
 * QueryTask: the scheduler task that executes one statement. It ends as soon as the client has disconnected or
 * canceled it, or the deadline has passed. It leaves the scheduler while it sleeps or its client takes no more rows.
 * Exceptions become the statement's error, because no SQL text may crash a node.
 */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { Timer } from '../../lib/clock.ts'
import type { Priority, Task } from '../../lib/scheduler.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { QueryHost } from '../host.ts'
import { drivenBy } from '../runtime/driver.ts'
import type { PausedQueries, PausedQuery } from '../runtime/paused-queries.ts'
import type { RunControl } from '../runtime/run-control.ts'

/** The statement's session and deadline, and the callback that receives its execution time. */
export interface QueryCaller {
  readonly options: ExecuteOptions
  readonly worked: (ms: number) => void
  /** Default: low. */
  readonly priority?: Priority
  readonly control?: RunControl
}

/** A part of a statement that runs in time slices. step() may throw; a returned error is GONE or CORRUPT. */
export interface QueryExecution {
  step(slice: Slice): 'again' | 'waiting' | 'done' | Error
  readonly memory?: ExecutionMemory | undefined
}

interface ExecutionMemory {
  /** What ending the execution would release. */
  readonly heldBytes: number
  /** Counts what only a short execution may keep for free. Returns the failure if it does not fit. */
  holdPlan(isPausing: true): SqlFailure | null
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

export const FINISHED: QueryExecution = { step: () => 'done' }

/** What is left of an execution that has only to sleep. */
export function finished({ memory }: QueryExecution): QueryExecution {
  return { step: FINISHED.step, memory }
}

/** How often a paused task checks whether its client is gone or its time is up. */
const PAUSE_CHECK_MS = 1_000

export class QueryTask implements Task, PausedQuery {
  readonly hasSnapshot: boolean
  readonly #host: Pick<QueryHost, 'scheduler' | 'clock'>
  readonly #paused: PausedQueries
  readonly #caller: QueryCaller
  readonly #done: (error: Error | null) => void
  #execution: QueryExecution | null = null
  /** When the current pause began; null if the task is not paused. */
  #pausedAtMs: number | null = null
  #earlierPausesMs = 0
  #sleepsUntilMs = 0
  #timer: Timer | null = null
  /** A task of the same statement may be waiting for this one, as a large write does for the check of its keys. */
  #outerReady: RunControl['ready'] = null

  /** `done` gets the error, or null on success. */
  constructor(
    host: Pick<QueryHost, 'scheduler' | 'clock'>,
    paused: PausedQueries,
    caller: QueryCaller,
    hasSnapshot: boolean,
    done: (error: Error | null) => void,
  ) {
    this.hasSnapshot = hasSnapshot
    this.#host = host
    this.#paused = paused
    this.#caller = caller
    this.#done = done
  }

  get heldBytes(): number {
    return this.#execution?.memory?.heldBytes ?? 0
  }

  pausedMs(nowMs: number): number {
    return this.#earlierPausesMs + nowMs - (this.#pausedAtMs ?? nowMs)
  }

  evict(): void {
    this.#end(new SqlFailure('SNAPSHOT_TOO_OLD'))
  }

  /** Calls `begin` at once. The execution that it returns calls `ready` when it can continue after 'waiting'. */
  start(begin: (ready: () => void) => QueryExecution): void {
    try {
      this.#execution = begin(this.#ready)
    } catch (error) {
      return this.#done(error as Error)
    }
    const { control } = this.#caller
    this.#outerReady = control?.ready ?? null
    if (control !== undefined) control.ready = this.#ready
    // A routine may run a statement for each row, and each would otherwise queue behind all other queries.
    const slice = control?.outer ? this.#host.scheduler.currentSlice : null
    if (slice?.shouldContinue() !== true || this.step(slice) === 'again') this.#ready()
  }

  step(slice: Slice): 'again' | 'waiting' | 'done' {
    if (this.#execution === null) return 'done'
    const { clock } = this.#host
    const beganMs = clock.monotonicMs()
    const execution = this.#execution
    const outcome = drivenBy({ ready: this.#ready, waits: 0 }, () => this.#step(execution, slice, beganMs))
    this.#caller.worked(clock.monotonicMs() - beganMs)
    if (outcome === 'again' || outcome === 'waiting') return outcome
    this.#end(outcome === 'done' ? null : outcome)
    return 'done'
  }

  #step(execution: QueryExecution, slice: Slice, nowMs: number): ReturnType<QueryExecution['step']> {
    const { options, control } = this.#caller
    if (control?.isInRoutine === true) return 'waiting'
    if (options.session.closed || nowMs >= options.deadlineMs) return new SqlFailure('QUERY_TIMEOUT')
    if (control !== undefined) {
      if (control.failure !== null) return control.failure
      if (control.sleepMs > 0) this.#sleepsUntilMs = nowMs + control.sleepMs
      control.sleepMs = 0
      if (nowMs < this.#sleepsUntilMs || (execution.step !== FINISHED.step && control.mustPause))
        return execution.memory?.holdPlan(true) ?? this.#pause(control, nowMs)
      this.#endPause(nowMs)
    }
    try {
      const outcome = execution.step(control?.mayPause === true ? control.pace(slice) : slice)
      if (outcome !== 'done' || (control?.sleepMs ?? 0) === 0) return outcome
      this.#execution = finished(execution)
      return 'again'
    } catch (error) {
      return error as Error
    }
  }

  #pause(control: RunControl, nowMs: number): 'waiting' | Error {
    this.#pausedAtMs ??= nowMs
    if (this.hasSnapshot && nowMs - this.#pausedAtMs >= limits.sqlPausedMs)
      return new SqlFailure('SNAPSHOT_TOO_OLD')
    control.pause(this.#ready)
    const untilMs = Math.min(
      nowMs < this.#sleepsUntilMs ? this.#sleepsUntilMs : Infinity,
      this.#caller.options.deadlineMs,
    )
    this.#timer?.cancel()
    this.#timer = this.#host.clock.setTimer(Math.min(PAUSE_CHECK_MS, untilMs - nowMs), this.#ready)
    this.#paused.add(this, this.#caller.options.principal)
    return 'waiting'
  }

  #endPause(nowMs: number): void {
    if (this.#pausedAtMs === null) return
    this.#earlierPausesMs = this.pausedMs(nowMs)
    this.#pausedAtMs = null
    this.#paused.delete(this)
    this.#timer?.cancel()
  }

  #end(error: Error | null): void {
    this.#endPause(0)
    this.#execution = null
    // An evicted cursor stays open, and must not keep its query's values reachable through this task.
    const { control } = this.#caller
    if (control?.wake === this.#ready) control.wake = null
    if (control?.ready === this.#ready) control.ready = this.#outerReady
    this.#done(error)
  }

  /** A block may finish loading after the statement has ended. */
  readonly #ready = (): void => {
    if (this.#execution !== null) this.#host.scheduler.wake(this, this.#caller.priority ?? 'low')
  }
}
