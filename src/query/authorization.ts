/**
 * SQL authorization: the privileges that each statement requires. Roles are ordered, and each role includes the
 * privileges of the lower ones. Rows of USER and STREAM tables require no privileges, because users can reach only
 * their own.
 */

import type { Actor } from '../api/actor.ts'
import { type AccountRole, isAtLeast } from '../engine/accounts/account.ts'
import { limits } from '../protocol/limits.ts'
import { findRelation } from '../sql/binder/find-table.ts'
import type { StatementUses } from '../sql/binder/uses.ts'
import { foldViews } from '../sql/binder/view-inputs.ts'
import { requestedKind } from '../sql/ddl/options.ts'
import { CLASSIC, type Dialect, type SqlEnvironment } from '../sql/environment.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import { columnsOf } from '../sql/expression/expression.ts'
import type { GatewaySession } from '../sql/expression/gateway-state.ts'
import { sequencesIn } from '../sql/expression-binder/bind-sequence-call.ts'
import { lookUpType } from '../sql/expression-binder/named-type.ts'
import { foldName } from '../sql/names/name-match.ts'
import type { QualifiedName } from '../sql/names/object-name.ts'
import type { WriteSyntax } from '../sql/parser/query-syntax.ts'
import type { CreateTableSyntax, StatementSyntax } from '../sql/parser/syntax.ts'
import { callsFunction, tablesInFrom, typesNamedIn, writesInWith } from '../sql/parser/walk.ts'
import {
  type AccessLevel,
  changedTriggers,
  type Definitions,
  foreignKeysOf,
  isOwned,
  isTable,
  liveColumns,
  type NamespaceMember,
  type TableDefinition,
  type TableKind,
} from '../sql/schema/definition.ts'
import { gatewayExpressionsOf, routinesUsedBy } from '../sql/schema/gateway-expressions.ts'
import {
  ROOT_AUTHOR,
  type RoutineDefinition,
  SERVICE_AUTHOR,
  type SequenceDefinition,
  type ViewDefinition,
} from '../sql/schema/objects.ts'
import {
  lookUpIndex,
  lookUpPrimaryKey,
  lookUpRelation,
  type NameResolution,
  searchedName,
  targetNamespace,
} from '../sql/schema/resolver.ts'
import { routineOf } from '../sql/schema/routines.ts'
import type { SchemaChange } from '../sql/schema/schema-change.ts'
import { copiesNote } from '../sql/schema/schema-change.ts'
import { typeOwnerOf } from '../sql/schema/user-types.ts'
import { declaredOid } from '../sql/types/postgres/builtin-types.ts'
import { builtinNamed, missingType } from '../sql/types/postgres/type-names.ts'
import type { TypeSyntax } from '../sql/types/type-syntax.ts'

/** The lowest role that may read a shared table. */
const READERS: Readonly<Record<AccessLevel, AccountRole>> = {
  public: 'user',
  private: 'service',
  restricted: 'service',
  dba: 'dba',
}
/** The lowest role that may create, alter and write to a shared table. */
const WRITER = 'service'

/** The use of a relation that a statement names. */
export interface NamedUse {
  readonly name: QualifiedName
  /** 'extend' is a change that cannot harm other users with rows in the table. */
  readonly use: 'read' | 'write to' | 'extend' | 'alter' | 'reference'
}

/** Names must resolve exactly as they will for the statement. The default environment is that of `classic`. */
type Names = Omit<NameResolution, 'environment'> & { readonly environment?: SqlEnvironment }

/** The kind of a new table. It defaults to USER if a non-admin creates it in the namespace with their name. */
export function newTableKind(
  statement: CreateTableSyntax,
  { user, role }: Pick<Actor, 'user' | 'role'>,
  namespace: string,
): TableKind {
  const isHome =
    !isAtLeast(role, 'dba') && foldName(namespace.slice(namespace.indexOf('.') + 1)) === foldName(user)
  return requestedKind(statement) || (isHome ? 'user' : 'shared')
}

/**
 * Throws SqlFailure if the actor may not use the statement's objects. `declared` are the `uses` of its row in the
 * statement table. `isEarly` means that earlier statements, which may create its tables, have yet to run.
 *
 * It goes by the names in the syntax, and must precede binding, whose errors and duration would reveal a hidden table
 * and its columns.
 */
export function authorizeStatement(
  actor: Actor,
  statement: StatementSyntax,
  names: Names,
  declared: readonly NamedUse[] = [],
  isEarly = false,
): void {
  const { role } = actor
  if (isAtLeast(role, 'dba')) return
  const resolution = { environment: CLASSIC, ...names }
  const isGrowth = statement.kind === 'create table' || statement.kind === 'alter table'
  const overQuota = isGrowth ? schemaQuotaFailure(actor, resolution.definitions, statement.at) : null
  if (overQuota !== null) throw overQuota
  if (statement.kind === 'create table' && !isAtLeast(role, WRITER)) {
    const namespace = (): string =>
      targetNamespace(resolution, statement.table)?.name ?? searchedName(resolution, statement.table)
    if ((requestedKind(statement) || newTableKind(statement, actor, namespace())) === 'shared')
      throw new SqlFailure('NOT_PERMITTED', ['create shared tables'], statement.at)
  }
  if (!isAtLeast(role, WRITER) && drawsValues(statement))
    throw new SqlFailure('NOT_PERMITTED', ['use sequences directly'], statement.at)
  const indexes =
    statement.kind === 'drop index'
      ? statement.indexes
      : statement.kind === 'alter index'
        ? [statement.name]
        : []
  for (const name of indexes) {
    authorizeIndexChange(role, resolution, name)
  }
  if (statement.kind === 'comment') authorizeComment(role, statement, resolution)
  for (const { name, use } of [...declared, ...queryUses(statement, resolution.environment.dialect)])
    authorizeRelationUse(role, resolution, name, use, isEarly)
  if (resolution.environment.dialect === 'postgres')
    for (const type of typesNamedIn(statement)) authorizeTypeName(role, resolution, type)
}

/** Throws the SqlFailure for a type that does not exist, if the role may not use it. */
export function authorizeTypeName(role: AccountRole, resolution: NameResolution, type: TypeSyntax): void {
  const found = builtinNamed({ ...type, parameters: [] }) === null ? lookUpType(type, resolution) : null
  if (found !== null && !mayUseType(role, resolution.definitions, found.member)) throw missingType(type)
}

/** F10: a row type shows the columns of its table or view, so only their readers may use it or what contains it. */
export function mayUseType(role: AccountRole, definitions: Definitions, owner: NamespaceMember): boolean {
  if (isTable(owner)) return mayRead(role, owner)
  if (owner.kind === 'view') return mayReadView(role, definitions, owner)
  if (isAtLeast(role, 'dba') || (owner.kind !== 'composite' && owner.kind !== 'domain')) return true
  const known = usableTypes.get(definitions) ?? new Map<string, boolean>()
  const key = `${role} ${owner.oid}`
  const parts = owner.kind === 'domain' ? [owner.base] : owner.columns.map(({ type }) => type)
  const isUsable =
    known.get(key) ??
    parts.every((type) => {
      const part = typeOwnerOf(definitions, declaredOid(type))
      return part === null || mayUseType(role, definitions, part)
    })
  usableTypes.set(definitions, known.set(key, isUsable))
  return isUsable
}

/** The catalogs ask about every type, and types share their parts. */
const usableTypes = new WeakMap<Definitions, Map<string, boolean>>()

/** Throws SqlFailure. */
export function authorizeRelationUse(
  role: AccountRole,
  resolution: NameResolution,
  name: QualifiedName,
  use: NamedUse['use'],
  isEarly = false,
): void {
  const found = lookUpRelation(resolution, name)
  if (found === null) {
    // A missing table must fail as early as a hidden one. Otherwise another error in the statement tells them apart.
    if (role === 'user' && !isEarly && (use === 'read' || use === 'write to')) findRelation(resolution, name)
  } else if (isTable(found)) authorizeTableUse(role, found, use, name.at)
  else authorizeObjectUse(role, resolution.definitions, found, use, name.at)
}

/** Comments on tables, views and their parts are authorized as changes of those. */
function authorizeComment(
  role: AccountRole,
  { target, at }: Extract<StatementSyntax, { readonly kind: 'comment' }>,
  resolution: NameResolution,
): void {
  if (target.kind === 'schema' || target.kind === 'database')
    throw new SqlFailure('ADMIN_ONLY', ['namespace operations'], at)
  if (target.kind === 'index') authorizeIndexChange(role, resolution, target.name)
}

function authorizeIndexChange(role: AccountRole, resolution: NameResolution, name: QualifiedName): void {
  const isPostgres = resolution.environment.dialect === 'postgres'
  const table =
    lookUpIndex(resolution, name)?.table ?? (isPostgres ? lookUpPrimaryKey(resolution, name) : null)
  if (table !== null) authorizeTableUse(role, table, 'alter', name.at)
}

const drawingCache = new WeakMap<StatementSyntax, boolean>()

/** P6: ordinary users draw values only through the defaults of tables that they may write. */
function drawsValues(statement: StatementSyntax): boolean {
  let draws = drawingCache.get(statement)
  if (draws === undefined) {
    draws = callsFunction(statement, ['nextval', 'setval'])
    drawingCache.set(statement, draws)
  }
  return draws
}

/** R20: ordinary users may fill only half of the schema limits, which leaves room for operators. */
export function schemaQuotaFailure(
  { role }: Actor,
  { tableCount, bytes, copies }: Definitions,
  at = -1,
): SqlFailure | null {
  if (isAtLeast(role, WRITER) || (tableCount < limits.sqlTables / 2 && bytes < limits.sqlSchemaBytes / 2))
    return null
  const half = [
    `tables or schema bytes for role user${tableCount < limits.sqlTables / 2 ? copiesNote(copies) : ''}`,
    'half of the cluster limit',
    'sqlTables, sqlSchemaBytes',
  ]
  return new SqlFailure('SCHEMA_LIMIT', half, at)
}

/** EXECUTE AS USER is meant to reach that user's rows. Throws SqlFailure if it names a shared table. */
export function checkOwned(statement: StatementSyntax, names: Names): void {
  const resolution = { environment: CLASSIC, ...names }
  for (const { name } of queryUses(statement, resolution.environment.dialect)) {
    const found = lookUpRelation(resolution, name)
    if (found?.kind === 'shared' || (found?.kind === 'view' && readsShared(names.definitions, found)))
      throw new SqlFailure('SHARED_AS_USER', [`${found.namespace}:${found.name}`], name.at)
  }
}

const readsShared = foldViews(
  ({ kind }) => kind === 'shared',
  (inputs) => inputs.includes(true),
)

/** The failure that `role` gets. It must not reveal whether a table that the role cannot see exists. */
export function redactFailure(role: AccountRole, failure: SqlFailure): SqlFailure {
  if (role !== 'user') return failure
  return failure.code === 'TABLE_NOT_FOUND' ? new SqlFailure('TABLE_HIDDEN', [], failure.at) : failure
}

/** F26: `actor` as it runs the code of `author`. `account` is the role of the session's account. */
export function limitedByAuthor(author: number, actor: Actor, account: AccountRole): Actor {
  if (author === ROOT_AUTHOR) return actor
  const role = isAtLeast(actor.role, 'service') ? 'service' : actor.role
  return { ...actor, role, isConfined: isAtLeast(account, 'dba') }
}

/** Authorizes a bound query or write. `start` is its source position. Throws SqlFailure. */
export function authorizeUses(
  { role, isConfined }: Actor,
  uses: StatementUses,
  definitions: Definitions,
  start: number,
): void {
  if (isAtLeast(role, 'dba')) return authorizeServiceViews(uses, definitions)
  for (const { relation, use, at } of uses.relations) {
    if (isConfined && isTable(relation) && isOwned(relation)) {
      const what = `use an administrator's rows of '${relation.namespace}.${relation.name}' in the code of a service`
      throw new SqlFailure('NOT_PERMITTED', [what], at)
    }
    if (!isTable(relation)) authorizeObjectUse(role, definitions, relation, 'read', at)
    // P13: locking a row requires the privilege to write it.
    else if (use === 'lock') authorizeTableUse(role, relation, 'write to', start)
    else authorizeTableUse(role, relation, use, at)
  }
}

/** F26: a service's view must not act as an administrator, or pass to a routine what it shows only to one. */
function authorizeServiceViews(uses: StatementUses, definitions: Definitions): void {
  if (uses.routines === undefined && !uses.sideEffectsOfService) return
  for (const { relation, at } of uses.relations) {
    if (relation.kind !== 'view' || relation.author !== SERVICE_AUTHOR) continue
    if (
      uses.privilegedCallsOfService ||
      (uses.sequencesOfService && (uses.routines !== undefined || !mayDrawFrom(WRITER, definitions, null))) ||
      showsAdministratorsMore(definitions, relation)
    )
      throw new SqlFailure('VIEW_OF_SERVICE', [relation.name], at)
  }
}

const showsAdministratorsMore = foldViews(
  (table) => table.kind !== 'shared' || !mayRead(WRITER, table),
  (inputs) => inputs.includes(true),
)

/** Authorizes what only the planned change shows. `committed` is null outside a transaction. Throws SqlFailure. */
export function authorizeSchemaChange(
  { role }: Actor,
  { tables = [], objects = [] }: Partial<SchemaChange>,
  definitions: Definitions,
  committed: Definitions | null,
  at: number,
): void {
  if (isAtLeast(role, 'dba')) return
  // CASCADE drops the sources whose filters use a column.
  if (objects.some(({ after }) => after?.kind === 'topic'))
    throw new SqlFailure('ADMIN_ONLY', ['ALTER TOPIC'], at)
  // F25: services change only their own routines, also through CASCADE.
  for (const { oid, after } of objects) {
    const old = definitions.objectByOid(oid)
    if (old?.kind === 'routine' && (old.author !== SERVICE_AUTHOR || !isAtLeast(role, WRITER)))
      throw new SqlFailure('NOT_OWNER', [`${old.isProcedure ? 'procedure' : 'function'} ${old.name}`], at)
    if (after?.kind === 'routine') authorizeOverload(definitions, after, at)
  }
  for (const { id, after } of tables) {
    const table = definitions.tableById(id)
    if (after !== null) authorizeDefaults(role, definitions, table, after, at)
    if (after !== null && isOwned(after)) authorizeOwnedExpressions(definitions, table, after, at)
    if (table === null) continue
    if (after !== null) authorizeTriggers(role, definitions, table, after, at)
    // CASCADE drops the foreign keys of tables that the statement does not name.
    if (after !== null && foreignKeysOf(after).length < foreignKeysOf(table).length)
      authorizeTableUse(role, table, 'alter', at)
    // P13: the lock would keep all other users from writing until the transaction ends.
    if (!isAtLeast(role, WRITER) && committed?.tableById(id) != null)
      throw new SqlFailure(
        'NOT_PERMITTED',
        [`alter table '${table.namespace}.${table.name}' inside a transaction`],
        at,
      )
  }
}

/** F26: a new overload could capture even the qualified calls of an administrator's routine. */
function authorizeOverload(
  definitions: Definitions,
  { oid, namespace, name }: RoutineDefinition,
  at: number,
): void {
  const overloads = definitions.routines(namespace, name)
  if (overloads.some(({ author }) => author === ROOT_AUTHOR) && !overloads.some((one) => one.oid === oid))
    throw new SqlFailure('NOT_PERMITTED', [`overload '${name}', which an administrator created`], at)
}

/** F25: a service changes only the triggers of services, and only on shared tables that it may alter. */
function authorizeTriggers(
  role: AccountRole,
  definitions: Definitions,
  table: TableDefinition,
  after: TableDefinition,
  at: number,
): void {
  for (const trigger of changedTriggers(table, after)) {
    authorizeTableUse(role, table, 'alter', at)
    if (isOwned(table)) throw new SqlFailure('ADMIN_ONLY', ['triggers on USER and STREAM tables'], at)
    if (trigger.author !== SERVICE_AUTHOR)
      throw new SqlFailure(
        'NOT_PERMITTED',
        [`change trigger '${trigger.name}', which an administrator created`],
        at,
      )
    const routine = after.triggers?.includes(trigger) ? routineOf(definitions, trigger.routine) : null
    if (routine !== null && !mayExecute(role, routine))
      throw new SqlFailure('NOT_PERMITTED', [`execute function '${routine.name}'`], at)
  }
}

/** F26: a routine could pass on the rows of all users, so only an administrator may attach one. */
function authorizeOwnedExpressions(
  definitions: Definitions,
  before: TableDefinition | null,
  after: TableDefinition,
  at: number,
): void {
  const callsOf = (table: TableDefinition): string[] =>
    gatewayExpressionsOf(table.pending ?? table).flatMap((stored) =>
      routinesUsedBy(stored, definitions).map(({ oid }) =>
        [oid, stored.gateway.author, ...columnsOf(stored.expression), stored.source].join(),
      ),
    )
  const known = new Set(before && callsOf(before))
  if (callsOf(after).some((call) => !known.has(call)))
    throw new SqlFailure('ADMIN_ONLY', ['stored functions in the definitions of USER and STREAM tables'], at)
}

/** P6: a default draws values without a privilege, so a new one must not open a sequence to the role. */
function authorizeDefaults(
  role: AccountRole,
  definitions: Definitions,
  before: TableDefinition | null,
  after: TableDefinition,
  at: number,
): void {
  const closed = new Set(defaultSequences(after).filter((oid) => !mayDrawFrom(role, definitions, oid)))
  if (closed.size === 0) return
  for (const table of definitions.tables) {
    const shared = defaultSequences(table).filter((oid) => closed.has(oid))
    if (shared.length > 0 && (table === before || mayWrite(role, table)))
      for (const oid of shared) closed.delete(oid)
  }
  if (closed.size > 0)
    throw new SqlFailure('NOT_PERMITTED', ["use another table's sequence in a column default"], at)
}

function defaultSequences(table: TableDefinition): (number | null)[] {
  return liveColumns(table).flatMap(({ default: stored }) =>
    stored === null ? [] : sequencesIn(stored.expression, stored.values),
  )
}

export function mayWrite(role: AccountRole, table: TableDefinition): boolean {
  try {
    authorizeTableUse(role, table, 'write to', -1)
    return true
  } catch (error) {
    if (error instanceof SqlFailure) return false
    throw error
  }
}

export function mayRead(role: AccountRole, table: TableDefinition): boolean {
  return isAtLeast(role, readerOf(table))
}

/** Q12: a view grants no privileges. Its reader must be able to read all of its tables. */
export function mayReadView(role: AccountRole, definitions: Definitions, view: ViewDefinition): boolean {
  return isAtLeast(role, viewReaderOf(definitions, view))
}

/** F25: a SECURITY DEFINER routine may be called only by accounts that have its author's privileges anyway. */
export function mayExecute(role: AccountRole, { isSecurityDefiner, author }: RoutineDefinition): boolean {
  return !isSecurityDefiner || isAtLeast(role, author === SERVICE_AUTHOR ? 'service' : 'dba')
}

/** A sequence that a column owns is protected like its table. */
export function mayUseSequence(
  role: AccountRole,
  definitions: Definitions,
  { owner }: SequenceDefinition,
): boolean {
  const table = definitions.tableByOid(owner?.oid ?? 0)
  return isAtLeast(role, WRITER) && (table === null || mayRead(role, table))
}

/** A null `oid` stands for a computed name, which could be that of any sequence. */
export function mayDrawFrom(role: AccountRole, definitions: Definitions, oid: number | null): boolean {
  if (isAtLeast(role, 'dba')) return true
  const objects = oid === null ? definitions.objects : [definitions.objectByOid(oid)]
  return objects.every((object) => object?.kind !== 'sequence' || mayUseSequence(role, definitions, object))
}

/** The counter of a shared table tells nothing that its rows would hide, and a dump needs it. */
export function mayReadSequence(
  role: AccountRole,
  definitions: Definitions,
  sequence: SequenceDefinition,
): boolean {
  const table = definitions.tableByOid(sequence.owner?.oid ?? 0)
  return table?.kind === 'shared' ? mayRead(role, table) : mayUseSequence(role, definitions, sequence)
}

/** As in PostgreSQL, a query fails under `row_security = off` if it would silently miss rows. pg_dump sets that. */
export function checkRowSecurity(session: GatewaySession, tables: Iterable<TableDefinition>): void {
  for (const table of tables)
    if (isOwned(table) && session.setting('row_security') === 'off')
      throw new SqlFailure('OWN_ROWS_ONLY', [table.kind.toUpperCase(), table.name])
}

/** The lowest role that may read a table. The standard catalogs show each account only what it may see. */
function readerOf({ kind, namespace, options }: TableDefinition): AccountRole {
  if (kind === 'system') return namespace === 'system' ? 'dba' : 'user'
  return kind === 'shared' ? READERS[options.accessLevel] : 'user'
}

const viewReaderOf = foldViews(readerOf, (roles) =>
  roles.reduce<AccountRole>((highest, role) => (isAtLeast(role, highest) ? role : highest), 'user'),
)

function authorizeObjectUse(
  role: AccountRole,
  definitions: Definitions,
  object: Exclude<NamespaceMember, TableDefinition>,
  use: NamedUse['use'],
  at: number,
): void {
  const isReadable =
    object.kind === 'view'
      ? mayReadView(role, definitions, object)
      : object.kind === 'sequence'
        ? mayReadSequence(role, definitions, object)
        : isAtLeast(role, WRITER)
  if (!isReadable && role === 'user') throw new SqlFailure('TABLE_HIDDEN', [], at)
  if (isReadable && (use === 'read' || isAtLeast(role, WRITER))) return
  const what = `${isReadable ? use : 'read'} ${object.kind} '${object.namespace}.${object.name}'`
  throw new SqlFailure('NOT_PERMITTED', [what], at)
}

/** Throws SqlFailure. */
export function authorizeTableUse(
  role: AccountRole,
  table: TableDefinition,
  use: NamedUse['use'],
  at: number,
): void {
  const { kind, namespace, name, options } = table
  if (!mayRead(role, table)) {
    if (kind === 'system')
      throw new SqlFailure('NOT_PERMITTED', [`access system table '${namespace}.${name}'`], at)
    if (role === 'user') throw new SqlFailure('TABLE_HIDDEN', [], at)
    const level = options.accessLevel
    const shown = `'${namespace}.${name}' (Access Level: ${level[0]?.toUpperCase()}${level.slice(1)})`
    throw new SqlFailure('NOT_PERMITTED', [`read shared table ${shown}`], at)
  }
  if (use === 'read' || isAtLeast(role, WRITER)) return
  if (kind === 'shared') {
    const what = use === 'extend' ? 'alter' : use
    throw new SqlFailure('NOT_PERMITTED', [`${what} shared table '${namespace}.${name}'`], at)
  }
  if (use === 'reference')
    throw new SqlFailure('NOT_PERMITTED', [`reference table '${namespace}.${name}'`], at)
  // Columns and indexes are shared by all users with rows in the table.
  if (use !== 'alter') return
  const extension = 'ADD COLUMN name type [DEFAULT constant]'
  throw new SqlFailure('NOT_PERMITTED', [`alter table '${namespace}.${name}' except with ${extension}`], at)
}

/** Keyed by syntax tree, which statements of the same shape and dialect share. */
const usesCache = new WeakMap<StatementSyntax, readonly NamedUse[]>()

/** The uses of the queries and writes in a statement. */
function queryUses(statement: StatementSyntax, dialect: Dialect): readonly NamedUse[] {
  const uses = usesCache.get(statement)
  if (uses !== undefined) return uses
  const found = writesIn(statement).map(({ table }): NamedUse => ({ name: table, use: 'write to' }))
  for (const name of tablesInFrom(statement, dialect)) found.push({ name, use: 'read' })
  usesCache.set(statement, found)
  return found
}

function writesIn(statement: StatementSyntax): readonly WriteSyntax[] {
  switch (statement.kind) {
    case 'select':
      return writesInWith(statement.query)
    case 'insert':
    case 'update':
    case 'delete':
      return [statement, ...writesInWith(statement)]
    case 'create table':
      return statement.contents === undefined ? [] : writesInWith(statement.contents.query)
    default:
      return []
  }
}
