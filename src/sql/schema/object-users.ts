/** Reverse lookups: the views, sequences and topics that depend on a table or object. */

import { columnsOf } from '../expression/expression.ts'
import type { Catalogue, TableDefinition } from './definition.ts'
import type { Dependency, SchemaObject, SequenceDefinition, TopicSource } from './objects.ts'

export function dependenciesOf(object: SchemaObject): readonly Dependency[] {
  if (object.kind === 'view') return object.dependsOn
  if (object.kind === 'topic') return object.sources.flatMap(sourceDependencies)
  return object.kind === 'sequence' && object.owner !== undefined ? [object.owner] : []
}

export function sourceDependencies({ table: oid, filter }: TopicSource): readonly Dependency[] {
  const columns = filter === undefined ? [] : columnsOf(filter.expression)
  return [...[0, ...columns].map((column) => ({ oid, column })), ...(filter?.dependsOn ?? [])]
}

/** Returns a lookup of the items that need an OID. Its index is built once for each catalogue. */
export function reverseIndex<T>(
  items: (catalogue: Catalogue) => readonly T[],
  oidsOf: (item: T) => Iterable<number>,
): (catalogue: Catalogue, oid: number) => readonly T[] {
  const indexes = new WeakMap<Catalogue, Map<number, T[]>>()
  const build = (catalogue: Catalogue): Map<number, T[]> => {
    const index = new Map<number, T[]>()
    for (const item of items(catalogue))
      for (const oid of oidsOf(item)) if (index.get(oid)?.push(item) === undefined) index.set(oid, [item])
    indexes.set(catalogue, index)
    return index
  }
  return (catalogue, oid) => (indexes.get(catalogue) ?? build(catalogue)).get(oid) ?? []
}

export const usersOf = reverseIndex(
  ({ objects }) => objects,
  (object) => new Set(dependenciesOf(object).map(({ oid }) => oid)),
)

/** The sequences that the table's columns own. */
export function ownedSequences(
  catalogue: Catalogue,
  { oid = 0 }: TableDefinition,
): readonly SequenceDefinition[] {
  return usersOf(catalogue, oid).filter((user) => user.kind === 'sequence')
}
