/** The SQL environment: what the meaning of a statement depends on, apart from the schema and its parameters. */

/** P1: `classic` is KalamDB's SQL with our extensions. `postgres` gives PostgreSQL's answer, or refuses. */
export const DIALECTS = ['classic', 'postgres'] as const
export type Dialect = (typeof DIALECTS)[number]

/** The cluster version that adds the `postgres` dialect, with its types, functions and schema objects. */
export const POSTGRES_LEVEL = 12

/** P3: the database of all namespaces that were not created in another one. */
export const DEFAULT_DATABASE = 'kvorum'

export type IntervalStyle = 'postgres' | 'postgres_verbose' | 'sql_standard' | 'iso_8601'

/** It is immutable. A plan is valid only for an equal environment. */
export interface SqlEnvironment {
  readonly dialect: Dialect
  readonly clusterVersion: number
  readonly database: string
  /** The schemas for unqualified names in `postgres`, with `$user` replaced. They need not exist. */
  readonly searchPath: readonly string[]
  /** The session's TimeZone setting. */
  readonly timeZone: string
  readonly intervalStyle: IntervalStyle
  /** Within a SECURITY DEFINER routine, current_user may differ from session_user. */
  readonly hasOtherUser?: true
  /** F26: the statement has the privileges of an administrator. It is set only in `postgres`. */
  readonly isAdministrator?: boolean
  /** Within a view: the zone of its creator, in which its literals are read. */
  readonly literalZone?: string
  /** Within a view: what it uses. Newer objects on the search path do not hide these. */
  readonly dependsOn?: readonly { readonly oid: number }[] | undefined
  /** The session's routines in pg_temp. Read them with temporaryRoutinesOf(): their type belongs to a higher layer. */
  readonly temporaryRoutines?: readonly object[] | undefined
  /** F11: set in `postgres` once the session has needed a temporary schema. */
  readonly temporary?: TemporaryScope | undefined
}

export interface TemporaryScope {
  /** It need not exist. */
  readonly namespace: string
  /** F26: the name of the role that would own a new temporary object. */
  readonly owner: string
}

export const CLASSIC: SqlEnvironment = {
  dialect: 'classic',
  clusterVersion: POSTGRES_LEVEL,
  database: DEFAULT_DATABASE,
  searchPath: [],
  timeZone: 'UTC',
  intervalStyle: 'postgres',
}

export const POSTGRES: SqlEnvironment = { ...CLASSIC, dialect: 'postgres', searchPath: ['public'] }

export function isSameEnvironment(a: SqlEnvironment, b: SqlEnvironment): boolean {
  return (
    a === b ||
    (a.dialect === b.dialect &&
      a.clusterVersion === b.clusterVersion &&
      a.database === b.database &&
      a.temporaryRoutines === b.temporaryRoutines &&
      a.temporary?.namespace === b.temporary?.namespace &&
      a.temporary?.owner === b.temporary?.owner &&
      a.isAdministrator === b.isAdministrator &&
      a.hasOtherUser === b.hasOtherUser &&
      a.timeZone === b.timeZone &&
      a.intervalStyle === b.intervalStyle &&
      a.searchPath.length === b.searchPath.length &&
      a.searchPath.every((schema, at) => schema === b.searchPath[at]))
  )
}

/** How an HTTP request or a live query selects its environment. The defaults are `classic` and `kvorum`. */
export interface DialectChoice {
  readonly dialect?: Dialect | undefined
  readonly database?: string | undefined
}

/** The environment of one request. In `postgres`, a namespace other than `default` is the search path. */
export function requestEnvironment(
  { dialect, database = DEFAULT_DATABASE }: DialectChoice,
  namespace: string,
  clusterVersion: number,
): SqlEnvironment {
  if (dialect !== 'postgres') return { ...CLASSIC, clusterVersion }
  const searchPath = namespace === 'default' ? POSTGRES.searchPath : [namespace]
  return { ...POSTGRES, clusterVersion, database, searchPath }
}

/** The cluster version that adds write sets, foreign keys and the lock table. */
export const TRANSACTIONS_LEVEL = 13

/** The cluster version that adds large transactions (P23). */
export const BULK_LOAD_LEVEL = 14

/** `classic` promises an error for a write that exceeds the limits of one command (Q8). */
export function hasLargeTransactions({ dialect, clusterVersion }: SqlEnvironment): boolean {
  return dialect === 'postgres' && clusterVersion >= BULK_LOAD_LEVEL
}

/** The cluster version that adds the limit sqlCommitRows, lock escalation and the lock table's reserve (O16). */
export const LARGE_COMMITS_LEVEL = 17

/** The cluster version that adds the type jsonpath, and in which replicas evaluate more of a path than accessors. */
export const JSON_PATH_LEVEL = 17

/** The cluster version that adds the corrected to_char() of numbers and to_timestamp(). */
export const TEMPLATES_LEVEL = 17

/** The cluster version from which every node knows the type regprocedure. */
export const REGPROCEDURE_LEVEL = 17

/** The cluster version from which the whole rows in a new view follow the columns of their tables. */
export const VIEW_ROWS_LEVEL = 17

/** The cluster version that adds stored functions and procedures. */
export const ROUTINES_LEVEL = 17

/** The cluster version that adds roles, owners, grants and policies (F24). */
export const ROLES_LEVEL = 17

/** The cluster version that adds temporary tables, views and sequences (F11). */
export const TEMPORARY_LEVEL = 17

/** The cluster version that adds GIN indexes (F19), and accepts GiST and BRIN (F21). */
export const GIN_LEVEL = 17

/** The cluster version that adds the types tsvector, tsquery, bit and varbit. */
export const SEARCH_TYPES_LEVEL = 17

/** The cluster version that adds topics. */
export const TOPICS_LEVEL = 16

/** The cluster version that stores the contents of FILE columns. */
export const FILES_LEVEL = 16

/** The cluster version that adds pgvector's type and operators. */
export const VECTORS_LEVEL = 16

/** The cluster version that adds the stored extensions other than `vector` (F22). */
export const EXTENSIONS_LEVEL = 17

/** The cluster version that adds compaction, backup and export jobs, and storages in S3. */
export const MAINTENANCE_LEVEL = 16

/** The cluster version in which one command stages records of several tables, as the copy of a database does. */
export const DATABASE_COPIES_LEVEL = 17

/** The cluster version that adds CHECK … NOT VALID, NULLS NOT DISTINCT, and INCLUDE in primary keys. */
export const CONSTRAINT_FORMS_LEVEL = 17

/** The cluster version that adds composite types, row types and domains (F10). */
export const USER_TYPES_LEVEL = 17

/** The cluster version that adds gateway expressions to tables and domains (F15). */
export const GATEWAY_EXPRESSIONS_LEVEL = 17

/** The cluster version that adds materialized views (F12). */
export const MATERIALIZED_VIEWS_LEVEL = 17

/** F14: deferrable unique constraints. */
export const DEFERRABLE_UNIQUE_LEVEL = 17

/** The cluster version that added partitioned tables (F23). */
export const PARTITIONS_LEVEL = 17

/** The cluster version from which rows have three bytes for the schema version, instead of two. */
export const WIDE_VERSIONS_LEVEL = 17

/** The cluster version from which a table keeps its earlier versions only if they fit into half of the schema. */
export const BOUNDED_HISTORY_LEVEL = 17

/** clock_timestamp() in a write plan or a default is the time of the write, and no longer that of its transaction. */
export const WRITE_CLOCK_LEVEL = 18

/** The cluster version that added the functions of uuid-ossp other than uuid_generate_v4(). */
export const UUID_FUNCTIONS_LEVEL = 18

/** The cluster version that adds the settings of ALTER ROLE ALL (F27). */
export const CLUSTER_SETTINGS_LEVEL = 18
