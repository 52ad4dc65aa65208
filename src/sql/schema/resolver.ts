/** Name resolution (P2, P3): finds the namespace, table, view, sequence, type or index that a name refers to. */

import type { SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import {
  type Definitions,
  isPrimaryKeyName,
  type NamedIndex,
  type NamespaceDefinition,
  type NamespaceMember,
  type TableDefinition,
} from './definition.ts'
import {
  aliasMode,
  canonicalDatabase,
  DEFAULT_NAMESPACE,
  databaseOf,
  isBuiltInTemplate,
  isDefaultPublic,
  namespaceName,
  PG_CATALOG,
  POSTGRES_INFORMATION_SCHEMA,
  PUBLIC_SCHEMA,
  schemaName,
  standsForDefault,
} from './namespace-names.ts'
import { isTypeObject, ROOT_AUTHOR, SERVICE_AUTHOR, SERVICE_ROLE } from './objects.ts'
import { inPostgresVersion, systemNamespaces } from './system-tables.ts'
import { isOtherTemporary, isTemporaryNamespace, ownTemporary, PG_TEMP } from './temporary.ts'

export interface NameResolution {
  readonly definitions: Definitions
  readonly environment: SqlEnvironment
  /** Resolves unqualified names in `classic`, and is `default` if absent. `postgres` uses the search path. */
  readonly namespace?: string | undefined
}

/** The namespace that a schema name refers to. The system namespaces are part of every database. */
export function lookUpNamespace(resolution: NameResolution, schema: string): NamespaceDefinition | null {
  if (namesOwnTemporary(resolution, schema)) return ownTemporary(resolution)
  const found = lookUpAnyNamespace(resolution, schema)
  return found !== null && isTemporaryNamespace(found.name) ? null : found
}

/**
 * Like lookUpNamespace(), for a schema that is named to reach its objects. P3: `classic` then takes `public` for
 * `default` even if no alias was declared. A statement with IF EXISTS does not, because it succeeds without the
 * namespace: a script that cleans up its own `public` must not drop the tables of `default`.
 */
export function lookUpQualifier(resolution: NameResolution, schema: string): NamespaceDefinition | null {
  const found = lookUpNamespace(resolution, schema)
  const { definitions, environment } = resolution
  if (found !== null || environment.dialect !== 'classic' || environment.hasIfExists) return found
  return standsForDefault(definitions, schema) ? definitions.namespace(DEFAULT_NAMESPACE) : null
}

function namesOwnTemporary({ environment: { dialect, temporary } }: NameResolution, schema: string): boolean {
  return (
    dialect === 'postgres' && (schema === PG_TEMP || temporary?.namespace.endsWith(`.${schema}`) === true)
  )
}

function lookUpAnyNamespace(
  { definitions, environment }: NameResolution,
  schema: string,
): NamespaceDefinition | null {
  if (environment.dialect === 'classic')
    return (
      definitions.namespace(schema) ??
      (aliasMode(definitions, schema) === undefined ? null : definitions.namespace(DEFAULT_NAMESPACE))
    )
  if (schema === 'information_schema')
    return definitions.namespace(POSTGRES_INFORMATION_SCHEMA) ?? definitions.namespace(schema)
  const name = namespaceName(environment.database, schema)
  if (name === PUBLIC_SCHEMA && isDefaultPublic(definitions)) return definitions.namespace(DEFAULT_NAMESPACE)
  const own = definitions.namespace(name, 'postgres')
  return own ?? (schema.includes('.') ? null : (systemNamespaces.get(schema)?.definition ?? null))
}

/** The schemas of the session's database, without the system namespaces. schemaName() gives their names. */
export function schemasOf({ definitions, environment }: NameResolution): readonly NamespaceDefinition[] {
  const database = canonicalDatabase(environment.database)
  const isGone = ({ name, isDropped }: NamespaceDefinition): boolean =>
    isOtherTemporary(environment, name) || (isDropped === true && definitions.membersOf(name).length === 0)
  return definitions.namespaces.filter((each) => databaseOf(each.name) === database && !isGone(each))
}

/** The schemas of the search path that exist, without the implicit `pg_catalog`. */
export function pathNamespaces(resolution: NameResolution): readonly NamespaceDefinition[] {
  const { environment, namespace = DEFAULT_NAMESPACE } = resolution
  const names = environment.dialect === 'classic' ? [namespace] : environment.searchPath
  return [...new Set(names.flatMap((name) => lookUpNamespace(resolution, name) ?? []))]
}

/** Every call of a function is looked for on the path. */
const searchedPaths = new WeakMap<object, WeakMap<SqlEnvironment, readonly NamespaceDefinition[]>>()

/** The namespaces in which `name` is looked for, in order. Throws SqlFailure if it names another database. */
export function searchedFor(resolution: NameResolution, name: QualifiedName): readonly NamespaceDefinition[] {
  const { environment, namespace = DEFAULT_NAMESPACE } = resolution
  if (name.namespace !== '' || environment.dialect === 'classic') {
    const schema = name.namespace === '' ? namespace : writtenSchema(resolution, name)
    const named = lookUpQualifier(resolution, schema)
    return named === null ? [] : [named]
  }
  const searched = searchedPaths
    .getOrInsertComputed(resolution.definitions, () => new WeakMap())
    .getOrInsertComputed(environment, () => searchedPath(resolution))
  if (environment.withheldPath !== undefined && name.oid === undefined)
    checkWithheldPath(resolution, `the name "${name.name}"`, (each) => meaningsOf(each, name.name), name.at)
  return searched
}

/** F26: throws SqlFailure if `find` gives other results on a search path that is withheld. */
export function checkWithheldPath(
  resolution: NameResolution,
  what: string,
  find: (resolution: NameResolution) => readonly unknown[],
  at = -1,
): void {
  const { definitions, environment } = resolution
  const { withheldPath, dependsOn } = environment
  if (withheldPath === undefined || dependsOn !== undefined) return
  const on = (searchPath: readonly string[]): readonly unknown[] =>
    find({ definitions, environment: { ...environment, searchPath, withheldPath: undefined } })
  const [own, other] = [on(environment.searchPath), on(withheldPath)]
  if (own.length !== other.length || own.some((each, index) => each !== other[index]))
    throw new SqlFailure('PATH_WITHHELD', [what], at)
}

/** The namespaces in which an unqualified name finds an object of each kind. */
function meaningsOf(resolution: NameResolution, name: string): readonly unknown[] {
  const { definitions } = resolution
  const searched = searchedPath(resolution).map((each) => each.name)
  const others = definitions.objects.filter(
    (each) => each.name === name && (each.kind === 'collation' || each.kind === 'search config'),
  )
  return [
    searched.find((each) => definitions.member(each, name, 'postgres') !== null),
    searched.find((each) => definitions.indexNamed(each, name, 'postgres') !== null),
    searched.find((each) => others.some(({ namespace }) => namespace === each)),
    ...searched.filter((each) => definitions.routines(each, name).length > 0),
  ]
}

function searchedPath(resolution: NameResolution): readonly NamespaceDefinition[] {
  const path = pathNamespaces(resolution)
  const implicit = [ownTemporary(resolution), lookUpNamespace(resolution, PG_CATALOG)]
  return [...implicit.flatMap((each) => (each === null || path.includes(each) ? [] : each)), ...path]
}

/** `classic` ignores the first of three parts unless it names a database, as it always has. */
function writtenSchema({ definitions, environment }: NameResolution, name: QualifiedName): string {
  const { database, namespace, at } = name
  if (database === undefined) return namespace
  if (environment.dialect === 'classic')
    return definitions.database(database) === null ? namespace : namespaceName(database, namespace)
  if (canonicalDatabase(database) === canonicalDatabase(environment.database)) return namespace
  throw new SqlFailure('OTHER_DATABASE', [`${database}.${namespace}.${name.name}`], at)
}

/** The table, view, sequence or enum of this name. With `accepts`, the search goes on past other kinds. */
export function lookUp(
  resolution: NameResolution,
  name: QualifiedName,
  accepts: (member: NamespaceMember) => boolean = () => true,
): NamespaceMember | null {
  const { definitions, environment } = resolution
  if (name.oid !== undefined)
    return definitions.tableByOid(name.oid) ?? (definitions.objectByOid(name.oid) as NamespaceMember | null)
  let first: NamespaceMember | null = null
  let foreign: NamespaceMember | null = null
  for (const namespace of searchedFor(resolution, name)) {
    const named = definitions.member(namespace.name, name.name, environment.dialect)
    if (named === null || !accepts(named)) continue
    const member = inPostgresVersion(named, environment.postgresVersion)
    // F26: preferring either one could let a statement read or drop another table than its author meant.
    if (foreign !== null)
      throw new SqlFailure('TEMPORARY_SHADOWS', [name.name, schemaName(definitions, namespace.name)], name.at)
    if (isTemporaryOfOtherRole(resolution, member)) foreign = member
    else if (environment.dependsOn?.some(({ oid }) => oid === member.oid) ?? true) return member
    first ??= member
  }
  return first
}

/** Everyone may trust what an administrator has created. Stored text knows by OID what it means. */
function isTemporaryOfOtherRole(
  { definitions, environment }: NameResolution,
  member: NamespaceMember,
): boolean {
  const { temporary, dependsOn } = environment
  if (member.namespace !== temporary?.namespace || dependsOn !== undefined) return false
  const { owner = ROOT_AUTHOR } = member.access ?? {}
  const name = owner === SERVICE_AUTHOR ? SERVICE_ROLE : definitions.objectByOid(owner)?.name
  return owner !== ROOT_AUTHOR && name !== temporary.owner
}

/** The table, view or sequence of this name. */
export function lookUpRelation(resolution: NameResolution, name: QualifiedName): NamespaceMember | null {
  return lookUp(resolution, name, (member) => !isTypeObject(member))
}

export function lookUpIndex(resolution: NameResolution, name: QualifiedName): NamedIndex | null {
  const { definitions, environment } = resolution
  for (const namespace of searchedFor(resolution, name)) {
    const found = definitions.indexNamed(namespace.name, name.name, environment.dialect)
    if (found !== null) return found
  }
  return null
}

/** The table whose primary key has this name. */
export function lookUpPrimaryKey(resolution: NameResolution, name: QualifiedName): TableDefinition | null {
  const tables = searchedFor(resolution, name).flatMap((each) =>
    resolution.definitions.tablesWithIndex(each.name, name.name),
  )
  return tables.find((table) => isPrimaryKeyName(table, name.name)) ?? null
}

/** Whether the name alone, without a schema, finds what `namespace` has under that name. */
export function isVisible(
  resolution: NameResolution,
  { namespace, name }: Pick<NamespaceMember, 'namespace' | 'name'>,
  searched = searchedFor(resolution, { namespace: '', name, at: -1 }),
): boolean {
  const { definitions, environment } = resolution
  const first = searched.find(
    (each) => each.name === namespace || definitions.member(each.name, name, environment.dialect) !== null,
  )
  return first?.name === namespace
}

/** The namespace in which CREATE would put `name`, if it exists. */
export function targetNamespace(
  resolution: NameResolution,
  name: QualifiedName,
): NamespaceDefinition | undefined {
  if (name.namespace !== '' || resolution.environment.dialect !== 'postgres')
    return searchedFor(resolution, name)[0]
  const first = (each: NameResolution): readonly NamespaceDefinition[] => pathNamespaces(each).slice(0, 1)
  checkWithheldPath(resolution, `the schema of the new object "${name.name}"`, first, name.at)
  return first(resolution)[0]
}

/** F11: whether CREATE would put `name` into the session's temporary schema, which need not exist yet. */
export function isTemporaryTarget(
  resolution: NameResolution,
  { namespace }: Pick<QualifiedName, 'namespace'>,
): boolean {
  const schemas = namespace === '' ? resolution.environment.searchPath : [namespace]
  const first = schemas.find(
    (schema) => namesOwnTemporary(resolution, schema) || lookUpNamespace(resolution, schema) !== null,
  )
  return first !== undefined && namesOwnTemporary(resolution, first)
}

/** Like targetNamespace(). Throws SqlFailure if there is none, or if it is a system namespace. */
export function creationNamespace(
  resolution: NameResolution,
  name: QualifiedName,
  at = name.at,
): NamespaceDefinition {
  if (isTemporaryTarget(resolution, name) && ownTemporary(resolution) === null)
    throw new SqlFailure('NOT_SUPPORTED', ['putting this object into a temporary schema', ''], name.at)
  const found = targetNamespace(resolution, name)
  if (found !== undefined && !systemNamespaces.has(found.name)) {
    const isPlain = aliasMode(resolution.definitions, searchedName(resolution, name)) === 'postgresql'
    return isPlain ? { ...found, isPlain } : found
  }
  if (found !== undefined) throw new SqlFailure('MANAGED_TABLE', [`${found.name}.${name.name}`], name.at)
  if (resolution.environment.dialect === 'classic')
    throw new SqlFailure('CREATE_NAMESPACE_FIRST', [searchedName(resolution, name)], at)
  if (isBuiltInTemplate(resolution.definitions, resolution.environment.database))
    throw new SqlFailure('BUILT_IN_TEMPLATE', [], name.at)
  if (name.namespace === '') throw new SqlFailure('NO_SCHEMA_SELECTED', [], name.at)
  throw new SqlFailure('SCHEMA_NOT_FOUND', [name.namespace], name.at)
}

/** For messages about a name that was not found: the namespace as written, or else the default one. */
export function searchedName(resolution: NameResolution, name: QualifiedName): string {
  if (name.namespace !== '') return name.namespace
  const { definitions, environment, namespace = DEFAULT_NAMESPACE } = resolution
  if (environment.dialect === 'classic') return namespace
  return schemaName(definitions, pathNamespaces(resolution)[0]?.name ?? PUBLIC_SCHEMA)
}
