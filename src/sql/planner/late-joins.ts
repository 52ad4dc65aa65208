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
import { columnNumber, indexOf } from '../binder/column-numbers.ts'
import type { Expression } from '../expression/expression.ts'
import { assume } from '../expression-binder/inputs.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { plainIndexes } from '../schema/index-keys.ts'
import { equalSides, lateralColumns, relationsIn, relationsOfSource } from './conjuncts.ts'
import type { Planning, PlanScope } from './planning.ts'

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
    if (isUnused && hasOneMatch(right, on, planning) && planning.allows('late joins')) {
      joins.unshift(source)
      return without(left)
    }
    for (const one of [...on, ...lateralColumns(right, scope)]) need(one)
    mapExpressions(blockOver(right, []), need)
    return { ...source, left: without(left) }
  }
  return { from: without(from), joins }
}

/** Whether at most one row of `source` satisfies the conditions, for given values of all other relations. */
function hasOneMatch(source: Source, conditions: readonly Expression[], planning: Planning): boolean {
  const own = relationsOfSource(source)
  const fixing = conditions.filter((one) => fixedColumns(one, own).length > 0)
  const fixed = fixing.flatMap((one) => fixedColumns(one, own))
  switch (source.kind) {
    case 'table': {
      const { table, relation, isDeleted } = source
      if (isDeleted || table.kind === 'system') return false
      const keys = [
        table.primaryKey,
        ...plainIndexes(table).flatMap((one) => (one.isUnique ? [one.columns] : [])),
      ]
      return keys.some(
        (key) => key.length > 0 && key.every((id) => fixed.includes(columnNumber(relation, id))),
      )
    }
    case 'join':
      return (
        source.type !== 'full' &&
        hasOneMatch(source.left, fixing, planning) &&
        hasOneMatch(source.right, source.on, planning)
      )
    case 'query':
      return hasOneRow(source.query, fixed.map(indexOf), planning)
    case 'values':
      return source.rows.length === 1
    default:
      return false
  }
}

/** The column of `relations` that a condition makes equal to a value from elsewhere, if there is one. */
function fixedColumns(condition: Expression, relations: ReadonlySet<number>): readonly number[] {
  const isOwn = (side: Expression): boolean => relationsIn(side).some((one) => relations.has(one))
  return equalSides(condition).flatMap(([a, b]) =>
    a.kind === 'column' && isOwn(a) && !isOwn(b) ? [a.column] : [],
  )
}

/** Whether a query has at most one row for given values of the items with the indexes `fixed`. */
function hasOneRow(query: BoundQuery, fixed: readonly number[], planning: Planning): boolean {
  const { limit, grouping, items } = query
  const count = limit?.kind === 'call' && limit.function === FUNCTION.cast ? limit.args[0] : limit
  const { inputs } = planning.statement.context
  if (count?.kind === 'value' && !query.withTies && assume(inputs, count.index, isOne) === true) return true
  if (query.expansions.length > 0) return false
  if (grouping === null) return hasOneMatch(query.from, query.where, planning)
  const columns = new Set(fixed.map((i) => items[i]).map((item) => item?.kind === 'column' && item.column))
  return grouping.sets === null && grouping.keys.every(({ column }) => columns.has(column))
}

function isOne(value: unknown): boolean {
  return value === 1 || value === 1n || value === '1'
}
