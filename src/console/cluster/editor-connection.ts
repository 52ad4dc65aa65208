/** The SQL editor's requests: its PostgreSQL connection, the outline of a text, and statements of `classic`. */

import { KvorumError } from '../../client/link/error.ts'
import { type ColumnJson, columnsOf, parseRows } from '../../client/sql/cells.ts'
import { limits } from '../../protocol/limits.ts'
import {
  EDITOR_OUTLINE_PATH,
  EDITOR_SESSION_PATH,
  EDITOR_STATE,
  EDITOR_TYPES,
  type EditorControl,
  type TextOutline,
} from '../../protocol/sql-editor.ts'
import { cellOfText, type EditorResult, textColumn } from '../model/editor-result.ts'
import {
  type BackendMessage,
  messagesIn,
  type ServerReport,
  textMessage,
} from '../model/postgres-messages.ts'
import { OUTCOMES } from '../ui/parts.tsx'
import { linkTo } from './api.ts'
import { session } from './session.ts'
import { type ConsoleDialect, TIMEOUT_MS } from './sql.ts'

export type TransactionStatus = 'idle' | 'open' | 'failed'

const STATUSES: Readonly<Record<string, TransactionStatus>> = { I: 'idle', T: 'open', E: 'failed' }
const KEPT_NOTIFICATIONS = 20
const NO_COPY_INPUT = 'the editor cannot send data; use psql or kvorum import'
const NOT_CONNECTED = 'cannot open a WebSocket to the node; a proxy must forward upgrades on /console/sql'

export function readOutline(sql: string, dialect: ConsoleDialect, signal: AbortSignal): Promise<TextOutline> {
  const request = { path: EDITOR_OUTLINE_PATH, body: JSON.stringify({ sql, dialect }), kind: 'read' } as const
  return linkTo().ask<TextOutline>(request, { signal })
}

interface ClassicJson {
  readonly results: readonly { schema?: ColumnJson[]; rows?: unknown[][]; message?: string }[]
}

/** `classic` has no connections, so each statement is a request of its own. Never rejects. */
export async function runClassic(result: EditorResult, isRead: boolean, signal: AbortSignal): Promise<void> {
  let bytes = 0
  const parse = (text: string): unknown => {
    bytes = text.length
    return parseRows(text)
  }
  const request = {
    path: '/v1/api/sql',
    body: JSON.stringify({ sql: result.sql }),
    timeoutMs: TIMEOUT_MS,
    parse,
  }
  try {
    const { results } = await linkTo().ask<ClassicJson>({ ...request, kind: 'once' }, { signal })
    const { schema = [], rows = [], message = '' } = results[0] ?? {}
    result.columns = columnsOf(schema)
    result.tag = message
    for (const row of rows) result.addRow(bytes / rows.length, () => row)
  } catch (error) {
    result.error = { ...reportOfError(error, !isRead), position: positionIn(result.sql, error) }
  }
}

export function reportOfError(error: unknown, isWrite: boolean): ServerReport {
  const { code, message, outcome, details } =
    error instanceof KvorumError ? error : new KvorumError('', error instanceof Error ? error.message : '')
  return {
    severity: 'ERROR',
    code: String(details.sqlstate ?? ''),
    message: code === 'ABORTED' ? 'Stopped' : message.replace(/^Statement 1 failed: /, ''),
    detail: isWrite ? OUTCOMES[outcome] : undefined,
    hint: details.hint as string | undefined,
  }
}

function positionIn(sql: string, error: unknown): number | undefined {
  const { line, column } = error instanceof KvorumError ? error.details : {}
  if (typeof line !== 'number' || typeof column !== 'number') return undefined
  return sql.split('\n', line - 1).reduce((sum, text) => sum + [...text].length + 1, column)
}

interface ConnectionEvents {
  /** A result or the transaction status has changed. */
  readonly onChange: () => void
  /** Called once. `reason` is null if it has never run a statement, so that nothing is lost. */
  readonly onClose: (reason: string | null, isOutcomeUnknown: boolean) => void
}

/** One statement may be in progress at a time. */
export class EditorConnection {
  status: TransactionStatus = 'idle'
  /** The newest first. */
  readonly notifications: ServerReport[] = []
  /** The last value of each ParameterStatus. */
  readonly #parameters = new Map<string, string>()
  /** Resolves with null once it takes statements, or with the reason why it never will. */
  readonly opened: Promise<ServerReport | null>
  readonly #socket: WebSocket
  readonly #events: ConnectionEvents
  readonly #stopRenewing: () => void
  #key: EditorControl['cancel']
  /** That of the last statement. */
  #result: EditorResult | null = null
  #answer: ((error: ServerReport | null) => void) | null = null
  #isClosed = false

  constructor(database: string, events: ConnectionEvents) {
    const origin = location.origin.replace(/^http/, 'ws')
    const query = new URLSearchParams({ database, user: session.value?.user ?? '' })
    const socket = new WebSocket(`${origin}${EDITOR_SESSION_PATH}?${query}`)
    this.#socket = socket
    this.#events = events
    this.opened = new Promise((resolve) => {
      this.#answer = resolve
    })
    socket.binaryType = 'arraybuffer'
    socket.onmessage = ({ data }: MessageEvent<ArrayBuffer>) => {
      for (const message of messagesIn(data)) this.#receive(message)
      events.onChange()
    }
    socket.onclose = ({ reason }) =>
      this.close(
        reason || (this.#key === undefined ? NOT_CONNECTED : 'the connection to the node was closed'),
      )
    this.#stopRenewing = session.listen(() => {
      if (session.value) this.#control({ ticket: session.value.lookTicket })
    })
  }

  get processId(): number | undefined {
    return this.#key?.processId
  }

  /** During an upgrade, the node of the account's shard may not say. */
  get hasSettings(): boolean {
    return this.#result !== null && this.#parameters.get(EDITOR_STATE) !== 'off'
  }

  /** Never rejects: an error becomes part of the result. */
  async query(result: EditorResult): Promise<void> {
    this.#result = result
    const answered = new Promise<ServerReport | null>((resolve) => {
      this.#answer = resolve
    })
    this.#send(textMessage('Q', result.sql))
    const loss = await answered
    result.error = loss ?? result.error
  }

  cancel(): void {
    if (this.#key !== undefined) this.#control({ cancel: this.#key })
  }

  /** The node rolls an open transaction back. */
  close(reason: string): void {
    const detail = this.#result === null ? undefined : OUTCOMES.unknown
    this.#end({ severity: 'FATAL', code: '08006', message: reason, detail }, this.#answer !== null)
  }

  #end(report: ServerReport, isOutcomeUnknown: boolean): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#stopRenewing()
    this.#socket.close()
    this.#events.onClose(this.#result && report.message, isOutcomeUnknown)
    this.#finish(report)
  }

  #finish(error: ServerReport | null): void {
    this.#answer?.(error)
    this.#answer = null
  }

  #receive(message: BackendMessage): void {
    const result = this.#result
    if (message.type === 'K') this.#key = { processId: message.int32(), secret: message.int32() }
    else if (message.type === 'S') this.#parameters.set(message.string(), message.string())
    else if (message.type === 'Z') {
      this.status = STATUSES[message.text()] ?? 'idle'
      this.#finish(null)
    } else if (message.type === 'E') {
      const report = message.report()
      if (report.severity === 'FATAL') this.#end(report, report.code === '08007')
      else if (result !== null) result.error = report
    } else if (message.type === 'A') {
      const text = `Process ${message.int32()} has notified the channel "${message.string()}"`
      this.notifications.unshift({ severity: 'NOTIFY', code: '', message: text, detail: message.string() })
      this.notifications.splice(KEPT_NOTIFICATIONS)
    } else if (result !== null) this.#addTo(result, message)
  }

  #addTo(result: EditorResult, message: BackendMessage): void {
    switch (message.type) {
      case 'T': {
        const types: string[] = JSON.parse(this.#parameters.get(EDITOR_TYPES) ?? '[]')
        result.columns = message.columns().map((name, at) => textColumn(name, types[at] ?? ''))
        return
      }
      case 'D':
        return result.addRow(message.size, () => {
          const texts = message.row()
          return result.columns.map((column, at) => cellOfText(column, texts[at] ?? null))
        })
      case 'C':
        result.tag = message.string()
        return
      case 'N':
        return result.addNotice(message.size, message.report())
      case 'G':
        return this.#send(textMessage('f', NO_COPY_INPUT))
      case 'H':
        result.columns = [textColumn('COPY', 'text')]
        return
      case 'd':
        return result.addRow(message.size, () => [message.text().replace(/\n$/, '')])
    }
  }

  #send(bytes: Uint8Array<ArrayBuffer>): void {
    for (let at = 0; at < bytes.length; at += limits.socketMessageBytes)
      if (this.#isOpen) this.#socket.send(bytes.subarray(at, at + limits.socketMessageBytes))
  }

  #control(control: EditorControl): void {
    if (this.#isOpen) this.#socket.send(JSON.stringify(control))
  }

  get #isOpen(): boolean {
    return this.#socket.readyState === WebSocket.OPEN
  }
}
