/** Reverse lookups: the objects that depend on a table or object. */

import { type ColumnDefinition, type Definitions, isTable, type TableDefinition } from './definition.ts'
import { dependenciesOf } from './object-kinds.ts'
import type { SchemaObject, SequenceDefinition } from './objects.ts'
import { reverseIndex } from './reverse-index.ts'

/** An identity column can own other sequences too, such as the one that it had as a serial column. */
export function isIdentitySequence(
  oid: number,
  column: Pick<ColumnDefinition, 'identity' | 'default'>,
): boolean {
  return column.identity !== undefined && column.default?.dependsOn?.[0]?.oid === oid
}

/** Sorted by OID. */
export const usersOf = reverseIndex(
  (definition): definition is SchemaObject => !isTable(definition),
  (object) => dependenciesOf(object).map(({ oid }) => oid),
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
