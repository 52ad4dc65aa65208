/**
 * RoutineRun: drives a statement that consists of other statements, such as DO or COPY. The routine is a generator, so
 * it reads as a plain procedure. Its statements run in the connection's transaction, and are authorized like any other.
 */

import type { RowSink, SqlRunResult } from '../../api/sql.ts'
import type { DescribedColumn } from '../../api/sql-connection.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { detached } from '../../sql/expression/compile.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { contentBytesOf, type Value } from '../../sql/types/value.ts'
import type { ExecutableStatement, RunStatement } from '../call.ts'
import type { ActionCall } from '../connection/action-call.ts'
import type { ConnectionState } from '../connection/connection-state.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { reportOf } from '../runtime/reports.ts'
import { RunControl } from '../runtime/run-control.ts'
import { StepLoop } from '../runtime/step-loop.ts'

/** tick: other work may run here. wait: it continues after wake(). */
export type Routine<T = void> = Generator<'tick' | 'wait', T, void>

/** An error that has been put into words. */
export class RoutineError extends Error {
  readonly report: ErrorReport
  /** False for a cancellation and for an error of the cluster, which no exception handler may hide. */
  readonly isCatchable: boolean
  /** The index of the row of an INSERT that caused it, or -1. */
  readonly row: number

  constructor(report: ErrorReport, isCatchable: boolean, row = -1) {
    super(report.message)
    this.report = report
    this.isCatchable = isCatchable
    this.row = row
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

const SLICE_MS = 5
/** The memory of a value, apart from its contents. */
export const VALUE_BYTES = 32

export class RoutineRun {
  readonly state: ConnectionState
  /** Q11: it is released when the routine ends. */
  readonly memory: QueryMemory
  readonly #call: ActionCall
  readonly #steps = new StepLoop(() => this.#step())
  /** It returns the function that answers the call. */
  #routine: Routine<() => void> | null
  /** That of the inner statement in progress. */
  #inner: RunControl | null = null
  #sliceEndMs: number
  #isScheduled = false

  constructor(call: ActionCall, routine: (run: RoutineRun) => Routine<() => void>) {
    this.#call = call
    this.state = call.state
    this.memory = call.state.runners.reads.memory.open(call.state.options.principal)
    this.#sliceEndMs = call.state.host.clock.monotonicMs() + SLICE_MS
    this.#routine = routine(this)
  }

  start(): void {
    const { control } = this.#call
    control.wake = () => {
      if (control.failure !== null) this.#inner?.cancel(control.failure)
      this.wake()
    }
    this.wake()
  }

  wake(): void {
    this.#steps.next()
  }

  /** Every loop of a routine must pass through here. Throws RoutineError if the statement has been canceled. */
  *pause(kind: 'tick' | 'wait' = 'tick'): Routine {
    if (this.#call.control.failure === null) yield kind
    const { failure } = this.#call.control
    if (failure !== null) throw new RoutineError(this.state.reportOf(failure), false)
  }

  /** Runs a statement and keeps its first `limit` rows. With `runner`, it is only authorized. Throws RoutineError. */
  *execute(
    statement: ExecutableStatement,
    limit = 0,
    runner: RunStatement | null = null,
  ): Routine<InnerResult> {
    yield* this.pause()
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
    const answers: SqlRunResult[] = []
    const onAnswer = (answer: SqlRunResult): void => {
      answers.push(answer)
      this.wake()
    }
    this.#inner = new RunControl()
    this.state.run([statement], this.#inner, open, onAnswer, runner)
    // Even a canceled statement must end before its transaction is rolled back.
    while (answers[0] === undefined) yield 'wait'
    this.#inner = null
    yield* this.pause()
    const { error, results } = answers[0]
    if (error !== null) {
      const report = reportOf(error)
      const isCatchable = error.kind === 'sql' && report.code !== '57014'
      throw new RoutineError(report, isCatchable, error.kind === 'sql' ? error.failure.row : -1)
    }
    const [result] = results
    if (result?.kind === 'done' && result.notice !== undefined) this.notice(result.notice)
    const returned = result?.kind === 'rows' ? result : result?.kind === 'changed' ? result.returned : null
    return { columns: returned?.columns ?? null, rows, count: result?.count ?? 0, bytes }
  }

  /** Notices are sent when the statement ends, so they count as its memory. Throws SqlFailure. */
  notice(report: ErrorReport): void {
    if (!this.state.session.wants(report.severity)) return
    this.memory.take(bytesOfReport(report), 'The list of notices')
    this.state.notice(report)
  }

  /** Adds a context to an error that has none. */
  errorOf(thrown: unknown, context?: string): RoutineError {
    if (!(thrown instanceof RoutineError))
      return new RoutineError({ ...this.state.reportOf(thrown), context }, thrown instanceof SqlFailure)
    const { report, isCatchable } = thrown
    return report.context === undefined ? new RoutineError({ ...report, context }, isCatchable) : thrown
  }

  #step(): void {
    if (this.#routine === null || this.#isScheduled) return
    let step: ReturnType<Routine<() => void>['next']>
    try {
      step = this.#routine.next()
    } catch (thrown) {
      step = { done: true, value: () => this.#call.fail(this.errorOf(thrown).report) }
    }
    if (step.done === true) {
      this.#routine = null
      this.#call.control.wake = null
      this.memory.release()
      step.value()
    } else if (step.value === 'tick') this.#continue()
  }

  #continue(): void {
    const { clock, scheduler } = this.state.host
    if (clock.monotonicMs() < this.#sliceEndMs) return this.wake()
    const step = (): 'done' => {
      this.#isScheduled = false
      this.#sliceEndMs = clock.monotonicMs() + SLICE_MS
      this.wake()
      return 'done'
    }
    this.#isScheduled = true
    scheduler.wake({ step }, 'low')
  }
}

export function bytesOfReport(report: ErrorReport): number {
  return Object.values(report).reduce((sum, field) => sum + VALUE_BYTES + 2 * `${field}`.length, 0)
}
