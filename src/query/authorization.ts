/** SQL authorization of a statement: first by the names in its syntax, and then by what the binder has found. */

import type { Actor } from '../api/actor.ts'
import { isAtLeast } from '../engine/accounts/account.ts'
import { findRelation } from '../sql/binder/find-table.ts'
import type { RelationUse, StatementUses } from '../sql/binder/uses.ts'
import { foldViews, showsAdministratorsMore } from '../sql/binder/view-inputs.ts'
import { findColumn } from '../sql/ddl/columns.ts'
import { requestedKind } from '../sql/ddl/options.ts'
import {
  CLASSIC,
  DEFAULT_DATABASE,
  type Dialect,
  type SqlEnvironment,
  transitionNamed,
} from '../sql/environment.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import type { GatewaySession } from '../sql/expression/gateway-state.ts'
import { lookUpType, visibleBuiltin } from '../sql/expression-binder/named-type.ts'
import { foldName } from '../sql/names/name-match.ts'
import type { QualifiedName } from '../sql/names/object-name.ts'
import type { Name, WriteSyntax } from '../sql/parser/query-syntax.ts'
import type { CreateTableSyntax, StatementSyntax } from '../sql/parser/syntax.ts'
import { callsFunction, tablesInFrom, typesNamedIn, writesInWith } from '../sql/parser/walk.ts'
import { maskOf, securableDatabase } from '../sql/privileges/securable.ts'
import {
  type Definitions,
  isOwned,
  isTable,
  type TableDefinition,
  type TableKind,
} from '../sql/schema/definition.ts'
import { canonicalDatabase, databaseOf, isBuiltInTemplate } from '../sql/schema/namespace-names.ts'
import { limitingAuthor, ROOT_AUTHOR, SERVICE_AUTHOR } from '../sql/schema/objects.ts'
import {
  isTemporaryTarget,
  lookUpIndex,
  lookUpPrimaryKey,
  lookUpRelation,
  type NameResolution,
  searchedName,
  targetNamespace,
} from '../sql/schema/resolver.ts'
import { missingType } from '../sql/types/postgres/type-names.ts'
import type { TypeSyntax } from '../sql/types/type-syntax.ts'
import { noteAllowed, wasAllowed } from './privileges/allowed-names.ts'
import { databaseDenial } from './privileges/denials.ts'
import { asAuthor, isAdministrator, isService, sharesDatabase } from './privileges/holders.ts'
import {
  authorizeAccess,
  authorsOfViews,
  isReadAsAuthor,
  mayDrawFrom,
  mayUseType,
  type RelationAccess,
  roleMayEnter,
} from './privileges/object-access.ts'
import { deniedIfPrivileged } from './privileges/superuser-features.ts'
import { authorizeTemporary } from './privileges/temporary-access.ts'
import { cached } from './runtime/cached.ts'

/** The use of a relation that a statement names. */
export interface NamedUse extends RelationAccess {
  readonly name: QualifiedName
  /** The columns that a foreign key references. None means the primary key. */
  readonly referenced?: readonly Name[]
}

const [READS, WRITES] = [[maskOf('select')], [maskOf('insert', 'update', 'delete')]]
const REPEATED_KINDS: ReadonlySet<string> = new Set(['select', 'insert', 'update', 'delete', 'merge'])

/**
 * F27: whether ownership and grants can give the actor statements that its account role lacks. In `classic`, a
 * statement can name any database, so there they cover only the tables that it reads and writes.
 */
export function usesGrantsIn(actor: Actor, { dialect, database }: SqlEnvironment): boolean {
  if (actor.holders === undefined || dialect !== 'postgres') return false
  const name = canonicalDatabase(database)
  return actor.holders.every(({ role, privileges }) => isAdministrator(role) || privileges.mayConnect(name))
}

/** F27: frameworks create their databases from the default one or from template1, so those are open to all. */
export function mayEnterDatabase(actor: Actor, definitions: Definitions, database: string): boolean {
  const name = canonicalDatabase(database)
  if (name === DEFAULT_DATABASE || isBuiltInTemplate(definitions, name)) return true
  const current = actor.holders?.[0]
  return current?.privileges.mayConnect(name) || roleMayEnter((current ?? actor).role, definitions, name)
}

/** Throws SqlFailure. */
export function authorizeDatabase(actor: Actor, definitions: Definitions, database: string): void {
  if (!mayEnterDatabase(actor, definitions, database))
    throw databaseDenial(actor.user, canonicalDatabase(database), maskOf('connect'))
}

/** The kind of a new table. It defaults to USER if a non-admin creates it in the namespace with their name. */
export function newTableKind(statement: CreateTableSyntax, actor: Actor, namespace: string): TableKind {
  const { user, role, holders } = actor
  const isHome =
    !isAtLeast(role, 'dba') &&
    role !== 'none' &&
    foldName(namespace.slice(namespace.indexOf('.') + 1)) === foldName(user) &&
    // F27: tables that are created through grants are shared.
    !holders?.some(({ privileges }) => privileges.mayCreateIn(namespace))
  return requestedKind(statement) || (isHome ? 'user' : 'shared')
}

/**
 * Throws SqlFailure if the actor may not use the statement's objects. `declared` are the `uses` of its row in the
 * statement table. `isEarly` means that earlier statements, which may create its tables, have yet to run.
 *
 * It goes by the names in the syntax, and must precede binding, whose errors and duration would reveal a hidden table
 * and its columns. Names must resolve exactly as they will for the statement.
 */
export function authorizeStatement(
  actor: Actor,
  statement: StatementSyntax,
  resolution: NameResolution,
  declared: readonly NamedUse[] = [],
  isEarly = false,
): void {
  const { role } = actor
  // F12: a refresh names only its own view, which it may write whatever the grants are.
  if (isAtLeast(role, 'dba') || (statement.kind === 'insert' && statement.isRefresh)) return
  const isRepeatable = declared.length === 0 && !isEarly && REPEATED_KINDS.has(statement.kind)
  if (isRepeatable && wasAllowed(actor, statement, resolution)) return
  if (statement.kind === 'create table' && !isService(role)) authorizeNewTable(actor, statement, resolution)
  if (!isService(role) && drawsValues(statement) && !usesGrantsIn(actor, resolution.environment))
    throw new SqlFailure('NOT_PERMITTED', ['use sequences directly'], statement.at)
  if (statement.kind === 'drop index')
    for (const name of statement.indexes) authorizeIndexChange(actor, resolution, name)
  if (statement.kind === 'alter index') authorizeIndexChange(actor, resolution, statement.name)
  if (statement.kind === 'comment') authorizeComment(actor, statement, resolution)
  for (const use of declared) authorizeNamedUse(actor, resolution, use, isEarly)
  // F40: the binder never takes the name of a transition table for that of a relation.
  for (const use of queryUses(statement, resolution.environment.dialect))
    if (transitionNamed(resolution.environment, use.name) === null)
      authorizeNamedUse(actor, resolution, use, isEarly)
  if (resolution.environment.dialect === 'postgres')
    for (const type of typesNamedIn(statement)) authorizeTypeName(actor, resolution, type)
  if (isRepeatable) noteAllowed(actor, statement, resolution)
}

/** For a role below `service`. The privilege to create a shared table is checked on the planned change. */
function authorizeNewTable(actor: Actor, statement: CreateTableSyntax, resolution: NameResolution): void {
  const { definitions, environment } = resolution
  const { table, at } = statement
  if (isTemporaryTarget(resolution, table)) return authorizeTemporary(actor, environment.database)
  const namespace = (): string => targetNamespace(resolution, table)?.name ?? searchedName(resolution, table)
  if ((requestedKind(statement) || newTableKind(statement, actor, namespace())) === 'shared') {
    if (!usesGrantsIn(actor, environment)) throw new SqlFailure('NOT_PERMITTED', ['create shared tables'], at)
    return
  }
  if (actor.role === 'none') throw new SqlFailure('NOT_PERMITTED', ['create USER or STREAM tables'], at)
  if (!definitions.hasPrivileges) return
  // F27: the database of another role is not a place for everybody's tables.
  const database = databaseOf(namespace())
  const { owner } = securableDatabase(definitions, database)
  if (
    owner !== ROOT_AUTHOR &&
    owner !== SERVICE_AUTHOR &&
    !actor.holders?.[0]?.privileges.hasPrivilegesOf(owner, database)
  )
    throw new SqlFailure('NOT_PERMITTED', [`create tables in the database '${database}' of another role`], at)
}

/** Throws the SqlFailure for a type that does not exist, if the actor may not use it. */
export function authorizeTypeName(actor: Actor, resolution: NameResolution, type: TypeSyntax): void {
  const found =
    visibleBuiltin({ ...type, parameters: [] }, resolution) === null ? lookUpType(type, resolution) : null
  if (found !== null && !mayUseType(actor, resolution.definitions, found.member)) throw missingType(type)
}

/** Throws SqlFailure. */
export function authorizeNamedUse(
  actor: Actor,
  resolution: NameResolution,
  access: NamedUse,
  isEarly = false,
): void {
  const { name, use, referenced } = access
  const found = lookUpRelation(resolution, name)
  if (found?.kind === 'shared' && referenced !== undefined) {
    const named = referenced.map(({ text }) =>
      findColumn(found.columns, text, resolution.environment.dialect),
    )
    const columns = named.length > 0 ? named.map((column) => column?.id ?? 0) : found.primaryKey
    return authorizeAccess(actor, resolution.definitions, found, { use, columns }, name.at)
  }
  if (found !== null) return authorizeAccess(actor, resolution.definitions, found, access, name.at)
  // A missing table must fail as early as a hidden one. Otherwise another error in the statement tells them apart.
  if (!isService(actor.role) && !isEarly && (use === 'read' || use === 'write to'))
    findRelation(resolution, name)
}

/** Comments on tables, views and their parts are authorized as changes of those. */
function authorizeComment(
  actor: Actor,
  { target, at }: Extract<StatementSyntax, { readonly kind: 'comment' }>,
  resolution: NameResolution,
): void {
  if (
    (target.kind === 'schema' || target.kind === 'database') &&
    !usesGrantsIn(actor, resolution.environment)
  )
    throw new SqlFailure('ADMIN_ONLY', ['namespace operations'], at)
  if (target.kind === 'publication' && !usesGrantsIn(actor, resolution.environment))
    throw new SqlFailure('ADMIN_ONLY', ['changing publications'], at)
  if (target.kind === 'index') authorizeIndexChange(actor, resolution, target.name)
}

function authorizeIndexChange(actor: Actor, resolution: NameResolution, name: QualifiedName): void {
  const isPostgres = resolution.environment.dialect === 'postgres'
  const table =
    lookUpIndex(resolution, name)?.table ?? (isPostgres ? lookUpPrimaryKey(resolution, name) : null)
  if (table !== null) return authorizeAccess(actor, resolution.definitions, table, { use: 'alter' }, name.at)
  // `classic` can name any database, and a missing index must fail like a hidden one.
  if (
    !isPostgres &&
    !mayEnterDatabase(actor, resolution.definitions, databaseOf(searchedName(resolution, name)))
  )
    throw new SqlFailure('TABLE_HIDDEN', [], name.at)
}

/** P6: ordinary users draw values only through the defaults of tables that they may write. */
const drawsValues = cached((statement: StatementSyntax) => callsFunction(statement, ['nextval', 'setval']))

/** EXECUTE AS USER is meant to reach that user's rows. Throws SqlFailure if it names a shared table. */
export function checkOwned(statement: StatementSyntax, resolution: NameResolution): void {
  for (const { name } of queryUses(statement, resolution.environment.dialect)) {
    const found = lookUpRelation(resolution, name)
    if (found?.kind === 'shared' || (found?.kind === 'view' && readsShared(resolution.definitions, found)))
      throw new SqlFailure('SHARED_AS_USER', [`${found.namespace}:${found.name}`], name.at)
  }
}

/** Returns a test of whether a view reads such a table, directly or through other views. */
function readsAny(isWanted: (table: TableDefinition) => boolean): ReturnType<typeof foldViews<boolean>> {
  return foldViews(isWanted, (inputs) => inputs.includes(true))
}

const readsShared = readsAny(({ kind }) => kind === 'shared')

/** The failure that the actor gets. It must not reveal whether a table that the actor cannot see exists. */
export function redactFailure(actor: Actor | null, failure: SqlFailure, environment = CLASSIC): SqlFailure {
  if (failure.code !== 'TABLE_NOT_FOUND')
    return environment.dialect === 'postgres'
      ? deniedIfPrivileged(isAdministrator(actor?.role ?? 'none'), failure)
      : failure
  const isTold =
    actor !== null &&
    (isService(actor.role) ||
      (environment.dialect === 'postgres' && sharesDatabase(actor, canonicalDatabase(environment.database))))
  return isTold ? failure : new SqlFailure('TABLE_HIDDEN', [], failure.at)
}

/** Authorizes a bound query or write. `start` is its source position. Throws SqlFailure. */
export function authorizeUses(
  actor: Actor,
  uses: StatementUses,
  definitions: Definitions,
  start: number,
): void {
  authorizeViewAuthors(actor, uses, definitions)
  const isUnlimited = isAdministrator(actor.role)
  if (isUnlimited && !definitions.hasPrivileges) return
  for (const use of uses.relations) {
    if (use.views !== undefined) authorizeUseInView(actor, use, definitions, start)
    else if (!isUnlimited) authorizeUse(actor, use, definitions, start)
    if (use.inPolicies !== undefined) authorizeUseInPolicy(actor, use, definitions, start)
  }
}

function authorizeUse(actor: Actor, used: RelationUse, definitions: Definitions, start: number): void {
  const { relation, use, views, needs, at } = used
  authorizeOwnRows(actor, used)
  // P13: locking a row requires the privilege to write it.
  const kind = use === 'read' ? use : 'write to'
  const isStored = (views ?? used.inPolicies) !== undefined
  const position = use === 'lock' ? start : at
  for (const privileges of needs ?? (use === 'read' ? READS : WRITES)) {
    const columns = used.columns?.get(privileges)
    authorizeAccess(actor, definitions, relation, { use: kind, isStored, privileges, columns }, position)
  }
}

/** F26: the rows of the session's account are only for code whose author could impersonate it. */
function authorizeOwnRows({ role, isConfined }: Actor, { relation, at }: RelationUse): void {
  if (!isTable(relation) || !isOwned(relation)) return
  if (role === 'none') throw new SqlFailure('TABLE_HIDDEN', [], at)
  if (!isConfined) return
  const what = `use an administrator's rows of '${relation.namespace}.${relation.name}' in the code of a service`
  throw new SqlFailure('NOT_PERMITTED', [what], at)
}

/** F26: a view that is read through a grant reads as its author. No view reads more than an author below `service`. */
function authorizeUseInView(actor: Actor, use: RelationUse, definitions: Definitions, start: number): void {
  const isThroughGrant = isReadAsAuthor(
    actor,
    definitions,
    use.views,
    use.use === 'write to' ? use.use : 'read',
  )
  if (isThroughGrant) authorizeOwnRows(actor, use)
  else authorizeUse(actor, use, definitions, start)
  // Reading a view does not entitle anyone to lock its rows.
  if (isThroughGrant && use.use === 'lock') authorizeUse(actor, use, definitions, start)
  const newest = actor.holders?.[0]?.privileges.definitions ?? definitions
  for (const author of authorsOfViews(use.views))
    if (isThroughGrant || (author !== ROOT_AUTHOR && author !== SERVICE_AUTHOR))
      authorizeUse(asAuthor(author, actor, newest), use, definitions, start)
}

/** F26: a policy reads no more than its author may. The tables of a view within it are left to that view. */
function authorizeUseInPolicy(actor: Actor, use: RelationUse, definitions: Definitions, start: number): void {
  const newest = actor.holders?.[0]?.privileges.definitions ?? definitions
  for (const { author, depth } of use.inPolicies ?? [])
    if (depth === (use.views?.length ?? 0))
      authorizeUse(asAuthor(author, actor, newest), use, definitions, start)
}

/** F26: a view must not act as a more privileged reader, or pass to a routine what it shows only to that reader. */
function authorizeViewAuthors(reader: Actor, uses: StatementUses, definitions: Definitions): void {
  if (uses.routines === undefined && !uses.sideEffectsOfService) return
  for (const { relation, at } of uses.relations) {
    if (relation.kind !== 'view') continue
    const author = limitingAuthor(relation)
    if (!mayExceed(reader, author)) continue
    const mayDrawAll = (): boolean => mayDrawFrom(asAuthor(author, reader, definitions), definitions, null)
    // A role's catalogs show only the view's own database. Its sessions and sequences can be in any.
    const showsMore = isService(reader.role)
      ? uses.catalogCallsOfService || showsAdministratorsMore(definitions, relation)
      : showsSessions(definitions, relation)
    if (
      showsMore ||
      uses.privilegedEffectsOfService ||
      (uses.sequencesOfService && (uses.routines !== undefined || !mayDrawAll()))
    )
      throw new SqlFailure(
        author === SERVICE_AUTHOR ? 'VIEW_OF_SERVICE' : 'VIEW_OF_ROLE',
        [relation.name],
        at,
      )
  }
}

/** Whether the reader can have a privilege that the author lacks. */
function mayExceed({ role, holders }: Actor, author: number): boolean {
  if (author === ROOT_AUTHOR) return false
  if (author === SERVICE_AUTHOR) return isAdministrator(role)
  return isService(role) || !holders?.some(({ privileges }) => privileges.oid === author)
}

/** The catalogs that show an account's own sessions and statements. */
const SESSION_CATALOGS: ReadonlySet<string> = new Set([
  'pg_cursors',
  'pg_locks',
  'pg_stat_activity',
  'pg_stat_progress_copy',
  'pg_stat_progress_create_index',
  'pg_stat_progress_write',
  'pg_stat_replication',
  'pg_stat_statements',
])

const showsSessions = readsAny(({ kind, name }) => kind === 'system' && SESSION_CATALOGS.has(name))

/** As in PostgreSQL, a query fails under `row_security = off` if it would silently miss rows. pg_dump sets that. */
export function checkRowSecurity(session: GatewaySession, tables: Iterable<TableDefinition>): void {
  for (const table of tables)
    if (isOwned(table) && session.setting('row_security') === 'off')
      throw new SqlFailure('OWN_ROWS_ONLY', [table.kind.toUpperCase(), table.name])
}

/** Keyed by syntax tree, which statements of the same shape and dialect share. */
const usesCache = new WeakMap<StatementSyntax, readonly NamedUse[]>()

/** The uses of the queries and writes in a statement. The binder finds which columns they need. */
function queryUses(statement: StatementSyntax, dialect: Dialect): readonly NamedUse[] {
  const uses = usesCache.get(statement)
  if (uses !== undefined) return uses
  const found = writesIn(statement).map(
    (write): NamedUse => ({
      name: write.table,
      use: 'write to',
      privileges: firstPrivilege(write),
      columns: [],
    }),
  )
  for (const name of tablesInFrom(statement, dialect)) found.push({ name, use: 'read', columns: [] })
  usesCache.set(statement, found)
  return found
}

/** The binder finds the others. DO NOTHING needs SELECT. */
function firstPrivilege(write: WriteSyntax): number {
  return maskOf(write.kind === 'merge' ? (write.clauses[0]?.action?.verb ?? 'select') : write.kind)
}

export function writesIn(statement: StatementSyntax): readonly WriteSyntax[] {
  switch (statement.kind) {
    case 'select':
      return writesInWith(statement.query)
    case 'insert':
    case 'update':
    case 'delete':
    case 'merge':
      return [statement, ...writesInWith(statement)]
    case 'explain':
      return writesIn(statement.statement)
    case 'create table':
      return statement.contents === undefined ? [] : writesInWith(statement.contents.query)
    default:
      return []
  }
}
