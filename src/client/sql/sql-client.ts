/** The client's SQL API. */
import type { Link } from '../link/link.ts'
import type { Subscriptions } from '../link/subscriptions.ts'
import { type DownloadOptions, download, type FileReference } from './files.ts'
import { type LiveEvent, type LiveOptions, live } from './live.ts'
import { type LiveStore, type LiveStoreOptions, liveStore } from './live-store.ts'
import { withDefaults } from './options.ts'
import { type BatchRows, batch, type QueryOptions, query, type Rows } from './query.ts'
import { type Query, sql } from './statement.ts'
import { type TransactionCallback, type TransactionOptions, transaction } from './transaction.ts'

/** SQL and live queries. */
export interface SqlClient {
  /** Runs a tagged template. Its values are sent as parameters. A `Blob` or `File` is uploaded to a FILE column. */
  sql<Row = Record<string, unknown>>(
    template: TemplateStringsArray,
    ...values: readonly unknown[]
  ): Promise<Rows<Row>>
  /** Runs a statement with options, or a string of one or more statements. */
  query<Row = Record<string, unknown>>(statement: Query, options?: QueryOptions): Promise<Rows<Row>>
  /**
   * Runs statements as one transaction and returns the result of each. Every item is one `SELECT`, `INSERT`, `UPDATE`,
   * `DELETE`, `MERGE`, `CALL` or `DO`, and sees the changes of the earlier ones. If one fails, nothing is changed, and
   * the error's `details.statement_index` is its index.
   */
  batch<RowTypes extends readonly unknown[]>(
    statements: readonly [...{ [At in keyof RowTypes]: Query }],
    options?: QueryOptions,
  ): Promise<BatchRows<RowTypes>>
  /**
   * Runs `callback` in a transaction, which commits when it resolves and rolls back when it throws. If the answer to
   * the commit is lost, the error's `outcome` is `unknown`.
   */
  sqlTransaction<T>(callback: TransactionCallback<T>, options?: TransactionOptions): Promise<T>
  /** Streams a file. `file` is the value of a FILE column of `table`, as text or parsed. */
  download(table: string, file: string | FileReference, options?: DownloadOptions): Promise<Response>
  /** Yields the rows of `SELECT … FROM table [WHERE …]`, then every change. Resumes after outages. */
  live<Row = Record<string, unknown>>(statement: Query, options?: LiveOptions): AsyncGenerator<LiveEvent<Row>>
  /** Keeps the current rows of a live query, for React's `useSyncExternalStore()`, Svelte or Vue. */
  liveStore<Row = Record<string, unknown>>(statement: Query, options?: LiveStoreOptions): LiveStore<Row>
}

export function sqlClient(link: Link, subscriptions: Subscriptions): SqlClient {
  return {
    sql: async (template, ...values) => query(link, sql(template, ...values), withDefaults(link.settings)),
    query: (statement, options) => query(link, statement, withDefaults(link.settings, options)),
    batch: (statements, options) =>
      batch(link, statements, withDefaults(link.settings, options)) as Promise<never>,
    sqlTransaction: (callback, options) => transaction(link, callback, withDefaults(link.settings, options)),
    download: (table, file, options) => download(link, table, file, withDefaults(link.settings, options)),
    live: (statement, options) => live(subscriptions, statement, withDefaults(link.settings, options)),
    liveStore: (statement, options) =>
      liveStore(subscriptions, statement, withDefaults(link.settings, options)),
  }
}
