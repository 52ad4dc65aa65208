/**
 * QueryTask: runs a part of a statement in time slices, on the statement's driver. Before each slice it checks whether
 * the client has disconnected or canceled the statement, or the deadline has passed. It pauses while the statement
 * sleeps or its client takes no more rows.
 *
 * Invariant: it neither continues nor ends while its execution has a request in flight, so a canceled query can no
 * longer take a lock, change the write set or run a routine after it has failed.
 */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { Timer } from '../../lib/clock.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { PauseReason, Pauses } from '../../sql/expression/pauses.ts'
import type { QueryHost } from '../host.ts'
import { currentDriver } from '../runtime/driver.ts'
import type { PausedQueries, PausedQuery } from '../runtime/paused-queries.ts'
import type { RunControl } from '../runtime/run-control.ts'

/** The statement's session and deadline, and the callback that receives its execution time. */
export interface QueryCaller {
  readonly options: ExecuteOptions
  readonly worked: (ms: number) => void
  readonly control?: RunControl
}

/** A part of a statement that runs in time slices. step() may throw; a returned error is GONE or CORRUPT. */
export interface QueryExecution {
  step(slice: Slice): 'again' | 'waiting' | 'done' | Error
  /** Called if the task fails, to run the `finally` blocks of its generators. */
  close?(): void
  readonly memory?: ExecutionMemory | undefined
}

interface ExecutionMemory {
  /** What ending the execution would release. */
  readonly heldBytes: number
  /** Counts what only a short execution may keep for free. Throws SqlFailure if it does not fit. */
  holdPlan(isPausing: true): void
}

/** Wraps `execution` so that the cost of its expressions is reported to each time slice. */
export function metered(execution: QueryExecution, context: StatementContext): QueryExecution {
  return {
    step: (slice) => {
      context.beginSlice?.(slice)
      return execution.step(slice)
    },
    close: () => execution.close?.(),
  }
}

export const FINISHED: QueryExecution = { step: () => 'done' }

/** What is left of an execution that has only to sleep. */
export function finished({ memory }: QueryExecution): QueryExecution {
  return { step: FINISHED.step, memory }
}

/** How often a paused task checks whether its client is gone or its time is up. */
const PAUSE_CHECK_MS = 1_000

export class QueryTask implements PausedQuery {
  readonly hasSnapshot: boolean
  readonly sharesSnapshot: boolean
  readonly #host: Pick<QueryHost, 'scheduler' | 'clock'>
  readonly #paused: PausedQueries
  readonly #caller: QueryCaller
  readonly #driver = currentDriver()
  #execution = FINISHED
  /** When the current pause began; null if the task is not paused. */
  #pausedAtMs: number | null = null
  #earlierPausesMs = 0
  #sleepsUntilMs = 0
  #timer: Timer | null = null
  #isEvicted = false

  constructor(
    host: Pick<QueryHost, 'scheduler' | 'clock'>,
    paused: PausedQueries,
    caller: QueryCaller,
    hasSnapshot: boolean,
    sharesSnapshot = false,
  ) {
    this.sharesSnapshot = sharesSnapshot
    this.hasSnapshot = hasSnapshot
    this.#host = host
    this.#paused = paused
    this.#caller = caller
  }

  get heldBytes(): number {
    return this.#execution.memory?.heldBytes ?? 0
  }

  pausedMs(nowMs: number): number {
    return this.#earlierPausesMs + nowMs - (this.#pausedAtMs ?? nowMs)
  }

  evict(): void {
    this.#isEvicted = true
    this.#paused.delete(this)
    this.#driver.interrupt()
  }

  /** Calls `begin` at once. The execution that it returns calls `ready` when it can continue after 'waiting'. */
  *run(begin: (ready: () => void) => QueryExecution): Pauses {
    const driver = this.#driver
    const { control } = this.#caller
    try {
      this.#execution = begin(driver.ready)
      // A routine may run a statement for each row, and each would otherwise queue behind all other queries.
      if (control?.statement.outer == null || !this.#host.scheduler.currentSlice.shouldContinue())
        yield 'again'
      for (let outcome = this.#step(); outcome !== 'done'; outcome = this.#step()) {
        if (outcome === 'waiting') yield 'waiting'
        while (driver.isInFlight) yield 'waiting'
        if (!this.#isEvicted) yield 'again'
        if (this.#isEvicted) throw new SqlFailure('SNAPSHOT_TOO_OLD')
      }
    } catch (thrown) {
      this.#execution.close?.()
      throw thrown
    } finally {
      this.#endPause(0)
      if (control?.wake === driver.ready) control.wake = null
      while (driver.isInFlight) yield 'waiting'
    }
  }

  #step(): PauseReason | 'done' {
    const { clock, scheduler } = this.#host
    const { options, control } = this.#caller
    const execution = this.#execution
    const nowMs = clock.monotonicMs()
    if (options.session.closed || nowMs >= options.deadlineMs) throw new SqlFailure('QUERY_TIMEOUT')
    if (control !== undefined) {
      if (control.failure !== null) throw control.failure
      if (control.sleepMs > 0) this.#sleepsUntilMs = nowMs + control.sleepMs
      control.sleepMs = 0
      if (nowMs < this.#sleepsUntilMs || (execution.step !== FINISHED.step && control.mustPause))
        return this.#pause(control, nowMs)
      this.#endPause(nowMs)
    }
    try {
      const slice = scheduler.currentSlice
      const outcome = execution.step(control?.mayPause === true ? control.pace(slice) : slice)
      if (outcome instanceof Error) throw outcome
      if (outcome !== 'done' || (control?.sleepMs ?? 0) === 0) return outcome
      this.#execution = finished(execution)
      return 'again'
    } finally {
      this.#caller.worked(clock.monotonicMs() - nowMs)
    }
  }

  #pause(control: RunControl, nowMs: number): 'waiting' {
    const { ready } = this.#driver
    const { deadlineMs, principal } = this.#caller.options
    this.#execution.memory?.holdPlan(true)
    this.#pausedAtMs ??= nowMs
    if (this.hasSnapshot && !this.sharesSnapshot && nowMs - this.#pausedAtMs >= limits.sqlPausedMs)
      throw new SqlFailure('SNAPSHOT_TOO_OLD')
    control.pause(ready)
    const untilMs = Math.min(nowMs < this.#sleepsUntilMs ? this.#sleepsUntilMs : Infinity, deadlineMs)
    this.#timer?.cancel()
    this.#timer = this.#host.clock.setTimer(Math.min(PAUSE_CHECK_MS, untilMs - nowMs), ready)
    this.#paused.add(this, principal)
    return 'waiting'
  }

  #endPause(nowMs: number): void {
    if (this.#pausedAtMs === null) return
    this.#earlierPausesMs = this.pausedMs(nowMs)
    this.#pausedAtMs = null
    this.#paused.delete(this)
    this.#timer?.cancel()
  }
}
