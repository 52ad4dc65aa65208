/** Reverse lookups: the objects that depend on a table or object. */

import { columnsOf } from '../expression/expression.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { ColumnDefinition, Definitions, TableDefinition } from './definition.ts'
import { typeDependency } from './needed-objects.ts'
import type { Dependency, SchemaObject, SequenceDefinition, TopicSource } from './objects.ts'

/** An identity column can own other sequences too, such as the one that it had as a serial column. */
export function isIdentitySequence(
  oid: number,
  column: Pick<ColumnDefinition, 'identity' | 'default'>,
): boolean {
  return column.identity !== undefined && column.default?.dependsOn?.[0]?.oid === oid
}

export function dependenciesOf(object: SchemaObject): readonly Dependency[] {
  if ('dependsOn' in object) return object.dependsOn
  if (object.kind === 'composite') return object.columns.flatMap(({ type }) => typeDependencies(type))
  if (object.kind === 'domain') {
    const expressions = [object.default, ...object.checks.map(({ condition }) => condition)]
    return [...typeDependencies(object.base), ...expressions.flatMap((stored) => stored?.dependsOn ?? [])]
  }
  if (object.kind === 'topic') return object.sources.flatMap(sourceDependencies)
  return object.kind === 'sequence' && object.owner !== undefined ? [object.owner] : []
}

function typeDependencies(type: SqlType): readonly Dependency[] {
  const oid = typeDependency(type)
  return oid === 0 ? [] : [{ oid, column: 0 }]
}

export function sourceDependencies({ table: oid, filter }: TopicSource): readonly Dependency[] {
  const columns = filter === undefined ? [] : columnsOf(filter.expression)
  return [...[0, ...columns].map((column) => ({ oid, column })), ...(filter?.dependsOn ?? [])]
}

/** Returns a lookup of the items that need an OID. Its index is built once for each schema. */
export function reverseIndex<T>(
  items: (definitions: Definitions) => readonly T[],
  oidsOf: (item: T, definitions: Definitions) => Iterable<number>,
): (definitions: Definitions, oid: number) => readonly T[] {
  const indexes = new WeakMap<Definitions, Map<number, T[]>>()
  const build = (definitions: Definitions): Map<number, T[]> => {
    const index = new Map<number, T[]>()
    for (const item of items(definitions))
      for (const oid of oidsOf(item, definitions))
        if (index.get(oid)?.push(item) === undefined) index.set(oid, [item])
    indexes.set(definitions, index)
    return index
  }
  return (definitions, oid) => (indexes.get(definitions) ?? build(definitions)).get(oid) ?? []
}

export const usersOf = reverseIndex(
  ({ objects }) => objects,
  (object) => new Set(dependenciesOf(object).map(({ oid }) => oid)),
)

/** The objects with these OIDs, and all that depend on them or on the tables with these OIDs, directly or not. */
export function allUsersOf(definitions: Definitions, oids: Iterable<number>): readonly SchemaObject[] {
  const reached = new Set(oids)
  for (const oid of reached) for (const user of usersOf(definitions, oid)) reached.add(user.oid)
  return [...reached].flatMap((oid) => definitions.objectByOid(oid) ?? [])
}

/** The sequences that the table's columns own. */
export function ownedSequences(
  definitions: Definitions,
  { oid = 0 }: TableDefinition,
): readonly SequenceDefinition[] {
  return usersOf(definitions, oid).filter((user) => user.kind === 'sequence')
}
