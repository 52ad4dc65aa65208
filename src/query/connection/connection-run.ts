/**
 * ConnectionRun: executes the statements of one Query message, of one portal or cursor, or of deferred Execute
 * messages. The next step starts only when the client has taken the results of the last.
 */

import { actorOf } from '../../api/actor.ts'
import {
  effectOfError,
  type ResultColumn,
  type RowSink,
  type StatementError,
  type StatementResult,
} from '../../api/sql.ts'
import { OUTDATED_DESCRIPTION, type RunOutput, type StatementRun } from '../../api/sql-connection.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { SettingChange } from '../../sql/parser/session-syntax.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import type { ExecutableStatement } from '../call.ts'
import { drive, rethrow } from '../runtime/driver.ts'
import { syntaxBytesOf } from '../runtime/kept-values.ts'
import {
  ENDED_WAIT,
  NeedsTransaction,
  outcomeOfThrown,
  type StepOutcome,
  sinkOf,
} from '../runtime/outcome.ts'
import { reportOf, reportOfWrite, warning } from '../runtime/reports.ts'
import { RunControl } from '../runtime/run-control.ts'
import { StepLoop } from '../runtime/step-loop.ts'
import { BEGIN, COMMIT, ROLLBACK } from '../session-statements/transaction-control.ts'
import { isChange } from '../statements/changes.ts'
import type { StatementExecutor } from '../statements/executor.ts'
import {
  avoidsWriteSet,
  groupingOf,
  isPlainQuery,
  mayWrite,
  needsTransaction,
  type TransactionOutline,
} from '../statements/grouping.ts'
import { Lookahead } from '../statements/lookahead.ts'
import { checkUndoable, commandOf, endsTransaction, isRefusedIn, specOf, tagOf } from '../statements/table.ts'
import { violatesDeferred } from '../transaction/deferred-checks.ts'
import { mayEmptyOnCommit } from '../write/command-fit.ts'
import type { ActionCall, ActionResult } from './action-call.ts'
import { performAction } from './connection-actions.ts'
import type { ConnectionState, ConnectionStatement } from './connection-state.ts'
import { bytesOfInputs, holdResults } from './held-results.ts'
import { ResultBuffer } from './result-buffer.ts'
import { ResultQueue } from './result-queue.ts'
import { RoutineCommits } from './routine-commits.ts'

/**
 * query: a Query message, which ends an implicit transaction. sync: Execute messages that Sync follows. open: the
 * transaction may continue. pipeline: another statement continues it. cursor: the query of a cursor, whose DECLARE and
 * FETCH take care of the transaction.
 */
export type RunKind = 'query' | 'sync' | 'open' | 'pipeline' | 'cursor'

/** How long statements may follow each other before other work runs. */
const SLICE_MS = 5

export class ConnectionRun implements StatementRun {
  readonly #state: ConnectionState
  readonly #statements: ConnectionStatement[]
  #kind: RunKind
  readonly #output: RunOutput
  /** It continues the implicit transaction of earlier Execute messages. */
  readonly #joinsImplicit: boolean
  readonly #control = new RunControl(this)
  readonly #steps = new StepLoop(() => this.#advance())
  readonly #results: ResultQueue
  /** The first statement of the step that is running, or else of the next one. */
  #at = 0
  /** The number of statements in the step that is running; 0 between steps. */
  #running = 0
  /** The last step commits something. It has done so if it is no longer running. */
  #isChange = false
  /** The statements before this one failed as one command. They run one by one, to fail as in PostgreSQL. */
  #stepwiseUntil = 0
  #isEnded = false
  #error: ErrorReport | null = null
  /** Null until the second statement of a time slice. */
  #sliceEndMs: number | null = null
  /** The revision of the account that was allowed to read the waiting results. */
  #revision: number | undefined
  #releaseInputs: (() => void) | null = null
  #ahead: Lookahead | null = null
  /** The route of the next statement has asked for the transaction. */
  #opensTransaction = false
  #commits: RoutineCommits | null = null
  #workMs = 0
  /** That of the step that is running. */
  #executor: StatementExecutor | null = null

  constructor(state: ConnectionState, statements: ConnectionStatement[], kind: RunKind, output: RunOutput) {
    this.#state = state
    this.#statements = statements
    this.#control.statements = statements
    this.#kind = kind
    this.#output = output
    this.#joinsImplicit = state.block.needsCommit
    this.#results = new ResultQueue(state, () => this.resume())
  }

  get hasUnresolvedWrite(): boolean {
    if (this.#commits?.isCommitting) return true
    // A write that waits for a lock has not been applied.
    return this.#isChange && !this.#isEnded && this.#control.onCancel === null
  }

  get isWriting(): boolean {
    return this.#control.isWriting
  }

  get mayCommitChanges(): boolean {
    if (this.#isChange || this.#joinsImplicit) return true
    if (this.#state.block.status === 'idle')
      return (
        mayWrite(this.#statements, this.#state.host.hosts.tables.definitions) ||
        this.#lookahead().mayUse(this.#statements, 'notifications', 'volatileRoutines')
      )
    return this.#at < this.#statements.length - 1
  }

  #staysOpen(): boolean {
    return this.#kind === 'open' || this.#kind === 'pipeline'
  }

  start(): this {
    const state = this.#state
    state.isolateOthers(this)
    state.runs.push(this)
    if (this.#kind !== 'cursor') {
      state.output = this.#output
      state.session.statementMs = null
    }
    this.#steps.next()
    return this
  }

  resume(): void {
    if (this.#isEnded) return
    this.#state.isolateOthers(this)
    const isReading = !this.#results.isEmpty && !this.#isChange
    if (isReading && actorOf(this.#state.options.principal)?.revision !== this.#revision)
      this.#abandon(new SqlFailure('PRIVILEGES_CHANGED'))
    this.#control.resume()
    this.#steps.next()
  }

  keepSettings(): void {
    this.#executor?.keepSettings()
  }

  /** A portal that waits for its next Execute is not in progress. A cursor is canceled through its FETCH. */
  cancel(failure = new SqlFailure('CANCELED')): void {
    if (this.#output.isSuspended !== true && this.#kind !== 'cursor') this.#stop(failure)
  }

  #stop(failure: SqlFailure): void {
    if (this.#isChange) return this.#control.cancel(failure)
    this.#abandon(failure)
    this.#steps.next()
  }

  drop(): void {
    this.#isEnded = true
    this.#state.removeRun(this)
    this.#results.close()
    this.#releaseInputs?.()
    this.#control.isDropped = true
    if (this.#running > 0) this.#control.cancel(new SqlFailure('CANCELED'))
    this.#control.onDrop?.()
  }

  /** Fails a read at once, whatever it is waiting for. */
  #abandon(failure: SqlFailure): void {
    this.#control.cancel(failure)
    this.#fail(this.#state.reportOf(failure))
  }

  #advance(): void {
    if (this.#isEnded) return
    const parsed = this.#statements[this.#at]
    const isDone = parsed === undefined && this.#running === 0 && this.#error === null
    if (isDone && this.#kind === 'query' && this.#state.block.needsCommit) return this.#commitImplicit()
    try {
      this.#results.flush()
      if (this.#running === 0 && !this.#results.isEmpty)
        this.#results.hold(() => this.#loseResults(new SqlFailure('SNAPSHOT_TOO_OLD')))
    } catch (error) {
      this.#loseResults(error)
    }
    if (this.#isEnded) return
    if (this.#error !== null) return this.#reportError()
    if (this.#running > 0 || !this.#results.isEmpty) return
    if (parsed === undefined) return this.#finish()
    if (this.#output.isFull || (this.#at > 0 && this.#yields())) return
    try {
      this.#step(parsed)
    } catch (error) {
      this.#running = 0
      this.#control.endStatement()
      this.#fail(this.#state.reportOf(error, parsed.source))
    }
    // A step that is still running continues the loop when it ends.
    if (this.#running === 0) this.#steps.next()
  }

  #reportError(): void {
    const { session, block } = this.#state
    // A statement that may have changes or locks to undo must stop before its transaction is rolled back.
    const mayUndo =
      session.transaction !== null || session.holder !== null || this.#control.statement.hasCalledRoutine
    if (this.#running > 0 && (mayUndo || this.#commits !== null)) return
    // The error may wait for long, and the memory of an evicted run is no longer counted.
    if (this.#running === 0) this.#statements.length = 0
    if (!this.#output.isFull) this.#finish()
    // A client that does not read must not keep the locks of a failed transaction.
    else if (this.#kind !== 'cursor' && this.#output.isSuspended !== true) block.fail()
  }

  /** Q11: a query can sleep or wait for its client. Throws SqlFailure. */
  #holdInputs({ source, text }: ConnectionStatement): void {
    const { host, services, session } = this.#state
    // The frontend counts the text of a portal.
    const length = this.#kind === 'query' || this.#kind === 'cursor' ? source.length || text.length : 0
    const bytes = bytesOfInputs(session, length, this.#output.maySuspend === true)
    if (bytes === 0) return
    this.#releaseInputs ??= holdResults(this.#state, bytes, () => {
      this.#releaseInputs?.()
      // The caller may be this run's own query, which must not end in the middle of a step.
      host.clock.defer(() =>
        this.#stop(new SqlFailure('QUERIES_TOO_LARGE', [`${services.reads.memory.maxBytes}`])),
      )
    })
  }

  #loseResults(thrown: unknown): void {
    const report = this.#state.reportOf(thrown)
    this.#control.cancel(new SqlFailure('CANCELED'))
    this.#fail(this.#isChange ? reportOfWrite(report, this.#running === 0 ? 'applied' : 'unknown') : report)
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

  #step(parsed: ConnectionStatement): void {
    const { statement } = parsed
    const state = this.#state
    const { session, block } = state
    const spec = specOf(statement)
    if (spec.mayPause) this.#holdInputs(parsed)
    if (this.#kind === 'query') this.#control.statement.heldBytes = syntaxBytesOf(parsed.source.length)
    this.#control.statement.clientText = parsed.source || parsed.text
    if (this.#opensTransaction) this.#openTransaction()
    if (this.#kind === 'cursor') return this.#run([parsed], 1)
    state.checkUsable(parsed)
    if (endsTransaction(statement)) return this.#endTransaction(statement.kind === 'commit', null)
    if (statement.kind === 'commit and chain' || statement.kind === 'rollback and chain') {
      if (block.status === 'idle') throw new SqlFailure('BLOCK_REQUIRED', [statement.kind.toUpperCase()])
      return this.#endTransaction(statement.kind === 'commit and chain', block.modes())
    }
    this.#isChange = false
    const isInBlock = block.status !== 'idle' || this.#statements.length > 1 || session.transaction !== null
    if (isInBlock || this.#staysOpen() || statement.kind === 'begin') this.#fixTime()
    if (statement.kind === 'begin') {
      if (block.status !== 'idle')
        state.notice(warning('25001', 'there is already a transaction in progress'))
      block.begin(statement.modes ?? [])
      return this.#addTag(commandOf(parsed))
    }
    if (isInBlock && isRefusedIn('connection block', parsed))
      throw new SqlFailure('BLOCK_FORBIDDEN', [commandOf(parsed)])
    if (!isInBlock && statement.kind === 'set parameter') state.warnIfLocal(statement.changes[0])
    if (spec.transaction !== 'ignored' && !this.#group(parsed, isInBlock)) return
    if (spec.changes === 'nested' && !isInBlock) this.#commits = new RoutineCommits(state)
    if (spec.isConnectionAction) this.#perform(parsed, isInBlock)
    else this.#run([parsed], 1)
  }

  /** All steps of a transaction share one NOW(). */
  #fixTime(): void {
    const { session, host } = this.#state
    session.statementMs ??= host.hosts.transactionTimeMs(session.principal)
    session.transactionMs ??= session.statementMs
  }

  /** Opens the transaction if the statement needs it. Returns false if it has also started the statement. */
  #group(parsed: ConnectionStatement, isInBlock: boolean): boolean {
    const { session, block } = this.#state
    const { statement } = parsed
    const { hasQueried } = session
    if (specOf(statement).fixesModes) session.hasQueried = true
    if (this.#copiesInBatches(parsed)) {
      this.#isChange = true
      return true
    }
    const isNeeded = session.transaction === null && needsTransaction(parsed)
    if (session.transaction === null && (isInBlock || isNeeded || this.#staysOpen())) {
      const outline = this.#outline()
      let grouping = groupingOf(outline, session.needsOneSnapshot, hasQueried, () => this.#lookahead())
      // A statement that runs alone may commit in batches.
      if (isNeeded || (session.allowsBatches && block.status === 'open')) grouping = 'transaction'
      if (grouping === 'alone') return true
      if (grouping === 'command') {
        const rest = this.#statements.slice(this.#at, this.#at + outline.rest.length)
        this.#run([BEGIN, ...rest, outline.end === 'commit' ? COMMIT : ROLLBACK], rest.length)
        return false
      }
      this.#openTransaction()
    }
    if (session.transaction !== null) checkUndoable(parsed)
    return true
  }

  /** P23: only a COPY that is the rest of an implicit transaction can commit its own batches. */
  #copiesInBatches({ statement }: ConnectionStatement): boolean {
    const { session, block } = this.#state
    if (!session.allowsBatches || statement.kind !== 'copy from') return false
    if (statement.table && mayEmptyOnCommit(lookUpRelation(this.#state, statement.table))) return false
    const isLast = !this.#staysOpen() && this.#at === this.#statements.length - 1
    return isLast && block.status === 'idle' && session.transaction === null
  }

  #lookahead(): Lookahead {
    this.#ahead ??= new Lookahead(this.#state.executor(this.#control))
    return this.#ahead
  }

  /** Throws SqlFailure. */
  #openTransaction(): void {
    this.#opensTransaction = false
    this.#state.block.openTransaction()
    this.#fixTime()
  }

  #outline(): TransactionOutline {
    const statements = this.#statements
    let end = this.#at
    while (end < statements.length && !endsTransaction((statements[end] as ConnectionStatement).statement))
      end++
    const rest = statements.slice(this.#at, end)
    if (this.#at < this.#stepwiseUntil) return { rest, end: null }
    const ending = statements[end]?.statement.kind
    if (ending !== undefined) return { rest, end: ending === 'commit' ? 'commit' : 'rollback' }
    return { rest, end: !this.#staysOpen() && this.#state.block.status === 'idle' ? 'commit' : null }
  }

  /** `chained` has the modes of the transaction that is to follow. */
  #endTransaction(isCommit: boolean, chained: readonly SettingChange[] | null): void {
    const { block, session } = this.#state
    const isKept = isCommit && block.status !== 'failed'
    if (block.status === 'idle') this.#state.notice(warning('25P01', 'there is no transaction in progress'))
    const complete = (): void => {
      if (chained !== null) block.begin(chained)
      this.#addTag(isKept ? 'COMMIT' : 'ROLLBACK')
    }
    if (isKept && session.transaction !== null) return this.#commit(complete)
    block.end(isKept)
    complete()
  }

  /** As in PostgreSQL, the last statement of a Query completes only when its transaction has committed. */
  #commitImplicit(): void {
    const last = this.#results.last
    const tag = last?.tag ?? null
    if (last !== undefined) last.tag = null
    this.#commit(() => {
      if (last !== undefined) last.tag = tag
    })
  }

  #commit(then: () => void): void {
    this.#running = 1
    this.#isChange = true
    this.#control.output = null
    const state = this.#state
    const end = (error: ErrorReport | null): void => {
      if (state.isClosed) return
      this.#running = 0
      if (error === null) then()
      else this.#fail(error)
      this.#steps.next()
    }
    drive(state.host.scheduler, state.commit(this.#control), end, rethrow)
  }

  #perform(parsed: ConnectionStatement, isInBlock: boolean): void {
    const { statement } = parsed
    const state = this.#state
    const control = this.#control
    const call: ActionCall = {
      state,
      parsed,
      tag: commandOf(parsed),
      control,
      isInBlock,
      rows: this.#openSink,
      startCursor: (query, output) => new ConnectionRun(state, [query], 'cursor', output).start(),
    }
    const end = (then: () => void): void => {
      this.#running = 0
      control.endStatement()
      if (!this.#isEnded && this.#error === null) then()
      this.#steps.next()
    }
    const succeed = (result: ActionResult): void => {
      if (typeof result === 'string') this.#addTag(result)
      else this.#statements[this.#at] = result
    }
    const fail = (thrown: unknown): void => {
      if (thrown instanceof NeedsTransaction) this.#opensTransaction = true
      else if (control.failure !== null && !this.#isChange) this.#fail(state.reportOf(control.failure))
      // The positions of a StatementFailure refer to a statement that the action has made up.
      else this.#fail(state.reportOf(thrown, thrown instanceof SqlFailure ? parsed.source : ''))
    }
    this.#running = 1
    control.output = statement.kind === 'fetch' && !statement.isMove ? this.#output : null
    control.beginStatement(state.host.clock, state.session.statementTimeoutMs)
    drive(
      state.host.scheduler,
      performAction(call),
      (result) => end(() => succeed(result)),
      (thrown) => end(() => fail(thrown)),
    )
  }

  #addTag(tag: string): void {
    const result = this.#results.last ?? new ResultBuffer(this.#output, null, this.#at, false)
    result.tag = tag
    this.#results.replace([result])
    this.#at++
  }

  /** `count` is the number of the client's statements among `statements`. */
  #run(statements: readonly ExecutableStatement[], count: number): void {
    const { session, options, block, host } = this.#state
    this.#running = count
    this.#control.nextIndex = this.#at + count
    this.#isChange =
      session.transaction === null && statements.at(-1) !== ROLLBACK && statements.some(isChange)
    // P17: the snapshot of a transaction ends with it.
    const outlivesSnapshot =
      this.#output.isHoldable === true && session.transaction !== null && session.needsOneSnapshot
    const isStreamed = isPlainQuery(statements[0] as ExecutableStatement) && !outlivesSnapshot
    this.#control.output = isStreamed ? this.#output : null
    this.#revision = actorOf(options.principal)?.revision
    const executor = this.#state.executor(this.#control, this.#openSink)
    this.#executor = executor
    executor.endTransaction = this.#commits?.end.bind(this.#commits) ?? null
    executor.isInBlock = block.status === 'open' && !statements.some(avoidsWriteSet)
    drive(
      host.scheduler,
      executor.execute(statements),
      (results) => this.#onOutcome({ kind: 'results', results }, executor.workMs),
      (thrown) => this.#onOutcome(outcomeOfThrown(host, thrown), executor.workMs),
    )
  }

  readonly #openSink = (columns: readonly ResultColumn[]): RowSink => {
    if (this.#control.output === null) return this.#results.open(this.#output, columns, this.#executor)
    const sink = new ResultBuffer(this.#output, columns, this.#at, true)
    // The query has started again, on a new snapshot or with a new plan, and must not repeat its rows.
    const earlier = this.#results.last
    if (earlier !== undefined && (earlier.hasBegun || this.#kind === 'cursor'))
      this.#abandon(new SqlFailure('SNAPSHOT_TOO_OLD'))
    sink.isDropped = this.#error !== null || this.#isEnded
    if (!sink.isDropped) this.#results.replace([sink])
    this.#revision = actorOf(this.#state.options.principal)?.revision
    this.#output.started?.(columns)
    // The statements after a DECLARE need no new run.
    this.keepSettings()
    return sink
  }

  #onOutcome(outcome: StepOutcome, workMs: number): void {
    const count = this.#running
    const first = this.#at
    this.#running = 0
    this.#executor = null
    this.#at += count
    this.#workMs += workMs
    this.#error = this.#commits?.fatal ?? this.#error
    if (this.#isEnded || this.#error !== null) return this.#steps.next()
    if (outcome.kind === 'error' && outcome.needsTransaction) {
      this.#at = first
      this.#opensTransaction = true
    } else if (outcome.kind === 'error' && isOutdatedDescription(outcome.error)) {
      // A CALL may commit only if it has opened the transaction itself, so its repetition must do that again.
      if (this.#commits !== null) this.#state.block.closeTransaction(false)
      return this.#finish(OUTDATED_DESCRIPTION)
    } else if (outcome.kind === 'error' && this.#commitsEarly(outcome.error)) {
      this.#at = first
      this.#kind = 'sync'
      this.#state.block.closeTransaction(false)
    } else if (outcome.kind === 'error') {
      const { error, statement = 0 } = outcome
      const effect = this.#isChange ? effectOfError(error) : 'none'
      const report = reportOf(error, this.#statements[first + Math.max(statement, 0)]?.source)
      if (error.kind === 'sql' && effect === 'none' && this.#isRepeatedStepwise(count, report)) {
        this.#at = first
        this.#stepwiseUntil = first + count
      } else this.#fail(reportOfWrite(report, effect))
    } else {
      const { results } = outcome
      // A transaction also has results for the BEGIN and the end that were added to it.
      const skipped = results.length > count ? 1 : 0
      const own = results.slice(skipped, skipped + count)
      this.#results.replace(own.map((result, at) => this.#bufferOf(result, first + at)))
      // The arguments of an EXECUTE were counted only while it ran.
      const done = this.#statements[first] as ConnectionStatement
      if (done.source === '') this.#statements[first] = { ...done, values: [] }
      const [result] = results
      if (result?.kind === 'rows') this.#output.started?.(result.columns)
      if (result?.kind === 'done' && result.notice !== undefined) this.#state.notice(result.notice)
    }
    this.#steps.next()
  }

  /**
   * M11: the client may send Sync only after the answer, so a validation that is all of its implicit transaction so far
   * commits by itself. PostgreSQL does the same for CREATE INDEX CONCURRENTLY.
   */
  #commitsEarly(error: StatementError): boolean {
    if (error.kind !== 'sql' || error.failure.code !== 'SHARDED_VALIDATION' || error.report) return false
    const isAlone = this.#statements.length === 1 && !this.#joinsImplicit
    return isAlone && this.#kind === 'open' && this.#state.block.needsCommit
  }

  /**
   * A command reports neither the results before its error, nor whether that was due only at the COMMIT. It leaves no
   * trace if it fails, so its statements can run again.
   */
  #isRepeatedStepwise(count: number, report: ErrorReport): boolean {
    const { session, block } = this.#state
    if (session.transaction !== null) return false
    if (count > 1) return !ENDED_WAIT.test(report.code)
    return block.status === 'open' && violatesDeferred(this.#state, report)
  }

  #bufferOf(result: StatementResult, index: number): ResultBuffer {
    const sink = sinkOf(result)
    const buffer = sink instanceof ResultBuffer ? sink : new ResultBuffer(this.#output, null, index, false)
    buffer.index = index
    buffer.tag = tagOf(this.#statements[index] as ConnectionStatement, result)
    return buffer
  }

  #fail(report: ErrorReport): void {
    this.#error ??= report
    this.#results.drop()
  }

  #finish(report = this.#error): void {
    const state = this.#state
    this.#isEnded = true
    state.removeRun(this)
    this.#results.close()
    this.#releaseInputs?.()
    if (this.#error !== null && this.#kind !== 'cursor') state.block.fail()
    else if (this.#kind === 'query' && state.block.status === 'idle') state.block.end(true)
    state.block.afterReleases(() => {
      // An idle connection must not keep its last message in memory.
      if (state.output === this.#output) state.output = null
      if (!state.isClosed) this.#output.end(report, this.#workMs + this.#control.waits.lockMs)
    })
  }
}

function isOutdatedDescription(error: StatementError): boolean {
  return error.kind === 'sql' && error.failure.code === 'OUTDATED_DESCRIPTION'
}
