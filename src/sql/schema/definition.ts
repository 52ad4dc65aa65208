/**
 * Namespace and table definitions, which the engine replicates (engine/tables/). They are immutable, so holding one
 * gives a snapshot of the schema. A table definition keeps every column that it ever had, because a row is read by the
 * schema version that it was written with.
 *
 * Optional fields other than `pending` exist from cluster version 12 on, and must not be set before.
 */

import type { LocaleSettings } from '../collation/orders.ts'
import type { Dialect } from '../environment.ts'
import type { Named } from '../names/name-match.ts'
import type { Collation, SqlType, TypeIdentity } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import type { Access } from './access.ts'
import type {
  ColumnTuning,
  Dependency,
  ExclusionOperator,
  IndexTuning,
  KeyAction,
  KeyTiming,
  Partitioning,
  PartitionLink,
  SourceReference,
  StoredExpression,
  TableTuning,
  TokenExtractor,
  TriggerDefinition,
  VectorMetric,
} from './definition-parts.ts'
import type {
  CollationDefinition,
  DatabaseDefinition,
  PublicationDefinition,
  RoleDefinition,
  RoutineDefinition,
  RoutineSetting,
  SchemaObject,
  SearchConfigDefinition,
  TopicDefinition,
} from './objects.ts'
import type { PolicyCondition, RowSecurity } from './policies.ts'
import type { SchemaUsage } from './schema-usage.ts'
import type { TrainedCells } from './trained-cells.ts'

export type { SourceReference, StoredExpression, TriggerDefinition }

interface Described extends Named {
  readonly comment?: string
}

interface Numbered extends Described {
  /** P3. If it is absent from a schema change, it is assigned at apply (oids.ts). */
  readonly oid?: number
}

export interface NamespaceDefinition extends Numbered {
  /** Unique in the cluster. Outside the default database it is `database.schema` (namespace-names.ts). */
  readonly name: string
  /** Starts at 1, and increases by one with each change. */
  readonly revision: number
  /** Log time. */
  readonly createdMs: number
  /** The options of ALTER NAMESPACE … SET OPTIONS, sorted by name. */
  readonly options: Readonly<Record<string, string>>
  /** PostgreSQL compatibility: tables need no primary key, and SELECT * shows no system columns. */
  readonly isPlain: boolean
  /** For `default`, which always exists: DROP SCHEMA public has emptied it, and it no longer stands for `public`. */
  readonly isDropped?: boolean
  readonly access?: Access
  /** For `default`: that of the default database, which has no definition. */
  readonly databaseAccess?: Access
  /** Likewise, from cluster version 18 on (D16). */
  readonly databaseLocale?: LocaleSettings
  /** For `default`, from cluster version 18 on: the settings of ALTER ROLE ALL. */
  readonly clusterSettings?: readonly RoutineSetting[]
}

export interface ColumnDefinition extends Described {
  /** Starts at 1. It never changes, and is never reused within the table. */
  readonly id: number
  readonly name: string
  readonly type: SqlType
  /** VARCHAR(n): the maximum length in characters, or 0 for no limit. */
  readonly maxLength: number
  /** Previous types, oldest first: rows with a schema version below `before` have that type. */
  readonly earlier: readonly { readonly type: SqlType; readonly before: number }[]
  readonly isNullable: boolean
  /** GENERATED ALWAYS: an INSERT may not supply a value. */
  readonly isAlwaysGenerated: boolean
  readonly default: StoredExpression | null
  /** The schema version that added the column. Rows of earlier versions read as `initial`. */
  readonly addedIn: number
  readonly initial: Value
  /** The schema version that dropped the column, or 0. */
  readonly droppedIn: number
  /** GENERATED ALWAYS AS (…) STORED. It refers to other columns by id. */
  readonly generated?: StoredExpression
  /** P30: it was declared VIRTUAL, which only the catalogs show. From cluster version 18 on. */
  readonly isVirtual?: boolean
  /** Those of an array that was declared with several, which only the catalogs show. From cluster version 19 on. */
  readonly dimensions?: number | undefined
  readonly identity?: 'always' | 'by default'
  /** How vector_search() scores this embedding; the default is the cosine. From cluster version 16 on. */
  readonly metric?: VectorMetric
  /** F10: `type` is the base type of this domain. From cluster version 17 on. */
  readonly domain?: TypeIdentity
  /** `default` is a hidden copy of the domain's. */
  readonly hasDomainDefault?: boolean
  /** F15: it stores a key or the predicate of one index, and no statement can name it. From cluster version 17 on. */
  readonly isHidden?: boolean
  /** F16: rows of earlier versions have this hidden column in their trailers. From cluster version 18 on. */
  readonly trailerId?: number
  readonly tuning?: ColumnTuning | undefined
}

export interface IndexDefinition extends Numbered, IndexTuning {
  /** Starts at 1, and never changes. */
  readonly id: number
  readonly name: string
  /** Column ids. */
  readonly columns: readonly number[]
  readonly isUnique: boolean
  /** NULLS NOT DISTINCT: in a unique index, a NULL equals another NULL. From cluster version 17 on. */
  readonly isNullUnique?: boolean
  /**
   * filling: the index is being backfilled; writes maintain it, but no query reads it yet. failed: existing rows
   * violate it, as `problem` describes. dropped: it has no name, and its entries await removal. computing: a
   * statement is filling its hidden columns, and it has no entries yet (F16). That exists from cluster version 18 on.
   */
  readonly state: 'filling' | 'ready' | 'failed' | 'dropped' | 'computing'
  readonly problem: string
  /** It was declared as a UNIQUE constraint. */
  readonly isConstraint?: boolean
  /** F36: that constraint is EXCLUDE. From cluster version 18 on. */
  readonly isExclusion?: boolean
  /** One for each key, in a GIN index. If absent, all are `=`, and the index is that of a unique constraint. */
  readonly exclusionOperators?: readonly ExclusionOperator[]
  readonly constraintComment?: string
  /**
   * F14: that constraint is checked after the writes. `isUnique` is then false, as a statement can see duplicates.
   * It is `immediate` only with `exclusionOperators`.
   */
  readonly timing?: KeyTiming
  /** One for each of `columns`. If absent, all are plain columns in ascending order, with NULLs last. */
  readonly keys?: readonly IndexKeyDefinition[]
  /** The condition of a partial index. */
  readonly predicate?: StoredExpression
  /** The column ids of INCLUDE, and USING hash. Only the catalogs show them. */
  readonly included?: readonly number[]
  readonly isHash?: boolean
  /** P26: the same for the operator class of each key, or '' for the default. From cluster version 13 on. */
  readonly operatorClasses?: readonly string[]
  /**
   * F19: it is a GIN index, with one of these for each key, or with none if it is a vector index (F21). Otherwise it is
   * a B-tree. From cluster version 17 on.
   */
  readonly extractors?: readonly TokenExtractor[]
  /** F21: the method after USING, which only the catalogs show. Read it with declaredMethodOf(). */
  readonly declaredMethod?: 'gin' | 'gist' | 'spgist' | 'brin' | 'hnsw' | 'ivfflat'
  /** The extensions of its operator classes. From cluster version 17 on. */
  readonly dependsOn?: readonly Dependency[]
  /** P12: it has no name, and exists only while a foreign key needs it. From cluster version 13 on. */
  readonly isHidden?: boolean
  /** D19: it is the companion of the index with this id, or of the primary key for 0. From cluster version 18 on. */
  readonly companionOf?: number
  /** D32: it is the companion of a vector index, and its entries are in these cells. From cluster version 18 on. */
  readonly cells?: TrainedCells
  /** D33: no statement has asked for it, so none waits for its build. From cluster version 18 on. */
  readonly isBackground?: boolean
  /** F23: the id of the parent's index that it belongs to. From cluster version 17 on. */
  readonly parentIndex?: number
  /** P17: it is ready, and only a transaction's snapshot shows it as filling. This is never stored. */
  readonly isAfterSnapshot?: boolean
}

export interface IndexKeyDefinition {
  readonly isDescending: boolean
  readonly isNullsFirst: boolean
  /** D19: in a companion, the text order by whose sort keys the entries are sorted. */
  readonly order?: string
  /** If present, the key is this expression, and its entry in `columns` is 0. */
  readonly expression?: StoredExpression
  /** D18: that of an expression, or the one that COLLATE gave a column. Entries are in the order of bytes anyway. */
  readonly collation?: Collation
}

export interface CheckDefinition extends Numbered {
  readonly name: string
  /** Refers to columns by id. */
  readonly condition: StoredExpression
  /**
   * checking: enforced on writes, but older rows are not yet validated. failed: some violate it; see `problem`.
   * not valid: enforced on writes, but older rows may violate it. That state exists from cluster version 17 on.
   */
  readonly state: 'checking' | 'ready' | 'failed' | 'not valid'
  readonly problem: string
  /** F10: it is a hidden copy of a constraint of a column's domain. From cluster version 17 on. */
  readonly copyOf?: DomainConstraint
  /** F23: it is the hidden check of a partition or of a partitioned table. From cluster version 17 on. */
  readonly isBound?: boolean
}

export interface DomainConstraint {
  readonly column: number
  /** For NOT NULL, these are 0 and ''. */
  readonly oid: number
  readonly name: string
  /** For a domain of elements or fields: its name, and the positions that lead to it. From cluster version 18 on. */
  readonly domain?: string
  readonly path?: string
}

/** P12. Its own table is the child. From cluster version 13 on. */
export interface ForeignKeyDefinition extends Numbered {
  readonly name: string
  /** Column ids. */
  readonly columns: readonly number[]
  /** The OID of the referenced table. In a table that has no OID yet, 0 refers to itself. */
  readonly parent: number
  /** One for each of `columns`. */
  readonly parentColumns: readonly number[]
  /** The id of the parent's unique index on those columns, or 0 for its primary key. */
  readonly parentIndex: number
  readonly isMatchFull: boolean
  readonly onUpdate: KeyAction
  readonly onDelete: KeyAction
  /** The columns that ON DELETE SET NULL or SET DEFAULT assigns. If absent, all. */
  readonly deleteColumns?: readonly number[]
  readonly timing: KeyTiming
  /** checking: older rows are being validated. not valid: it is enforced on writes, but older rows may violate it. */
  readonly state: 'checking' | 'ready' | 'not valid'
  /** F23: the OID of the partitioned table's key that it belongs to. From cluster version 17 on. */
  readonly inheritedFrom?: number
}

/** Indexes into this list are stored, so its order must never change. */
export const ACCESS_LEVELS = ['public', 'private', 'restricted', 'dba'] as const
export type AccessLevel = (typeof ACCESS_LEVELS)[number]

/** Indexes into this list are stored too. */
export const COMPRESSIONS = ['none', 'snappy', 'zstd', 'lz4', 'gzip', 'brotli'] as const
/** KalamDB's compression option for a table's files; '' if unset. It does not affect the files that we write. */
export type Compression = '' | (typeof COMPRESSIONS)[number]

export interface TableOptions {
  readonly storage: string
  /** 0 = no such limit. */
  readonly flushRows: number
  readonly flushSeconds: number
  readonly deletedRetentionHours: number
  readonly accessLevel: AccessLevel
  readonly compression: Compression
  /** The TTL of the rows of a stream; 0 for other tables. */
  readonly ttlSeconds: number
}

export type TableKind = 'shared' | 'user' | 'stream'

export interface TableDefinition extends Numbered {
  /** The id of the physical database that holds the rows. It is never reused, and is 0 for system tables. */
  readonly id: number
  readonly namespace: string
  readonly name: string
  /** In user and stream tables each row belongs to one user, who sees no other rows. */
  readonly kind: TableKind | 'system'
  /** The schema version that rows and write plans refer to. It starts at 1 and increases with each change. */
  readonly version: number
  /** In the order of declaration; dropped ones included. */
  readonly columns: readonly ColumnDefinition[]
  /** Column ids. If empty, the table has a hidden key that orders rows by insertion. */
  readonly primaryKey: readonly number[]
  /** The name of the constraint and of its index. Read it with primaryKeyName(). */
  readonly primaryKeyName?: string
  /** The column ids of its INCLUDE, which only the catalogs show. From cluster version 17 on. */
  readonly primaryKeyIncluded?: readonly number[]
  readonly primaryKeyComment?: string
  readonly primaryKeyIndexComment?: string
  readonly indexes: readonly IndexDefinition[]
  readonly checks: readonly CheckDefinition[]
  /** Absent if there are none. Read it with foreignKeysOf(). */
  readonly foreignKeys?: readonly ForeignKeyDefinition[]
  /** Sorted by name, which is the order in which they fire. Absent if there are none. Read it with triggersOf(). */
  readonly triggers?: readonly TriggerDefinition[]
  /** F7: DISABLE TRIGGER ALL is in force. From cluster version 17 on. */
  readonly defersKeys?: boolean
  /** Only shared tables have it. */
  readonly access?: Access
  /** The same. Change it with withRowSecurity(). */
  readonly rowSecurity?: RowSecurity
  /** F12: it is a materialized view. From cluster version 17 on. */
  readonly materialized?: Materialization
  /** F11: ON COMMIT DELETE ROWS or DROP, for a temporary table. From cluster version 17 on. */
  readonly onCommit?: 'delete' | 'drop'
  readonly options: TableOptions
  readonly tuning?: TableTuning | undefined
  readonly partitioning?: Partitioning
  readonly partitionOf?: PartitionLink
  /**
   * The last `_seq` when the table was created or truncated: changes up to it do not belong to these rows. From cluster
   * version 10, a change of the table's name or columns takes a `_seq` and sets it here, so that live queries can tell
   * which version a client last saw.
   */
  readonly floorSeq: number
  /** For streams: rows up to this `_seq` had expired at the last ALTER, and a longer TTL does not revive them. */
  readonly expiredSeq: number
  /** Log time. */
  readonly createdMs: number
  readonly updatedMs: number
  /** Q18: the next version, while existing rows are validated against its new indexes and checks. */
  readonly pending?: TableDefinition
}

export interface Materialization {
  /** It is stored like the query of a policy. */
  readonly query: PolicyCondition
  /** False until a refresh has filled it. */
  readonly isPopulated: boolean
}

export type MaterializedView = TableDefinition & { readonly materialized: Materialization }

/** The ids of the system columns that every table has. */
export const SEQ_COLUMN = 65_534
export const DELETED_COLUMN = 65_535
/** A row's storage key, by which a plan locks and changes it. No statement can name this column. */
export const ROW_KEY_COLUMN = 2 ** 17
/** PostgreSQL's system columns, which only shared tables have (D22 to D24). No write plan reads them. */
export const XMIN_COLUMN = ROW_KEY_COLUMN + 1
export const XMAX_COLUMN = ROW_KEY_COLUMN + 2
export const CTID_COLUMN = ROW_KEY_COLUMN + 3

export interface NamedIndex {
  readonly table: TableDefinition
  readonly index: IndexDefinition
}

/** Tables and the other objects of a namespace share one set of names. */
export type NamespaceMember =
  | TableDefinition
  | Exclude<
      SchemaObject,
      | DatabaseDefinition
      | TopicDefinition
      | RoutineDefinition
      | RoleDefinition
      | SearchConfigDefinition
      | PublicationDefinition
      | CollationDefinition
    >

export function isMember(definition: TableDefinition | SchemaObject): definition is NamespaceMember {
  const { kind } = definition
  return (
    kind !== 'database' &&
    kind !== 'topic' &&
    kind !== 'routine' &&
    kind !== 'role' &&
    kind !== 'search config' &&
    kind !== 'publication' &&
    kind !== 'collation'
  )
}

/** A snapshot of the schema. Names match as in `dialect`, or else as in `classic` (name-match.ts). */
export interface Definitions {
  /** Increases with every change, except for those of temporary objects that concern nobody else (F11). */
  readonly epoch: number
  /** F11: the same object in all schemas that differ only in temporary objects and reserved OIDs. */
  readonly permanentVersion: object
  /** The same object for as long as the namespace and its members are unchanged. Null if it does not exist. */
  versionOf(namespace: string): object | null
  /** F2: the epoch of the last committed change that could outdate a route or an authorization (rules-epoch.ts). */
  readonly rulesEpoch: number
  readonly tableCount: number
  readonly usage: SchemaUsage
  /** The encoded size of all permanent definitions. */
  readonly bytes: number
  /** M7: each group of a node keeps the schema in memory, and `bytes` counts all these copies. */
  readonly copies: number
  /** Excludes the system namespaces, although lookups by name find them. */
  readonly namespaces: readonly NamespaceDefinition[]
  namespace(name: string, dialect?: Dialect): NamespaceDefinition | null
  /** All tables except system tables, sorted by namespace and name. */
  readonly tables: readonly TableDefinition[]
  /** The tables and objects that only one of two schemas has. It costs about as much as they differ. */
  replacedSince(earlier: Definitions | null): Record<'removed' | 'added', (TableDefinition | SchemaObject)[]>
  /** Sorted by name. */
  tablesOf(namespace: string): readonly TableDefinition[]
  table(namespace: string, name: string, dialect?: Dialect): TableDefinition | null
  tableById(id: number): TableDefinition | null
  /** Index names are unique in a namespace. A pending change reserves those of its new indexes. */
  indexNamed(namespace: string, name: string, dialect?: Dialect): NamedIndex | null
  /** The tables that have an index, a pending index or a primary key of this name, in any case. */
  tablesWithIndex(namespace: string, name: string): readonly TableDefinition[]
  /** The tables that have a foreign key to the table with this OID, also in a pending change. Sorted by OID. */
  tablesReferencing(oid: number): readonly TableDefinition[]
  /** A table's definitions from oldest to current. A very long history loses its oldest versions. */
  versionsOf(id: number): readonly TableDefinition[]
  /** The lowest OID that was never used; 0 before cluster version 12. */
  readonly nextOid: number
  /** All objects other than namespaces and tables, sorted by OID. */
  readonly objects: readonly SchemaObject[]
  /** Sorted by name. */
  membersOf(namespace: string): readonly NamespaceMember[]
  member(namespace: string, name: string, dialect?: Dialect): NamespaceMember | null
  /** Whether a member has this name, or one that could be taken for it. */
  isTaken(namespace: string, named: Named): boolean
  /** Null for the default database, which has no definition. */
  database(name: string): DatabaseDefinition | null
  /** `namespace` is the exact name. Topic names ignore case in both dialects. */
  topic(namespace: string, name: string): TopicDefinition | null
  readonly hasTopics: boolean
  /** The overloads of a name, sorted by OID. Both names are exact. */
  routines(namespace: string, name: string): readonly RoutineDefinition[]
  readonly hasRoutines: boolean
  /** The name is exact. */
  role(name: string): RoleDefinition | null
  /** Whether there is a role object, or a definition with an owner or grants. */
  readonly hasPrivileges: boolean
  /** The table that has this OID, or whose row type, index or constraint has it. */
  tableByOid(oid: number): TableDefinition | null
  /** The OID of an enum's array type gives the enum. */
  objectByOid(oid: number): SchemaObject | null
}

export function isTable(member: NamespaceMember | SchemaObject): member is TableDefinition {
  return 'primaryKey' in member
}

export function primaryKeyName(table: TableDefinition): string {
  return table.primaryKeyName ?? `${table.name}_pkey`
}

export function isPrimaryKeyName(table: TableDefinition, name: string): boolean {
  return table.primaryKey.length > 0 && primaryKeyName(table) === name
}

/** Whether the primary key cannot exist without the column. */
export function primaryKeyNeeds(
  { primaryKey, primaryKeyIncluded = [] }: TableDefinition,
  column: number,
): boolean {
  return primaryKey.includes(column) || primaryKeyIncluded.includes(column)
}

export function foreignKeysOf({ foreignKeys = [] }: TableDefinition): readonly ForeignKeyDefinition[] {
  return foreignKeys
}

export function withForeignKeys(
  table: TableDefinition,
  foreignKeys: readonly ForeignKeyDefinition[],
): TableDefinition {
  const { foreignKeys: _old, ...rest } = table
  return foreignKeys.length === 0 ? rest : { ...rest, foreignKeys }
}

export function triggersOf({ triggers = [] }: TableDefinition): readonly TriggerDefinition[] {
  return triggers
}

export function withTriggers(
  table: TableDefinition,
  triggers: readonly TriggerDefinition[],
): TableDefinition {
  const { triggers: _old, ...rest } = table
  return triggers.length === 0 ? rest : { ...rest, triggers }
}

export function hasTransitionTables({
  oldTable,
  newTable,
}: Pick<TriggerDefinition, 'oldTable' | 'newTable'>): boolean {
  return (oldTable ?? newTable) !== undefined
}

/** The constraint triggers of a table. */
export function triggerConstraintsOf(table: TableDefinition): readonly TriggerDefinition[] {
  return triggersOf(table).filter(({ constraintTiming }) => constraintTiming !== undefined)
}

/** Whether it fires under some session_replication_role. */
export function isTriggerEnabled({ mode }: TriggerDefinition): boolean {
  return mode !== 'disabled'
}

export function isOwned({ kind }: Pick<TableDefinition, 'kind'>): boolean {
  return kind === 'user' || kind === 'stream'
}

/** Copies a definition with the next version number, to be modified. */
export function nextVersion(table: TableDefinition): TableDefinition {
  return { ...table, version: table.version + 1 }
}

export function withoutPending(table: TableDefinition): TableDefinition {
  if (table.pending === undefined) return table
  const { pending: _, ...current } = table
  return current
}

/** D32: centroids are large and derived from rows, so neither the history nor a truncated table keeps them. */
export function withoutCells(table: TableDefinition): TableDefinition {
  const indexes = table.indexes.filter(({ cells }) => cells === undefined)
  return indexes.length === table.indexes.length ? table : { ...table, indexes }
}

/** The columns that are neither dropped nor hidden, in the order of SELECT *. */
export function liveColumns({ columns }: TableDefinition): readonly ColumnDefinition[] {
  return columns.filter(isLiveColumn)
}

export function isLiveColumn({ droppedIn, isHidden }: ColumnDefinition): boolean {
  return droppedIn === 0 && isHidden !== true
}

/** The columns that a new row has values for, including hidden ones. */
export function storedColumns({ columns }: TableDefinition): readonly ColumnDefinition[] {
  return columns.filter(({ droppedIn }) => droppedIn === 0)
}

/** The type as queries and catalogs show it. A write needs only the base type, because the table checks the domain. */
export function columnType({ type, domain }: Pick<ColumnDefinition, 'type' | 'domain'>): SqlType {
  return domain === undefined ? type : { ...type, domain }
}

/** Without the copies of domain constraints, and the bound of a partition. */
export function ownChecks({ checks }: TableDefinition): readonly CheckDefinition[] {
  return checks.filter(({ copyOf, isBound }) => copyOf === undefined && !isBound)
}

/** The definition after TRUNCATE: no entries of dropped indexes are left to remove. */
export function emptied(table: TableDefinition): TableDefinition {
  return { ...table, indexes: table.indexes.filter(({ state }) => state !== 'dropped') }
}

/** A table has a limited number of versions, and every refresh or TRUNCATE uses some up. */
const RESTARTED_VERSION = 30_000

/** For a table that gets a new id. No row refers to an earlier version, so their numbers can start again. */
export function withRestartedVersions<Table extends TableDefinition>(table: Table): Table {
  if (table.version < RESTARTED_VERSION) return table
  const columns = table.columns.map((column) => ({
    ...column,
    earlier: [],
    addedIn: 1,
    droppedIn: column.droppedIn === 0 ? 0 : 2,
  }))
  return { ...table, version: 2, columns }
}

/**
 * The old and new forms of the triggers that a planned change affects. Planning copies only those.
 * Inherited triggers come and go with the parent's, so they count only if they are altered.
 */
export function changedTriggers(before: TableDefinition, after: TableDefinition): TriggerDefinition[] {
  const changedIn = (own: readonly TriggerDefinition[], other: typeof own): TriggerDefinition[] =>
    own.filter(
      (each) => !other.includes(each) && (!each.isInherited || other.some(({ oid }) => oid === each.oid)),
    )
  const [old, next] = [triggersOf(before), triggersOf(after)]
  return [...changedIn(old, next), ...changedIn(next, old)]
}

/** The indexes that users see, without that of the primary key. */
export function listedIndexes({ indexes }: Pick<TableDefinition, 'indexes'>): IndexDefinition[] {
  return indexes.filter(({ state, isHidden }) => state !== 'dropped' && isHidden !== true)
}
