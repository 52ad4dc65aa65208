/**
 * The simple and extended query protocols (P24), from the first ReadyForQuery on. One message is handled at a time, and
 * the connection passes the next one only when `isBusy` is false. Reads run as they arrive. A write and everything
 * after it wait for the Sync (results.ts), because until then it is unknown what belongs to its transaction.
 */
import type { PreparedStatement, SqlConnection, StatementRun } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { type ErrorReport, reportOfFailure } from '../../sql/errors/error-report.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { oidOfType } from '../../sql/types/postgres/builtin-types.ts'
import type { Value } from '../../sql/types/value.ts'
import { BindReader } from './bind.ts'
import { ClientMessage, type MessageReader, protocolViolation } from './message-reader.ts'
import { type MessageWriter, ServerMessage } from './message-writer.ts'
import {
  DeferredBatch,
  Portal,
  QueryResults,
  type ResultHost,
  type ResultWriter,
  withRowCount,
} from './results.ts'
import { ALL_TEXT, RowFormat } from './row-format.ts'

/** The targets of Describe and Close. */
const STATEMENT = 0x53
const PORTAL = 0x50
const STATUS_BYTES = { idle: 0x49, failed: 0x45 } as const
/** Estimates of memory: a portal, and each character of a statement that only it may keep alive. */
const PORTAL_BYTES = 256
const SYNTAX_BYTES = 16
/** The parameters of a larger Bind are decoded in time slices, since arrays and JSON can take seconds. */
const INLINE_BIND_BYTES = 16 * 1024

/** The connection, as the protocol sees it. */
export interface ProtocolHost extends Pick<ResultHost, 'out' | 'isFull' | 'worked'> {
  /** Sends the output if enough has accumulated. */
  wrote(): void
  /** Whether the node's budget for input has room for this many more bytes. */
  hasRoom(bytes: number): boolean
  /** Calls `start` when the gate lets the statement pass. `isWrite` is null if only the text can tell. */
  admit(text: string, isWrite: boolean | null, bytes: number, start: () => void): void
  /** Calls `step` in time slices until it returns false or the connection ends. */
  runInSteps(step: () => boolean): void
  /** The work that made the protocol busy has ended. */
  idle(): void
  /** Writes an error. A fatal one ends the connection. */
  report(error: ErrorReport): void
}

export class QueryProtocol implements ResultHost {
  readonly out: MessageWriter
  isBusy = false
  /** The client may be waiting for the output so far. */
  isFlushDue = false
  readonly #host: ProtocolHost
  readonly #sql: SqlConnection
  readonly #portals = new Map<string, Portal>()
  /** Most clients use only this portal. */
  #unnamed: Portal | null = null
  #portalBytes = 0
  #lastBound: PreparedStatement | null = null
  #batch: DeferredBatch | null = null
  /** What is answering the current message. */
  #results: ResultWriter | null = null
  /** The current message is answered with ReadyForQuery, whatever happens. */
  #endsWithReady = false
  /** An error was sent, so messages are discarded up to the next Sync. */
  #hasFailed = false

  constructor(host: ProtocolHost, sql: SqlConnection) {
    this.#host = host
    this.#sql = sql
    this.out = host.out
  }

  get isFull(): boolean {
    return this.#host.isFull
  }

  /** The memory of the portals and of the deferred batch. */
  get heldBytes(): number {
    const batch = this.#batch
    return this.#portalBytes + (batch === null ? 0 : batch.bytes + batch.replies.length)
  }

  get pendingStatements(): number {
    return this.#batch?.size ?? (this.isBusy ? 1 : 0)
  }

  /** Handles the current message. Throws only errors that are bugs. */
  handle(input: MessageReader): void {
    const { type } = input
    if (this.#hasFailed && type !== ClientMessage.sync) return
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

  /** Writes the settings that have changed, and ReadyForQuery. */
  ready(): void {
    this.reportSettings()
    const at = this.out.begin(ServerMessage.ready)
    this.out.byte(STATUS_BYTES[this.#sql.status])
    this.out.end(at)
    this.isFlushDue = true
  }

  reportSettings(): void {
    for (const [name, value] of this.#sql.takeChangedSettings())
      this.out.message(ServerMessage.parameterStatus, name, value)
  }

  writeRow(format: RowFormat | null, row: readonly Value[]): number {
    const bytes = must(format, 'row format').writeRow(this.out, row, this.#sql.timeZone)
    this.#host.wrote()
    return bytes
  }

  writeTag(tag: string): void {
    this.out.message(ServerMessage.commandComplete, tag)
    this.#host.wrote()
  }

  worked(text: string, workMs: number): void {
    this.#host.worked(text, workMs)
  }

  answered(error: ErrorReport | null): void {
    const batch = this.#batch
    if (batch !== null && this.#results === batch) {
      if (error === null) this.#endBatch(batch)
    } else if (batch !== null && error?.severity === 'ERROR') return this.#runBatch(batch, true, error)
    this.#results = null
    if (error !== null) this.#fail(error)
    if (error?.severity === 'FATAL') return
    if (this.#endsWithReady) this.#endTransaction()
    this.isBusy = false
    this.#host.idle()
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
        return this.#batch === null ? this.#endTransaction() : this.#runBatch(this.#batch, true)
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
    if (this.#batch !== null)
      throw new SqlFailure('NOT_SUPPORTED', ['a Query between a write and its Sync', ''])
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
    this.#sql.prepare(name, text, oids, (error) => {
      if (error === null) {
        this.#replies.message(ServerMessage.parseComplete)
        this.#batch?.prepared(name)
      }
      this.answered(error)
    })
  }

  #bind(input: MessageReader): void {
    const portalName = input.name()
    const name = input.name()
    const statement = this.#statement(name)
    if (portalName === '') this.#closePortal('')
    else if (this.#portals.has(portalName)) throw new SqlFailure('DUPLICATE_PORTAL', [portalName])
    else if (this.#portals.size >= limits.postgresPortals)
      throw new SqlFailure('PORTALS_TOO_LARGE', [`${limits.postgresPortals} portals`])
    const syntaxBytes = statement === this.#lastBound ? 0 : SYNTAX_BYTES * statement.text.length
    const bytes = PORTAL_BYTES + input.size + syntaxBytes
    this.#reserve(bytes)
    this.#portalBytes += bytes
    this.#lastBound = statement
    this.isBusy = true
    const isLarge = input.size > INLINE_BIND_BYTES
    const reader = new BindReader(isLarge ? input.copyOfRest() : input, statement, name, this.#sql.timeZone)
    if (isLarge) return this.#host.runInSteps(() => this.#bindStep(reader, portalName, bytes))
    while (this.#readParameter(reader));
    this.#openPortal(reader, portalName, bytes)
  }

  /** Returns false when the message has been handled. */
  #bindStep(reader: BindReader, portalName: string, bytes: number): boolean {
    try {
      if (this.#readParameter(reader)) return true
      this.#openPortal(reader, portalName, bytes)
    } catch (error) {
      this.#refuse(error)
    }
    return false
  }

  #readParameter(reader: BindReader): boolean {
    const before = reader.valueBytes
    if (!reader.step()) return false
    this.#portalBytes += reader.valueBytes - before
    this.#reserve(0)
    return true
  }

  #openPortal(reader: BindReader, name: string, bytes: number): void {
    const portal = new Portal(this, reader.finish(), bytes + reader.valueBytes)
    if (name === '') this.#unnamed = portal
    else this.#portals.set(name, portal)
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
    if (target === PORTAL) return this.#describeRows(this.#portal(name).binding.format)
    if (target !== STATEMENT) throw protocolViolation(`invalid DESCRIBE message subtype ${target}`)
    const statement = this.#statement(name)
    this.isBusy = true
    this.#sql.validate(statement, (error) => {
      if (error === null) this.#describeStatement(statement)
      this.answered(error)
    })
  }

  #describeStatement({ parameters, columns }: PreparedStatement): void {
    const out = this.#replies
    const at = out.begin(ServerMessage.parameterDescription)
    out.int16(parameters.length)
    for (const type of parameters) out.int32(oidOfType(type))
    out.end(at)
    this.#describeRows(columns === null ? null : RowFormat.cached(columns, ALL_TEXT))
  }

  #describeRows(format: RowFormat | null): void {
    if (format === null) this.#replies.message(ServerMessage.noData)
    else this.#replies.raw(format.description)
  }

  #execute(input: MessageReader): void {
    const name = input.name()
    const limit = Math.max(input.int32(), 0)
    input.finish()
    const portal = this.#portal(name)
    const { binding } = portal
    const { statement } = binding
    if (statement.isEmpty || portal.state !== 'bound') return this.#executeAgain(portal, name, limit)
    if (statement.isDeferred || this.#batch !== null) return this.#defer(portal, limit)
    const isLast = input.nextType === ClientMessage.sync
    portal.fetch(limit)
    this.#start(portal, statement.text, false, portal.bytes, () =>
      this.#sql.execute([binding], isLast, portal),
    )
  }

  /** Answers an Execute that starts no new run. */
  #executeAgain(portal: Portal, name: string, limit: number): void {
    this.#reserve(0)
    if (portal.binding.statement.isEmpty) return this.#replies.message(ServerMessage.emptyQuery)
    if (portal.state !== 'suspended' && portal.binding.format === null)
      throw new SqlFailure('PORTAL_FINISHED', [name])
    if (portal.state === 'done')
      return this.#replies.message(ServerMessage.commandComplete, withRowCount(portal.tag, 0))
    if (portal.state === 'deferred' || this.#batch !== null)
      throw new SqlFailure('NOT_SUPPORTED', ['fetching more rows of a portal after a write', ''])
    portal.fetch(limit)
    this.isBusy = true
    this.#results = portal
    this.resume()
  }

  #defer(portal: Portal, limit: number): void {
    this.#batch ??= new DeferredBatch(this)
    if (this.#batch.size >= limits.sqlStatements)
      throw new SqlFailure('PORTALS_TOO_LARGE', [`${limits.sqlStatements} statements`])
    // The batch now holds its memory, also after the portal is closed or replaced.
    this.#portalBytes -= portal.bytes
    this.#batch.add(portal, limit)
  }

  #close(input: MessageReader): void {
    const target = input.byte()
    const name = input.name()
    input.finish()
    this.#reserve(0)
    if (target === STATEMENT) this.#sql.deallocate(name)
    else if (target === PORTAL) this.#closePortal(name)
    else throw protocolViolation(`invalid CLOSE message subtype ${target}`)
    this.#replies.message(ServerMessage.closeComplete)
  }

  /**
   * A client that sends Flush after a write expects its result while the transaction is still open. The session refuses
   * that unless the batch ends with COMMIT: a commit now could not be undone by an error before the Sync.
   */
  #flush(input: MessageReader): void {
    input.finish()
    if (input.nextType === ClientMessage.sync) return
    if (this.#batch === null) this.isFlushDue = true
    else this.#runBatch(this.#batch, false)
  }

  #runBatch(batch: DeferredBatch, isLast: boolean, lateError?: ErrorReport): void {
    this.#start(batch, '', true, batch.bytes, () =>
      this.#sql.execute(batch.statements, isLast, batch, lateError),
    )
  }

  /** After a Flush, its portals last until the Sync, and so does their memory. */
  #endBatch(batch: DeferredBatch): void {
    this.#portalBytes += batch.bytes
    this.#batch = null
    this.isFlushDue = true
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
    return this.#batch?.replies ?? this.out
  }

  #statement(name: string): PreparedStatement {
    const statement = this.#sql.statement(name)
    if (statement !== null) return statement
    const what = name === '' ? 'unnamed prepared statement' : `prepared statement "${name}"`
    throw new SqlFailure('UNKNOWN_WIRE_STATEMENT', [what])
  }

  #portal(name: string): Portal {
    const portal = name === '' ? this.#unnamed : (this.#portals.get(name) ?? null)
    if (portal === null) throw new SqlFailure('UNKNOWN_PORTAL', [name])
    return portal
  }

  #closePortal(name: string): void {
    const portal = name === '' ? this.#unnamed : (this.#portals.get(name) ?? null)
    if (portal === null) return
    if (name === '') this.#unnamed = null
    else this.#portals.delete(name)
    if (!portal.isInBatch) this.#portalBytes -= portal.bytes
    portal.close()
  }

  /** R20: checks that the connection may hold `bytes` more. */
  #reserve(bytes: number): void {
    if (this.heldBytes + bytes > limits.postgresPortalBytes)
      throw new SqlFailure('PORTALS_TOO_LARGE', [`${limits.postgresPortalBytes} bytes`])
    if (!this.#host.hasRoom(bytes)) throw new SqlFailure('NO_INPUT_MEMORY')
  }

  /** Deferred statements that have not run never will. */
  #fail(error: ErrorReport): void {
    for (const name of this.#batch?.skippedStatements ?? []) this.#sql.deallocate(name)
    this.#batch = null
    this.#hasFailed = true
    this.isFlushDue = true
    this.#host.report(error)
  }

  #endTransaction(): void {
    this.#sql.sync(this.#hasFailed)
    this.#hasFailed = false
    if (this.#portals.size > 0) this.#portals.clear()
    this.#unnamed = null
    this.#lastBound = null
    this.#portalBytes = 0
    this.ready()
  }
}
