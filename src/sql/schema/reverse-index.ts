/**
 * Reverse indexes: lookups of definitions by a key that only some statements need. The index of a schema is derived on
 * first use from that of the schema that was used last, so it costs as much as the two differ. Any schema will do for
 * that, because definitions are immutable and are compared by identity. An index lives as long as its schema.
 */

import { SharedMap } from '../../lib/shared-map.ts'
import { foldName } from '../names/name-match.ts'
import type { Definitions, TableDefinition } from './definition.ts'
import type { SchemaObject } from './objects.ts'

type Definition = TableDefinition | SchemaObject

const NONE: readonly never[] = []

/** `keysOf` must depend only on its argument. The lookup returns the definitions that have a key, sorted. */
export function reverseIndex<Item extends Definition, Key extends string | number>(
  isItem: (definition: Definition) => definition is Item,
  keysOf: (item: Item) => Iterable<Key>,
  precedes: (a: Item, b: Item) => boolean = ({ oid: a = 0 }, { oid: b = 0 }) => a < b,
): (definitions: Definitions, key: Key) => readonly Item[] {
  const indexes = new WeakMap<Definitions, SharedMap<Key, readonly Item[]>>()
  let last: Definitions | null = null
  const derive = (definitions: Definitions): SharedMap<Key, readonly Item[]> => {
    const index = new SharedMap(last && indexes.get(last))
    const { removed, added } = definitions.replacedSince(last)
    const gone = new Set(removed.filter(isItem))
    const lists = new Map<Key, Item[]>()
    const listOf = (key: Key): Item[] => {
      const list = lists.get(key) ?? index.get(key)?.filter((item) => !gone.has(item)) ?? []
      lists.set(key, list)
      return list
    }
    for (const item of gone) for (const key of keysOf(item)) listOf(key)
    for (const item of added.filter(isItem))
      for (const key of new Set(keysOf(item))) insertSorted(listOf(key), item, precedes)
    for (const [key, list] of lists) {
      if (list.length > 0) index.set(key, list)
      else index.delete(key)
    }
    indexes.set(definitions, index)
    last = definitions
    return index
  }
  return (definitions, key) => (indexes.get(definitions) ?? derive(definitions)).get(key) ?? NONE
}

function insertSorted<Item>(list: Item[], item: Item, precedes: (a: Item, b: Item) => boolean): void {
  let [low, high] = [0, list.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (precedes(item, list[middle] as Item)) high = middle
    else low = middle + 1
  }
  list.splice(low, 0, item)
}

/** The order of `Definitions.tables`. */
export function precedesByName(a: Definition, b: Definition): boolean {
  const [first, second] = a.namespace === b.namespace ? [a.name, b.name] : [a.namespace, b.namespace]
  return foldName(first) === foldName(second) ? first < second : foldName(first) < foldName(second)
}
