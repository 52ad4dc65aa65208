/**
 * ConnectionRun: executes the statements of one Query message, or of the Execute messages up to a Sync. Each step is a
 * RequestRun. The next step starts only when the client has taken the results of the last.
 */

import type { ResultColumn, RowSink, SqlRunResult, StatementError, StatementResult } from '../../api/sql.ts'
import type { RunOutput, StatementRun } from '../../api/sql-connection.ts'
import { limits } from '../../protocol/limits.ts'
import type { ErrorReport } from '../../sql/errors/error-report.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { actorOf } from '../actor.ts'
import { errorOf, isChange } from '../effect.ts'
import type { RequestStatement } from '../parse-request.ts'
import { RunControl } from '../run-control.ts'
import { StepLoop } from '../step-loop.ts'
import { commandOf, tagOf } from './command-tags.ts'
import type { ConnectionState } from './connection-state.ts'
import { HeldResults } from './held-results.ts'
import { reportOf, unresolvedReport, warning } from './reports.ts'
import { ResultBuffer } from './result-buffer.ts'
import { changeSettings } from './statements.ts'
import {
  checkNoZonedValues,
  checkOneCommand,
  checkTransactions,
  endOfTransaction,
  leavesBlockOpen,
  runsAlone,
  secondSnapshotFailure,
} from './transactions.ts'

export interface ConnectionStatement extends RequestStatement {
  /** The text of its message, which positions refer to. */
  readonly source: string
}

/** query: a Query message. sync: Execute messages that Sync follows. open: the transaction may continue. */
export type RunKind = 'query' | 'sync' | 'open'

function control(kind: 'begin' | 'commit' | 'rollback'): RequestStatement {
  return { statement: { kind, at: -1 }, text: kind, literals: [], parameters: 0, values: [] }
}

const BEGIN = control('begin')
const COMMIT = control('commit')
const ROLLBACK = control('rollback')
/** How long statements may follow each other before other work runs. */
const SLICE_MS = 5
/** The memory of a syntax tree for each character, and the length of a Query from which it is counted. */
const SYNTAX_BYTES = 32
const COUNTED_LENGTH = 8 * 1024
const QUERY_CANCELED = '57014'
const OUTSIDE_BLOCKS: ReadonlySet<string> = new Set(['DISCARD ALL', 'VACUUM'])

export class ConnectionRun implements StatementRun {
  readonly #state: ConnectionState
  #statements: readonly ConnectionStatement[]
  readonly #kind: RunKind
  readonly #output: RunOutput
  readonly #control = new RunControl(this)
  readonly #steps = new StepLoop(() => this.#advance())
  /** The results that the client has yet to take, the first one last. */
  #results: ResultBuffer[] = []
  /** The first statement of the step that is running, or else of the next one. */
  #at = 0
  /** The number of statements in the step that is running; 0 between steps. */
  #running = 0
  /** The index of the end of the current transaction; less than #at if that is not yet known. */
  #end = -1
  /** Between BEGIN and its end. */
  #isBlock = false
  /** The last step changes something. It is committed if it is no longer running. */
  #isChange = false
  /** The rows of the running statement are no longer wanted. */
  #isSkipping = false
  #isEnded = false
  #error: ErrorReport | null = null
  /** The error that follows the client's last statement. A ROLLBACK has been added in its place. */
  #lateError: ErrorReport | null = null
  /** The time zone in which the parameters were read. */
  readonly #boundZone: string
  /** Null until the second statement of a time slice. */
  #sliceEndMs: number | null = null
  /** The revision of the account that was allowed to read the waiting results. */
  #revision: number | undefined
  #held: HeldResults | null = null
  #heldSyntax: HeldResults | null = null
  #workMs = 0

  constructor(
    state: ConnectionState,
    statements: readonly ConnectionStatement[],
    kind: RunKind,
    output: RunOutput,
  ) {
    this.#state = state
    this.#statements = statements
    this.#kind = kind
    this.#output = output
    this.#boundZone = state.session.timeZone
  }

  get hasUnresolvedWrite(): boolean {
    return this.#isChange && !this.#isEnded
  }

  /** `lateError` is that of a message after the statements. */
  start(lateError: ErrorReport | null = null): this {
    const statements = this.#statements
    this.#state.runs.push(this)
    if (lateError !== null) this.#failAt(statements.length, lateError)
    try {
      this.#state.checkUsable(statements[0])
      checkTransactions(this.#statements, this.#kind !== 'open')
    } catch (error) {
      // The client may ignore the error, and its next statements must then not be committed one by one.
      this.#isBlock = leavesBlockOpen(statements)
      const hasOneText = this.#kind === 'query' || statements.length === 1
      const text = hasOneText ? statements[0]?.source : ''
      this.#failWith(lateError ?? reportOf(errorOf(this.#state.host, error), text))
    }
    this.#steps.next()
    return this
  }

  resume(): void {
    if (this.#isEnded) return
    const isReading = this.#results.length > 0 && !this.#isChange
    if (isReading && actorOf(this.#state.options.principal)?.revision !== this.#revision)
      this.#abandon(new SqlFailure('PRIVILEGES_CHANGED'))
    this.#control.resume()
    this.#steps.next()
  }

  skip(): void {
    if (this.#isEnded) return
    const skipped = this.#results.pop()
    if (skipped !== undefined) skipped.isDropped = true
    if (this.#running > 0 && this.#control.output !== null) {
      this.#isSkipping = true
      this.#control.cancel(new SqlFailure('CANCELED'))
    }
    this.#steps.next()
  }

  /** A portal that waits for its next Execute is not in progress, and cannot be canceled. */
  cancel(failure = new SqlFailure('CANCELED')): void {
    if (this.#output.isSuspended === true) return
    if (this.#isChange) return this.#control.cancel(failure)
    this.#abandon(failure)
    this.#steps.next()
  }

  /** Ends the run without another call of its output. */
  drop(): void {
    this.#isEnded = true
    this.#state.removeRun(this)
    this.#dropResults()
    this.#heldSyntax?.release()
    if (this.#running > 0) this.#control.cancel(new SqlFailure('CANCELED'))
  }

  /** Fails a read at once, whatever it is waiting for. */
  #abandon(failure: SqlFailure): void {
    this.#control.cancel(failure)
    this.#fail({ kind: 'sql', failure })
  }

  #advance(): void {
    if (this.#isEnded) return
    try {
      while (this.#results.at(-1)?.flush() === true) this.#results.pop()
      if (this.#results.length === 0) this.#release()
      else if (this.#running === 0) this.#held ??= this.#holdResults()
    } catch (error) {
      this.#loseResults(error)
    }
    if (this.#isEnded) return
    if (this.#error !== null) {
      if (!this.#output.isFull) this.#finish()
      return
    }
    if (this.#running > 0 || this.#results.length > 0) return
    const parsed = this.#statements[this.#at]
    if (parsed === undefined) return this.#finish()
    if (this.#output.isFull || (this.#at > 0 && this.#yields())) return
    try {
      this.#step(parsed)
    } catch (error) {
      this.#fail(errorOf(this.#state.host, error), parsed.source)
      this.#steps.next()
    }
  }

  /** Q11: rows that outlast their statement count as the memory of a paused query. Throws SqlFailure. */
  #holdResults(): HeldResults {
    const { host, runners } = this.#state
    const bytes = this.#results.reduce((sum, result) => sum + result.bytes, 0)
    return new HeldResults(runners.reads, host.clock.monotonicMs(), bytes, () =>
      this.#loseResults(new SqlFailure('SNAPSHOT_TOO_OLD')),
    )
  }

  /** Q11: a query can sleep or wait for its client, and keeps its whole message meanwhile. Throws SqlFailure. */
  #holdSyntax({ length }: string): void {
    if (this.#kind !== 'query' || length < COUNTED_LENGTH) return
    const { host, runners } = this.#state
    this.#heldSyntax ??= new HeldResults(
      runners.reads,
      host.clock.monotonicMs(),
      SYNTAX_BYTES * length,
      () => {
        this.#heldSyntax?.release()
        // The caller may be this run's own query, which must not end in the middle of a step.
        host.clock.defer(() => this.cancel(new SqlFailure('QUERIES_TOO_LARGE', [`${limits.queriesBytes}`])))
      },
    )
  }

  #release(): void {
    this.#held?.release()
    this.#held = null
  }

  #loseResults(thrown: unknown): void {
    const report = reportOf(errorOf(this.#state.host, thrown))
    this.#control.cancel(new SqlFailure('CANCELED'))
    this.#failWith(this.#isChange ? unresolvedReport(report, true) : report)
  }

  /** Returns true if the time slice is over. The run then continues in the next one. */
  #yields(): boolean {
    const { clock, scheduler } = this.#state.host
    const nowMs = clock.monotonicMs()
    this.#sliceEndMs ??= nowMs + SLICE_MS
    if (nowMs < this.#sliceEndMs) return false
    const step = (): 'done' => {
      this.#sliceEndMs = null
      this.#steps.next()
      return 'done'
    }
    scheduler.wake({ step }, 'low')
    return true
  }

  /** The statements before `index` are answered, and then their open transaction is rolled back with this error. */
  #failAt(index: number, report: ErrorReport): void {
    this.#statements = [...this.#statements.slice(0, index), { ...ROLLBACK, source: '' }]
    this.#end = -1
    this.#lateError = report
  }

  #step(parsed: ConnectionStatement): void {
    const { statement } = parsed
    const statements = this.#statements
    const { session, host } = this.#state
    if (this.#lateError !== null && this.#at === statements.length - 1) {
      this.#failWith(this.#lateError)
      return this.#steps.next()
    }
    if (statement.kind === 'commit' || statement.kind === 'rollback')
      return this.#endTransaction(statement.kind === 'commit')
    this.#isChange = false
    if (this.#end < this.#at) this.#end = endOfTransaction(statements, this.#at)
    if (this.#end > this.#at + 1 || this.#kind === 'open') session.transactionMs ??= host.group.logTimeMs()
    if (statement.kind === 'begin') {
      if (this.#isBlock) this.#warn('25001', 'there is already a transaction in progress')
      this.#isBlock = true
      changeSettings(session, statement.modes ?? [])
      return this.#complete(commandOf(parsed))
    }
    if (statement.kind === 'session') this.#checkPlace(statement)
    if (statement.kind === 'select') this.#holdSyntax(parsed.source)
    const needsSnapshot = statement.kind === 'select' && session.needsOneSnapshot
    if (!needsSnapshot && !isChange(parsed)) return this.#run([parsed], 1)
    if (this.#state.hasSnapshot) throw secondSnapshotFailure()
    this.#state.hasSnapshot = needsSnapshot
    const isAlone = needsSnapshot ? this.#end === this.#at + 1 : runsAlone(statements, this.#at, this.#end)
    if (isAlone) return this.#run([parsed], 1)
    const inner = statements.slice(this.#at, this.#end)
    checkOneCommand(inner)
    const isKept = statements[this.#end]?.statement.kind !== 'rollback'
    this.#run([BEGIN, ...inner, isKept ? COMMIT : ROLLBACK], inner.length)
  }

  #checkPlace({ tag, action }: Extract<StatementSyntax, { readonly kind: 'session' }>): void {
    const isInside = this.#isBlock || this.#statements.length > 1
    if (isInside && OUTSIDE_BLOCKS.has(tag)) throw new SqlFailure('BLOCK_FORBIDDEN', [tag])
    const change = action.kind === 'set' ? action.changes[0] : undefined
    if (isInside || change?.isLocal !== true) return
    const what = change.name.startsWith('transaction_') ? 'TRANSACTION' : 'LOCAL'
    this.#warn('25P01', `SET ${what} can only be used in transaction blocks`)
  }

  #endTransaction(isCommit: boolean): void {
    const state = this.#state
    const isKept = isCommit && state.status === 'idle'
    if (!this.#isBlock && state.status === 'idle') this.#warn('25P01', 'there is no transaction in progress')
    this.#isBlock = false
    state.status = 'idle'
    state.endTransaction(isKept)
    this.#complete(isKept ? 'COMMIT' : 'ROLLBACK')
  }

  #warn(code: string, message: string): void {
    if (this.#state.session.wants('WARNING')) this.#output.notice(warning(code, message))
  }

  #complete(tag: string): void {
    const result = new ResultBuffer(this.#output, null, this.#at++, false)
    result.tag = tag
    this.#results = [result]
    this.#steps.next()
  }

  /** `count` is the number of the client's statements among `statements`. */
  #run(statements: readonly RequestStatement[], count: number): void {
    const { kind } = (statements[0] as RequestStatement).statement
    if (this.#state.session.timeZone !== this.#boundZone) checkNoZonedValues(statements)
    this.#running = count
    this.#isChange = statements.at(-1) !== ROLLBACK && statements.some(isChange)
    this.#control.output = kind === 'select' ? this.#output : null
    this.#revision = actorOf(this.#state.options.principal)?.revision
    this.#state.run(statements, this.#control, this.#openSink, this.#onAnswer)
  }

  readonly #openSink = (columns: readonly ResultColumn[]): RowSink => {
    if (this.#control.output === null) return new ResultBuffer(this.#output, columns, -1, false)
    const sink = new ResultBuffer(this.#output, columns, this.#at, true)
    // The query has started again, on a new snapshot or with a new plan, and must not repeat its rows.
    if (this.#results[0]?.hasBegun === true) this.#abandon(new SqlFailure('SNAPSHOT_TOO_OLD'))
    sink.isDropped = this.#error !== null || this.#isSkipping || this.#isEnded
    if (!sink.isDropped) this.#results = [sink]
    this.#revision = actorOf(this.#state.options.principal)?.revision
    return sink
  }

  readonly #onAnswer = ({ results, error, effect, failed, workMs }: SqlRunResult): void => {
    const count = this.#running
    const first = this.#at
    this.#running = 0
    this.#at += count
    this.#workMs += workMs
    if (this.#isEnded || this.#error !== null) return this.#steps.next()
    if (this.#isSkipping) {
      this.#isSkipping = false
      this.#control.reset()
    } else if (error !== null) {
      const text = this.#kind === 'query' || count === 1 ? this.#statements[first]?.source : undefined
      const report = reportOf(error, text ?? (failed > 0 ? this.#statements[first + failed - 1]?.source : ''))
      const isOpen = effect === 'unknown' || effect === 'applied'
      if (isOpen) this.#failWith(unresolvedReport(report, effect === 'applied'))
      else if (error.kind === 'sql' && report.code !== QUERY_CANCELED && failed > 1 && failed <= count) {
        // Clients find the failed statement by counting results, but a failed command has none. So the statements
        // before it run again, and are rolled back.
        this.#at = first
        this.#state.hasSnapshot = false
        this.#failAt(first + failed - 1, report)
      } else this.#failWith(report)
    } else {
      // A transaction also has results for the BEGIN and the end that were added to it.
      const skipped = results.length > count ? 1 : 0
      this.#results = []
      for (let at = count - 1; at >= 0; at--)
        this.#results.push(this.#bufferOf(results[at + skipped] as StatementResult, first + at))
      this.#notify(results[0] as StatementResult)
    }
    this.#steps.next()
  }

  #notify(result: StatementResult): void {
    const notice = result.kind === 'done' ? result.notice : undefined
    if (notice !== undefined && this.#state.session.wants(notice.severity)) this.#output.notice(notice)
  }

  #bufferOf(result: StatementResult, index: number): ResultBuffer {
    const sink =
      result.kind === 'rows' ? result.sink : result.kind === 'changed' ? result.returned?.sink : null
    const buffer = sink instanceof ResultBuffer ? sink : new ResultBuffer(this.#output, null, index, false)
    buffer.index = index
    buffer.tag = tagOf(this.#statements[index] as ConnectionStatement, result)
    return buffer
  }

  #fail(error: StatementError, text = ''): void {
    this.#failWith(reportOf(error, text))
  }

  #failWith(report: ErrorReport): void {
    this.#error ??= report
    this.#dropResults()
  }

  #dropResults(): void {
    for (const result of this.#results) result.isDropped = true
    this.#results = []
    this.#release()
  }

  #finish(): void {
    const state = this.#state
    this.#isEnded = true
    state.removeRun(this)
    this.#heldSyntax?.release()
    if (this.#error !== null && this.#isBlock) state.status = 'failed'
    if (this.#kind === 'query' || this.#error !== null) state.endTransaction(this.#error === null)
    this.#output.end(this.#error, this.#workMs)
  }
}
