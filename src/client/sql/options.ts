/** The options that queries, batches and live queries share. */
import type { ClientOptions } from '../link/settings.ts'

/** Options for any SQL statement. */
export interface StatementOptions {
  /** The namespace of unqualified table names. Default `default`, or `public` in the dialect `postgres`. */
  readonly namespace?: string | undefined
  /** Overrides the client's `bigint` option. */
  readonly bigint?: ClientOptions['bigint']
  /** Overrides the client's `dialect` option. */
  readonly dialect?: ClientOptions['dialect']
  /** Overrides the client's `sqlDatabase` option. */
  readonly database?: string | undefined
}

export function withDefaults<Options extends StatementOptions>(
  client: ClientOptions,
  options: Options = {} as Options,
): Options {
  const { bigint = client.bigint, dialect = client.dialect } = options
  // A classic statement of a client for `postgres` does not inherit its database.
  const isInherited = dialect === client.dialect || dialect === 'postgres'
  return {
    ...options,
    bigint,
    dialect,
    database: options.database ?? (isInherited ? client.sqlDatabase : undefined),
  }
}

/** The fields of a request that say what its text means. */
export function contextOf({
  namespace,
  dialect,
  database,
}: StatementOptions): Record<string, string | undefined> {
  return { namespace_id: namespace, dialect, database }
}
