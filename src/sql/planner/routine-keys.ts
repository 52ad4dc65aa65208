/**
 * Routine keys (F4): in a JOIN b ON a.x = f(b.y), a routine that is not volatile is called once for each row of b, and
 * its result becomes a join key. It would otherwise be called for each pair of rows.
 */

import type { NamedExpression } from '../binder/bound-query.ts'
import { columnAt, columnNumber, relationOf } from '../binder/column-numbers.ts'
import type { Expression } from '../expression/expression.ts'
import { hasCall, isVolatile } from '../expression-binder/hoist.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { isMovable, isWithin, joinConditions, partition, relationsIn } from './conjuncts.ts'
import type { Part } from './join-order.ts'
import { filtered, type Planning, projected } from './planning.ts'

/** Returns `part` with its keys as columns, and the conditions that remain. Without such keys, both are unchanged. */
export function withRoutineKeys(
  part: Part,
  conjuncts: readonly Expression[],
  { statement }: Planning,
): readonly [Part, readonly Expression[]] {
  if (!statement.context.inputs.uses.routines) return [part, conjuncts]
  const { relations } = part
  const joined = new Set(joinConditions(conjuncts, relations).keys.flatMap(([other]) => relationsIn(other)))
  // Where an ordinary key joins the two, only its matches need the call.
  const needsKey = (other: Expression): boolean => {
    const used = relationsIn(other)
    return used.length > 0 && !used.some((relation) => relations.has(relation) || joined.has(relation))
  }
  const isOwn = (one: Expression): boolean => isWithin(one, relations) && isStable(one)
  // A condition on the row alone may guard a call that would fail.
  const [guards, others] = partition(conjuncts, isOwn)
  const computed: NamedExpression[] = []
  const keyed = others.map((condition) => {
    if (condition.kind !== 'call' || condition.function !== FUNCTION.equal) return condition
    const expression = condition.args.find((arg) => isOwn(arg) && !isMovable(arg))
    if (expression === undefined || !condition.args.some(needsKey)) return condition
    const column = columnNumber(statement.newRelation(), 0)
    computed.push({ column, expression })
    return {
      ...condition,
      args: condition.args.map((arg) => (arg === expression ? columnAt(arg.type, column) : arg)),
    }
  })
  if (computed.length === 0) return [part, conjuncts]
  const node = projected(filtered(part.node, guards), computed)
  return [
    { node, relations: new Set([...relations, ...computed.map(({ column }) => relationOf(column))]) },
    keyed,
  ]
}

function isStable(expression: Expression): boolean {
  return !isVolatile(expression) && !hasCall(expression, ({ subquery }) => subquery !== undefined)
}
