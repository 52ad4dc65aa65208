/**
 * Definitions of namespaces and tables, replicated by the engine (engine/tables/). They are never changed, only
 * replaced, so whoever holds one has the schema of one moment. A table's definition keeps every column it ever had:
 * rows are read by the schema version that they were written with.
 */

import type { Expression } from '../expression/expression.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'

export interface NamespaceDefinition {
  readonly name: string
  /** From 1, one more with each change. */
  readonly revision: number
  /** Log time. */
  readonly createdMs: number
  /** As given by ALTER NAMESPACE … SET OPTIONS, in the order of their names. */
  readonly options: Readonly<Record<string, string>>
  /** Tables need no primary key, and SELECT * shows no system columns. */
  readonly isPlain: boolean
}

/** An expression of a definition, with the values that it refers to. */
export interface StoredExpression {
  readonly expression: Expression
  readonly values: readonly Value[]
}

export interface ColumnDefinition {
  /** Permanent, never given to another column of the table; from 1. */
  readonly id: number
  readonly name: string
  readonly type: SqlType
  /** VARCHAR(n): the longest text that it takes, in characters; 0: any. */
  readonly maxLength: number
  /** Rows of schema versions below `before` have that type; oldest first, empty when it never changed. */
  readonly earlier: readonly { readonly type: SqlType; readonly before: number }[]
  readonly isNullable: boolean
  /** Whoever inserts a row gives none for it. */
  readonly isAlwaysGenerated: boolean
  readonly default: StoredExpression | null
  /** The schema version that added it. Rows of earlier versions have `initial` there. */
  readonly addedIn: number
  readonly initial: Value
  /** 0 while it is there. */
  readonly droppedIn: number
}

export interface IndexDefinition {
  /** Permanent within the table; from 1. */
  readonly id: number
  readonly name: string
  /** Ids of columns. */
  readonly columns: readonly number[]
  readonly isUnique: boolean
  /**
   * filling: writes keep it up, nobody reads it yet. failed: rows are in its way, as `problem` says. dropped: its rows
   * are to be removed, and it has no name.
   */
  readonly state: 'filling' | 'ready' | 'failed' | 'dropped'
  readonly problem: string
}

export interface CheckDefinition {
  readonly name: string
  /** Columns by their ids. */
  readonly condition: StoredExpression
  /** checking: writes obey it, older rows may not. failed: some of these do not, as `problem` says. */
  readonly state: 'checking' | 'ready' | 'failed'
  readonly problem: string
}

export type AccessLevel = 'public' | 'private' | 'restricted' | 'dba'

/** What KalamDB's users name for the files of a table; '': nothing. Ours are the same whatever it is. */
export type Compression = '' | 'none' | 'snappy' | 'zstd' | 'lz4' | 'gzip' | 'brotli'

export interface TableOptions {
  readonly storage: string
  /** 0 = no such limit. */
  readonly flushRows: number
  readonly flushSeconds: number
  readonly deletedRetentionHours: number
  readonly accessLevel: AccessLevel
  readonly compression: Compression
  /** Of a stream: rows are there for so long. Else 0. */
  readonly ttlSeconds: number
}

export type TableKind = 'shared' | 'user' | 'stream'

export interface TableDefinition {
  /** Of the physical database that holds its rows; never used again. 0 for system tables. */
  readonly id: number
  readonly namespace: string
  readonly name: string
  /** user, stream: each row belongs to one user, who sees no others. */
  readonly kind: TableKind | 'system'
  /** Of the schema, as rows and programs name it; from 1, one more with each change. */
  readonly version: number
  /** In the order of declaration; dropped ones included. */
  readonly columns: readonly ColumnDefinition[]
  /** Ids of columns; none: the table has a hidden key of its own, by which rows order as they were inserted. */
  readonly primaryKey: readonly number[]
  readonly indexes: readonly IndexDefinition[]
  readonly checks: readonly CheckDefinition[]
  readonly options: TableOptions
  /**
   * The last `_seq` when the table was made or emptied: changes up to it are not of these rows. From cluster
   * version 10, a change of the table's name or columns takes a `_seq` and sets it here, so that live queries can
   * tell which version a client last saw.
   */
  readonly floorSeq: number
  /** Of a stream: rows up to this `_seq` had expired when it was last altered, and no longer TTL brings them back. */
  readonly expiredSeq: number
  /** Log time. */
  readonly createdMs: number
  readonly updatedMs: number
  /** Q18: the next version, while existing rows are validated against its new indexes and checks. */
  readonly pending?: TableDefinition
}

/** Column ids that every table has beside its own. */
export const SEQ_COLUMN = 65_534
export const DELETED_COLUMN = 65_535

export interface NamedIndex {
  readonly table: TableDefinition
  readonly index: IndexDefinition
}

/** The schema of one moment. Names match in any case. */
export interface Catalogue {
  /** Grows with every change. */
  readonly epoch: number
  readonly tableCount: number
  /** What the definitions take, encoded. */
  readonly bytes: number
  /** Without those of the system, whose tables are found all the same. */
  readonly namespaces: readonly NamespaceDefinition[]
  namespace(name: string): NamespaceDefinition | null
  /** All but those of the system, in the order of their namespaces and names. */
  readonly tables: readonly TableDefinition[]
  /** In the order of their names. */
  tablesOf(namespace: string): readonly TableDefinition[]
  table(namespace: string, name: string): TableDefinition | null
  tableById(id: number): TableDefinition | null
  /** Index names are unique in a namespace. A pending change reserves those of its new indexes. */
  indexNamed(namespace: string, name: string): NamedIndex | null
  /** Its definitions by schema version, oldest first, the one in force last; the oldest of very many are forgotten. */
  versionsOf(id: number): readonly TableDefinition[]
}

export function isOwned({ kind }: Pick<TableDefinition, 'kind'>): boolean {
  return kind === 'user' || kind === 'stream'
}

export function withoutPending(table: TableDefinition): TableDefinition {
  const { pending, ...current } = table
  return pending === undefined ? table : current
}

/** Columns that are there, in the order in which SELECT * has them. */
export function livingColumns({ columns }: TableDefinition): readonly ColumnDefinition[] {
  return columns.filter(({ droppedIn }) => droppedIn === 0)
}
