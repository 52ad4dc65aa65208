/**
 * The access path of a write's search (O5). A cached write plan does not contain it: each execution chooses it from its
 * own values, and so does EXPLAIN.
 */

import type { Expression } from '../expression/expression.ts'
import { conjunction, conjunctsOf } from '../expression-binder/conditions.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { likePrefix } from '../functions/like.ts'
import type { TableDefinition } from '../schema/definition.ts'
import { compareValues } from '../types/compare.ts'
import { isSameType } from '../types/compatibility.ts'
import type { Value } from '../types/value.ts'
import { type AccessPath, chooseAccessPath } from './access-path.ts'
import { testOfValues } from './index-matching.ts'
import { withoutOptional } from './optional-conditions.ts'
import type { EstimateSource } from './statistics.ts'
import { estimatorOfValues } from './table-estimator.ts'

const allows = (): boolean => true

/** The path returns its rows in primary key order. `condition` refers to columns by id, and to `values`. */
export function searchPath(
  table: TableDefinition,
  condition: Expression | null,
  values: readonly Value[],
  estimates: EstimateSource,
): AccessPath {
  const holds = testOfValues(values)
  const conjuncts = condition === null ? [] : conjunctsOf(condition)
  return chooseAccessPath(table, {
    tableRows: estimates.rowsOf(table.id),
    where: conjunction(withoutOptional(conjuncts, table, holds, allows)),
    order: [],
    take: Number.POSITIVE_INFINITY,
    estimator: estimatorOfValues(table, estimates, values),
    isSerializable: estimates.isSerializable,
    allows,
    hasBeginning: (pattern) => holds(pattern, (value) => likePrefix(value) !== ''),
    holds,
    extremeOf: (number, among) => extremeOf(number === FUNCTION.least ? -1 : 1, among, values),
  })
}

/** The expression with the greatest value, or with a `sign` of -1 the least. Null if they cannot be compared. */
function extremeOf(sign: 1 | -1, among: readonly Expression[], values: readonly Value[]): Expression | null {
  let best: { readonly expression: Expression; readonly value: NonNullable<Value> } | undefined
  for (const expression of among) {
    const value = expression.kind === 'value' ? (values[expression.index] ?? null) : null
    if (value === null || !isSameType(expression.type, (best?.expression ?? expression).type)) return null
    if (best === undefined || sign * compareValues(value, best.value) > 0) best = { expression, value }
  }
  return best?.expression ?? null
}
