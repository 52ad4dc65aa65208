/** Planning of DISTINCT and ORDER BY: which runs first, and on which expressions. */

import { SqlFailure } from '../errors/failure.ts'
import { isSameExpression } from '../expression/conditions.ts'
import type { Expression } from '../expression/expression.ts'
import type { StatementInputs } from '../expression/inputs.ts'
import type { SortKey } from './access-path.ts'
import { columnAt } from './grouping.ts'
import type { SelectPlan } from './plan.ts'

export type SortDistinctPlan = Pick<SelectPlan, 'items' | 'order' | 'distinct' | 'isSortedLast'>

export interface OutputExpressions {
  readonly items: readonly Expression[]
  readonly order: readonly SortKey[]
  /** The expressions of DISTINCT ON. */
  readonly on: readonly Expression[]
}

/** Literals that have equal values in `inputs` count as the same expression. */
export function planSortAndDistinct(
  { items, order, on }: OutputExpressions,
  isDistinct: boolean,
  inputs: StatementInputs,
): SortDistinctPlan {
  const indexIn: IndexIn = (expressions, expression) =>
    expressions.findIndex((one) => isSameExpression(one, expression, inputs))
  if (isDistinct) return distinctRows(items, order, indexIn)
  if (on.length > 0) return distinctOn(items, order, on, indexIn)
  return { items, order, distinct: null, isSortedLast: false }
}

/** Returns -1 if the expression is not in the list. */
type IndexIn = (expressions: readonly Expression[], expression: Expression) => number

function distinctRows(
  items: readonly Expression[],
  order: readonly SortKey[],
  indexIn: IndexIn,
): SortDistinctPlan {
  const positions = order.map((key) => {
    const position = indexIn(items, key.expression)
    if (position < 0) throw new SqlFailure('DISTINCT_ORDER')
    return { ...key, expression: columnAt(key.expression, position) }
  })
  return { items, order: positions, distinct: items.map((_item, position) => position), isSortedLast: true }
}

/** DISTINCT ON keeps the first row of each set in ORDER BY order, so ORDER BY must start with its expressions. */
function distinctOn(
  items: readonly Expression[],
  order: readonly SortKey[],
  on: readonly Expression[],
  indexIn: IndexIn,
): SortDistinctPlan {
  const left = new Set(on.map((expression) => indexIn(on, expression)))
  for (const { expression } of order) {
    if (left.size === 0) break
    const position = indexIn(on, expression)
    if (position < 0) throw new SqlFailure('DISTINCT_ON_ORDER')
    left.delete(position)
  }
  const all = [...items]
  const distinct = on.map((expression) => {
    const position = indexIn(all, expression)
    return position < 0 ? all.push(expression) - 1 : position
  })
  return { items: all, order, distinct, isSortedLast: false }
}
