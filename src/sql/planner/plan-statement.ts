/** The planner's entry point: turns a query or write into a plan tree, with one more tree for each subquery. */

import { type BoundStatement, bindStatement } from '../binder/bind-query.ts'
import type { BoundQuery, Subquery } from '../binder/bound-query.ts'
import { COSTLY_REWRITES, type Rewrite } from '../binder/rewrites.ts'
import { withItems } from '../binder/select-list.ts'
import type { PlanContext } from '../binder/statement.ts'
import { locksRows, tablesIn, viewsIn } from '../binder/uses.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { type Pauses, withoutPauses } from '../expression/pauses.ts'
import { isLazyCall, isVolatile } from '../expression-binder/hoist.ts'
import { withKeptPadding } from '../expression-binder/kept-padding.ts'
import { endPass } from '../expression-binder/plan-size.ts'
import type { QuerySyntax, WriteSyntax } from '../parser/query-syntax.ts'
import type { TableDefinition } from '../schema/definition.ts'
import { hasExactEquality } from '../types/descriptors.ts'
import { withoutNeedlessBarrier } from './barrier.ts'
import { hashedExists } from './hashed-exists.ts'
import { withoutLimit } from './join-items.ts'
import { expressionsOf, inputsOf, type PlanNode, type QueryPlan, type SubqueryPlan } from './plan.ts'
import { columnsOfRelation, Planning } from './planning.ts'
import { prepareBlock } from './prepare-block.ts'
import { planPrepared, planQuery } from './query-block.ts'
import { RoutineIndexes } from './routine-indexes.ts'
import { onlyFilters, tableQueryOf } from './table-query.ts'

const SIZE_ERRORS: readonly SqlFailure['code'][] = ['PLAN_TOO_COMPLEX', 'TOO_MANY_RELATIONS']

/** Throws SqlFailure. */
export function planStatement(syntax: QuerySyntax | WriteSyntax, context: PlanContext): QueryPlan {
  return withoutPauses(planInPasses(syntax, context))
}

/** Like planStatement(), with a pause after each pass. */
export function* planInPasses(syntax: QuerySyntax | WriteSyntax, context: PlanContext): Pauses<QueryPlan> {
  const { meter } = context.inputs
  const { heldBytes } = meter
  let isCostly = false
  function* plan(allowsCostly: boolean): Pauses<QueryPlan> {
    const allows = (rewrite: Rewrite): boolean => {
      isCostly ||= COSTLY_REWRITES.has(rewrite)
      return (allowsCostly || !COSTLY_REWRITES.has(rewrite)) && context.allows?.(rewrite) !== false
    }
    const routineIndexes = new RoutineIndexes()
    for (;;) {
      const bound = bindStatement(syntax, { ...context, allows })
      yield* endPass(context.inputs)
      const isShown = syntax.kind === 'query' && syntax.isStatement === true
      const planned = yield* planBound(isShown ? withPaddedResults(bound) : bound, routineIndexes)
      if (routineIndexes.accepts(planned)) return planned
      meter.release(meter.heldBytes - heldBytes)
    }
  }
  try {
    return yield* plan(true)
  } catch (error) {
    if (!isCostly || !(error instanceof SqlFailure) || !SIZE_ERRORS.includes(error.code)) throw error
    meter.release(meter.heldBytes - heldBytes)
    return yield* plan(false)
  }
}

function withPaddedResults(bound: BoundStatement): BoundStatement {
  const { query } = bound
  const { inputs } = bound.statement.context
  // An item that is also compared is then evaluated twice.
  const isCompared = (at: number): boolean =>
    query.distinct !== null || query.order.some(({ item }) => item === at)
  const items = query.items
    .slice(0, query.columns.length)
    .map((item, at) =>
      isCompared(at) && isVolatile(item) ? item : withKeptPadding(item, inputs.environment),
    )
  if (items.every((item, at) => item === query.items[at])) return bound
  const padded = withItems(query, items, inputs)
  const columns = padded.columns.map(
    (column, at) => (items[at] === query.items[at] && query.columns[at]) || column,
  )
  return { ...bound, query: { ...padded, columns } }
}

export function* planBound(
  { query, statement, uses }: BoundStatement,
  routineIndexes = new RoutineIndexes(),
): Pauses<QueryPlan> {
  const { context } = statement
  const views = viewsIn(uses.relations)
  const locked = tablesIn(uses.relations.filter(locksRows))
  const planning = new Planning(statement, planQuery, locked.length > 0, routineIndexes)
  const scope = { planning, outer: new Map(), runs: 1 }
  const prepared = withoutNeedlessBarrier(prepareBlock(query, scope))
  yield* endPass(context.inputs)
  const relation = statement.newRelation()
  const root = planPrepared(prepared, relation, [], scope)
  yield* endPass(context.inputs)
  const subqueries = new Map<number, SubqueryPlan>()
  const hasSubqueries = statement.subqueries.length > 0
  if (hasSubqueries) planSubqueries(root, 1, subqueries, planning)
  // What write plans and live queries accept must not depend on rewrites.
  const { from } = query
  const isOneTable = (from.kind === 'table' || from.kind === 'secured table') && !from.table.partitioning
  const isFlat = isOneTable && !hasSubqueries && !uses.routines && views.length + locked.length === 0
  const partitions = [...planning.partitions]
  const isLocked = ({ partitionOf }: TableDefinition): boolean =>
    locked.some(({ oid }) => oid === partitionOf?.parent)
  return {
    columns: query.columns,
    uses,
    root,
    relation,
    subqueries,
    tables: new Map(
      [...tablesIn(uses.relations), ...partitions].map((table) => [
        table,
        table.kind === 'system' ? 0 : context.rowsOf(table.id),
      ]),
    ),
    locked: [...new Set([...locked, ...partitions.filter(isLocked)])],
    write: prepared.write,
    views,
    tableQuery: isFlat ? tableQueryOf(prepared, root) : null,
    taken: planning.taken,
    basis: planning.basis,
    isVolatile: query.isVolatile,
    hasEffects: uses.volatileRoutines === true || uses.advisoryLocks === true,
    labels: statement.labels,
    isSimple: statement.isSimple,
  }
}

/** Plans the subqueries that did not become joins. `runs` is how often `node` is expected to run. */
function planSubqueries(
  node: PlanNode,
  runs: number,
  plans: Map<number, SubqueryPlan>,
  planning: Planning,
): void {
  const inputs = inputsOf(node)
  const calls = runs * Math.max(1, ...inputs.map(({ rows }) => rows))
  const { isInBranch: isNodeInBranch } = planning
  const visit = (expression: Expression, isInBranch: boolean): void => {
    if (expression.kind !== 'call') return
    for (const [i, arg] of expression.args.entries())
      visit(arg, isInBranch || (i > 0 && isLazyCall(expression)))
    const { subquery: index } = expression
    if (index === undefined || plans.has(index)) return
    const subquery = planning.statement.subqueries[index] as Subquery
    const ownRuns = subquery.query.outer.length === 0 ? 1 : calls
    const operandTypes = expression.args.slice(0, subquery.operands).map(({ type }) => type)
    planning.isInBranch = isInBranch
    planning.guards = planning.subqueryGuards.get(index) ?? []
    const plan = planSubquery(subquery, operandTypes, ownRuns, planning)
    plans.set(index, plan)
    planSubqueries(plan.root, plan.slots.length === 0 ? 1 : ownRuns, plans, planning)
    if (plan.hashed !== undefined) planSubqueries(plan.hashed.fallback.root, ownRuns, plans, planning)
    planning.isInBranch = isNodeInBranch
  }
  for (const expression of expressionsOf(node)) visit(expression, isNodeInBranch)
  for (const input of inputs) {
    planSubqueries(
      input,
      node.kind === 'lateral' && input === node.right ? runs * node.left.rows : runs,
      plans,
      planning,
    )
  }
}

function planSubquery(
  { query: bound, ...subquery }: Subquery,
  operandTypes: SubqueryPlan['operandTypes'],
  runs: number,
  planning: Planning,
): SubqueryPlan {
  const slots = bound.outer.map(() => planning.newSlot())
  const outer = new Map(bound.outer.map(({ column }, i) => [column, slots[i] as number]))
  const relation = planning.statement.newRelation()
  const isExists = subquery.kind === 'exists'
  const query = isExists ? forExists(withoutLimit(bound, planning)) : bound
  const root = planQuery(query, relation, [], { planning, outer, runs })
  const isRepeatable =
    planning.allows('cached subqueries') &&
    !bound.isVolatile &&
    !bound.outer.some(({ type }) => !hasExactEquality(type))
  const columns = isExists ? [] : columnsOfRelation(bound, relation)
  const isCacheable = slots.length === 0 || isRepeatable
  const plan = { ...subquery, operandTypes, root, columns, slots, isCacheable }
  return (isExists ? hashedExists(query, plan, runs, planning) : null) ?? plan
}

/** EXISTS needs one row, and does not evaluate the select list unless it decides which rows there are. */
function forExists(query: BoundQuery): BoundQuery {
  if (onlyFilters(query)) return { ...query, columns: [], items: [], distinct: null, order: [], take: 1 }
  return query.limit === null && query.offset === null ? { ...query, take: 1 } : query
}
