/** Block preparation: the rewrites that a bound query block passes through before its clauses are planned. */

import { type BoundQuery, mapExpressions } from '../binder/bound-query.ts'
import type { Expression } from '../expression/expression.ts'
import { conjunction, conjunctsOf } from '../expression-binder/conditions.ts'
import { hoist, usesStatementContext } from '../expression-binder/hoist.ts'
import { withoutUnusedJoins } from './join-removal.ts'
import { withMergedViews } from './merged-views.ts'
import { type PlanScope, resolveOuter } from './planning.ts'

/** Simplifies a block, hoists its constants and resolves its outer columns. The result must not be prepared again. */
export function prepareBlock(bound: BoundQuery, scope: PlanScope): BoundQuery {
  const query = withoutUnusedJoins(withMergedViews(bound, scope.planning), scope.planning)
  const { taken, isInBranch, guards, subqueryGuards } = scope.planning
  const subqueries = { enclosing: guards, found: new Map<number, readonly Expression[]>() }
  scope.planning.countReferences(query)
  // NOW() - INTERVAL '1 day' is hoisted even in a branch, so that it can select a key range.
  const prepare = (expression: Expression): Expression =>
    resolveOuter(
      hoist(expression, taken, true, isInBranch && !usesStatementContext(expression), subqueries),
      scope,
    )
  // One conjunct can guard the constants of the next, as in $1 <> '' AND id = CAST($1 AS INT).
  const prepared = mapExpressions(query, prepare, (conjuncts) => {
    const whole = conjunction(conjuncts)
    return whole === null ? [] : conjunctsOf(prepare(whole))
  })
  for (const [index, found] of subqueries.found) subqueryGuards.set(index, found)
  return prepared
}
