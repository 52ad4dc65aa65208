/** Planning of DISTINCT and ORDER BY: which runs first, and on which expressions. */

import { SqlFailure } from '../errors/failure.ts'
import { isSameExpression } from '../expression/conditions.ts'
import type { Expression } from '../expression/expression.ts'
import type { Inputs } from '../expression/inputs.ts'
import type { SortKey } from './access.ts'
import { placeExpression } from './grouping.ts'
import type { SelectPlan } from './plan.ts'

export type Arranged = Pick<SelectPlan, 'items' | 'order' | 'distinct' | 'isSortedLast'>

interface Asked {
  readonly items: readonly Expression[]
  readonly order: readonly SortKey[]
  /** The expressions of DISTINCT ON. */
  readonly on: readonly Expression[]
}

/** Literals that have equal values in `inputs` count as the same expression. */
export function arrange({ items, order, on }: Asked, isDistinct: boolean, inputs: Inputs): Arranged {
  const placeIn: PlaceIn = (expressions, expression) =>
    expressions.findIndex((one) => isSameExpression(one, expression, inputs))
  if (isDistinct) return distinctRows(items, order, placeIn)
  if (on.length > 0) return distinctOn(items, order, on, placeIn)
  return { items, order, distinct: null, isSortedLast: false }
}

/** Returns -1 if the expression is not in the list. */
type PlaceIn = (expressions: readonly Expression[], expression: Expression) => number

function distinctRows(items: readonly Expression[], order: readonly SortKey[], placeIn: PlaceIn): Arranged {
  const places = order.map((key) => {
    const place = placeIn(items, key.expression)
    if (place < 0) throw new SqlFailure('DISTINCT_ORDER')
    return { ...key, expression: placeExpression(key.expression, place) }
  })
  return { items, order: places, distinct: items.map((_item, place) => place), isSortedLast: true }
}

/** DISTINCT ON keeps the first row of each set in ORDER BY order, so ORDER BY must start with its expressions. */
function distinctOn(
  items: readonly Expression[],
  order: readonly SortKey[],
  on: readonly Expression[],
  placeIn: PlaceIn,
): Arranged {
  const left = new Set(on.map((expression) => placeIn(on, expression)))
  for (const { expression } of order) {
    if (left.size === 0) break
    const place = placeIn(on, expression)
    if (place < 0) throw new SqlFailure('DISTINCT_ON_ORDER')
    left.delete(place)
  }
  const all = [...items]
  const distinct = on.map((expression) => {
    const place = placeIn(all, expression)
    return place < 0 ? all.push(expression) - 1 : place
  })
  return { items: all, order, distinct, isSortedLast: false }
}
