/** The keys of DISTINCT. ORMs apply it to all columns of a table, but comparing its primary key is enough. */

import { type BoundQuery, leavesOf } from '../binder/bound-query.ts'
import { columnNumber, indexOf, relationOf } from '../binder/column-numbers.ts'
import type { Planning } from './planning.ts'

/** The indexes of the items that must be compared. */
export function distinctItems(query: BoundQuery, planning: Planning): readonly number[] {
  const { distinct, items, from, grouping } = query
  if (distinct === null) return []
  // A grouping set replaces some columns of a row with NULL, so the key does not determine them.
  if (grouping?.sets) return distinct.items
  const columnOf = (item: number): number | null =>
    items[item]?.kind === 'column' ? items[item].column : null
  const compared = new Set(distinct.items.map(columnOf))
  const keys = new Map<number, readonly number[]>()
  for (const source of leavesOf(from)) {
    // Nothing enforces the keys of a system table.
    if (source.kind !== 'table' || source.isDeleted || source.table.kind === 'system') continue
    const key = source.table.partitioning?.isKeyInvalid ? [] : source.table.primaryKey
    if (key.length > 0 && key.every((id) => compared.has(columnNumber(source.relation, id))))
      keys.set(source.relation, key)
  }
  const needed = distinct.items.filter((item) => {
    const column = columnOf(item)
    return column === null || (keys.get(relationOf(column))?.includes(indexOf(column)) ?? true)
  })
  return needed.length < distinct.items.length && planning.allows('distinct keys') ? needed : distinct.items
}
