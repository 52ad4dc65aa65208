/**
 * RunControl: the link between running statements and their client, who can cancel them or be too slow for their rows.
 * A write that has been sent to the log can no longer be canceled, because its answer must be true (P20).
 */

import type { RunOutput } from '../../api/sql-connection.ts'
import type { Clock, Timer } from '../../lib/clock.ts'
import type { Slice } from '../../lib/slice.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { RunningStatement } from './running-statement.ts'

/** Optimized code would keep creating a literal with integer fields, and V8 would convert each one at its next use. */
class WaitTimes {
  lockMs = 0
  clientMs = 0
}

export class RunControl {
  readonly statement: RunningStatement

  /** From the time when a write is sent until it is known to have failed, or its result is complete. */
  isWriting = false
  /** The client has closed the cursor, portal or connection, and wants no more results. */
  isDropped = false
  /** Called when it does so. The statement ends later, when the next one may already be running. */
  onDrop: (() => void) | null = null
  /** Set while the statement waits for a lock. */
  onCancel: (() => void) | null = null
  /** Resumes the task that is paused, if there is one. */
  wake: (() => void) | null = null

  /** The receiver of the rows that the current statement streams, if it does. */
  output: Pick<RunOutput, 'isFull' | 'isSuspended' | 'isHoldable'> | null = null
  /** The statements of a connection's message, and the index of the first after the running step. */
  statements: readonly ParsedStatement[] | null = null
  nextIndex = 0
  /** How long pg_sleep() has asked the query to pause. The query's task resets it. */
  sleepMs = 0
  /** How long its statements, nested ones included, have waited for locks, and for the client to take rows. */
  readonly waits: WaitTimes

  #clock: Clock | null = null
  #clientWaitBeganMs: number | null = null
  readonly #client: Pick<RunControl, 'cancel'>
  #nested: RunControl | null = null
  #failure: SqlFailure | null = null
  #timeout: { readonly clock: Clock; readonly ms: number; timer: Timer | null } | null = null

  /** `client` is told of a timeout in place of cancel(), so that it can answer at once. */
  constructor(client: Pick<RunControl, 'cancel'> | null = null, outer: RunControl | null = null) {
    this.statement = new RunningStatement(outer?.statement ?? null)
    this.waits = outer?.waits ?? new WaitTimes()
    this.#client = client ?? this
  }

  /** Why the statement must stop; null if it may continue. */
  get failure(): SqlFailure | null {
    return this.isWriting ? null : this.#failure
  }

  /** Like `failure`, but also during a write. */
  get cancellation(): SqlFailure | null {
    return this.#failure
  }

  /** Only a query that streams needs to stop at once. Any other serves its sleep at the end of its time slice. */
  get mayPause(): boolean {
    return this.output !== null
  }

  get mustPause(): boolean {
    return this.sleepMs > 0 || this.output?.isFull === true || this.failure !== null
  }

  cancel(failure: SqlFailure): void {
    this.#failure ??= failure
    this.#nested?.cancel(failure)
    this.onCancel?.()
    this.wake?.()
  }

  /** The control of the next nested statement, which is canceled with this one. Throws SqlFailure. */
  nested(): RunControl {
    const nested = new RunControl(null, this)
    nested.#failure = this.#failure
    this.#nested = nested
    return nested
  }

  /** Forgets a cancellation that was meant for one statement only. */
  reset(): void {
    this.#failure = null
  }

  /** Starts statement_timeout for a statement; 0 means none. */
  beginStatement(clock: Clock, timeoutMs: number): void {
    this.#clock = clock
    if (timeoutMs === 0) return
    this.#timeout = { clock, ms: timeoutMs, timer: null }
    this.#startTimer()
  }

  endStatement(): void {
    this.statement.memory?.release()
    this.#timeout?.timer?.cancel()
    this.#timeout = null
    this.#nested = null
    this.isWriting = false
    this.sleepMs = 0
    if (this.#failure?.code === 'QUERY_TIMEOUT') this.#failure = null
  }

  /** Called by the task. The time between the Execute messages of a portal does not count toward the timeout. */
  pause(wake: () => void): void {
    this.wake = wake
    if (this.output?.isFull === true) this.#clientWaitBeganMs ??= this.#clock?.monotonicMs() ?? null
    if (this.#timeout === null || this.output?.isSuspended !== true) return
    this.#timeout.timer?.cancel()
    this.#timeout.timer = null
  }

  endClientWait(): void {
    if (this.#clientWaitBeganMs === null || this.#clock === null) return
    this.waits.clientMs += this.#clock.monotonicMs() - this.#clientWaitBeganMs
    this.#clientWaitBeganMs = null
  }

  resume(): void {
    this.endClientWait()
    this.#startTimer()
    this.wake?.()
  }

  #startTimer(): void {
    const timeout = this.#timeout
    if (timeout?.timer !== null) return
    timeout.timer = timeout.clock.setTimer(timeout.ms, () =>
      this.#client.cancel(new SqlFailure('QUERY_TIMEOUT')),
    )
  }

  /** A slice that also ends when the query must pause. */
  pace(slice: Slice): Slice {
    return {
      shouldContinue: () => !this.mustPause && slice.shouldContinue(),
      weigh: (bytes) => slice.weigh?.(bytes),
    }
  }
}
