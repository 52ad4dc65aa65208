/** What a client does with tables. */
import type { Link } from '../link/link.ts'
import type { Subscriptions } from '../link/subscriptions.ts'
import { type LiveEvent, type LiveOptions, live } from './live.ts'
import { type QueryOptions, query, type Rows } from './query.ts'
import { type Query, sql } from './statement.ts'

/** SQL and live queries. */
export interface SqlClient {
  /** Runs a template: its values travel as parameters. */
  sql<Row = Record<string, unknown>>(
    template: TemplateStringsArray,
    ...values: readonly unknown[]
  ): Promise<Rows<Row>>
  /** The same with options, or for a text of one or many statements. */
  query<Row = Record<string, unknown>>(statement: Query, options?: QueryOptions): Promise<Rows<Row>>
  /** The rows of `SELECT … FROM namespace.table [WHERE …]`, then every change of them. It outlasts any outage. */
  live<Row = Record<string, unknown>>(statement: Query, options?: LiveOptions): AsyncGenerator<LiveEvent<Row>>
}

export function sqlClient(link: Link, subscriptions: Subscriptions): SqlClient {
  return {
    sql: async (template, ...values) => query(link, sql(template, ...values)),
    query: (statement, options) => query(link, statement, options),
    live: (statement, options) => live(subscriptions, statement, options),
  }
}
