/** What a Schema derives from each definition: its keys in the lookup tables, its OIDs and its size. */

import type { Dialect } from '../environment.ts'
import { foldName, matchName, type Named, namedIn } from '../names/name-match.ts'
import { hasAccess } from './access-changes.ts'
import {
  foreignKeysOf,
  type NamedIndex,
  type NamespaceDefinition,
  primaryKeyName,
  type TableDefinition,
} from './definition.ts'
import { encodeNamespace, encodeTable } from './definition-codec.ts'
import { oidsOfObject } from './object-kinds.ts'
import type { RoutineDefinition } from './objects.ts'
import { oidsOfTable } from './oids.ts'
import type { SchemaChange } from './schema-change.ts'

export function indexKey(namespace: string, name: string): string {
  return `${namespace}\0${foldName(name)}`
}

export function routineKey({ namespace, name }: Pick<RoutineDefinition, 'namespace' | 'name'>): string {
  return `${namespace}\0${name}`
}

export function indexKeys(table: TableDefinition): ReadonlySet<string> {
  const { namespace, primaryKey, indexes, pending } = table
  const names = [...indexes, ...(pending?.indexes ?? [])]
    .map(({ name }) => name)
    .filter((name) => name !== '')
  if (primaryKey.length > 0) names.push(primaryKeyName(table))
  return new Set(names.map((name) => indexKey(namespace, name)))
}

/** The index that a name means, among the tables that have its key. */
export function indexAmong(
  tables: readonly TableDefinition[],
  name: string,
  dialect: Dialect,
): NamedIndex | null {
  const candidates: (NamedIndex & Named)[] = []
  for (const table of tables) {
    const index =
      matchName(table.indexes, name, dialect) ?? matchName(table.pending?.indexes ?? [], name, dialect)
    if (index !== null)
      candidates.push({ name: index.name, ...namedIn(index.dialect ?? 'classic'), table, index })
  }
  const found = matchName(candidates, name, dialect)
  return found && { table: found.table, index: found.index }
}

export function parentsOf(table: TableDefinition): ReadonlySet<number> {
  return new Set([table, table.pending ?? table].flatMap(foreignKeysOf).map(({ parent }) => parent))
}

/** The lowest OID from `next` on that the gateway node has not given to anything in the change. */
export function firstFreeOid({ namespaces, tables, objects = [] }: SchemaChange, next: number): number {
  const given = [
    ...namespaces.flatMap(({ after }) => after?.oid ?? []),
    ...tables.flatMap(({ after }) => (after === null ? [] : oidsOfTable(after))),
    ...objects.flatMap(({ after }) => (after === null ? [] : oidsOfObject(after))),
  ]
  return given.reduce((free, oid) => Math.max(free, oid + 1), next)
}

/** Only the parts that can be large count. */
export function namespaceBytes(namespace: NamespaceDefinition | undefined): number {
  if (namespace !== undefined && (hasAccess(namespace) || namespace.clusterSettings))
    return encodeNamespace(namespace).length
  return Buffer.byteLength(namespace?.comment ?? '')
}

export function bytesOf(versions: readonly TableDefinition[]): number {
  return versions.reduce((sum, table) => sum + encodeTable(table).length, 0)
}
