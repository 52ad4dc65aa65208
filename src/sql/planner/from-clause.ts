/** Planning of FROM and WHERE: pushes each condition down as far as it goes, and joins the sources. */

import { type JoinSource, leavesOf, type Source } from '../binder/bound-query.ts'
import { type ColumnExpression, columnNumber, relationOf, renumbered } from '../binder/column-numbers.ts'
import { type CallExpression, columnsOf, type Expression, nodesOf } from '../expression/expression.ts'
import { comparisonOf, conjunction, conjunctsOf } from '../expression-binder/conditions.ts'
import { isVolatile, maySuspend, rewriteExpression } from '../expression-binder/hoist.ts'
import { chargeCopies } from '../expression-binder/plan-size.ts'
import { withImpliedByOr } from './alternatives.ts'
import { isLeakproof, mayEnterView, withoutPolicies } from './barrier.ts'
import { withComputedKeys } from './computed-keys.ts'
import {
  isMovable,
  isWithin,
  joinConditions,
  lateralColumns,
  partition,
  relationsIn,
  relationsOfSource,
} from './conjuncts.ts'
import { ROW_COST } from './costs.ts'
import { equivalences, type JoinItem, joinItems } from './join-items.ts'
import { distinctRight, lateralJoin, planJoin } from './join-methods.ts'
import { type DependentItem, type JoinProblem, orderJoins, type Part } from './join-order.ts'
import type { OrderGoal } from './order-goal.ts'
import { orderedJoins } from './ordered-sources.ts'
import { cheapest, sortedOn } from './ordering.ts'
import { type Parameterize, type ParameterizedPlan, parameterizer } from './parameterized.ts'
import type { ColumnOrder, LateralNode, PlanNode } from './plan.ts'
import { filtered, ONE_ROW, type PlanScope, projected, resolveOuter } from './planning.ts'
import { withRoutineKeys } from './routine-keys.ts'
import { ANY_ORDER, type OrderRequest, planSource } from './sources.ts'
import { withSubqueryKeys } from './subquery-keys.ts'
import { hasAtMostOneMatch } from './unique-joins.ts'

/** A guess of how often a LATERAL source runs, which is planned before the join order is known. */
const LATERAL_RUNS = 100

export function planFrom(
  from: Source,
  where: readonly Expression[],
  request: OrderRequest,
  scope: PlanScope,
): PlanNode {
  const resolved = where.map((one) => resolveOuter(one, scope))
  if (!scope.planning.allows('join planning')) return filtered(planAsWritten(from, scope), resolved)
  const { conjuncts, parameters } = withComputedKeys(from, resolved, request, scope)
  if (parameters.length === 0) return planItems(from, conjuncts, request, scope)
  // A condition on outer values can guard a calculation, as in o.n <> 0 AND id = 10 / o.n.
  const [guards, own] = partition(conjuncts, (one) => isMovable(one) && columnsOf(one).size === 0)
  const node = planItems(from, own, request, scope)
  return lateralJoin('inner', filtered(ONE_ROW, guards), node, parameters)
}

function planItems(
  from: Source,
  where: readonly Expression[],
  request: OrderRequest,
  scope: PlanScope,
): PlanNode {
  const { items, conjuncts: given } = joinItems(from, where, scope)
  const [first] = items as [JoinItem]
  if (items.length === 1 && first.source.kind !== 'join') return planOnly(first.source, given, request, scope)
  const isIndependent = ({ type, source }: JoinItem): boolean =>
    type === 'inner' && lateralColumns(source, scope).length === 0
  const [independent, dependent] = partition(items, isIndependent)
  const relations = new Set(independent.flatMap(({ source }) => [...relationsOfSource(source)]))
  const { conjuncts, classes } = equivalences(
    given.map((one) => resolveOuter(one, scope)),
    relations,
  )
  for (const members of new Set(classes.values()))
    for (const { column } of members) scope.planning.equalColumns.set(column, members)
  const { own, rest } = distribute(conjuncts, items)
  let shared = rest
  const parts = independent.map((item): Part => {
    const { source } = item
    const filters = own.get(item) ?? []
    const node =
      source.kind === 'join'
        ? filtered(planFullJoin(source, scope), filters)
        : planLeaf(source, filters, ANY_ORDER, scope)
    const parameterize = parameterizerOf(item, node, filters, scope)
    const [part, keyed] = withRoutineKeys(
      { node, relations: relationsOfSource(source), parameterize },
      shared,
      scope.planning,
    )
    shared = keyed
    return part
  })
  const dependents = dependent.map((item) => planDependent(item, own.get(item) ?? [], scope))
  const problem = { parts, dependents, conjuncts: shared, classes }
  // The copy differs from the node of a single part, which has its own entry.
  const node = { ...withRangeJoins(orderJoins(problem, scope), parts, false, scope) }
  scope.planning.reorders.set(node, (goal) => {
    const sources = independent.map((item) => ({ source: item.source, filters: own.get(item) ?? [] }))
    // Planning a source again would lose its routine keys.
    const problems = [shared === rest ? withSingleRowFirst(problem, sources, goal, scope) : null, problem]
    const found = cheapest(problems.map((one) => one && orderedJoins(one, goal, scope)))
    return found && { ...found, node: withRangeJoins(found.node, parts, true, scope) }
  })
  return node
}

/**
 * Combines the table of the first sort key with one that has a single row, such as a tenant that is found by its name.
 * An index on the join key and the sort key then has the order. `sources` correspond to the parts of `problem`.
 */
function withSingleRowFirst(
  problem: JoinProblem,
  sources: readonly { readonly source: Source; readonly filters: readonly Expression[] }[],
  { keys: [key], isLimited }: OrderGoal,
  scope: PlanScope,
): JoinProblem | null {
  const { planning } = scope
  const at = problem.parts.findIndex(
    ({ relations }) => key !== undefined && isWithin(key.expression, relations),
  )
  const { source, filters = [] } = sources[at] ?? {}
  if (!isLimited || source?.kind !== 'table' || !planning.allows('ordered joins')) return null
  for (const [i, other] of sources.entries()) {
    if (
      i === at ||
      other.source.kind !== 'table' ||
      !hasAtMostOneMatch(other.source, other.filters, planning)
    )
      continue
    const relations = new Set([source.relation, other.source.relation])
    const [on, conjuncts] = partition(problem.conjuncts, (one) => isMovable(one) && isWithin(one, relations))
    if (on.length === 0 || !planning.allows('single row first')) continue
    const where = [...filters, ...on]
    for (const one of where) chargeCopies(planning.statement.context.inputs, nodesOf(one))
    const { inner, parameters } = lateralScope(source, on, scope)
    const right = planFrom(source, where, ANY_ORDER, { ...inner, runs: 1 })
    const node = {
      ...lateralJoin('inner', (problem.parts[i] as Part).node, right, parameters),
      hasOneLeftRow: true,
    }
    return { ...problem, conjuncts, parts: problem.parts.with(at, { node, relations }).toSpliced(i, 1) }
  }
  return null
}

function planOnly(
  source: Exclude<Source, JoinSource>,
  conjuncts: readonly Expression[],
  request: OrderRequest,
  scope: PlanScope,
): PlanNode {
  const staysAbove = (one: Expression): boolean =>
    maySuspend(one) || (isVolatile(one) && (source.kind !== 'table' || scope.runs > 1))
  const [above, pushed] = partition(conjuncts, staysAbove)
  const node = planLeaf(source, pushed, request, scope)
  return filtered(node, above)
}

/** `conjuncts` must have no subqueries. */
function planLeaf(
  source: Exclude<Source, JoinSource>,
  conjuncts: readonly Expression[],
  request: OrderRequest,
  scope: PlanScope,
): PlanNode {
  if (source.kind === 'query' && source.isBarrier) {
    const [below, above] = partition(conjuncts, (one) => mayEnterView(one, source.query))
    scope.planning.filteredLate.add(source.relation)
    return filtered(planSource(source, below, request, scope), above)
  }
  if (source.kind !== 'secured table') return planSource(source, conjuncts, request, scope)
  const [below, above] = partition(conjuncts, isLeakproof)
  const node = planFrom(withoutPolicies(source), [...source.conditions, ...below], request, scope)
  if (node.kind !== 'scan') scope.planning.filteredLate.add(source.relation)
  return filtered(node, above)
}

/** Gives each inner item the conditions that refer to nothing else. Those without columns go to the first one. */
function distribute(
  conjuncts: readonly Expression[],
  items: readonly JoinItem[],
): { readonly own: ReadonlyMap<JoinItem, readonly Expression[]>; readonly rest: readonly Expression[] } {
  const itemOf = new Map(
    items.flatMap((item) => leavesOf(item.source).map(({ relation }) => [relation, item] as const)),
  )
  const own = new Map(items.map((item) => [item, [] as Expression[]]))
  const rest = conjuncts.filter((conjunct) => {
    const [item = items[0], other] = new Set(relationsIn(conjunct).map((relation) => itemOf.get(relation)))
    if (other !== undefined || item?.type !== 'inner' || !isMovable(conjunct)) return true
    own.get(item)?.push(conjunct)
    return false
  })
  return { own, rest }
}

function planFullJoin({ left, right, on }: JoinSource, scope: PlanScope): PlanNode {
  const [first, second] = [left, right].map((side) => planFrom(side, [], ANY_ORDER, scope)) as [
    PlanNode,
    PlanNode,
  ]
  const conditions = joinConditions(
    on.map((one) => resolveOuter(one, scope)),
    relationsOfSource(right),
  )
  return planJoin({ type: 'full', left: first, right: second, keepsOrder: false, ...conditions }, scope)
}

function planDependent(item: JoinItem, filters: readonly Expression[], scope: PlanScope): DependentItem {
  const { type, source } = item
  const relations = relationsOfSource(source)
  const on = item.on.map((one) => resolveOuter(one, scope))
  if (lateralColumns(source, scope).length > 0) {
    const { inner, parameters } = lateralScope(source, on, scope)
    const node = planFrom(source, [...on, ...filters], ANY_ORDER, inner)
    const requires = parameters.flatMap(({ expression }) => relationsIn(expression))
    return {
      relations,
      requires,
      joinTo: (left) => lateralJoin(type === 'left' ? 'left' : 'inner', left, node, parameters),
    }
  }
  // A subquery that runs for each row is left to the join, which evaluates it only for the rows that have a match.
  const runsForEachRow = (one: Expression): boolean =>
    comparisonOf(one) !== null &&
    (one as CallExpression).args.some((arg) => maySuspend(arg) && columnsOf(arg).size > 0)
  const [pushed, shared] = partition(
    on,
    (one) => !isVolatile(one) && isWithin(one, relations) && !runsForEachRow(one),
  )
  const right = planFrom(source, pushed, ANY_ORDER, scope)
  const [part, rest] = withRoutineKeys({ node: right, relations }, shared, scope.planning)
  const { on: keyed, computed } = withSubqueryKeys(item, part.relations, rest, scope.planning)
  const conditions = joinConditions(keyed, part.relations)
  const parameterize = parameterizerOf(item, right, [], scope)
  const requires = shared.flatMap(relationsIn).filter((relation) => !relations.has(relation))
  return {
    relations,
    requires,
    joinTo: (left, keepsOrder, parameterizeLeft) => {
      const request = { type, left: projected(left, computed), right: part.node, keepsOrder, ...conditions }
      const best = parameterize(planJoin(request, scope), left, on)
      // F23: a lookup join cannot read a partitioned table, so its scan runs once for each key of the subquery.
      const isFree = type === 'semi' && !keepsOrder && left.kind === 'append'
      const keys = isFree && scope.planning.allows('swapped joins') ? distinctRight(request) : null
      return (keys && parameterizeLeft?.(best, keys, keyed)) ?? best
    },
  }
}

function parameterizerOf(
  item: JoinItem,
  whole: PlanNode,
  filters: readonly Expression[],
  scope: PlanScope,
): Parameterize {
  const { type, source } = item
  const request = type === 'semi' || type === 'anti' ? { ...ANY_ORDER, take: 1 } : ANY_ORDER
  const planRun = (on: readonly Expression[]): ParameterizedPlan => {
    const where = [...filters, ...on]
    for (const one of where) chargeCopies(scope.planning.statement.context.inputs, nodesOf(one))
    const { inner, parameters } = lateralScope(source, on, scope)
    // The cost must be that of a single run, without hash tables that only many runs would pay for.
    return { right: planFrom(source, where, request, { ...inner, runs: 1 }), parameters }
  }
  return parameterizer(item, whole, planRun, scope.planning)
}

/** Assigns slots to the columns of other sources that a LATERAL source or its join conditions refer to. */
function lateralScope(
  source: Source,
  on: readonly Expression[],
  scope: PlanScope,
): { readonly inner: PlanScope; readonly parameters: LateralNode['parameters'] } {
  const { planning } = scope
  const own = relationsOfSource(source)
  const outer = new Map(scope.outer)
  const parameters: LateralNode['parameters'][number][] = []
  const add = (expression: ColumnExpression): void => {
    if (outer.has(expression.column) || own.has(relationOf(expression.column))) return
    const slot = planning.newSlot()
    outer.set(expression.column, slot)
    parameters.push({ slot, expression })
  }
  lateralColumns(source, scope).forEach(add)
  for (const condition of on) {
    rewriteExpression(condition, (part) => {
      if (part.kind === 'column') add(part)
      return null
    })
  }
  return { inner: { planning, outer, runs: LATERAL_RUNS * scope.runs }, parameters }
}

/** O9: adds left joins to the rows that a limit has left, which are sorted by `keys`. */
export function withLateJoins(
  rows: PlanNode,
  joins: readonly JoinSource[],
  keys: readonly ColumnOrder[],
  scope: PlanScope,
): PlanNode {
  return joins.reduce((left: PlanNode, { right, on }) => {
    const { joinTo } = planDependent(
      { type: 'left', source: right, on: withImpliedByOr(on, scope.planning) },
      [],
      scope,
    )
    const ordered = joinTo(left, true)
    // A hash table of the few rows can narrow the other side by its keys, which is worth sorting them again.
    const isHashed = ordered.kind === 'join' && ordered.lookups === null
    const node = isHashed ? sortedOn({ node: joinTo(left, false), sorted: 0 }, keys, null) : ordered
    return { ...node, rows: left.rows }
  }, rows)
}

/** A smaller table is as quickly compared row by row as it is searched. */
const MIN_RANGE_JOIN_ROWS = 200
/** The most nodes of a filter that is planned a second time. */
const MAX_RANGE_JOIN_FILTER = 100

/**
 * Replaces nested loops over whole tables by lateral joins, which read only the key ranges that each row selects. The
 * width of these ranges is unknown, so this follows the choice of the join order. Without statistics it spares a
 * table with a filter, which may have few rows left. A wide range then costs at most a few nested loops.
 */
function withRangeJoins(
  node: PlanNode,
  parts: readonly Part[],
  keepsOrder: boolean,
  scope: PlanScope,
): PlanNode {
  const below = (input: PlanNode): PlanNode => withRangeJoins(input, parts, keepsOrder, scope)
  if (parts.some((part) => part.node === node)) return node
  if (node.kind === 'filter') return { ...node, input: below(node.input) }
  if (node.kind === 'lateral') return { ...node, left: below(node.left) }
  if (node.kind === 'restart') return { ...node, inputs: [below(node.inputs[0]), below(node.inputs[1])] }
  if (node.kind !== 'join') return node
  const { type, keys, condition, rows, cost } = node
  const [left, right] = [below(node.left), type === 'inner' ? below(node.right) : node.right]
  const join = { ...node, left, right }
  if (keys.length > 0 || condition === null || !isMovable(condition)) return join
  if (type !== 'inner' && type !== 'left') return join
  const on = conjunctsOf(condition)
  const rangeJoin = (outer: PlanNode, scan: PlanNode): PlanNode | null => {
    if (scan.kind !== 'scan' && scan.kind !== 'append') return null
    const scans = scan.kind === 'scan' ? [scan] : scan.inputs
    if (scans.reduce((rows, { access }) => rows + access.tableRows, 0) < MIN_RANGE_JOIN_ROWS) return null
    // F28: the join's conditions would pass the barrier.
    if (scope.planning.statement.secured.has(scan.relation)) return null
    const filter =
      scan.kind === 'scan'
        ? scan.filter && renumbered(scan.filter, (id) => columnNumber(scan.relation, id))
        : conjunction(scan.conjuncts)
    if (
      filter !== null &&
      (scans.some(({ isRepeatable }) => !isRepeatable) ||
        nodesOf(filter) > MAX_RANGE_JOIN_FILTER ||
        !scans.some(({ table }) => scope.planning.estimatorOf(table).hasStatistics))
    )
      return null
    const source = {
      kind: 'table',
      relation: scan.relation,
      table: scan.table,
      isDeleted: scans.some(({ isDeleted }) => isDeleted),
    } as const
    chargeCopies(scope.planning.statement.context.inputs, nodesOf(condition))
    const { inner, parameters } = lateralScope(source, on, scope)
    const ranges = planFrom(source, filter === null ? on : [...conjunctsOf(filter), ...on], ANY_ORDER, {
      ...inner,
      runs: 1,
    })
    const loopCost =
      filter === null ? scan.cost : Math.min(scan.cost, scan.cost / outer.rows + ROW_COST * scan.rows)
    return ranges.cost < loopCost ? { ...lateralJoin(type, outer, ranges, parameters), rows, cost } : null
  }
  if (type === 'left' || keepsOrder) return rangeJoin(left, right) ?? join
  const [smaller, larger] = left.rows <= right.rows ? [left, right] : [right, left]
  return rangeJoin(smaller, larger) ?? join
}

/** The plan without rewrites: nested loops in the order of the text. */
function planAsWritten(source: Source, scope: PlanScope): PlanNode {
  if (source.kind !== 'join') return planLeaf(source, [], ANY_ORDER, scope)
  const { type } = source
  const left = planAsWritten(source.left, scope)
  const on = source.on.map((one) => resolveOuter(one, scope))
  if (type === 'full' || lateralColumns(source.right, scope).length === 0) {
    return planJoin(
      { type, left, right: planAsWritten(source.right, scope), keys: [], rest: on, keepsOrder: true },
      scope,
    )
  }
  const { inner, parameters } = lateralScope(source.right, on, scope)
  const right = filtered(
    planAsWritten(source.right, inner),
    on.map((one) => resolveOuter(one, inner)),
  )
  return lateralJoin(type, left, right, parameters)
}
