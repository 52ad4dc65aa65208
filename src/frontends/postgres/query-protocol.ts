/**
 * The simple and extended query protocols (P24), from the first ReadyForQuery on. One message is handled at a time, and
 * the connection passes the next one only when `wantsInput` is true. Statements run as they arrive, except
 * for the first writes of a transaction, which wait to see whether they are all of it (results.ts). The replies to
 * a Parse wait until its description is confirmed (provisional-parses.ts).
 */
import {
  type OpenPortal,
  OUTDATED_DESCRIPTION,
  type PreparedStatement,
  type SqlConnection,
  type StatementRun,
} from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { EDITOR_STATE } from '../../protocol/sql-editor.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type ErrorReport, reportOfFailure } from '../../sql/printer/error-report.ts'
import type { Value } from '../../sql/types/value.ts'
import { BindReader } from './bind.ts'
import { CopyProtocol } from './copy-protocol.ts'
import { describePortal, describeStatement } from './describe.ts'
import { ClientMessage, type MessageReader, protocolViolation } from './message-reader.ts'
import { type MessageWriter, ServerMessage } from './message-writer.ts'
import { isInterruption, type ProvisionalParse, ProvisionalParses } from './provisional-parses.ts'
import {
  DeferredBatch,
  Portal,
  QueryResults,
  type ResultHost,
  type ResultWriter,
  withRowCount,
} from './results.ts'
import type { RowEncoder } from './row-format.ts'

/** The targets of Describe and Close. */
const STATEMENT = 0x53
const PORTAL = 0x50
const STATUS_BYTES = { idle: 0x49, open: 0x54, failed: 0x45 } as const
/** Estimates of memory: a portal, and each character of a statement that only it may keep alive. */
const PORTAL_BYTES = 256
const SYNTAX_BYTES = 16
/** The parameters of a larger Bind are decoded in time slices, since arrays and JSON can take seconds. */
const INLINE_BIND_BYTES = 16 * 1024

/** The connection, as the protocol sees it. */
export interface ProtocolHost extends Pick<ResultHost, 'out' | 'isFull' | 'worked'> {
  /** Sends the output if enough has accumulated. */
  wrote(): void
  /** Sends the output after the current time slice, if `isFlushDue` is set. */
  scheduleFlush(): void
  /** Whether the node's budget for input has room for this many more bytes. */
  hasRoom(bytes: number): boolean
  /** Calls `start` when the gate lets the statement pass. `isWrite` is null if only the text can tell. */
  admit(text: string, isWrite: boolean | null, bytes: number, start: () => void): void
  /** Calls `step` in time slices until it returns false or the connection ends. */
  runInSteps(step: () => boolean): void
  /** Ends the connection with this error unless a message is handled within `ms`. */
  limitIdleTime(ms: number, error: 'IDLE_SESSION' | 'IDLE_IN_TRANSACTION'): void
  /** The running statement waits for messages of the client. */
  awaitInput(): void
  /** The work that made the protocol busy has ended. */
  idle(): void
  /** Writes an error. A fatal one ends the connection. */
  report(error: ErrorReport): void
}

export class QueryProtocol implements ResultHost {
  readonly out: MessageWriter
  readonly copy: CopyProtocol
  readonly isEditor: boolean
  isBusy = false
  /** The client may be waiting for the output so far. */
  isFlushDue = false
  readonly #host: ProtocolHost
  readonly #sql: SqlConnection
  readonly #input: MessageReader
  readonly #provisional: ProvisionalParses
  #portalBytes = 0
  /** The memory of the portal that is being bound. */
  #bindBytes = 0
  /** No message has arrived since the last ReadyForQuery. */
  #isReady = false
  #lastBound: PreparedStatement | null = null
  #batch: DeferredBatch | null = null
  /** What is answering the current message. */
  #results: ResultWriter | null = null
  /** The current message is answered with ReadyForQuery, whatever happens. */
  #endsWithReady = false
  /** An error was sent, so messages are discarded up to the next Sync. */
  #hasFailed = false

  constructor(host: ProtocolHost, sql: SqlConnection, input: MessageReader, isEditor = false) {
    this.isEditor = isEditor
    this.#host = host
    this.#sql = sql
    this.#input = input
    this.#provisional = new ProvisionalParses(input, sql)
    this.out = host.out
    this.copy = new CopyProtocol(host, () => {
      this.isFlushDue = true
      host.awaitInput()
    })
  }

  /** Whether the next message may be handled. */
  get wantsInput(): boolean {
    return !this.isBusy || this.copy.wantsInput
  }

  get isReady(): boolean {
    return this.#isReady
  }

  get isFull(): boolean {
    return this.#host.isFull
  }

  /** The memory of the portals, the deferred batch and the provisional messages. */
  get heldBytes(): number {
    const batchBytes = this.#batch === null ? 0 : this.#batch.bytes + this.#batch.replies.length
    return this.#portalBytes + this.#bindBytes + batchBytes + this.#provisional.bytes
  }

  get pendingStatements(): number {
    return this.#batch?.size ?? (this.isBusy ? 1 : 0)
  }

  /** Handles the current message. Throws only errors that are bugs. */
  handle(): void {
    const input = this.#input
    const { type } = input
    if (this.copy.isReceiving) return this.copy.handle(input)
    this.#isReady = false
    if (this.#hasFailed && type !== ClientMessage.sync) return
    const batch = this.#batch
    if (batch !== null && type !== ClientMessage.sync && type !== ClientMessage.flush)
      if (batch.isComplete || type === ClientMessage.query) return this.#runBatchBefore(batch, input)
    if (this.#provisional.needsBarrier) return this.#confirm('before the message')
    this.#endsWithReady =
      type === ClientMessage.sync || type === ClientMessage.query || type === ClientMessage.functionCall
    try {
      this.#dispatch(input)
    } catch (error) {
      this.#refuse(error)
    }
  }

  /** Continues a run that was paused because the client was not reading. */
  resume(): void {
    this.#results?.run?.resume()
  }

  /** Writes the notifications, the settings that have changed, and ReadyForQuery. */
  ready(): void {
    const { status, idleTimeoutMs } = this.#sql
    this.#isReady = true
    this.notify()
    this.reportSettings()
    if (this.isEditor)
      this.out.message(ServerMessage.parameterStatus, EDITOR_STATE, this.#sql.hasOwnState() ? 'on' : 'off')
    const at = this.out.begin(ServerMessage.ready)
    this.out.byte(STATUS_BYTES[status])
    this.out.end(at)
    this.isFlushDue = true
    if (idleTimeoutMs > 0)
      this.#host.limitIdleTime(idleTimeoutMs, status === 'idle' ? 'IDLE_SESSION' : 'IDLE_IN_TRANSACTION')
  }

  /** P19: writes the waiting notifications, if the client is between transactions and reads them. */
  notify(): void {
    const { out } = this
    while (this.#isReady && !this.isFull) {
      const notification = this.#sql.takeNotification()
      if (notification === null) return
      const at = out.begin(ServerMessage.notification)
      out.int32(notification.processId)
      out.string(notification.channel)
      out.string(notification.payload)
      out.end(at)
      this.isFlushDue = true
      this.#host.wrote()
    }
  }

  reportSettings(): void {
    for (const [name, value] of this.#sql.takeChangedSettings())
      this.out.message(ServerMessage.parameterStatus, name, value)
  }

  writeRow(format: RowEncoder | null, row: readonly Value[]): number {
    this.#release()
    const bytes = must(format, 'row format').writeRow(this.out, row, this.#sql.textSettings)
    this.#host.wrote()
    return bytes
  }

  writeTag(tag: string): void {
    this.#release()
    this.out.message(ServerMessage.commandComplete, this.copy.complete(tag))
    this.#host.wrote()
  }

  writeNotice(report: ErrorReport): void {
    this.#release()
    this.out.report(report)
    this.isFlushDue = true
    this.#host.scheduleFlush()
  }

  worked(text: string, workMs: number): void {
    this.#host.worked(text, workMs)
  }

  released(bytes: number): void {
    this.#portalBytes -= bytes
  }

  answered(given: ErrorReport | null): void {
    const batch = this.#batch
    const { held } = this.#provisional
    let error = given
    this.copy.reset()
    if (error === OUTDATED_DESCRIPTION) return this.#confirm('and repeat')
    if (batch !== null && this.#results === batch) error = this.#endBatch(batch, error)
    else if (held?.portal) {
      if (error !== null && isInterruption(error)) this.#rewind(held)
      else this.#release()
    } else if (held !== null && error?.severity === 'ERROR') return this.#confirm('and repeat')
    else if (batch !== null && error?.severity === 'ERROR') {
      batch.lateError = error
      return this.#runBatch(batch, false)
    }
    this.#results = null
    if (error !== null) this.#fail(error)
    if (error?.severity === 'FATAL') return
    if (this.#endsWithReady && !this.#sync()) return
    this.isBusy = false
    this.#host.idle()
  }

  /** Returns the error for the client. */
  #endBatch(batch: DeferredBatch, error: ErrorReport | null): ErrorReport | null {
    const { first, held } = this.#provisional
    const isUnconfirmed = error !== null && isInterruption(error) && first?.portal === batch.nextPortal
    this.#batch = null
    batch.close(isUnconfirmed ? (first?.batchReplyAt ?? undefined) : undefined)
    if (error !== null) {
      for (const [name, before] of batch.skippedChanges) this.#sql.restore(name, before)
      const skipped = isUnconfirmed ? first : held
      if (skipped !== null) this.#rewind(skipped)
    }
    this.#provisional.forgetDeferred()
    return error ?? batch.lateError
  }

  /** P28: a statement has an answer only after it has confirmed its description. */
  #release(): void {
    if (this.#provisional.held?.portal) this.#provisional.release(this.out)
  }

  /** P28: takes a read barrier. If the provisional messages may have gone wrong, they are then handled again. */
  #confirm(how: 'before the message' | 'and repeat'): void {
    const provisional = this.#provisional
    if (how === 'before the message') this.#input.unread()
    this.isBusy = true
    this.#results = null
    this.#endsWithReady = false
    provisional.confirm((error) => {
      if (how === 'and repeat' || error !== null || provisional.isOutdated)
        this.#rewind(must(provisional.first, 'provisional Parse'))
      provisional.forgetDeferred()
      provisional.release(this.#batch?.replies ?? this.out)
      this.answered(error)
    })
  }

  #rewind(parse: ProvisionalParse): void {
    const { portal, batchReplyAt } = parse
    if (batchReplyAt !== null && this.#batch?.rewind(portal, batchReplyAt) === false) this.#batch = null
    this.#provisional.rewind(parse)
    this.#bindBytes = 0
    this.#endsWithReady = false
  }

  #refuse(error: unknown): void {
    if (!(error instanceof SqlFailure)) throw error
    this.answered(reportOfFailure(error))
  }

  #dispatch(input: MessageReader): void {
    // PostgreSQL ignores the messages of a COPY that is not in progress.
    switch (input.type) {
      case ClientMessage.bind:
        return this.#bind(input)
      case ClientMessage.describe:
        return this.#describe(input)
      case ClientMessage.execute:
        return this.#execute(input)
      case ClientMessage.sync:
        input.finish()
        if (this.#batch === null) this.#sync()
        else this.#runBatch(this.#batch, true)
        return
      case ClientMessage.parse:
        return this.#parse(input)
      case ClientMessage.query:
        return this.#query(input)
      case ClientMessage.close:
        return this.#close(input)
      case ClientMessage.flush:
        return this.#flush(input)
      case ClientMessage.functionCall:
        throw new SqlFailure('NOT_SUPPORTED', ['the FunctionCall message', ''])
    }
  }

  #query(input: MessageReader): void {
    const text = input.string()
    input.finish()
    const results = new QueryResults(this, text)
    this.#start(results, text, null, input.size, () => this.#sql.query(text, results))
  }

  #parse(input: MessageReader): void {
    const name = input.name()
    const text = input.string()
    const oids: number[] = []
    for (let count = input.uint16(); count > 0; count--) oids.push(input.int32() >>> 0)
    input.finish()
    this.#reserve(0)
    this.isBusy = true
    this.#recordUndo(name)
    this.#provisional.prepare(name, text, oids, (error) => {
      if (error === null) this.#replies.message(ServerMessage.parseComplete)
      this.answered(error)
    })
  }

  /** Call this before a message changes a prepared statement: a deferred write before it may still fail. */
  #recordUndo(name: string): void {
    const batch = this.#batch
    if (batch === null) return
    const before = this.#sql.statement(name)
    batch.addChange([name, before], before === null ? 0 : this.#syntaxBytes(before))
    batch.isComplete = batch.bytes > limits.requestBytes
  }

  /** The statement that was bound last is already counted with its portal. */
  #syntaxBytes(statement: PreparedStatement): number {
    return statement === this.#lastBound
      ? 0
      : SYNTAX_BYTES * Math.min(statement.text.length, limits.sqlDefinitionBytes)
  }

  #bind(input: MessageReader): void {
    const portalName = input.name()
    const name = input.name()
    const statement = this.#statement(name)
    this.#sql.portals.makeRoom(portalName)
    const bytes = PORTAL_BYTES + input.size + this.#syntaxBytes(statement)
    this.#reserve(bytes)
    this.#bindBytes = bytes
    this.#lastBound = statement
    this.isBusy = true
    const isLarge = input.size > INLINE_BIND_BYTES
    const reader = new BindReader(
      isLarge ? input.copyOfRest() : input,
      statement,
      name,
      this.#sql.textSettings,
    )
    if (isLarge) return this.#host.runInSteps(() => this.#bindStep(reader, portalName))
    while (this.#readParameter(reader));
    this.#openPortal(reader, portalName)
  }

  /** Returns false when the message has been handled. */
  #bindStep(reader: BindReader, portalName: string): boolean {
    try {
      if (this.#readParameter(reader)) return true
      this.#openPortal(reader, portalName)
    } catch (error) {
      this.#refuse(error)
    }
    return false
  }

  #readParameter(reader: BindReader): boolean {
    const before = reader.valueBytes
    if (!reader.step()) return false
    this.#bindBytes += reader.valueBytes - before
    this.#reserve(0)
    return true
  }

  #openPortal(reader: BindReader, name: string): void {
    const portal = new Portal(this, reader.finish(), this.#bindBytes)
    this.#portalBytes += portal.bytes
    this.#bindBytes = 0
    this.#sql.portals.add(name, portal)
    this.#provisional.bound(name)
    this.#sql.validate(portal.binding.statement, this.#bound)
  }

  readonly #bound = (error: ErrorReport | null): void => {
    if (error === null) this.#replies.message(ServerMessage.bindComplete)
    this.answered(error)
  }

  #describe(input: MessageReader): void {
    const target = input.byte()
    const name = input.name()
    input.finish()
    this.#reserve(0)
    if (target === PORTAL && this.#provisional.isOlderPortal(name)) return this.#confirm('before the message')
    if (target === PORTAL) return describePortal(this.#replies, this.#portal(name), this.#sql.status)
    if (target !== STATEMENT) throw protocolViolation(`invalid DESCRIBE message subtype ${target}`)
    const statement = this.#statement(name)
    this.isBusy = true
    this.#sql.validate(statement, (error) => {
      if (error === null) describeStatement(this.#replies, statement)
      this.answered(error)
    })
  }

  #execute(input: MessageReader): void {
    const name = input.name()
    const limit = Math.max(input.int32(), 0)
    input.finish()
    if (this.#provisional.isOlderPortal(name)) return this.#confirm('before the message')
    const portal = this.#portal(name)
    if (!(portal instanceof Portal))
      throw new SqlFailure('NOT_SUPPORTED', ['an Execute message for a cursor', 'use FETCH'])
    const { binding } = portal
    const { statement } = binding
    const { held } = this.#provisional
    if (held !== null && held.statement !== statement) return this.#confirm('before the message')
    const batch = this.#batch
    const isNew = portal.state === 'bound' && !statement.isEmpty
    // Only a portal that runs by itself can be suspended.
    const mayWait = isNew && (limit === 0 || binding.format === null)
    const deferral = mayWait ? this.#sql.deferral(statement, batch !== null) : 'run'
    if (deferral !== 'run') return this.#defer(portal, deferral === 'last')
    if (batch !== null) return this.#runBatchBefore(batch, input)
    if (!isNew) return this.#executeAgain(portal, name, limit)
    const isLast = input.nextType === ClientMessage.sync
    portal.fetch(limit)
    this.#provisional.executes(portal)
    this.#start(portal, statement.text, statement.isWrite, portal.bytes, () =>
      this.#sql.execute([binding], isLast, portal),
    )
  }

  /** Answers an Execute that starts no new run. */
  #executeAgain(portal: Portal, name: string, limit: number): void {
    if (portal.binding.statement.isEmpty) return this.out.message(ServerMessage.emptyQuery)
    if (this.#sql.status === 'failed') throw new SqlFailure('TRANSACTION_FAILED')
    if (portal.state === 'done' && portal.binding.format !== null)
      return this.out.message(ServerMessage.commandComplete, withRowCount(portal.tag, 0))
    if (portal.state !== 'suspended') throw new SqlFailure('PORTAL_FINISHED', [name])
    portal.fetch(limit)
    this.isBusy = true
    this.#results = portal
    this.resume()
  }

  #defer(portal: Portal, isLast: boolean): void {
    this.#batch ??= new DeferredBatch(this)
    const batch = this.#batch
    this.#provisional.executes(portal)
    this.#provisional.defer(batch.replies)
    batch.add(portal)
    batch.isComplete = isLast || batch.size >= limits.sqlStatements || batch.bytes > limits.requestBytes
  }

  #close(input: MessageReader): void {
    const target = input.byte()
    const name = input.name()
    input.finish()
    this.#reserve(0)
    if (target === STATEMENT) {
      this.#recordUndo(name)
      this.#sql.deallocate(name)
    } else if (target === PORTAL) {
      // Closing a portal cannot be undone.
      if (this.#batch !== null && this.#mayOutlastFailure(this.#sql.portals.get(name)))
        return this.#runBatchBefore(this.#batch, input)
      this.#sql.portals.close(name)
    } else throw protocolViolation(`invalid CLOSE message subtype ${target}`)
    this.#replies.message(ServerMessage.closeComplete)
  }

  /** A portal ends when a deferred write fails, unless it is a holdable cursor or older than a savepoint. */
  #mayOutlastFailure(portal: OpenPortal | null): boolean {
    if (portal instanceof Portal) return portal.state !== 'deferred' && this.#sql.status === 'open'
    return portal !== null
  }

  #flush(input: MessageReader): void {
    input.finish()
    if (input.nextType === ClientMessage.sync) return
    if (this.#batch === null) this.isFlushDue = true
    else this.#runBatchBefore(this.#batch, input)
  }

  /** The current message is handled again when the batch has run. */
  #runBatchBefore(batch: DeferredBatch, input: MessageReader): void {
    const isContinued = input.type !== ClientMessage.flush && input.type !== ClientMessage.close
    input.unread()
    this.#endsWithReady = false
    this.#runBatch(batch, false, isContinued)
  }

  #runBatch(batch: DeferredBatch, isLast: boolean, isContinued = !isLast): void {
    const { statements } = batch
    const text = statements.at(-1)?.statement.text ?? ''
    this.#start(batch, text, true, batch.bytes, () =>
      this.#sql.execute(statements, isLast, batch, isContinued),
    )
  }

  #start(
    results: ResultWriter,
    text: string,
    isWrite: boolean | null,
    bytes: number,
    run: () => StatementRun,
  ): void {
    this.isBusy = true
    this.#results = results
    this.#host.admit(text, isWrite, bytes, () => {
      results.run = run()
    })
  }

  /** Where the reply to a message other than a running Execute goes. */
  get #replies(): MessageWriter {
    return this.#provisional.held === null ? (this.#batch?.replies ?? this.out) : this.#provisional.replies
  }

  #statement(name: string): PreparedStatement {
    const statement = this.#sql.statement(name)
    if (statement !== null) return statement
    const what = name === '' ? 'unnamed prepared statement' : `prepared statement "${name}"`
    throw new SqlFailure('UNKNOWN_WIRE_STATEMENT', [what])
  }

  #portal(name: string): OpenPortal {
    const portal = this.#sql.portals.get(name)
    if (portal === null) throw new SqlFailure('UNKNOWN_PORTAL', [name])
    return portal
  }

  /** R20: checks that the connection may hold `bytes` more. */
  #reserve(bytes: number): void {
    if (this.heldBytes + bytes > limits.postgresPortalBytes)
      throw new SqlFailure('PORTALS_TOO_LARGE', [`${limits.postgresPortalBytes} bytes`])
    if (!this.#host.hasRoom(bytes)) throw new SqlFailure('NO_INPUT_MEMORY')
  }

  #fail(error: ErrorReport): void {
    this.#bindBytes = 0
    this.#hasFailed = true
    this.isFlushDue = true
    this.#sql.fail()
    this.#host.report(error)
  }

  /** Ends the implicit transaction. Returns false if that needs a commit, after which answered() calls this again. */
  #sync(): boolean {
    if (!this.#sql.sync()) {
      const results = new QueryResults(this, null)
      this.#start(results, 'COMMIT', true, 0, () => this.#sql.commit(results))
      return false
    }
    this.#hasFailed = false
    this.#lastBound = null
    this.ready()
    return true
  }
}
