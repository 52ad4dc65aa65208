/**
 * The CLI's live query client: prints the initial rows and then every change, until stop() or Ctrl-C. If its node
 * fails, it resumes on another one from the last change that it printed.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { type Json, readJson } from '../../lib/exact-json.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { cellText } from '../../remote/sql/cells.ts'
import { exitStatusOf, type SqlApiColumn } from '../../remote/sql/response.ts'
import { visibleLines, visibleText } from '../../remote/text-width.ts'
import type { SqlSession } from './session.ts'

export type LiveJsonRow = Readonly<Record<string, Json>>

/** A message of /v1/live, as far as it is read here. */
export interface LiveMessage {
  readonly type: string
  readonly total_rows?: number
  readonly schema?: readonly SqlApiColumn[]
  readonly rows?: readonly LiveJsonRow[]
  readonly old_values?: readonly LiveJsonRow[]
  readonly change_type?: string
  readonly batch_control?: {
    readonly batch_num: number
    readonly has_more: boolean
    readonly last_seq_id?: number
  }
  readonly code?: string
  readonly message?: string
}

/** Formats a message as lines. `line` is the message as it was received. */
export type ShowMessage = (message: LiveMessage, line: string) => readonly string[]

export interface LiveQueryRequest {
  readonly sql: string
  /** The fields that a query in `postgres` needs: its dialect, database and namespace. */
  readonly context?: Readonly<Record<string, string>>
  /** The /v1/live options for the initial request. */
  readonly options?: Readonly<Record<string, number>>
}

/** The delay before trying the next node. */
const PAUSE_MS = 500
/** The most rows in one /v1/live message. A WebSocket allows more. */
const BATCH_ROWS_MAX = 1_000
const SEQ = '_seq'
const DELETED = '_deleted'

export class LiveQueryFollower {
  readonly #session: SqlSession
  readonly #followed: LiveQueryRequest
  readonly #show: ShowMessage
  readonly #print: (line: string) => void
  #from = 0
  #isStopped = false

  constructor(
    session: SqlSession,
    followed: LiveQueryRequest,
    show: ShowMessage,
    print: (line: string) => void,
  ) {
    this.#session = session
    this.#followed = followed
    this.#show = show
    this.#print = print
  }

  /** Runs until stop(). Throws CliError for a server error or Ctrl-C. */
  async run(): Promise<void> {
    const { sql, context, options = {} } = this.#followed
    while (!this.#isStopped) {
      const start = this.#from > 0 ? { from: this.#from } : options
      const query = new URLSearchParams({ sql, ...context, format: 'ndjson' })
      for (const [name, value] of Object.entries(start)) query.set(name, `${value}`)
      try {
        await this.#session.follow(`/v1/live?${query}`, (line) => this.#take(line))
      } catch (error) {
        if (!this.#isStopped) throw error
      }
      if (!this.#isStopped) await pause(PAUSE_MS)
    }
  }

  stop(): void {
    this.#isStopped = true
    this.#session.cancel()
  }

  #take(line: string): void {
    if (line === '') return
    const message = readJson(line) as unknown as LiveMessage
    if (message.type === 'error') {
      throw new CliError(exitCodes.failed, `${message.code}: ${visibleText(message.message ?? '')}`)
    }
    for (const shown of this.#show(message, line)) this.#print(shown)
    const seqs = [...(message.rows ?? []), ...(message.old_values ?? [])].map((row) => Number(row[SEQ]))
    this.#from = Math.max(this.#from, message.batch_control?.last_seq_id ?? 0, ...seqs)
  }
}

/**
 * Has the server parse `text`: a SELECT, a table name, or a full SUBSCRIBE TO with its OPTIONS (…). Throws CliError if
 * it is not a valid live query.
 */
export async function resolveLiveQuery(session: SqlSession, text: string): Promise<LiveQueryRequest> {
  const { status, answer } = await session.ask(/^\s*subscribe\s/i.test(text) ? text : `SUBSCRIBE TO ${text}`)
  const [result] = answer.results
  const at = result?.schema?.findIndex(({ name }) => name === 'subscription') ?? -1
  const followed = result?.rows?.[0]?.[at]
  if (typeof followed === 'string') {
    const { id: _id, sql, options = {}, ...context } = JSON.parse(followed)
    const { batch_size = BATCH_ROWS_MAX } = options
    return { sql, context, options: { ...options, batch_size: Math.min(batch_size, BATCH_ROWS_MAX) } }
  }
  const { code = '', message = 'the server did not return a live query' } = answer.error ?? {}
  throw new CliError(exitStatusOf(status, 'none'), `${code}: ${visibleText(message)}`)
}

/** Prints each message as it was received. */
export const showJson: ShowMessage = (_message, line) => [process.stdout.isTTY ? visibleLines(line) : line]

/** Prints one line per row: the type of change, then the columns. */
export function showRows(): ShowMessage {
  let types = new Map<string, Json>()
  return ({ schema, change_type = 'row', rows = [], old_values = [] }) => {
    if (schema !== undefined) types = new Map(schema.map(({ name, data_type }) => [name, data_type]))
    return (change_type === 'delete' ? old_values : rows).map((row) => {
      const cells = Object.entries(row).flatMap(([name, cell]) => {
        if (name === SEQ || name === DELETED) return []
        const text = cellText(cell, types.get(name) ?? null)
        return [`${name}=${text === null ? 'NULL' : text}`]
      })
      return visibleText(`${change_type.padEnd(6)}  ${cells.join('  ')}`)
    })
  }
}
