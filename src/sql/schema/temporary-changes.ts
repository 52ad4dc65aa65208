/** Changes of temporary objects (F11): how they are recognized, and who has to know of them. */

import { rolesNamedIn } from './access-changes.ts'
import { type Definitions, isTable, type NamespaceDefinition, type TableDefinition } from './definition.ts'
import { databaseOf } from './namespace-names.ts'
import { neededBy } from './needed-objects.ts'
import { dependenciesOf } from './object-kinds.ts'
import type { SchemaObject } from './objects.ts'
import type { SchemaChange } from './schema-change.ts'
import { isTemporaryNamespace, isTemporaryObject, temporaryNamespacesOf } from './temporary.ts'

/** The namespace of each definition that the change creates, replaces or drops. */
function namespacesOf(
  { namespaces = [], tables = [], objects = [] }: Partial<SchemaChange>,
  before: Definitions,
): string[] {
  const members = [
    ...tables.flatMap(({ id, after }) => [before.tableById(id), after]),
    ...objects.flatMap(({ oid, after }) => [before.objectByOid(oid), after]),
  ]
  return [...namespaces.map(({ name }) => name), ...members.flatMap((member) => member?.namespace ?? [])]
}

/** Whether it changes temporary objects and nothing else. That is never so before cluster version 17. */
export function isTemporaryChange(change: Partial<SchemaChange>, before: Definitions): boolean {
  const names = namespacesOf(change, before)
  return names.length > 0 && names.every(isTemporaryNamespace)
}

export function changesPermanent(change: SchemaChange, before: Definitions): boolean {
  return !namespacesOf(change, before).every(isTemporaryNamespace)
}

type Replacements = Required<Pick<SchemaChange, 'namespaces' | 'tables' | 'objects'>>

/** M7: what the shards learn of a change. Null if that is nothing. */
export function permanentPart(change: Replacements, before: Definitions): Replacements | null {
  const isKept = (definition: { readonly namespace: string } | null): boolean =>
    definition === null || !isTemporaryObject(definition)
  const namespaces = change.namespaces.filter(({ name }) => !isTemporaryNamespace(name))
  const tables = change.tables.filter(({ id, after }) => isKept(after ?? before.tableById(id)))
  const objects = change.objects.filter(({ oid, after }) => isKept(after ?? before.objectByOid(oid)))
  return namespaces.length + tables.length + objects.length === 0 ? null : { namespaces, tables, objects }
}

/** The OIDs of the tables and objects that a definition cannot exist without, apart from the parents of its keys. */
export function oidsNeededBy(definition: TableDefinition | SchemaObject): readonly number[] {
  return isTable(definition) ? [...neededBy(definition)] : dependenciesOf(definition).map(({ oid }) => oid)
}

/**
 * Whether a temporary change comes to depend on nothing that exists. No other session has to know of such a change, so
 * it leaves the epoch alone. Otherwise a stream of temporary tables could starve a migration (Q5).
 *
 * Another session may have planned to replace the same definitions, as CASCADE does. Only a table has a version that
 * reveals this, and it covers the sequences that the table owns.
 */
export function isSelfContained({ tables, objects = [] }: SchemaChange, before: Definitions): boolean {
  const created = new Set([...tables, ...objects].map(({ after }) => after?.oid))
  const isNew = (oid: number): boolean =>
    created.has(oid) && (before.tableByOid(oid) ?? before.objectByOid(oid)) === null
  const replaced = objects.flatMap(({ oid }) => before.objectByOid(oid) ?? [])
  return (
    replaced.every((old) => old.kind === 'sequence' && old.owner !== undefined) &&
    [...tables, ...objects].every(({ after }) => after === null || oidsNeededBy(after).every(isNew))
  )
}

/**
 * Whether the change drops a role or a database that a temporary object still needs. Its epoch does not show that it
 * was planned before that object existed.
 */
export function orphansTemporary(
  { objects = [] }: SchemaChange,
  before: Definitions,
  after: Definitions,
): boolean {
  const dropped = objects
    .flatMap((object) => (object.after === null && before.objectByOid(object.oid)) || [])
    .filter(({ kind }) => kind === 'role' || kind === 'database')
  return dropped.some(({ kind, name, oid }) =>
    temporaryNamespacesOf(after).some((namespace) =>
      kind === 'database'
        ? databaseOf(namespace.name) === name
        : after.membersOf(namespace.name).some((member) => rolesNamedIn(member, before).includes(oid)),
    ),
  )
}

/** The change that drops these temporary namespaces with their contents. Nothing else can depend on those. */
export function temporaryRemoval(
  definitions: Definitions,
  namespaces: readonly NamespaceDefinition[],
): Replacements {
  const members = namespaces.flatMap(({ name }) => definitions.membersOf(name))
  const dropped = { after: null, isEmptied: false, isEmpty: false }
  return {
    namespaces: namespaces.map(({ name, revision }) => ({ name, before: revision, after: null })),
    tables: members.filter(isTable).map(({ id, version }) => ({ id, before: version, ...dropped })),
    objects: members.flatMap((member) => (isTable(member) ? [] : { oid: member.oid, after: null })),
  }
}
