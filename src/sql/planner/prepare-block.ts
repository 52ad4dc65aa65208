/** Block preparation: the rewrites that a bound query block passes through before its clauses are planned. */

import { type BoundQuery, mapExpressions } from '../binder/bound-query.ts'
import type { Expression } from '../expression/expression.ts'
import { conjunction, conjunctsOf } from '../expression-binder/conditions.ts'
import { computesWithVariable, hoist, usesStatementContext } from '../expression-binder/hoist.ts'
import { isMovable } from './conjuncts.ts'
import { withHiddenKeys } from './hidden-keys.ts'
import { testOfInputs } from './index-matching.ts'
import { withoutUnusedJoins } from './join-removal.ts'
import { withMergedViews } from './merged-views.ts'
import { type Planning, type PlanScope, resolveOuter } from './planning.ts'

/** Simplifies a block, hoists its constants and resolves its outer columns. The result must not be prepared again. */
export function prepareBlock(
  bound: BoundQuery,
  scope: PlanScope,
  filters: readonly Expression[] = [],
): BoundQuery {
  const merged = withMergedViews(withoutZeroOffset(bound, scope.planning), scope.planning)
  const query = withHiddenKeys(withoutUnusedJoins(merged, scope.planning), scope.planning, filters)
  const { taken, isInBranch, guards, subqueryGuards } = scope.planning
  const subqueries = { enclosing: guards, found: new Map<number, readonly Expression[]>() }
  scope.planning.countReferences(query)
  // In a routine, SELECT 10 / n WHERE n <> 0 must not fail. A sort key is hoisted, so that an index can match it.
  const guarded = new Set(query.items.filter(computesWithVariable))
  for (const { item } of query.order) guarded.delete(query.items[item] as Expression)
  // NOW() - INTERVAL '1 day' is hoisted even in a branch, so that it can select a key range.
  const isLazy = (expression: Expression): boolean =>
    guarded.has(expression) || (isInBranch && !usesStatementContext(expression))
  const prepare = (expression: Expression): Expression =>
    resolveOuter(hoist(expression, taken, true, isLazy(expression), subqueries), scope)
  // One conjunct can guard the constants of the next, as in $1 <> '' AND id = CAST($1 AS INT).
  const prepared = mapExpressions(query, prepare, (conjuncts) => {
    const whole = conjunction(conjuncts)
    return whole === null ? [] : conjunctsOf(prepare(whole))
  })
  for (const [index, found] of subqueries.found) subqueryGuards.set(index, found)
  return prepared
}

/**
 * Prisma writes each aggregate as SELECT max(x) FROM (SELECT x … OFFSET 0). People write OFFSET 0 to keep a subquery
 * separate, so it is dropped only if the subquery computes no column, and no condition or join could move into it.
 */
function withoutZeroOffset(block: BoundQuery, planning: Planning): BoundQuery {
  const { from, where, grouping } = block
  if (from.kind !== 'query' || where.length > 0 || grouping?.keys.length !== 0) return block
  const { limit, offset, items } = from.query
  if (limit !== null || offset === null || items.some(({ kind }) => kind !== 'column')) return block
  const holds = testOfInputs(planning.statement.context.inputs, null)
  if (!isMovable(offset) || !holds(offset, isZero) || !planning.allows('merged views')) return block
  return { ...block, from: { ...from, query: { ...from.query, offset: null } } }
}

const isZero = (value: unknown): boolean => value === 0
