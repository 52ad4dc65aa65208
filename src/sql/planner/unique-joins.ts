/** Unique joins: those in which a row of the left side has at most one match. */

import type { BoundQuery, Source } from '../binder/bound-query.ts'
import { columnNumber, indexOf } from '../binder/column-numbers.ts'
import type { Expression } from '../expression/expression.ts'
import { assume } from '../expression-binder/inputs.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { uniqueKeysOf } from '../schema/index-keys.ts'
import { equalSides, relationsIn, relationsOfSource } from './conjuncts.ts'
import type { Planning } from './planning.ts'

/** Units of the cost meter. WITH queries that use each other twice are visited exponentially often. */
const CONDITION_COST = 2_000

/** Whether at most one row of `source` satisfies the conditions, for given values of all other relations. */
export function hasAtMostOneMatch(
  source: Source,
  conditions: readonly Expression[],
  planning: Planning,
): boolean {
  planning.charge(CONDITION_COST * (1 + conditions.length))
  const own = relationsOfSource(source)
  const fixing = conditions.filter((one) => fixedColumns(one, own).length > 0)
  const fixed = fixing.flatMap((one) => fixedColumns(one, own))
  switch (source.kind) {
    case 'table': {
      const { table, relation, isDeleted } = source
      // Nothing enforces the keys of a system table.
      if (isDeleted || table.kind === 'system') return false
      return uniqueKeysOf(table).some(
        (key) => key.length > 0 && key.every((id) => fixed.includes(columnNumber(relation, id))),
      )
    }
    case 'join':
      return (
        source.type !== 'full' &&
        hasAtMostOneMatch(source.left, fixing, planning) &&
        hasAtMostOneMatch(source.right, source.on, planning)
      )
    case 'query':
      return hasOneRow(source.query, fixed.map(indexOf), planning)
    case 'common table':
      return hasOneRow(source.table.query, fixed.map(indexOf), planning)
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
  if (query.distinct?.items.every((item) => fixed.includes(item)) === true) return true
  if (grouping === null) return hasAtMostOneMatch(query.from, query.where, planning)
  const columns = new Set(fixed.map((i) => items[i]).map((item) => item?.kind === 'column' && item.column))
  return grouping.sets === null && grouping.keys.every(({ column }) => columns.has(column))
}

function isOne(value: unknown): boolean {
  return value === 1 || value === 1n || value === '1'
}
