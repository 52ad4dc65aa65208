/**
 * RoutineRun: drives a statement that consists of other statements, such as DO or COPY. The routine is a generator, so
 * it reads as a plain procedure. Its statements run in the session's transaction, and are authorized like any other.
 */

import { errorOf } from '../../api/command-error.ts'
import type { RowSink, SqlRequest, StatementError, StatementResult } from '../../api/sql.ts'
import type { DescribedColumn } from '../../api/sql-connection.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { detached } from '../../sql/expression/compile.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { contentBytesOf, type Value } from '../../sql/types/value.ts'
import type { ExecutableStatement, RunStatement, SessionExecutor } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { isConflict, type StepCallback, type StepOutcome } from '../runtime/outcome.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { reportOf } from '../runtime/reports.ts'
import type { RoutineMemory } from '../runtime/run-control.ts'
import { StepLoop } from '../runtime/step-loop.ts'
import type { ReadDeps, SqlReads } from '../scans/reads.ts'
import type { SessionState } from '../session/session-state.ts'

/** tick: other work may run here. wait: it continues after wake(). */
export type Routine<T = void> = Generator<'tick' | 'wait', T, void>

/** It returns the function that answers its statement. */
export type RoutineBody = (run: RoutineRun) => Routine<() => void>

/** An error that has been put into words. */
export class RoutineError extends Error {
  readonly report: ErrorReport
  /** False for a cancellation and for an error of the cluster, which no exception handler may hide. */
  readonly isCatchable: boolean
  readonly error: StatementError

  constructor(error: StatementError, isCatchable: boolean, report = reportOf(error)) {
    super(report.message)
    this.report = report
    this.isCatchable = isCatchable
    this.error = error
  }
}

export interface InnerResult {
  /** Null if the statement returns no rows. */
  readonly columns: readonly DescribedColumn[] | null
  readonly rows: readonly (readonly Value[])[]
  /** The number of rows that were found or changed, and the memory of those that were kept. */
  readonly count: number
  readonly bytes: number
}

const QUERY_CANCELED = '57014'
const SLICE_MS = 5
/** The memory of a value, apart from its contents. */
export const VALUE_BYTES = 32

export class RoutineRun {
  readonly host: QueryHost
  readonly reads: SqlReads
  /** That of the routine's own statement. */
  readonly executor: SessionExecutor
  readonly session: SessionState
  /** Q11: what the routine takes is released when it ends. */
  readonly memory: QueryMemory
  readonly #shared: RoutineMemory
  /** What the enclosing routines hold, apart from notices. Null if there are none. */
  readonly #outerBytes: number | null
  readonly #fail: (error: RoutineError) => void
  readonly #steps = new StepLoop(() => this.#step())
  #routine: Routine<() => void> | null
  #sliceEndMs: number
  #isScheduled = false

  constructor(
    { host, reads }: ReadDeps,
    executor: SessionExecutor,
    body: RoutineBody,
    fail: (error: RoutineError) => void,
  ) {
    const { session, control } = executor
    const outer = control.routines
    this.host = host
    this.reads = reads
    this.executor = executor
    this.session = session
    this.#shared = outer ?? { memory: reads.memory.open(session.principal), noticeBytes: 0 }
    this.#outerBytes = outer && outer.memory.bytes - outer.noticeBytes
    this.memory = this.#shared.memory
    this.#fail = fail
    this.#sliceEndMs = host.clock.monotonicMs() + SLICE_MS
    this.#routine = body(this)
    control.routines = this.#shared
    control.wake = () => this.wake()
  }

  /** Starts or continues the routine. */
  wake(): void {
    this.#steps.next()
  }

  /** Every loop of a routine must pass through here. Throws RoutineError if the statement has been canceled. */
  *pause(kind: 'tick' | 'wait' = 'tick'): Routine {
    if (this.executor.control.failure === null) yield kind
    const { failure } = this.executor.control
    if (failure !== null) throw new RoutineError({ kind: 'sql', failure }, false)
  }

  /** Runs a nested statement and keeps its first `limit` rows. Throws RoutineError. */
  *execute(statement: ExecutableStatement, limit: number): Routine<InnerResult> {
    let rows: Value[][] = []
    let bytes = 0
    const add: RowSink['add'] = (row) => {
      if (rows.length >= limit) return 0
      const size = row.reduce<number>((sum, value) => sum + VALUE_BYTES + contentBytesOf(value), VALUE_BYTES)
      // A value may be a part of a variable, which it would keep in memory after the next assignment.
      rows.push(row.map(detached))
      bytes += size
      return size
    }
    const open = (): RowSink => {
      rows = []
      bytes = 0
      return { add }
    }
    const [result] = yield* this.#nested(open, (nested, done) => nested.execute([statement], done))
    if (result?.kind === 'done' && result.notice !== undefined) this.notice(result.notice)
    const returned = result?.kind === 'rows' ? result : result?.kind === 'changed' ? result.returned : null
    return { columns: returned?.columns ?? null, rows, count: result?.count ?? 0, bytes }
  }

  /** Does a part of the work of the routine's own statement, with a fresh call. Throws RoutineError. */
  *withCall(statement: ExecutableStatement, work: RunStatement): Routine {
    yield* this.#nested(
      () => ({ add: () => 0 }),
      (nested, done) => nested.withCall(statement, work, done),
    )
  }

  *#nested(
    rows: SqlRequest['rows'],
    start: (nested: SessionExecutor, done: StepCallback) => void,
  ): Routine<readonly StatementResult[]> {
    yield* this.pause()
    const outcomes: StepOutcome[] = []
    start(this.executor.nested(rows), (outcome) => {
      outcomes.push(outcome)
      this.wake()
    })
    // Even a canceled statement must end before its transaction is rolled back.
    while (outcomes[0] === undefined) yield 'wait'
    yield* this.pause()
    const [outcome] = outcomes
    if (outcome.kind === 'results') return outcome.results
    throw new RoutineError(outcome.error, this.#isCatchable(outcome.error))
  }

  /** A request starts its transaction again after a conflict, so no handler may take that for a failure. */
  #isCatchable(error: StatementError): boolean {
    if (error.kind !== 'sql' || error.failure.form.state === QUERY_CANCELED) return false
    return !this.executor.isRequest || !isConflict(error.failure)
  }

  /** Notices are sent when the statement ends, so they count as its memory. Throws SqlFailure. */
  notice(report: ErrorReport): void {
    if (!this.session.wants(report.severity)) return
    const bytes = bytesOfReport(report)
    this.memory.take(bytes, 'The list of notices')
    this.#shared.noticeBytes += bytes
    this.session.connection.notice(report)
  }

  /** Adds a context to an error that has none. */
  errorOf(thrown: unknown, context?: string): RoutineError {
    const own =
      thrown instanceof RoutineError
        ? thrown
        : new RoutineError(errorOf(this.host, thrown), thrown instanceof SqlFailure)
    const { error, isCatchable, report } = own
    return report.context === undefined ? new RoutineError(error, isCatchable, { ...report, context }) : own
  }

  #step(): void {
    if (this.#routine === null || this.#isScheduled) return
    let step: ReturnType<Routine<() => void>['next']>
    try {
      step = this.#routine.next()
    } catch (thrown) {
      step = { done: true, value: () => this.#fail(this.errorOf(thrown)) }
    }
    if (step.done === true) {
      this.#end()
      step.value()
    } else if (step.value === 'tick') this.#continue()
  }

  #end(): void {
    const { control } = this.executor
    this.#routine = null
    control.wake = null
    control.routines = null
    if (this.#outerBytes === null) this.memory.release()
    else this.memory.resize(this.#outerBytes + this.#shared.noticeBytes, '')
  }

  #continue(): void {
    const { clock, scheduler } = this.host
    if (clock.monotonicMs() < this.#sliceEndMs) return this.wake()
    const step = (): 'done' => {
      this.#isScheduled = false
      this.#sliceEndMs = clock.monotonicMs() + SLICE_MS
      this.wake()
      return 'done'
    }
    this.#isScheduled = true
    scheduler.wake({ step }, 'low')
    // A loop without queries must end with its request too.
    const { options, control } = this.executor
    if (options.session.closed || clock.monotonicMs() >= options.deadlineMs)
      control.cancel(new SqlFailure('QUERY_TIMEOUT'))
  }
}

export function bytesOfReport(report: ErrorReport): number {
  return Object.values(report).reduce((sum, field) => sum + VALUE_BYTES + 2 * `${field}`.length, 0)
}
