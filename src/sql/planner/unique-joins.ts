/** Unique joins: those in which a row of the left side has at most one match. */

import type { BoundQuery, Source } from '../binder/bound-query.ts'
import { indexOf, relationOf } from '../binder/column-numbers.ts'
import type { Expression } from '../expression/expression.ts'
import { plainIndexes } from '../schema/index-keys.ts'
import { equalSides, relationsIn } from './conjuncts.ts'

export function hasAtMostOneMatch(right: Source, on: readonly Expression[]): boolean {
  if (right.kind === 'join') return false
  const { relation } = right
  const fixed = new Set<number>()
  for (const [a, b] of on.flatMap(equalSides)) {
    if (a.kind === 'column' && relationOf(a.column) === relation && !relationsIn(b).includes(relation))
      fixed.add(indexOf(a.column))
  }
  if (right.kind === 'query') return isUniqueIn(right.query, fixed)
  if (right.kind === 'common table') return isUniqueIn(right.table.query, fixed)
  // Nothing enforces the keys of a system table.
  if (right.kind !== 'table' || right.isDeleted || right.table.kind === 'system') return false
  const unique = plainIndexes(right.table).filter(({ isUnique }) => isUnique)
  const keys = [right.table.primaryKey, ...unique.map(({ columns }) => columns)]
  return keys.some((key) => key.length > 0 && key.every((id) => fixed.has(id)))
}

/** Whether no two rows of the query are equal in the result columns with these indexes. */
function isUniqueIn(
  { items, grouping, distinct, expansions }: BoundQuery,
  fixed: ReadonlySet<number>,
): boolean {
  if (expansions.length > 0) return false
  if (distinct?.items.every((item) => fixed.has(item)) === true) return true
  const columns = new Set(
    items.flatMap((item, i) => (item.kind === 'column' && fixed.has(i) ? [item.column] : [])),
  )
  return (
    grouping !== null && grouping.sets === null && grouping.keys.every(({ column }) => columns.has(column))
  )
}
