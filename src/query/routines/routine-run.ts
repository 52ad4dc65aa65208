/**
 * RoutineRun: one call of a stored routine, or a statement that consists of others, such as DO or COPY.
 * The routine is a generator, so it reads as a plain procedure. Its statements run in the transaction of their caller,
 * and are authorized like any other. All its work counts toward the time slices of the scheduler.
 */

import { errorOf, StatementFailure } from '../../api/command-error.ts'
import type { RowSink, SqlRequest, StatementError } from '../../api/sql.ts'
import type { DescribedColumn } from '../../api/sql-connection.ts'
import type { Slice } from '../../lib/slice.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { detached } from '../../sql/expression/compile.ts'
import type { MayPause, PauseReason, Pauses } from '../../sql/expression/pauses.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { contentBytesOf, type Value } from '../../sql/types/value.ts'
import type { ExecutableStatement, SessionExecutor, StatementCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { QueryHost } from '../host.ts'
import { deniedIfPrivileged } from '../privileges/superuser-features.ts'
import { currentDriver, onOwnDriver, wait } from '../runtime/driver.ts'
import { isConflict, NeedsTransaction, Restart } from '../runtime/outcome.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { failureOfReport, reportOf } from '../runtime/reports.ts'
import type { RunControl } from '../runtime/run-control.ts'
import type { RoutineMemory } from '../runtime/running-statement.ts'
import { FINISHED } from '../scans/query-task.ts'
import type { ReadDeps, SqlReads } from '../scans/reads.ts'
import { Portals } from '../session/portals.ts'
import type { SessionState } from '../session/session-state.ts'
import { bytesOfSettings } from '../session/transaction-block.ts'

export type Routine<T = void> = Pauses<T>

/** An error that has been put into words. */
export class RoutineError extends Error {
  readonly error: StatementError
  readonly report: ErrorReport
  /** False for a cancellation and for an error of the cluster, which no exception handler may hide. */
  readonly isCatchable: boolean
  /** The run that has added the last line of the context. */
  placedBy: object | null = null

  /** A position in the text of a nested statement would mean nothing to the client, so the error loses it. */
  constructor(error: StatementError, isCatchable: boolean, report = reportOf(error)) {
    super(report.message)
    this.error = { ...positioned(error, -1), report, isCatchable }
    this.report = report
    this.isCatchable = isCatchable
  }
}

function positioned(error: StatementError, at: number): StatementError {
  if (error.kind !== 'sql' || error.failure.at === at) return error
  const { code, values, row } = error.failure
  return { ...error, failure: new SqlFailure(code, values, at, row) }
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
/** These depend on how the statement was sent or run. A handler that hid one would commit a part of the work. */
const UNCATCHABLE: ReadonlySet<string> = new Set([
  'WRITE_NEEDS_KEY',
  'SNAPSHOT_TOO_OLD',
  'STATE_GONE',
  'PRIVILEGES_CHANGED',
])
/** The weight of starting a statement in a time slice, which makes that read the clock. */
export const STATEMENT_WEIGHT = 8 * 1024
/** Stands for the routine itself where its expressions need a statement. */
const BODY: ExecutableStatement = {
  statement: { kind: 'do', body: '', at: -1 },
  text: '',
  literals: [],
  parameters: 0,
  values: [],
}
/** The memory of a value, apart from its contents. */
export const VALUE_BYTES = 32

/** Runs `body` at once. Throws StatementFailure with what `shown` makes of its failure. */
export function* runRoutine<T>(
  deps: ReadDeps,
  executor: SessionExecutor,
  body: (run: RoutineRun) => Routine<T>,
  shown = ({ error }: RoutineError): StatementError => error,
): Pauses<T> {
  const { session, control } = executor
  const outer = control.statement.routines
  const outerBytes = outer === null ? 0 : outer.memory.bytes - outer.keptBytes
  const shared = outer ?? openRoutineMemory(deps.reads, session)
  const run = new RoutineRun(deps, executor, shared)
  control.statement.routines = shared
  try {
    return yield* body(run)
  } catch (thrown) {
    if (thrown instanceof Restart || thrown instanceof NeedsTransaction) throw thrown
    throw new StatementFailure(shown(run.errorOf(thrown)))
  } finally {
    control.statement.routines = outer
    if (outer === null) shared.memory.release()
    else shared.memory.resize(outerBytes + shared.keptBytes, '')
  }
}

/**
 * Runs a routine as a statement's own work, such as the block of DO or the triggers of TRUNCATE. `body` starts on an
 * empty stack, however deeply the statement is nested. Its failure gets the position `at`.
 */
export function runForStatement<T>(
  call: StatementCall,
  body: (run: RoutineRun) => Pauses<T>,
  at = -1,
): Pauses<T> {
  function* later(run: RoutineRun): Pauses<T> {
    yield 'again'
    return yield* body(run)
  }
  // Nothing has been committed, whatever became of the last command.
  return onOwnDriver(
    runRoutine(call, call.executor, later, ({ error }) => ({
      ...positioned(error, at),
      effect: 'none',
    })),
  )
}

export function openRoutineMemory(reads: SqlReads, session: SessionState): RoutineMemory {
  return { memory: reads.memory.open(session.principal), keptBytes: 0, callStack: [], records: null }
}

const requestPortals = new WeakMap<RoutineMemory, Portals>()

/** F41: the cursors that routines use. Those of a request last only as long as the memory of its routines. */
export function portalsOf({ connection }: SessionState, shared: RoutineMemory): Portals {
  let portals = connection.portals() ?? requestPortals.get(shared)
  if (portals === undefined) {
    portals = new Portals(() => 0)
    requestPortals.set(shared, portals)
  }
  return portals
}

export class RoutineRun {
  readonly host: QueryHost
  readonly reads: SqlReads
  /** That of the routine's own statement. */
  readonly executor: SessionExecutor
  readonly session: SessionState
  /** Q11: what the routine takes is released when it ends. */
  readonly memory: QueryMemory
  readonly shared: RoutineMemory
  /** Every statement of a loop reads these two. */
  readonly #control: RunControl
  readonly #scheduler: QueryHost['scheduler']
  readonly #driver = currentDriver()
  /** The driver's count of slices when the deadline was last checked. */
  #slices = this.#driver.slices
  /** Null whenever the schema or the transaction may have changed. */
  #context: GatewayContext | null = null
  #contextSettings: object | null = null

  constructor({ host, reads }: ReadDeps, executor: SessionExecutor, shared: RoutineMemory) {
    this.host = host
    this.reads = reads
    this.executor = executor
    this.session = executor.session
    this.memory = shared.memory
    this.#control = executor.control
    this.#scheduler = host.scheduler
    this.shared = shared
  }

  /** Continues the routine after 'waiting'. */
  get ready(): () => void {
    return this.#driver.ready
  }

  get portals(): Portals {
    return portalsOf(this.session, this.shared)
  }

  get slice(): Slice {
    return this.#scheduler.currentSlice
  }

  /** For the expressions that the routine evaluates itself. It is valid until the next pause. Throws SqlFailure. */
  get context(): GatewayContext {
    const { version } = this.session
    const call = this.#context?.gateway
    if (
      this.#context === null ||
      this.#contextSettings !== version ||
      call?.definitions !== call?.tables.definitions
    ) {
      this.#context = new GatewayContext(this.host, this.executor.callOf(BODY), this.reads.ids)
      this.#contextSettings = version
    }
    this.#context.meter.slice = this.slice
    return this.#context
  }

  /** Whether pause() has anything to do. Every loop of a routine must ask, or call that. */
  isDue(): boolean {
    const control = this.#control
    const isOver = !this.slice.shouldContinue() || this.#slices !== this.#driver.slices
    return isOver || control.sleepMs > 0 || control.failure !== null
  }

  /** Lets other work run if the time slice is over. Throws RoutineError if the statement has been canceled. */
  *pause(kind: PauseReason = 'again'): Routine {
    const control = this.#control
    this.#checkCanceled()
    if (kind === 'waiting') {
      control.wake = this.ready
      yield kind
      control.wake = null
    } else if (control.sleepMs > 0) yield* this.#sleep()
    else if (!this.slice.shouldContinue()) yield kind
    if (this.#slices !== this.#driver.slices) this.#checkDeadline()
    this.#checkCanceled()
  }

  /** A loop without queries must end with its request too. */
  #checkDeadline(): void {
    const { session, deadlineMs } = this.executor.options
    this.#slices = this.#driver.slices
    if (session.closed || this.host.clock.monotonicMs() >= deadlineMs)
      this.#control.cancel(new SqlFailure('QUERY_TIMEOUT'))
  }

  #checkCanceled(): void {
    const { failure } = this.executor.control
    if (failure !== null) throw new RoutineError({ kind: 'sql', failure }, false)
  }

  /** Serves the pg_sleep() of an expression that the routine has evaluated itself. */
  *#sleep(): Routine {
    const { options, control: own } = this.executor
    const control = own.nested()
    control.sleepMs = own.sleepMs
    own.sleepMs = 0
    try {
      yield* this.reads.run({ options, control, worked: () => {} }, () => FINISHED)
    } catch (thrown) {
      throw new RoutineError(errorOf(this.host, thrown), false)
    }
  }

  /** If `work` fails, its changes are undone and its locks released. Returns its error if a handler may catch that. */
  *inSavepoint<T>(work: Routine<T>): Routine<T | RoutineError> {
    const { session, memory, executor } = this
    const { hasSavepoints } = session
    const transaction = executor.routine?.snapshot ? null : executor.transaction
    const settings = session.saveSettings()
    const bytes = bytesOfSettings(settings)
    memory.take(bytes, 'The list of savepoints')
    const savepoint = transaction?.savepoint()
    const { mark } = this.portals
    session.hasSavepoints = true
    try {
      return yield* work
    } catch (thrown) {
      const error = this.errorOf(thrown)
      // The whole statement fails, and its caller rolls back.
      if (!error.isCatchable) throw error
      session.rollBackSettings(settings)
      this.portals.closeSince(mark)
      if (transaction === null || savepoint === undefined) return error
      yield* wait((done) => transaction.rollBackTo(savepoint, done))
      this.#checkCanceled()
      return error
    } finally {
      session.restoreModes(settings)
      session.hasSavepoints = hasSavepoints
      if (savepoint !== undefined) transaction?.releaseSavepoint(savepoint)
      memory.take(-bytes, '')
    }
  }

  /** F6: COMMIT or ROLLBACK in a procedure or DO block. Throws SqlFailure or RoutineError. */
  *endTransaction(kind: 'commit' | 'rollback', isChained: boolean): Routine {
    const { endTransaction, isRequest } = this.executor
    if (endTransaction === null) {
      const hint = isRequest
        ? "only a CALL or DO that is sent with PostgreSQL's protocol can end its transaction"
        : ''
      throw new SqlFailure('TRANSACTION_TERMINATION', ['invalid transaction termination', hint])
    }
    if (this.session.hasSavepoints) {
      const text = `cannot ${kind === 'commit' ? kind : 'roll back'} while a subtransaction is active`
      throw new SqlFailure('TRANSACTION_TERMINATION', [text, ''])
    }
    yield* this.pause()
    const report = yield* endTransaction(this.executor.control.nested(), kind === 'commit', isChained)
    this.#context = null
    if (report !== null) throw new RoutineError(failureOfReport(report).error, false)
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
      return { add, isInternal: true }
    }
    const { kind } = statement.statement
    const mayCommit = (kind === 'do' || kind === 'call') && this.executor.endTransaction !== null
    const [result] = yield* this.#nested(open, (nested) => {
      if (mayCommit) nested.endTransaction = this.executor.endTransaction
      return nested.execute([statement])
    })
    if (mayCommit) this.#context = null
    if (result?.kind === 'done' && result.notice !== undefined) this.notice(result.notice)
    const returned = result?.kind === 'rows' ? result : result?.kind === 'changed' ? result.returned : null
    return { columns: returned?.columns ?? null, rows, count: result?.count ?? 0, bytes }
  }

  /** Does a part of the work of the routine's own statement, with a fresh call. Throws RoutineError. */
  withCall<T>(statement: ExecutableStatement, work: (call: StatementCall) => MayPause<T>): Routine<T> {
    return this.#nested(
      () => ({ add: () => 0 }),
      (nested) => nested.withCall(statement, work),
    )
  }

  *#nested<T>(rows: SqlRequest['rows'], work: (nested: SessionExecutor) => Pauses<T>): Routine<T> {
    if (this.isDue()) yield* this.pause()
    const nested = this.executor.nested(rows)
    try {
      return yield* work(nested)
    } catch (thrown) {
      if (thrown instanceof NeedsTransaction)
        throw new SqlFailure('NOT_VOLATILE', ['a notification or transaction lock'])
      const error = errorOf(this.host, thrown)
      throw new RoutineError(error, this.#isCatchable(error))
    } finally {
      this.slice.weigh?.(STATEMENT_WEIGHT)
      // A cancellation replaces the result, and any error that a handler could catch.
      this.#checkCanceled()
    }
  }

  /** A request starts its transaction again after a conflict, so no handler may take that for a failure. */
  #isCatchable(error: StatementError): boolean {
    if (error.kind !== 'sql' || error.isCatchable === false) return false
    if (error.failure.form.state === QUERY_CANCELED || UNCATCHABLE.has(error.failure.code)) return false
    return !this.executor.isRequest || !isConflict(error.failure)
  }

  /** Notices are sent when the statement ends, so they count as its memory. Throws SqlFailure. */
  notice(report: ErrorReport): void {
    if (!this.session.wants(report.severity)) return
    const bytes = bytesOfReport(report)
    this.memory.take(bytes, 'The list of notices')
    this.shared.keptBytes += bytes
    this.session.connection.notice(report)
  }

  /** Adds a line to the context of an error, unless this run has done so. */
  errorOf(thrown: unknown, line?: string): RoutineError {
    if (thrown instanceof RoutineError && (line === undefined || thrown.placedBy === this)) return thrown
    const shown = deniedIfPrivileged(this.session.isSuperuser, thrown)
    const error = thrown instanceof RoutineError ? thrown.error : errorOf(this.host, shown)
    const report = reportOf(error)
    const context = report.context && line ? `${report.context}\n${line}` : (report.context ?? line)
    const own = new RoutineError(error, this.#isCatchable(error), { ...report, context })
    if (line !== undefined) own.placedBy = this
    return own
  }
}

export function bytesOfReport(report: ErrorReport): number {
  return Object.values(report).reduce((sum, field) => sum + VALUE_BYTES + 2 * `${field}`.length, 0)
}
