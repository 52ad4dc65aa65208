/**
 * Publications (D1): their lookup, members and options. Dropping a table or schema leaves its OID in the publications,
 * because OIDs are never used again. It thus neither locks nor rewrites them, and readers skip what no longer exists.
 */

import { findRelation } from '../binder/find-table.ts'
import { DEFAULT_DATABASE } from '../environment.ts'
import { notSupported, SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { Name } from '../parser/query-syntax.ts'
import type { OptionSyntax } from '../parser/syntax.ts'
import {
  type Definitions,
  isOwned,
  isTable,
  type NamespaceDefinition,
  type NamespaceMember,
  type TableDefinition,
} from '../schema/definition.ts'
import { canonicalDatabase, databaseOf, databasePrefix } from '../schema/namespace-names.ts'
import type { PublicationDefinition } from '../schema/objects.ts'
import { DEFAULT_NAMESPACE_OID } from '../schema/oids.ts'
import { isPublishable, listsOid, PUBLISHED, publicationsOf } from '../schema/publications.ts'
import { lookUpNamespace, type NameResolution, pathNamespaces } from '../schema/resolver.ts'
import type { SchemaChange } from '../schema/schema-change.ts'
import { systemNamespaces } from '../schema/system-tables.ts'
import { isTemporaryNamespace, isTemporaryObject } from '../schema/temporary.ts'
import { isTrue, SWITCH } from './relation-parameters.ts'

export const ALL_OPERATIONS = PUBLISHED.insert | PUBLISHED.update | PUBLISHED.delete | PUBLISHED.truncate

/** What the publications of a database have in place of a namespace. */
export function publicationNamespace(database: string): string {
  return databasePrefix(canonicalDatabase(database))
}

export function lookUpPublication(
  { definitions, environment }: NameResolution,
  name: string,
): PublicationDefinition | null {
  return publicationsOf(definitions, environment.database).find((each) => each.name === name) ?? null
}

/** Throws SqlFailure. */
export function publicationNamed(
  { definitions, environment }: Pick<NameResolution, 'definitions' | 'environment'>,
  { text, at }: Name,
  among = publicationsOf(definitions, environment.database),
): PublicationDefinition {
  const found = among.find(({ name }) => name === text)
  if (found === undefined) throw new SqlFailure('UNKNOWN_OBJECT', ['publication', text], at)
  return found
}

/** The tables that it names one by one. */
export function listedTables(definitions: Definitions, { tables }: PublicationDefinition): TableDefinition[] {
  return tables.flatMap((oid) => definitions.tableByOid(oid) ?? [])
}

export function listedSchemas(
  definitions: Definitions,
  { namespaces }: PublicationDefinition,
): NamespaceDefinition[] {
  const oids = new Set(namespaces)
  return oids.size === 0 ? [] : definitions.namespaces.filter(({ oid = 0 }) => oids.has(oid))
}

/** Throws SqlFailure unless it can be published. */
export function publishableTable(resolution: NameResolution, name: QualifiedName): TableDefinition {
  const found = findRelation(resolution, name)
  if (isTable(found) && isPublishable(found)) return found
  throw new SqlFailure('NOT_PUBLISHABLE', ['relation', found.name, unpublishableKind(found)], name.at)
}

function unpublishableKind(member: NamespaceMember): string {
  if (!isTable(member)) return `${member.kind}s`
  if (member.kind === 'system') return 'system tables'
  if (isOwned(member)) return `${member.kind.toUpperCase()} tables`
  if (member.materialized !== undefined) return 'materialized views'
  return isTemporaryObject(member) ? 'temporary tables' : 'unlogged tables'
}

/** A null name stands for the current schema. Throws SqlFailure. */
export function publishableSchema(resolution: NameResolution, name: Name | null): NamespaceDefinition {
  const found = name === null ? pathNamespaces(resolution)[0] : lookUpNamespace(resolution, name.text)
  if (!found)
    throw name === null
      ? new SqlFailure('NO_CURRENT_SCHEMA')
      : new SqlFailure('NAMESPACE_NOT_FOUND', [name.text], name.at)
  const isSystem = systemNamespaces.has(found.name)
  if (!isSystem && !isTemporaryNamespace(found.name)) return found
  const kind = isSystem ? 'system schemas' : 'temporary schemas'
  throw new SqlFailure('NOT_PUBLISHABLE', ['schema', name?.text ?? found.name, kind], name?.at)
}

/** The operations that WITH or SET leaves a publication with. Throws SqlFailure. */
export function operationsOf(options: readonly OptionSyntax[], old: number): number {
  const seen = new Set<string>()
  let operations = old
  for (const { name, value, at } of options) {
    if (seen.has(name)) throw new SqlFailure('REDUNDANT_ROLE_OPTION', [], at)
    seen.add(name)
    const word = value.toLowerCase()
    if (name === 'publish') operations = parseOperations(word, at)
    else if (name === 'publish_via_partition_root') {
      if (!SWITCH.includes(word))
        throw new SqlFailure('INVALID_PUBLICATION_OPTION', [`${name} requires a Boolean value`], at)
      if (isTrue([`${name}=${word}`], name))
        throw notSupported(`${name} = true`, 'changes are published under the names of the partitions', at)
    } else if (name !== 'publish_generated_columns')
      throw new SqlFailure(
        'INVALID_PUBLICATION_OPTION',
        [`unrecognized publication parameter: "${name}"`],
        at,
      )
    else if (word !== 'none')
      throw notSupported(`${name} = ${word}`, 'let the subscriber compute its generated columns', at)
  }
  return operations
}

function parseOperations(list: string, at: number): number {
  return (list.trim() === '' ? [] : list.split(',')).reduce((operations, item) => {
    const word = item.trim()
    if (Object.hasOwn(PUBLISHED, word)) return operations | PUBLISHED[word as keyof typeof PUBLISHED]
    const problem = `unrecognized value for publication option "publish": "${word}"`
    throw new SqlFailure('INVALID_PUBLICATION_OPTION', [problem], at)
  }, 0)
}

/**
 * Completes any schema change. The namespace `default` keeps its OID when `public` is dropped, so it has to leave its
 * publications at once. Throws SqlFailure.
 */
export function withPublications<Change extends Partial<SchemaChange>>(
  definitions: Definitions,
  change: Change,
): Change {
  const { namespaces = [], tables = [], objects = [] } = change
  for (const { after } of tables) {
    const table = after?.pending ?? after
    if (!table?.tuning?.isUnlogged) continue
    if (
      publicationsOf(definitions, databaseOf(table.namespace)).some((one) => listsOid(one.tables, after?.oid))
    )
      throw new SqlFailure('PUBLISHED_TABLE_UNLOGGED', [table.name])
  }
  if (!namespaces.some(({ after }) => after?.isDropped)) return change
  const losing = publicationsOf(definitions, DEFAULT_DATABASE).filter(
    (one) => listsOid(one.namespaces, DEFAULT_NAMESPACE_OID) && objects.every(({ oid }) => oid !== one.oid),
  )
  if (losing.length === 0) return change
  if (namespaces.some(({ before }) => before === 0))
    throw notSupported(
      'renaming the schema public of the default database while it is published',
      `drop it from the publication ${losing[0]?.name} first`,
    )
  const replacements = losing.map((old) => ({
    oid: old.oid,
    after: { ...old, namespaces: old.namespaces.filter((oid) => oid !== DEFAULT_NAMESPACE_OID) },
  }))
  return { ...change, objects: [...objects, ...replacements] }
}
