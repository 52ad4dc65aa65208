/** Result writers: turn what a run produces into messages, for a Query, for one portal, or for a deferred batch. */
import type {
  DescribedColumn,
  OpenPortal,
  PreparedStatement,
  RunOutput,
  StatementRun,
} from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { EDITOR_TYPES } from '../../protocol/sql-editor.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { postgresTypeText } from '../../sql/types/postgres/builtin-types.ts'
import { withoutDomains } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import type { PortalBinding } from './bind.ts'
import type { CopyProtocol } from './copy-protocol.ts'
import { MessageWriter, ServerMessage } from './message-writer.ts'
import { ALL_TEXT, type RowEncoder, RowFormat } from './row-format.ts'

/** The most memory that the name of a statement takes. */
const NAME_BYTES = 160

/** The connection, as its results see it. */
export interface ResultHost {
  readonly out: MessageWriter
  readonly copy: CopyProtocol
  /** The client is not reading, so no more rows may be produced. */
  readonly isFull: boolean
  readonly isEditor: boolean
  /** Returns the size of the message. */
  writeRow(format: RowEncoder | null, row: readonly Value[]): number
  writeTag(tag: string): void
  /** It does not wait for the end of the statement, whose progress it may report. */
  writeNotice(report: ErrorReport): void
  /** The run has answered the message that started or continued it. */
  answered(error: ErrorReport | null): void
  /** The run has ended after this much execution time. */
  worked(text: string, workMs: number): void
  /** A portal with this much memory was closed. */
  released(bytes: number): void
}

export interface ResultWriter extends RunOutput {
  /** Null until the call that starts the run has returned. */
  run: StatementRun | null
}

/** The results of a Query message, each with its own RowDescription. */
export class QueryResults implements ResultWriter {
  run: StatementRun | null = null
  readonly #text: string
  readonly #host: ResultHost
  #format: RowEncoder | null = null
  #isEmpty: boolean

  /** A null text stands for the commit at a Sync, which has no results. */
  constructor(host: ResultHost, text: string | null) {
    this.#isEmpty = text !== null
    this.#host = host
    this.#text = text ?? 'COMMIT'
  }

  get copy(): CopyProtocol {
    return this.#host.copy
  }

  get isFull(): boolean {
    return this.#host.isFull
  }

  begin(columns: readonly DescribedColumn[]): void {
    this.#format = this.copy.begin(columns)
    if (this.#format !== null) return
    if (this.#host.isEditor) {
      const names = columns.map(({ type }) => postgresTypeText(withoutDomains(type)))
      this.#host.out.message(ServerMessage.parameterStatus, EDITOR_TYPES, JSON.stringify(names))
    }
    const format = new RowFormat(columns, ALL_TEXT)
    format.writeDescription(this.#host.out)
    this.#format = format
  }

  row(row: readonly Value[]): number {
    return this.#host.writeRow(this.#format, row)
  }

  complete(tag: string): void {
    this.#isEmpty = false
    this.#host.writeTag(tag)
  }

  notice(report: ErrorReport): void {
    this.#host.writeNotice(report)
  }

  end(error: ErrorReport | null, workMs: number): void {
    if (error === null && this.#isEmpty) this.#host.out.message(ServerMessage.emptyQuery)
    this.#host.worked(this.#text, workMs)
    this.#host.answered(error)
  }
}

/** A portal: a bound statement and the state of its run. Each Execute message fetches some or all of its rows. */
export class Portal implements ResultWriter, OpenPortal {
  run: StatementRun | null = null
  readonly binding: PortalBinding
  /** The memory that it is charged for. */
  readonly bytes: number
  /** `deferred`: it is part of a batch. `suspended`: it has reached the row limit of its last Execute. */
  state: 'bound' | 'deferred' | 'running' | 'suspended' | 'done' | 'failed' = 'bound'
  /** The command tag once it is done. */
  tag = ''
  readonly #host: ResultHost
  #format: RowEncoder | null = null
  #limit = 0
  #fetched = 0
  #wasSuspended = false

  constructor(host: ResultHost, binding: PortalBinding, bytes: number) {
    this.#host = host
    this.binding = binding
    this.bytes = bytes
  }

  get text(): string {
    return this.binding.statement.text
  }

  get columns(): readonly DescribedColumn[] | null {
    return this.binding.format?.columns ?? null
  }

  get copy(): CopyProtocol {
    return this.#host.copy
  }

  get isFull(): boolean {
    return this.state === 'suspended' || (this.state === 'running' && this.#host.isFull)
  }

  get maySuspend(): boolean {
    return this.#limit > 0
  }

  get isSuspended(): boolean {
    return this.state === 'suspended'
  }

  /** Prepares for an Execute message. A limit of 0 means all rows. */
  fetch(limit: number): void {
    this.#wasSuspended = this.state === 'suspended'
    this.state = 'running'
    // The rows of COPY TO are not limited.
    this.#limit = this.binding.format === null ? 0 : limit
    this.#fetched = 0
  }

  /** A running portal is closed by its own statement, such as COMMIT, which is still answered. */
  close(): void {
    this.#host.released(this.bytes)
    if (this.state === 'suspended') this.run?.drop()
  }

  begin(columns: readonly DescribedColumn[]): void {
    this.#format = this.binding.format?.forColumns(columns) ?? this.copy.begin(columns)
  }

  row(row: readonly Value[]): number {
    const bytes = this.#host.writeRow(this.#format, row)
    if (++this.#fetched !== this.#limit) return bytes
    this.state = 'suspended'
    this.#host.out.message(ServerMessage.portalSuspended)
    this.#host.answered(null)
    return bytes
  }

  complete(tag: string): void {
    if (this.state !== 'running') return
    this.tag = tag
    this.#host.writeTag(this.#wasSuspended ? withRowCount(tag, this.#fetched) : tag)
  }

  notice(report: ErrorReport): void {
    this.#host.writeNotice(report)
  }

  end(error: ErrorReport | null, workMs: number): void {
    this.#host.worked(this.binding.statement.text, workMs)
    if (this.state !== 'running') return
    this.state = error === null ? 'done' : 'failed'
    this.#host.answered(error)
  }
}

/** PostgreSQL's tag counts only the rows of one Execute. */
export function withRowCount(tag: string, count: number): string {
  return tag.replace(/\d+$/, String(count))
}

interface DeferredExecute {
  readonly portal: Portal
  /** How many bytes of `replies` and changes of prepared statements came before it. */
  readonly repliesBefore: number
  readonly changesBefore: number
}

/** The undo record of a Parse or Close: a name, and the statement that it had before. */
type StatementChange = readonly [name: string, before: PreparedStatement | null]

/**
 * P24: Execute messages that wait until more of their transaction is known (ExecuteDeferral). The messages between them
 * are handled as they arrive, but their replies wait here, and are sent in order among the results. After an error the
 * client must see the remaining messages as skipped, so their replies are dropped and their effects undone.
 */
export class DeferredBatch implements ResultWriter {
  run: StatementRun | null = null
  readonly replies = new MessageWriter()
  readonly #changes: StatementChange[] = []
  /** The memory of its portals and undo records. */
  bytes = 0
  /** It must run before any further message is handled. */
  isComplete = false
  /** The error of a message after it, which is sent if the batch itself succeeds. */
  lateError: ErrorReport | null = null
  readonly #executes: DeferredExecute[] = []
  readonly #host: ResultHost
  #format: RowEncoder | null = null
  /** The index of the first statement that has not completed. */
  #next = 0
  #repliesSent = 0

  constructor(host: ResultHost) {
    this.#host = host
  }

  get isFull(): boolean {
    return this.#host.isFull
  }

  get size(): number {
    return this.#executes.length
  }

  /** That of the first statement that has not completed. */
  get nextPortal(): Portal | undefined {
    return this.#executes[this.#next]?.portal
  }

  get statements(): PortalBinding[] {
    return this.#executes.map(({ portal }) => portal.binding)
  }

  /** After an error: the changes whose replies the client never gets, the last one first. */
  get skippedChanges(): StatementChange[] {
    return this.#changes.slice(this.#executes[this.#next]?.changesBefore ?? this.#changes.length).reverse()
  }

  /** `bytes` is the memory that the record keeps alive. */
  addChange(change: StatementChange, bytes: number): void {
    this.#changes.push(change)
    this.bytes += NAME_BYTES + bytes
  }

  add(portal: Portal): void {
    portal.state = 'deferred'
    this.bytes += portal.bytes
    this.#executes.push({
      portal,
      repliesBefore: this.replies.length,
      changesBefore: this.#changes.length,
    })
  }

  begin(columns: readonly DescribedColumn[], index: number): void {
    const { portal } = must(this.#executes[index], 'deferred statement')
    this.#sendRepliesBefore(index)
    this.#format = portal.binding.format?.forColumns(columns) ?? null
  }

  row(row: readonly Value[]): number {
    return this.#host.writeRow(this.#format, row)
  }

  complete(tag: string, index: number): void {
    const { portal } = must(this.#executes[index], 'deferred statement')
    this.#sendRepliesBefore(index)
    this.#host.writeTag(tag)
    portal.tag = tag
    portal.state = 'done'
    this.#next = index + 1
  }

  notice(report: ErrorReport): void {
    this.#host.writeNotice(report)
  }

  end(error: ErrorReport | null, workMs: number): void {
    this.#host.worked(this.#executes[0]?.portal.binding.statement.text ?? '', workMs)
    this.#host.answered(error)
  }

  /** After its run: sends the replies before the statement that has failed, or all, but none from `limit` on. */
  close(limit = Number.POSITIVE_INFINITY): void {
    this.#sendRepliesBefore(this.#next, limit)
    const failed = this.nextPortal
    if (failed !== undefined) failed.state = 'failed'
  }

  /**
   * P28: forgets the Execute of `portal` and the later ones, and the replies from `replyAt` on. The earlier statements
   * that have not completed go on waiting. Returns false if there is none.
   */
  rewind(portal: Portal | null, replyAt: number): boolean {
    this.#executes.length = this.#executes.findIndex((execute) => execute.portal === portal)
    this.#executes.splice(0, this.#next)
    this.#next = 0
    this.replies.length = replyAt
    this.isComplete = false
    this.lateError = null
    if (this.size === 0) this.close()
    return this.size > 0
  }

  #sendRepliesBefore(index: number, limit = Number.POSITIVE_INFINITY): void {
    const end = Math.min(this.#executes[index]?.repliesBefore ?? this.replies.length, limit)
    if (end > this.#repliesSent) this.#host.out.raw(this.replies.view(this.#repliesSent, end))
    this.#repliesSent = end
  }
}
