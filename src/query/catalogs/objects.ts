/** CatalogObjects: the relations, types and constraints of one database that a user may see, in PostgreSQL's terms. */

import type { Actor } from '../../api/actor.ts'
import { must } from '../../lib/assert.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import type { ViewInput } from '../../sql/binder/view-inputs.ts'
import { keyName, numbered } from '../../sql/ddl/constraints.ts'
import { DEFAULT_DATABASE, isSameEnvironment } from '../../sql/environment.ts'
import { columnsOf as columnsUsedBy } from '../../sql/expression/expression.ts'
import { derivedCollation } from '../../sql/expression-binder/collation.ts'
import { parseExpressionText } from '../../sql/parser/name-text.ts'
import type { EstimateSource } from '../../sql/planner/statistics.ts'
import { OWNERSHIP } from '../../sql/privileges/role-privileges.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import { FIRST_VIEW_OID } from '../../sql/schema/catalog-columns.ts'
import {
  type CheckDefinition,
  type ColumnDefinition,
  columnType,
  type ForeignKeyDefinition,
  foreignKeysOf,
  type IndexDefinition,
  isMember,
  isTable,
  listedIndexes,
  liveColumns,
  type NamespaceMember,
  ownChecks,
  primaryKeyName,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { type ExtensionName, installedExtension } from '../../sql/schema/extensions.ts'
import { declaredIndex } from '../../sql/schema/gateway-expressions.ts'
import { isDeclaredUnique } from '../../sql/schema/index-keys.ts'
import { isMaterialized } from '../../sql/schema/materialized-views.ts'
import {
  canonicalDatabase,
  databaseOf,
  isBuiltInTemplate,
  PG_CATALOG,
  POSTGRES_INFORMATION_SCHEMA,
  schemaName,
} from '../../sql/schema/namespace-names.ts'
import {
  type Dependency,
  type ExtensionDefinition,
  isTypeObject,
  ROOT_AUTHOR,
  type RoutineDefinition,
  type SchemaObject,
  type SearchConfigDefinition,
} from '../../sql/schema/objects.ts'
import {
  COMPOSITE_OIDS,
  DEFAULT_DATABASE_OID,
  INDEX_OIDS,
  TABLE_OIDS,
  TEMPLATE_DATABASE_OID,
} from '../../sql/schema/oids.ts'
import { publishedTable } from '../../sql/schema/publications.ts'
import { schemasOf } from '../../sql/schema/resolver.ts'
import { reverseIndex } from '../../sql/schema/reverse-index.ts'
import { routineOf, routinesIn } from '../../sql/schema/routines.ts'
import { searchConfigsOf } from '../../sql/schema/search-configs.ts'
import { inPostgresVersion, systemNamespaces } from '../../sql/schema/system-tables.ts'
import { isOtherTemporary } from '../../sql/schema/temporary.ts'
import { tableOfView } from '../../sql/schema/view-table.ts'
import { asPostgresType } from '../../sql/types/postgres/builtin-types.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import { declaredCollation, withCollation } from '../../sql/types/sql-type.ts'
import type { StatementCall } from '../call.ts'
import { allows, hasReplication, isAdministrator, isService, privilegeKey } from '../privileges/holders.ts'
import { mayExecute, maySee, mayUseType } from '../privileges/object-access.ts'
import { isUnderPolicies } from '../privileges/row-security.ts'
import { cached } from '../runtime/cached.ts'
import type { StoredSizes } from '../system/stored-sizes.ts'
import { type BuiltInRoutine, builtInObjects, builtInRoutine } from './built-in-objects.ts'

export type CatalogReader = Pick<
  StatementCall,
  'definitions' | 'environment' | 'actor' | 'session' | 'tables'
> & {
  readonly estimates?: EstimateSource
  /** Set on a node that lacks a shard. It returns null if it does not know that shard's rows. */
  readonly shardedRows?: ((table: number) => number | null) | undefined
  /** Without it, no size is known. */
  readonly sizes?: StoredSizes
}

/** Root owns the built-in objects. */
export const ROOT_OID = ROOT_AUTHOR
/** Column defaults have no OIDs, so they are numbered from here on. */
export const FIRST_DEFAULT_OID = 0x8000_0000
export const SYSTEM_SCHEMAS = [PG_CATALOG, POSTGRES_INFORMATION_SCHEMA]

/** By OID. */
export const CATALOGS: ReadonlyMap<number, TableDefinition> = new Map(
  SYSTEM_SCHEMAS.flatMap((name) => [
    ...must(systemNamespaces.get(name), 'system schema').tables.values(),
  ]).map((table) => [table.oid ?? 0, table]),
)

export interface CatalogColumn extends Partial<ColumnDefinition> {
  readonly id: number
  readonly name: string
  readonly type: SqlType
}

export interface CatalogIndex extends IndexDefinition {
  readonly oid: number
  readonly table: TableDefinition
  readonly isPrimary: boolean
}

/** What has a row in pg_class. */
export interface CatalogRelation {
  readonly oid: number
  readonly namespace: string
  readonly name: string
  /** The letter of pg_class.relkind: table, view, sequence, index or composite type. */
  readonly kind: 'r' | 'v' | 'm' | 'S' | 'i' | 'c'
  readonly comment?: string | undefined
  /** For an index, its table. */
  readonly member: NamespaceMember
  readonly index?: CatalogIndex
}

export type CatalogConstraint = {
  readonly oid: number
  readonly name: string
  readonly table: TableDefinition
  readonly comment?: string | undefined
} & (
  | { readonly kind: 'p' | 'u' | 'x'; readonly index: CatalogIndex }
  | { readonly kind: 'c'; readonly check: CheckDefinition }
  | { readonly kind: 'f'; readonly key: ForeignKeyDefinition }
)

/** What a row of a catalog can belong to. */
export type CatalogOwner = NamespaceMember | RoutineDefinition

type MemberOf<Kind> = Extract<NamespaceMember, { readonly kind: Kind }>

export interface CatalogCandidates {
  readonly owners: Iterable<CatalogOwner>
  readonly builtIns: Iterable<BuiltInRoutine>
  /** The OIDs or names that are looked up. */
  readonly keys: ReadonlySet<string>
}

export class CatalogObjects {
  readonly reader: CatalogReader
  /** Is charged for printing definitions. */
  readonly meter: Meter | undefined
  readonly #candidates: CatalogCandidates | undefined

  /** With `candidates`, the lists leave out all other members and their parts. Lookups still find them. */
  constructor(reader: CatalogReader, meter?: Meter, candidates?: CatalogCandidates) {
    this.reader = reader
    this.meter = meter
    this.#candidates = candidates
  }

  /** The role `user` sees `public`, and the schemas that have something for it. */
  *namespaces(): Generator<string> {
    const { definitions, actor } = this.reader
    yield* SYSTEM_SCHEMAS
    for (const namespace of schemasOf(this.reader)) {
      const { name } = namespace
      const isShown =
        allows(actor, isService, (privileges) => privileges.onSchema(namespace) !== 0) ||
        this.schemaName(name) === 'public'
      if (
        isShown ||
        definitions.membersOf(name).some((member) => this.maySee(member)) ||
        routinesIn(definitions, name).some((routine) => this.#maySeeRoutine(routine))
      )
        yield name
    }
  }

  schemaName(namespace: string): string {
    return schemaName(this.reader.definitions, namespace)
  }

  namespaceOid(namespace: string): number {
    return this.reader.definitions.namespace(namespace, 'postgres')?.oid ?? 0
  }

  namespaceByOid(oid: number): string | undefined {
    return [...this.namespaces()].find((name) => this.namespaceOid(name) === oid)
  }

  maySee(member: NamespaceMember): boolean {
    const { definitions, environment, actor } = this.reader
    if (member.kind === 'system') return SYSTEM_SCHEMAS.includes(member.namespace)
    if (databaseOf(member.namespace) !== canonicalDatabase(environment.database)) return false
    if (isOtherTemporary(environment, member.namespace)) return false
    if (isTypeObject(member)) return mayUseType(actor, definitions, member)
    // D5: a subscriber would silently skip a table that it cannot see. Its stream has the columns anyway.
    if (
      isTable(member) &&
      actor.holders &&
      hasReplication(actor) &&
      publishedTable(definitions, member) !== null
    )
      return true
    const table = member.kind === 'sequence' ? definitions.tableByOid(member.owner?.oid ?? 0) : null
    return maySee(actor, definitions, member) || (table !== null && maySee(actor, definitions, table))
  }

  *members(): Generator<NamespaceMember> {
    const { definitions, environment } = this.reader
    const lists =
      this.#candidates === undefined
        ? Array.from(this.namespaces(), (name) => definitions.membersOf(name))
        : [this.#candidates.owners]
    for (const members of lists)
      for (const member of members)
        if (isMember(member) && this.maySee(member))
          yield inPostgresVersion(member, environment.postgresVersion)
  }

  /** Whether a list needs a row that belongs to no member, and that a lookup can find by one of these keys. */
  isWanted(...keys: readonly (number | string)[]): boolean {
    return keys.some((key) => this.#candidates?.keys.has(`${key}`) ?? true)
  }

  *membersOfKind<Kind extends SchemaObject['kind']>(kind: Kind): Generator<MemberOf<Kind>> {
    for (const member of this.members()) if (member.kind === kind) yield member as MemberOf<Kind>
  }

  *tables(): Generator<TableDefinition> {
    for (const member of this.members()) if (isTable(member)) yield member
  }

  /** The views are in the form of tables. */
  *tablesAndViews(): Generator<TableDefinition> {
    for (const member of this.members())
      if (isTable(member)) yield member
      else if (member.kind === 'view') yield tableOfView(member)
  }

  *routines(): Generator<RoutineDefinition> {
    for (const object of this.#candidates?.owners ?? this.reader.definitions.objects)
      if (object.kind === 'routine' && this.#maySeeRoutine(object)) yield object
  }

  searchConfigs(): readonly SearchConfigDefinition[] {
    return searchConfigsOf(this.reader)
  }

  routine(oid: number): RoutineDefinition | null {
    const routine = routineOf(this.reader.definitions, oid)
    return routine !== null && this.#maySeeRoutine(routine) ? routine : null
  }

  /** Null unless it is installed in the reader's database. */
  extension(name: ExtensionName | undefined): ExtensionDefinition | null {
    return installedExtension(this.reader.definitions, this.reader.environment.database, name)
  }

  /** The namespace of a built-in object. It is null if the object's extension is not installed. */
  builtInNamespace(extension: ExtensionName | undefined): string | null {
    return extension === undefined ? PG_CATALOG : (this.extension(extension)?.namespace ?? null)
  }

  *builtInRoutines(
    among = this.#candidates?.builtIns ?? builtInObjects().routines.values(),
  ): Generator<BuiltInRoutine> {
    for (const routine of among) {
      const placed = this.#placed(routine)
      if (placed !== null) yield placed
    }
  }

  builtInRoutine(oid: number): BuiltInRoutine | null {
    const routine = builtInRoutine(oid)
    return routine === undefined ? null : this.#placed(routine)
  }

  #placed(routine: BuiltInRoutine): BuiltInRoutine | null {
    const namespace = this.builtInNamespace(routine.extension)
    return namespace === null ? null : namespace === routine.namespace ? routine : { ...routine, namespace }
  }

  /** A role sees its own routines, and those that it may call, unless they depend on something that it may not see. */
  #maySeeRoutine(routine: RoutineDefinition): boolean {
    const { definitions, environment, actor } = this.reader
    const isHidden = ({ oid }: Dependency): boolean => {
      const used = definitions.tableByOid(oid) ?? definitions.objectByOid(oid)
      return used !== null && isMember(used) && !this.maySee(used)
    }
    if (databaseOf(routine.namespace) !== canonicalDatabase(environment.database)) return false
    if (allows(actor, isAdministrator, (privileges) => (privileges.on(routine) & OWNERSHIP) !== 0))
      return true
    return mayExecute(actor, routine, true) && !routine.dependsOn.some(isHidden)
  }

  /** The table, view, sequence or enum that has this OID, or of which a part has it. */
  owner(oid: number): NamespaceMember | null {
    const { definitions, environment } = this.reader
    const found = CATALOGS.get(oid) ?? definitions.tableByOid(oid) ?? definitions.objectByOid(oid)
    if (found === null || !isMember(found) || !this.maySee(found)) return null
    return inPostgresVersion(found, environment.postgresVersion)
  }

  /** Those of all kinds, unless some are given. */
  *relations(...kinds: readonly CatalogRelation['kind'][]): Generator<CatalogRelation> {
    for (const member of this.members())
      for (const relation of relationsOf(member))
        if (kinds.length === 0 || kinds.includes(relation.kind)) yield relation
  }

  relation(oid: number): CatalogRelation | undefined {
    const owner = this.owner(oid)
    return owner === null ? undefined : relationsOf(owner).find((relation) => relation.oid === oid)
  }

  *constraints(): Generator<CatalogConstraint> {
    for (const member of this.members()) yield* this.constraintsOf(member)
  }

  /** Without the foreign keys to tables that the user may not see. */
  constraintsOf(member: NamespaceMember): readonly CatalogConstraint[] {
    return constraintsOf(member).filter((each) => each.kind !== 'f' || this.owner(each.key.parent) !== null)
  }

  /** False if the table's row count or size would tell the user about the rows of others. */
  mayMeasure(table: TableDefinition): boolean {
    const { actor, definitions } = this.reader
    return (
      !isUnderPolicies(actor, definitions, table) && (table.kind === 'shared' || isAdministrator(actor.role))
    )
  }

  /** Null if the user may not know it, or if it would leave out a shard. */
  rowCount(table: TableDefinition): number | null {
    const { tables, shardedRows } = this.reader
    if (table.kind === 'system') return 0
    if (!this.mayMeasure(table)) return null
    return shardedRows && table.kind !== 'shared' ? shardedRows(table.id) : tables.rowsOf(table.id)
  }

  /** It is unique in pg_attrdef, but another schema may number the same default differently. */
  defaultOid({ oid = 0 }: TableDefinition, column: number): number {
    const group = oid % DEFAULT_GROUPS
    const position = tablesInGroup(this.reader.definitions, group).reduce(
      (sum, other) => sum + ((other.oid ?? 0) < oid ? other.columns.length : 0),
      column,
    )
    return FIRST_DEFAULT_OID + position * DEFAULT_GROUPS + group
  }

  /** The reverse of defaultOid(). */
  columnOfDefaultOid(oid: number): ColumnDefinition | undefined {
    let position = Math.floor((oid - FIRST_DEFAULT_OID) / DEFAULT_GROUPS)
    const group = tablesInGroup(this.reader.definitions, (oid - FIRST_DEFAULT_OID) % DEFAULT_GROUPS)
    for (const table of group.toSorted((a, b) => (a.oid ?? 0) - (b.oid ?? 0))) {
      if (position <= table.columns.length)
        return isTable(table) && this.maySee(table)
          ? liveColumns(table).find(({ id }) => id === position)
          : undefined
      position -= table.columns.length
    }
    return undefined
  }

  /** The unique index that a foreign key refers to. */
  referencedIndex({ parent, parentIndex }: ForeignKeyDefinition): CatalogIndex {
    const table = must(this.reader.definitions.tableByOid(parent), 'referenced table')
    return must(
      indexesOf(table).find(({ id }) => id === parentIndex),
      'referenced index',
    )
  }

  /** PostgreSQL enforces a foreign key with triggers on both tables. psql looks for keys only if there are some. */
  hasTriggers(table: TableDefinition): boolean {
    const children = this.reader.definitions.tablesReferencing(table.oid ?? 0)
    return (
      table.triggers !== undefined ||
      foreignKeysOf(table).length > 0 ||
      children.some((child) => this.maySee(child))
    )
  }
}

/** All that the catalogs of a reader depend on. */
export interface ReaderKey extends Pick<CatalogReader, 'definitions' | 'environment'> {
  readonly role: string
}

/** F2: the grants may be newer than a transaction's schema. */
export function readerKey({ definitions, environment, actor }: CatalogReader): ReaderKey {
  const role = `${privilegeKey(actor)} ${actor.holders?.[0]?.privileges.definitions.epoch}`
  return { definitions, environment, role }
}

export function isSameReader(a: ReaderKey, b: ReaderKey): boolean {
  return (
    a.definitions === b.definitions && a.role === b.role && isSameEnvironment(a.environment, b.environment)
  )
}

/** F26: the cursors and the activity of a session are not for code whose author could not impersonate its account. */
export function seesSession({ isConfined, holders: [current, ...authors] = [] }: Actor): boolean {
  return (
    !isConfined &&
    authors.every(({ role, privileges }) => isService(role) || privileges === current?.privileges)
  )
}

/**
 * Columns are numbered within groups of tables, so that the OID of a default costs no pass over the schema. Even if all
 * columns that sqlSchemaBytes allows are in one group, the OIDs fit into 32 bits.
 */
const DEFAULT_GROUPS = 509
const tablesInGroup = reverseIndex(
  (each): each is ViewInput => isTable(each) || each.kind === 'view',
  ({ oid = 0 }) => [oid % DEFAULT_GROUPS],
)

/** The default database has the name that the session has connected with, which current_database() returns. */
export function databasesOf({
  definitions,
  environment: { database },
}: CatalogReader): readonly { readonly oid: number; readonly name: string }[] {
  const name = canonicalDatabase(database) === DEFAULT_DATABASE ? database : DEFAULT_DATABASE
  return [
    ...(isBuiltInTemplate(definitions, database) ? [{ oid: TEMPLATE_DATABASE_OID, name: database }] : []),
    { oid: DEFAULT_DATABASE_OID, name },
    ...definitions.objects.filter(({ kind }) => kind === 'database'),
  ]
}

/** All schemas that contain the definition share this and the next two, and they are the same for every user. */
export const indexesOf = cached((member: NamespaceMember): readonly CatalogIndex[] => {
  if (!isTable(member)) return []
  const table = member
  const declared = listedIndexes(table).map((index) => ({
    ...declaredIndex(table, index),
    isUnique: isDeclaredUnique(index) && !index.isExclusion,
    oid: index.oid ?? 0,
    table,
    isPrimary: false,
  }))
  if (table.primaryKey.length === 0) return declared
  const { primaryKeyIndexComment: comment, primaryKey: columns, primaryKeyIncluded: included = [] } = table
  const oid = (table.oid ?? 0) + TABLE_OIDS.primaryKeyIndex
  const primary = { id: 0, oid, name: primaryKeyName(table), columns, table, isPrimary: true, isUnique: true }
  return [
    {
      ...primary,
      ...table.tuning?.primaryKey,
      included,
      state: 'ready',
      problem: '',
      ...(comment === undefined ? {} : { comment }),
    },
    ...declared,
  ]
})

export const relationsOf = cached((member: NamespaceMember): readonly CatalogRelation[] => {
  const { oid = 0, namespace, name, comment } = member
  if (member.kind === 'composite')
    return [{ oid: oid + COMPOSITE_OIDS.relation, namespace, name, kind: 'c', member }]
  if (isTypeObject(member)) return []
  const isView = member.kind === 'view' || (member.kind === 'system' && oid >= FIRST_VIEW_OID)
  const kind = isView ? 'v' : member.kind === 'sequence' ? 'S' : isMaterialized(member) ? 'm' : 'r'
  const indexes = indexesOf(member).map(
    (index): CatalogRelation => ({ ...index, namespace, kind: 'i', member, index }),
  )
  return [{ oid, namespace, name, kind, comment, member }, ...indexes]
})

export const constraintsOf = cached((member: NamespaceMember): readonly CatalogConstraint[] => {
  if (!isTable(member)) return []
  const table = member
  const keys = indexesOf(table).flatMap((index): CatalogConstraint[] => {
    const { name, isPrimary, isConstraint } = index
    const oid = isPrimary
      ? (table.oid ?? 0) + TABLE_OIDS.primaryKeyConstraint
      : index.oid + INDEX_OIDS.constraint
    const comment = isPrimary ? table.primaryKeyComment : index.constraintComment
    return isPrimary || isConstraint === true
      ? [{ oid, name, table, comment, kind: isPrimary ? 'p' : index.isExclusion ? 'x' : 'u', index }]
      : []
  })
  const checks = ownChecks(table).map(
    (check): CatalogConstraint => ({ ...check, oid: check.oid ?? 0, table, kind: 'c', check }),
  )
  const foreignKeys = foreignKeysOf(table).map(
    (key): CatalogConstraint => ({ ...key, oid: key.oid ?? 0, table, kind: 'f', key }),
  )
  return [...keys, ...checks, ...foreignKeys]
})

/** The column ids of a key, or those that a check reads, in the order of their first use. */
export function constrainedColumns(constraint: CatalogConstraint): readonly number[] {
  if (constraint.kind === 'c') return [...columnsUsedBy(constraint.check.condition.expression)]
  return constraint.kind === 'f' ? constraint.key.columns : constraint.index.columns
}

const SEQUENCE_COLUMNS: readonly CatalogColumn[] = [
  { id: 1, name: 'last_value', type: { kind: 'bigint' }, isNullable: false },
  { id: 2, name: 'log_cnt', type: { kind: 'bigint' }, isNullable: false },
  { id: 3, name: 'is_called', type: { kind: 'boolean' }, isNullable: false },
]

export function columnsOf({
  member,
  index,
}: Pick<CatalogRelation, 'member' | 'index'>): readonly CatalogColumn[] {
  if (member.kind === 'view' || member.kind === 'composite')
    return member.columns.map((column, at) => ({ ...column, id: at + 1 }))
  if (!isTable(member)) return SEQUENCE_COLUMNS
  if (index === undefined)
    return liveColumns(member).map((column) => ({ ...column, type: declaredType(column) }))
  const columns = [...index.columns, ...(index.included ?? [])].map((id, at) => {
    const computed = index.keys?.[at]?.expression
    if (computed === undefined) {
      const column = columnOf(member, id)
      return { name: column.name, type: declaredType(column) }
    }
    const name =
      computed.source === undefined ? 'expr' : keyName(parseExpressionText(computed.source).expression)
    const { expression } = computed
    return {
      name,
      type: withCollation(expression.type, derivedCollation(expression).collation),
    }
  })
  const names = numbered(columns.map(({ name }) => name))
  return columns.map(({ type }, at) => ({
    id: at + 1,
    name: names[at] as string,
    type: withCollation(type, index.keys?.[at]?.collation ?? declaredCollation(type)),
  }))
}

/** The default of an identity column is not shown, nor the copy of a domain's. */
export function hasDefault(column: CatalogColumn): boolean {
  return (
    column.identity === undefined && !column.hasDomainDefault && Boolean(column.generated ?? column.default)
  )
}

function declaredType(column: ColumnDefinition): SqlType {
  const { maxLength } = column
  return maxLength > 0
    ? { kind: 'text', variant: 'varchar', modifiers: [maxLength] }
    : asPostgresType(columnType(column))
}

/** A value of the type pg_node_tree, which is opaque to clients. It refers to an expression of the schema. */
export function nodeTree(
  kind: 'default' | 'check' | 'keys' | 'predicate' | 'when' | 'using' | 'defaults' | 'body' | 'bound',
  oid: number,
  column = 0,
): string {
  return `{${kind} ${oid} ${column}}`
}
