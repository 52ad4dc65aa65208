/** Index order: whether the primary key or an index returns rows in the order that a query requires. */

import type { SortKey } from '../expression/expression.ts'
import type { IndexDefinition, TableDefinition } from '../schema/definition.ts'
import { type ColumnConstraints, excludesNull } from './constraints.ts'
import { keyColumns } from './index-matching.ts'

/**
 * The scan direction that returns the matching rows in `order`, or null if neither does. An empty order means that of
 * the primary key, which also follows the columns of every index. Columns that are fixed to one value do not matter.
 */
export function directionOf(
  table: TableDefinition,
  index: IndexDefinition | null,
  constraints: ColumnConstraints,
  order: readonly SortKey[],
): 'up' | 'down' | null {
  const own = index === null ? [] : keyColumns(index)
  const columns = [...own, ...table.primaryKey]
  const sorted = new Set<number>()
  const isSettled = (column: number): boolean =>
    sorted.has(column) || constraints.get(column)?.points?.length === 1
  if (order.length === 0) return own.every(isSettled) ? 'up' : null
  let at = 0
  let isDown: boolean | null = null
  for (const { expression, isDescending, nullsFirst } of order) {
    if (expression.kind !== 'column') return null
    const { column } = expression
    if (isSettled(column)) continue
    // The primary key is unique, so later sort keys do not matter.
    if (table.primaryKey.length > 0 && table.primaryKey.every(isSettled)) break
    while (at < columns.length && isSettled(columns[at] as number)) at++
    if (columns[at] !== column) return null
    const stored = index?.keys?.[at]
    const isReversed = isDescending !== (stored?.isDescending ?? false)
    isDown ??= isReversed
    if (isDown !== isReversed) return null
    const hasNulls = isNullable(table, column) && !excludesNull(constraints.get(column))
    if (hasNulls && nullsFirst !== (isReversed !== (stored?.isNullsFirst ?? false))) return null
    sorted.add(column)
  }
  return isDown === true ? 'down' : 'up'
}

/** True for the stand-in of an expression. */
export function isNullable(table: TableDefinition, column: number): boolean {
  return table.columns.find(({ id }) => id === column)?.isNullable ?? true
}
