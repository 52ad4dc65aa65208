/**
 * Late joins (O9): a left join with at most one match for each row changes neither the number of rows nor their order.
 * If only the select list needs it, it runs after the limit.
 */

import {
  type BoundQuery,
  blockOver,
  type JoinSource,
  mapExpressions,
  type Source,
} from '../binder/bound-query.ts'
import type { Expression } from '../expression/expression.ts'
import { lateralColumns, relationsIn, relationsOfSource } from './conjuncts.ts'
import type { PlanScope } from './planning.ts'
import { hasAtMostOneMatch } from './unique-joins.ts'

/** Whether the block only sorts and limits the rows that pass its WHERE, and has no effects. */
export function isPlainPage({
  limit,
  grouping,
  distinct,
  windows,
  expansions,
  isVolatile,
}: BoundQuery): boolean {
  return (
    limit !== null &&
    grouping === null &&
    distinct === null &&
    windows.length + expansions.length === 0 &&
    !isVolatile
  )
}

/** Removes the late joins from the FROM clause of a prepared block. They must run in the order of `joins`. */
export function splitLateJoins(
  query: BoundQuery,
  scope: PlanScope,
): { readonly from: Source; readonly joins: readonly JoinSource[] } {
  const { from, where, items, order } = query
  const { planning } = scope
  const joins: JoinSource[] = []
  if (from.kind !== 'join' || !isPlainPage(query)) return { from, joins }
  const needed = new Set<number>()
  const need = (expression: Expression): Expression => {
    for (const relation of relationsIn(expression)) needed.add(relation)
    return expression
  }
  where.forEach(need)
  for (const { item } of order) need(items[item] as Expression)
  // A join can only refer to those before it, so the last one is decided first.
  const without = (source: Source): Source => {
    if (source.kind !== 'join' || source.type === 'full') return source
    const { type, left, right, on } = source
    const isUnused = type === 'left' && ![...relationsOfSource(right)].some((one) => needed.has(one))
    if (isUnused && hasAtMostOneMatch(right, on, planning) && planning.allows('late joins')) {
      joins.unshift(source)
      return without(left)
    }
    for (const one of [...on, ...lateralColumns(right, scope)]) need(one)
    mapExpressions(blockOver(right, []), need)
    return { ...source, left: without(left) }
  }
  return { from: without(from), joins }
}
