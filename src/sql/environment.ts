/** The SQL environment: what the meaning of a statement depends on, apart from the schema and its parameters. */

import { MINIMUM_LEVEL } from '../protocol/cluster-versions.ts'
import type { PostgresVersion } from '../protocol/postgres-versions.ts'
import type { Collation } from './types/sql-type.ts'

/** P1: `classic` is KalamDB's SQL with our extensions. `postgres` gives PostgreSQL's answer, or refuses. */
export const DIALECTS = ['classic', 'postgres'] as const
export type Dialect = (typeof DIALECTS)[number]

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
  /** F26: the path that PostgreSQL would use instead. A name must mean the same on both, unless `dependsOn` is set. */
  readonly withheldPath?: readonly string[] | undefined
  /** The session's TimeZone setting. */
  readonly timeZone: string
  readonly intervalStyle: IntervalStyle
  /** P29: the session's postgres_version. It is absent for the default. */
  readonly postgresVersion?: PostgresVersion | undefined
  /** Within a SECURITY DEFINER routine, current_user may differ from session_user. */
  readonly hasOtherUser?: true
  /** F26: the statement has the privileges of an administrator. It is set only in `postgres`. */
  readonly isAdministrator?: boolean
  /** P3: set for a statement with IF EXISTS in `classic`. See lookUpQualifier(). */
  readonly hasIfExists?: true
  /** Within a view: the zone of its creator, in which its literals are read. */
  readonly literalZone?: string
  /** D18: within a gateway expression, the default collation that it was written under. */
  readonly collation?: Collation | undefined
  /** Within a view: what it uses. Newer objects on the search path do not hide these. */
  readonly dependsOn?: readonly { readonly oid: number }[] | undefined
  /** The session's routines in pg_temp. Read them with temporaryRoutinesOf(): their type belongs to a higher layer. */
  readonly temporaryRoutines?: readonly object[] | undefined
  /** F11: set in `postgres` once the session has needed a temporary schema. */
  readonly temporary?: TemporaryScope | undefined
  /** F40: set for the statements of a trigger function that has any. It is compared by identity. */
  readonly transitionTables?: TransitionScope | undefined
}

/** What a plan depends on of a trigger's transition tables. */
export interface TransitionScope {
  readonly oldTable?: string | undefined
  readonly newTable?: string | undefined
  /** A RowType, which belongs to a higher layer. */
  readonly rowType: object
  /** The order of magnitude of their rows. */
  readonly rows: number
}

/** The transition table that a name in FROM means. It hides a table, but not a WITH query. */
export function transitionNamed(
  { transitionTables: scope }: SqlEnvironment,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): 'old' | 'new' | null {
  if (scope === undefined || namespace !== '') return null
  return name === scope.oldTable ? 'old' : name === scope.newTable ? 'new' : null
}

export interface TemporaryScope {
  /** It need not exist. */
  readonly namespace: string
  /** F26: the name of the role that would own a new temporary object. */
  readonly owner: string
}

export const CLASSIC: SqlEnvironment = {
  dialect: 'classic',
  clusterVersion: MINIMUM_LEVEL,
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
      a.postgresVersion === b.postgresVersion &&
      a.temporaryRoutines === b.temporaryRoutines &&
      a.temporary?.namespace === b.temporary?.namespace &&
      a.temporary?.owner === b.temporary?.owner &&
      a.transitionTables === b.transitionTables &&
      a.isAdministrator === b.isAdministrator &&
      a.hasOtherUser === b.hasOtherUser &&
      a.hasIfExists === b.hasIfExists &&
      a.timeZone === b.timeZone &&
      a.intervalStyle === b.intervalStyle &&
      isSamePath(a.searchPath, b.searchPath) &&
      isSamePath(a.withheldPath, b.withheldPath))
  )
}

function isSamePath(a: readonly string[] | undefined, b: readonly string[] | undefined): boolean {
  return a === b || (a?.length === b?.length && (a ?? []).every((schema, at) => schema === b?.[at]))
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
