/** Reverse lookups: the objects that depend on a table or object. */

import type { ColumnDefinition, Definitions, TableDefinition } from './definition.ts'
import { dependenciesOf } from './object-kinds.ts'
import type { SchemaObject, SequenceDefinition } from './objects.ts'

/** An identity column can own other sequences too, such as the one that it had as a serial column. */
export function isIdentitySequence(
  oid: number,
  column: Pick<ColumnDefinition, 'identity' | 'default'>,
): boolean {
  return column.identity !== undefined && column.default?.dependsOn?.[0]?.oid === oid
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

/** An object can come to depend on a younger one. A chain of routines can be too long for recursion. */
export function inDependencyOrder<Item extends SchemaObject>(items: readonly Item[]): ReadonlySet<Item> {
  const unvisited = new Map(items.map((item) => [item.oid, item]))
  const ordered = new Set<Item>()
  const stack = items.toReversed()
  for (let item = stack.pop(); item !== undefined; item = stack.pop()) {
    if (unvisited.delete(item.oid))
      stack.push(
        item,
        ...dependenciesOf(item)
          .flatMap(({ oid }) => unvisited.get(oid) ?? [])
          .reverse(),
      )
    else ordered.add(item)
  }
  return ordered
}
