/**
 * RunControl: the link between running statements and their client, who can cancel them or be too slow for their rows.
 * A write that has been sent to the log can no longer be canceled, because its answer must be true (P20).
 */

import type { RunOutput } from '../../api/sql-connection.ts'
import type { SqlRole } from '../../engine/accounts/account.ts'
import type { Clock, Timer } from '../../lib/clock.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { locksRows, type RelationUse, reachesTable } from '../../sql/binder/uses.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { KnownCalls } from '../../sql/expression/expression.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { RowType } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import type { QueryMemory } from './query-memory.ts'

/** Q11: a routine and all that are nested in it have one memory limit. */
export interface RoutineMemory {
  readonly memory: QueryMemory
  /** The part that notices take. They are kept until the outermost routine ends. */
  noticeBytes: number
  /** The calls of PL/pgSQL that are running, the innermost one last. */
  readonly callStack: RunningCall[]
  /** Collects the untyped records that are returned to the innermost nested statement, if its rows are needed. */
  records: { add(text: Value, record: Value, type: RowType): void } | null
}

const NO_RELATIONS: readonly RelationUse[] = []

export interface RunningCall {
  /** The same for all calls of one routine. */
  readonly code: object
  /** Where it is now, as the context of an error shows it. */
  readonly context: string
  /** F26: code with a lower role must not see the context, which can include the text of a statement. */
  readonly role: SqlRole
}

export class RunControl {
  /** The number of statements that enclose the current one. */
  depth = 0
  /** That of the enclosing statement. */
  outer: RunControl | null = null
  /** Null until the statement, or one that encloses it, runs a routine. */
  routines: RoutineMemory | null = null
  hasCalledRoutine = false
  /** F5: it has passed a read barrier, or an enclosing statement has, so its nested statements need none. */
  isFresh = false
  /** What its running query uses. */
  relations = NO_RELATIONS
  /** The plan of that query may have used much of the JavaScript stack when it calls a routine. */
  hasLargePlan = false
  /** Set while that query has a snapshot that it can give up. */
  releaseSnapshot: (() => void) | null = null
  /** The statement has started again because its snapshot was evicted. */
  wasEvicted = false
  /** From the time when a write is sent until it is known to have failed, or its result is complete. */
  isWriting = false
  /** The statement was planned again after a read barrier, so its schema is recent enough. */
  hasRecentSchema = false
  /** F2: how often the rules epoch has moved on from the statement's write plan. */
  outdatedPlans = 0
  /** Q21: the route of an expensive write. It becomes 'apply' once a query write is ruled out. */
  expensiveWrite: 'query' | 'apply' | null = null
  /** A scan has shown that a lower limit of a column changes values, so its table must be rewritten after all (P22). */
  mustRewrite = false
  /** The client has closed the cursor, portal or connection, and wants no more results. */
  isDropped = false
  /** Called when it does so. The statement ends later, when the next one may already be running. */
  onDrop: (() => void) | null = null
  /** How long pg_sleep() has asked the query to pause. The query's task resets it. */
  sleepMs = 0
  /** The receiver of the rows that the current statement streams, if it does. */
  output: Pick<RunOutput, 'isFull' | 'isSuspended' | 'isHoldable'> | null = null
  /** F22: they outlast the attempts of one statement. */
  longConstants: KnownCalls | undefined
  /** Resumes the task that is paused, if there is one. */
  wake: (() => void) | null = null
  /** Set while the statement waits for a lock. */
  onCancel: (() => void) | null = null
  /** O16: whether the statement has taken locks, and would give them up and start again after a deadlock. */
  mayYieldLocks: (() => boolean) | null = null
  /** The memory that the statement would keep if it had to wait for a lock now. */
  heldBytes = 0
  /** What the statement keeps until it ends, if that is counted (SqlReads.hold()). */
  memory: QueryMemory | null = null
  /** How long its statements, nested ones included, have waited for locks, and for the client to take rows. */
  waits = { lockMs: 0, clientMs: 0 }
  /** How many triggers are running. Nested statements share it. */
  triggers = { depth: 0 }
  #clock: Clock | null = null
  #clientWaitBeganMs: number | null = null
  readonly #client: Pick<RunControl, 'cancel'>
  #nested: RunControl | null = null
  #failure: SqlFailure | null = null
  #timeout: { readonly clock: Clock; readonly ms: number; timer: Timer | null } | null = null

  /** `client` is told of a timeout in place of cancel(), so that it can answer at once. */
  constructor(client: Pick<RunControl, 'cancel'> | null = null) {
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
    if (this.depth >= limits.sqlStatementDepth)
      throw new SqlFailure('STATEMENTS_TOO_DEEP', [`${limits.sqlStatementDepth}`])
    const nested = new RunControl()
    nested.depth = this.depth + 1
    nested.triggers = this.triggers
    nested.outer = this
    nested.isFresh = this.isFresh
    nested.waits = this.waits
    nested.routines = this.routines
    nested.#failure = this.#failure
    this.#nested = nested
    return nested
  }

  /** Whether `holds` is true for a statement that encloses this one. */
  isInside(holds: (outer: RunControl) => boolean): boolean {
    return this.outer !== null && (holds(this.outer) || this.outer.isInside(holds))
  }

  /** Whether an enclosing statement writes or locks the table. */
  isOuterTarget(table: TableDefinition): boolean {
    return this.isInside(({ relations }) =>
      relations.some((use) => locksRows(use) && reachesTable(use, table)),
    )
  }

  /** Forgets what belongs to one statement of a transaction that shares this control. */
  endQuery(): void {
    this.longConstants = undefined
    this.mayYieldLocks = null
    this.relations = NO_RELATIONS
    this.isFresh = false
    this.wasEvicted = false
    this.hasCalledRoutine = false
    this.hasLargePlan = false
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
    this.memory?.release()
    this.#timeout?.timer?.cancel()
    this.#timeout = null
    this.#nested = null
    this.isWriting = false
    this.hasRecentSchema = false
    this.outdatedPlans = 0
    this.expensiveWrite = null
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
