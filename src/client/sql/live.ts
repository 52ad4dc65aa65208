/**
 * Live query: its rows, then every change to them. A copy maintained from its events equals the result of the SELECT
 * (Q13).
 */
import { REFUSE_MILLISECONDS } from '../../protocol/milliseconds.ts'
import { queryOf } from '../link/bytes.ts'
import { endingWith, Scope } from '../link/scope.ts'
import type { SubscriptionRequest } from '../link/subscription.ts'
import type { Subscriptions } from '../link/subscriptions.ts'
import { type Column, type ColumnJson, columnsOf, parseRows, rowOf } from './cells.ts'
import { contextOf, type StatementOptions } from './options.ts'
import { partsOf, type Query, type QueryParts } from './statement.ts'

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

export type RowJson = Readonly<Record<string, unknown>>

export interface LiveLayout {
  readonly columns: readonly Column[]
  /** The columns of the primary key. */
  readonly key: readonly Column[]
}

/** All initial rows, or one message of changes, with the cells as the node sent them. */
export interface LiveUpdate {
  readonly type: LiveEvent<unknown>['type']
  readonly layout: LiveLayout
  readonly rows: readonly RowJson[]
  readonly olds: readonly RowJson[]
}

type SchemaJson = readonly (ColumnJson & { readonly flags?: readonly string[] })[]

interface MessageJson {
  readonly type: 'subscription_ack' | 'initial_data_batch' | 'change'
  readonly schema?: SchemaJson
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
  async function* events(): AsyncGenerator<LiveEvent<Row>> {
    try {
      const updates = liveUpdates(subscriptions, partsOf(query, options.dialect), options, scope.signal)
      for await (const { type, layout, rows, olds } of updates) {
        const decode = (json: RowJson): Row => liveRowOf(json, layout.columns, options.bigint)
        if (type === 'rows') yield { type, rows: rows.map(decode) }
        else if (type === 'delete') for (const json of olds) yield { type, old: decode(json) }
        else if (type === 'insert') for (const json of rows) yield { type, row: decode(json) }
        else
          for (const [at, json] of rows.entries())
            yield { type, row: decode(json), old: decode(olds[at] ?? {}) }
      }
    } finally {
      scope.close()
    }
  }
  return endingWith(scope, events())
}

/** Yields updates until the signal aborts or the client is closed. A query that cannot resume restarts. */
export async function* liveUpdates(
  subscriptions: Subscriptions,
  query: QueryParts,
  options: LiveOptions,
  signal: AbortSignal,
): AsyncGenerator<LiveUpdate> {
  const reader = new LiveReader(query, options)
  const messages = subscriptions.follow<MessageJson>(
    () => reader.resume(),
    signal,
    () => reader.restart(),
  )
  for await (const message of messages) {
    const update = reader.read(message)
    if (update !== undefined) yield update
  }
}

export function liveRowOf<Row>(
  json: RowJson,
  columns: readonly Column[],
  bigint: LiveOptions['bigint'],
): Row {
  return rowOf<Row>(columns, (name) => (Object.hasOwn(json, name) ? json[name] : undefined), bigint)
}

class LiveReader {
  readonly #query: QueryParts
  readonly #options: LiveOptions
  #layout: LiveLayout = { columns: [], key: [] }
  /** The `_seq` to resume after; undefined until all initial rows have arrived. */
  #from: number | undefined
  /** The initial rows, while they arrive. */
  #first: RowJson[] | null = null

  constructor(query: QueryParts, options: LiveOptions) {
    this.#query = query
    this.#options = options
  }

  restart(): void {
    this.#from = undefined
  }

  resume(): SubscriptionRequest {
    const { text, params, hasMilliseconds } = this.#query
    const context = contextOf(this.#options)
    // A node that is asked to resume from 0 starts with all rows.
    this.#first = this.#from ? null : []
    const position = this.#from === undefined ? { last_rows: this.#options.lastRows } : { from: this.#from }
    // Under a policy, only a restart can tell a client which rows it has lost while it was disconnected.
    const known = { ...position, restart: true }
    const options = { ...known, ...(hasMilliseconds && { [REFUSE_MILLISECONDS]: true }) }
    const members = `"params":${params},${JSON.stringify({ sql: text, ...context, options }).slice(1, -1)}`
    const given = params === '[]' ? undefined : params
    const pathOf = (flags: typeof known): string =>
      `/v1/live?${queryOf({ sql: text, ...context, params: given, ...flags })}`
    return {
      path: pathOf(options),
      ...(hasMilliseconds && { olderPath: pathOf(known) }),
      message: (id) => `{"type":"subscribe","subscription":{"id":${id},${members}}}`,
      parse: parseRows,
    }
  }

  read({ schema, batch_control: batch, change_type: type, ...message }: MessageJson): LiveUpdate | undefined {
    if (schema !== undefined) this.#layout = layoutOf(schema)
    const layout = this.#layout
    const { rows = [], old_values: olds = [] } = message
    if (type !== undefined) {
      for (const json of type === 'delete' ? olds : rows)
        this.#from = Math.max(this.#from ?? 0, Number(json._seq))
      return { type, layout, rows, olds }
    }
    for (const row of rows) this.#first?.push(row)
    if (batch?.status !== 'ready' || this.#first === null) return undefined
    const first = this.#first
    this.#first = null
    this.#from = batch.last_seq_id ?? 0
    return { type: 'rows', layout, rows: first, olds }
  }
}

function layoutOf(schema: SchemaJson): LiveLayout {
  const columns = columnsOf(schema)
  return { columns, key: columns.filter((_, at) => schema[at]?.flags?.includes('pk')) }
}
