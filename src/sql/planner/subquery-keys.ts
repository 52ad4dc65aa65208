/**
 * Subquery keys (P9): in LEFT JOIN b ON b.id = (SELECT … a.x …), the subquery is computed once for each left row, and
 * becomes a join key. It would otherwise be compared for each pair of rows.
 */

import type { NamedExpression } from '../binder/bound-query.ts'
import { columnAt, columnNumber } from '../binder/column-numbers.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { comparisonOf } from '../expression-binder/conditions.ts'
import { maySuspend } from '../expression-binder/hoist.ts'
import { hasVolatileParts, isMovable, isWithin, relationsIn } from './conjuncts.ts'
import type { JoinItem } from './join-items.ts'
import type { Planning } from './planning.ts'

/** Returns the conditions of the join, and the columns that must be added to its left input. */
export function withSubqueryKeys(
  { type, source }: JoinItem,
  right: ReadonlySet<number>,
  on: readonly Expression[],
  planning: Planning,
): { readonly on: readonly Expression[]; readonly computed: readonly NamedExpression[] } {
  const computed: NamedExpression[] = []
  if (type !== 'left' || !on.some(maySuspend)) return { on, computed }
  const isOfLeft = (one: Expression): boolean => !relationsIn(one).some((relation) => right.has(relation))
  // A condition on the left row alone may guard a subquery that would fail.
  if (on.some(isOfLeft) || hasVolatileParts(source, on, planning)) return { on, computed }
  const withKey = (condition: Expression): Expression => {
    if (comparisonOf(condition)?.operator !== '=') return condition
    const call = condition as CallExpression
    const expression = call.args.find((arg) => maySuspend(arg) && isOfLeft(arg))
    const hasKey = call.args.some((arg) => isMovable(arg) && isWithin(arg, right))
    if (expression === undefined || !hasKey || !planning.allows('subquery keys')) return condition
    const column = columnNumber(planning.statement.newRelation(), 0)
    computed.push({ column, expression })
    return { ...call, args: call.args.map((arg) => (arg === expression ? columnAt(arg.type, column) : arg)) }
  }
  return { on: on.map(withKey), computed }
}
