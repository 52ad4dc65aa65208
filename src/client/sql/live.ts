/**
 * Live query: its rows, then every change to them. A copy maintained from its events equals the result of the SELECT
 * (Q13).
 */
import { queryOf } from '../link/bytes.ts'
import { hasCode } from '../link/error.ts'
import { endingWith, Scope } from '../link/scope.ts'
import type { SubscriptionRequest } from '../link/subscription.ts'
import type { Subscriptions } from '../link/subscriptions.ts'
import { type Column, type ColumnJson, columnsOf, parseRows, rowOf } from './cells.ts'
import { contextOf, type StatementOptions, unsupported } from './options.ts'
import { partsOf, type Query } from './statement.ts'

/** Options for a live query. */
export interface LiveOptions extends StatementOptions {
  /** Starts with only this many of the newest rows instead of all. */
  readonly lastRows?: number | undefined
  /** Ends the loop without an error. */
  readonly signal?: AbortSignal | undefined
}

/**
 * An event of a live query. `rows` comes first, and again if the query restarts; it replaces all earlier rows. Every
 * row, and `old` of a `delete`, includes the primary key. For rows that changed while the client was disconnected, only
 * the newest version is delivered, without old values. So store each row by its key, whether it arrives as an `insert`
 * or an `update`.
 */
export type LiveEvent<Row> =
  | { readonly type: 'rows'; readonly rows: Row[] }
  | { readonly type: 'insert'; readonly row: Row }
  | { readonly type: 'update'; readonly row: Row; readonly old: Partial<Row> }
  | { readonly type: 'delete'; readonly old: Partial<Row> }

type RowJson = Readonly<Record<string, unknown>>

interface MessageJson {
  readonly type: 'subscription_ack' | 'initial_data_batch' | 'change'
  readonly schema?: readonly ColumnJson[]
  readonly dialect?: string
  readonly batch_control?: { readonly status: string; readonly last_seq_id?: number }
  readonly change_type?: 'insert' | 'update' | 'delete'
  readonly rows?: readonly RowJson[]
  readonly old_values?: readonly RowJson[]
}

export function live<Row>(
  subscriptions: Subscriptions,
  query: Query,
  options: LiveOptions = {},
): AsyncGenerator<LiveEvent<Row>> {
  const scope = new Scope(options.signal)
  /** Returns true if the query must restart. */
  async function* events(): AsyncGenerator<LiveEvent<Row>, boolean> {
    const reader = new LiveReader<Row>(query, options)
    try {
      for await (const message of subscriptions.follow<MessageJson>(() => reader.resume(), scope.signal)) {
        yield* reader.read(message)
      }
    } catch (error) {
      if (!hasCode(error, 'COMPACTED')) throw error
      return true
    }
    return false
  }
  async function* eventsWithRestarts(): AsyncGenerator<LiveEvent<Row>> {
    try {
      while (yield* events());
    } finally {
      scope.close()
    }
  }
  return endingWith(scope, eventsWithRestarts())
}

class LiveReader<Row> {
  readonly #query: { readonly text: string; readonly params: string }
  readonly #options: LiveOptions
  #columns: readonly Column[] = []
  /** The `_seq` to resume after; undefined until all initial rows have arrived. */
  #from: number | undefined
  /** The initial rows, while they arrive. */
  #first: Row[] | null = null

  constructor(query: Query, options: LiveOptions) {
    this.#query = partsOf(query, options.dialect)
    this.#options = options
  }

  resume(): SubscriptionRequest {
    const { text, params } = this.#query
    const { lastRows } = this.#options
    const context = contextOf(this.#options)
    const from = this.#from
    // A node that is asked to resume from 0 starts with all rows.
    this.#first = from ? null : []
    const position = from === undefined ? { last_rows: lastRows } : { from }
    const members = `"params":${params},${JSON.stringify({ sql: text, ...context, options: position }).slice(1, -1)}`
    return {
      path: `/v1/live?${queryOf({ sql: text, ...context, params: params === '[]' ? undefined : params, ...position })}`,
      message: (id) => `{"type":"subscribe","subscription":{"id":${id},${members}}}`,
      parse: parseRows,
    }
  }

  *read({
    schema,
    batch_control: batch,
    change_type: type,
    ...message
  }: MessageJson): Generator<LiveEvent<Row>> {
    if (message.type === 'subscription_ack' && message.dialect !== contextOf(this.#options).dialect)
      throw unsupported('the dialect postgres')
    if (schema !== undefined) this.#columns = columnsOf(schema)
    const { rows = [], old_values: olds = [] } = message
    if (type === undefined) {
      for (const row of rows) this.#first?.push(this.#rowOf(row))
      if (batch?.status !== 'ready' || this.#first === null) return
      const first = this.#first
      this.#first = null
      this.#from = batch.last_seq_id ?? 0
      return yield { type: 'rows', rows: first }
    }
    for (const [at, json] of (type === 'delete' ? olds : rows).entries()) {
      const row = this.#rowOf(json)
      this.#from = Math.max(this.#from ?? 0, Number(json._seq))
      if (type === 'insert') yield { type, row }
      else if (type === 'delete') yield { type, old: row }
      else yield { type, row, old: this.#rowOf(olds[at] ?? {}) }
    }
  }

  #rowOf(json: RowJson): Row {
    return rowOf<Row>(
      this.#columns,
      (name) => (Object.hasOwn(json, name) ? json[name] : undefined),
      this.#options.bigint,
    )
  }
}
