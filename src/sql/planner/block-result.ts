/** Planning of a block's result: the select list, DISTINCT, ORDER BY and LIMIT, above its rows or groups. */

import type { BoundQuery, NamedExpression } from '../binder/bound-query.ts'
import { type ColumnExpression, columnAt, columnNumber, indexOf } from '../binder/column-numbers.ts'
import { callsVolatileRoutine } from '../expression/compile.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { isVolatile, maySuspend } from '../expression-binder/hoist.ts'
import { isMovable, partition } from './conjuncts.ts'
import { distinctItems } from './distinct-keys.ts'
import { planFrom, withLateJoins } from './from-clause.ts'
import { planGroups } from './grouping.ts'
import { isPlainPage, splitLateJoins } from './late-joins.ts'
import type { OrderedPlan } from './order-goal.ts'
import { commonKeys, inOrder, sortedOn } from './ordering.ts'
import type { ColumnOrder, PlanNode, RowLimit } from './plan.ts'
import { distinctOn, expanded, type Planning, type PlanScope, projected } from './planning.ts'
import { cheaperPlan, maySearch } from './restarts.ts'
import { ANY_ORDER } from './sources.ts'
import { orderBelowWindows, planWindows } from './windows.ts'

/** A vector search is chosen if it is faster for this many rows, which is how LIMIT 10 is estimated. */
const SEARCHED_PAGE = 16

/** The select list of a block, as columns of its result. */
interface Outputs {
  /** The items that are computed before the sort, and after the limit. */
  readonly early: readonly NamedExpression[]
  readonly late: readonly NamedExpression[]
  readonly keys: readonly ColumnOrder[]
  readonly distinct: readonly ColumnExpression[]
  /** The limit, if the sort may drop the rows beyond it. */
  readonly top: RowLimit | null
}

/** `query` is a prepared block, whose columns become those of `relation`. */
export function planResult(query: BoundQuery, relation: number, scope: PlanScope): PlanNode {
  const { planning } = scope
  const { items, grouping, distinct, isVolatile } = query
  const outputs = outputsOf(query, relation, planning)
  const order = query.order.map(({ item, ...direction }) => ({
    expression: items[item] as Expression,
    ...direction,
  }))
  const { keys, mayStop } = orderBelowWindows(query, order, planning)
  const { from, joins } = splitLateJoins(query, scope)
  const planned =
    grouping === null
      ? planFrom(from, query.where, { ...ANY_ORDER, order: keys }, scope)
      : planGroups(query, grouping, scope)
  const { rows, subqueries } = splitLateSubqueries(query, outputs, planned, planning)
  const sorted = (input: OrderedPlan, take = query.take): PlanNode =>
    planSorted(query, outputs, planWindows(query, order, input, planning), take, planning)
  const whole = sorted({ node: rows, sorted: 0 })
  const pageFor = (take: number, isSearch: boolean): PlanNode => {
    const isLimited = mayStop && take < Number.POSITIVE_INFINITY
    const share = isLimited ? Math.min(1, take / whole.rows) : 1
    const top = isPlainPage(query) ? outputs.top : null
    const goal = { keys, share, isLimited, top, isSearch }
    const found = keys.length > 0 || share < 1 ? inOrder(rows, goal, planning) : null
    const early = found && planLimit(query, outputs, sorted(found))
    // The cost of a sort depends on how many rows it keeps.
    const all = isSearch ? sorted({ node: rows, sorted: 0 }, take) : whole
    return cheaperPlan(planLimit(query, outputs, all), early, { share, isLimited }, isVolatile, planning)
  }
  const planFor = (take: number): PlanNode => {
    const hasLimit = mayStop && take < Number.POSITIVE_INFINITY && query.limit !== null
    // D34: a search and an exact plan have different rows, so neither LIMIT nor OFFSET may decide between them.
    const search = hasLimit && maySearch(whole, isVolatile, planning) ? pageFor(SEARCHED_PAGE, true) : null
    const page = search?.kind === 'restart' && search.isSearch === true ? search : pageFor(take, false)
    return projected(withLateJoins(projected(page, subqueries), joins, outputs.keys, scope), outputs.late)
  }
  const node = planFor(query.take)
  if (order.length === 0 && distinct?.isOn !== true) return node
  // A row that has changed before it is locked may be out of order.
  const result = { ...node, sortedBy: isVolatile ? [] : outputs.keys }
  if (query.limit === null && query.offset === null && !isVolatile) {
    planning.reorders.set(result, (goal) => {
      const common = commonKeys(goal.keys, outputs.keys)
      const isCut = goal.isLimited && common === goal.keys.length && planning.allows('limits in subqueries')
      return {
        node: isCut ? { ...planFor(goal.share * whole.rows), sortedBy: outputs.keys } : result,
        sorted: common,
      }
    })
  }
  return result
}

function outputsOf(query: BoundQuery, relation: number, planning: Planning): Outputs {
  const { items, distinct, order, limit, offset, withTies, marks, write, expandsLast } = query
  const columnOf = (item: number): ColumnExpression =>
    columnAt((items[item] as Expression).type, columnNumber(relation, item))
  // With a limit, locks or a write, the other items are computed only for the rows that are returned.
  // Volatile routines and the functions of sequences are called in the order of the result.
  const isOrdered = planning.statement.context.inputs.uses.sequences ? isVolatile : callsVolatileRoutine
  const needsOrder = query.isVolatile && order.length > 0 && items.some(isOrdered)
  const isAllEarly = !needsOrder && limit === null && marks.length === 0 && write === null && !expandsLast
  const compared = new Set([...order.map(({ item }) => item), ...(distinct?.items ?? [])])
  const named = items.map((expression, item) => ({ column: columnNumber(relation, item), expression }))
  const [early, late] = partition(named, ({ column }) => isAllEarly || compared.has(indexOf(column)))
  const isTop =
    limit !== null &&
    !withTies &&
    marks.length === 0 &&
    distinct?.isOn !== true &&
    [limit, offset].every((one) => one === null || isMovable(one))
  return {
    early,
    late,
    keys: order.map(({ item, ...direction }) => ({ expression: columnOf(item), ...direction })),
    distinct: distinctItems(query, planning).map(columnOf),
    top: isTop ? { limit, offset } : null,
  }
}

/** O9: the subqueries in the select list of a view or subquery in FROM also run only for the rows of the page. */
function splitLateSubqueries(
  query: BoundQuery,
  { early }: Outputs,
  rows: PlanNode,
  planning: Planning,
): { readonly rows: PlanNode; readonly subqueries: readonly NamedExpression[] } {
  const unchanged = { rows, subqueries: [] }
  if (rows.kind !== 'project' || rows.sortedBy !== undefined || !isPlainPage(query)) return unchanged
  const needed = new Set(early.flatMap(({ expression }) => [...columnsOf(expression)]))
  const [subqueries, others] = partition(
    rows.items,
    ({ column, expression }) =>
      maySuspend(expression) && !callsVolatileRoutine(expression) && !needed.has(column),
  )
  if (subqueries.length === 0 || !planning.allows('late subqueries')) return unchanged
  return { rows: projected(rows.input, others), subqueries }
}

/** Everything up to the locks and the limit. Expansions and DISTINCT keep the order of their rows. */
function planSorted(
  query: BoundQuery,
  outputs: Outputs,
  rows: OrderedPlan,
  take: number,
  planning: Planning,
): PlanNode {
  const { items, distinct, expansions, expandsLast } = query
  const compared = distinct?.items.map((item) => items[item] as Expression) ?? []
  const unique = (input: PlanNode): PlanNode => ({
    ...distinctOn(input, outputs.distinct),
    rows: planning.groupsOf(compared, input.rows),
  })
  let node = projected(expandsLast ? rows.node : expanded(rows.node, expansions), outputs.early)
  if (distinct?.isOn === false) node = unique(node)
  node = sortedOn(
    { node, sorted: rows.sorted },
    outputs.keys,
    outputs.top,
    outputs.top === null ? node.rows : take,
  )
  if (distinct?.isOn === true) node = unique(node)
  return expandsLast ? expanded(node, expansions) : node
}

const NO_LIMIT = { limit: null, offset: null }

function planLimit(query: BoundQuery, { keys }: Outputs, input: PlanNode): PlanNode {
  const { items, limit, offset, withTies, take, marks, write } = query
  const { rows, cost } = input
  let node = input
  // A volatile count must be evaluated only once. The limit then tells the lock how many rows it wants.
  const counts = [limit, offset].some((one) => one && isVolatile(one)) ? NO_LIMIT : { limit, offset }
  if (marks.length > 0) node = { kind: 'lock', input: node, marks, ...counts, rows, cost }
  if (write !== null) {
    const key = marks[0]?.key ?? null
    node = { kind: 'write', input: node, write, key, isReturning: items.length > 0, rows, cost }
  }
  if (limit === null && offset === null) return node
  const ties = withTies ? keys.map(({ expression }) => expression) : []
  return { kind: 'limit', input: node, limit, offset, ties, rows: Math.min(rows, take), cost }
}
