/** Planning of GROUP BY and aggregates, together with the FROM clause that feeds them. */

import { type BoundQuery, type Grouping, mapAggregate, type NamedExpression } from '../binder/bound-query.ts'
import { columnAt, columnNumber } from '../binder/column-numbers.ts'
import type { Expression } from '../expression/expression.ts'
import { usesOuterValue } from '../expression-binder/conditions.ts'
import { hasLongCall, isVolatile, maySuspend } from '../expression-binder/hoist.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { isOwned } from '../schema/definition.ts'
import { correlatedConditions, isMovable } from './conjuncts.ts'
import { planFrom } from './from-clause.ts'
import { testOfInputs } from './index-matching.ts'
import { lateralJoin } from './join-methods.ts'
import { cheapest, inOrder } from './ordering.ts'
import type { AggregateNode, PlanNode } from './plan.ts'
import { expanded, filtered, type PlanScope, projected } from './planning.ts'
import { cheaperPlan, isSmallPlan } from './restarts.ts'
import { ANY_ORDER, HASHED_RUNS, isIndexed, probedByOuter } from './sources.ts'

/** With more groups than this, it is worth looking for an order in which they need not all be in memory. */
const MANY_GROUPS = 10_000
const ALL_ROWS = { keys: [], share: 1, isLimited: false, top: null }
const MAX_PROBES = 8

/** Returns the groups that pass HAVING. */
export function planGroups(query: BoundQuery, grouping: Grouping, scope: PlanScope): PlanNode {
  const isPlain = grouping.sets === null
  const shortcut =
    scope.planning.allows('aggregate shortcuts') && isPlain
      ? (storedCount(query, grouping, scope) ?? groupedByOuter(query, grouping, scope))
      : null
  if (shortcut !== null) return filtered(shortcut, grouping.having)
  const input = expanded(planFrom(query.from, query.where, ANY_ORDER, scope), grouping.expansions)
  const groups = aggregated(input, grouping, false, scope)
  const probes = isPlain ? probedExtremes(query, grouping, input, scope) : null
  const other = probes ?? (groups.rows > MANY_GROUPS ? inOrder(groups, ALL_ROWS, scope.planning)?.node : null)
  const goal = probes === null ? ALL_ROWS : { share: 1 / input.rows, isLimited: true }
  const node = cheaperPlan(groups, other ?? null, goal, query.isVolatile, scope.planning)
  // Another order starts again from the plain plan, whose scans can still be replaced.
  if (node !== groups) scope.planning.reorders.set(node, (goal) => inOrder(groups, goal, scope.planning))
  return filtered(node, grouping.having)
}

function aggregated(
  input: PlanNode,
  grouping: Grouping,
  isFirst: boolean,
  { planning }: PlanScope,
): AggregateNode {
  const computed: NamedExpression[] = []
  const guarded: NamedExpression[] = []
  let relation = -1
  const { sets } = grouping
  /**
   * Moves a subquery or long call below the node, and a volatile expression that all grouping sets must agree on.
   * With FILTER, it runs only for the rows that pass.
   */
  const isMoved = (expression: Expression): boolean =>
    maySuspend(expression) || hasLongCall(expression) || (sets !== null && isVolatile(expression))
  const columnFor = (expression: Expression, items = computed): Expression => {
    if (relation === -1) relation = planning.statement.newRelation()
    const column = columnNumber(relation, computed.length + guarded.length)
    items.push({ column, expression })
    return columnAt(expression.type, column)
  }
  const below = (expression: Expression, filter: Expression | null = null): Expression => {
    if (!isMoved(expression)) return expression
    if (filter === null) return columnFor(expression)
    const { type } = expression
    const args = [filter, expression, { kind: 'constant', type, value: null } as const]
    return columnFor({ kind: 'call', type, function: FUNCTION.case, args }, guarded)
  }
  const keys = grouping.keys.map((key) => ({ ...key, expression: below(key.expression) }))
  const aggregates = grouping.aggregates.map((one) => {
    // The guards and the aggregate must agree on a filter, so it is evaluated once.
    const filter = one.filter && (isMovable(one.filter) ? one.filter : columnFor(one.filter))
    return { ...mapAggregate({ ...one, filter: null }, (part) => below(part, filter)), filter }
  })
  const expressions = grouping.keys.map(({ expression }) => expression)
  const each = sets?.keys.map((set) => set.map((key) => expressions[key] as Expression)) ?? [expressions]
  const rows = each.reduce((sum, set) => sum + planning.groupsOf(set, input.rows), 0)
  const node = {
    input: projected(projected(input, computed), guarded),
    keys,
    relation: grouping.relation,
    aggregates,
    isFirst,
    presorted: [],
    sets,
  }
  return { kind: 'aggregate', ...node, rows, cost: input.cost + each.length * input.rows }
}

function isNamed({ aggregate }: Aggregate, ...names: readonly string[]): boolean {
  return names.some((name) => aggregate.names.includes(name))
}

const isTrue = (value: unknown): boolean => value === true

/** COUNT(*) of a whole table is its row counter. That counter is not kept per owner. */
function storedCount(
  { from, where }: BoundQuery,
  { keys, relation, aggregates }: Grouping,
  { planning }: PlanScope,
): PlanNode | null {
  if (from.kind !== 'table' || from.table.kind === 'system' || isOwned(from.table) || from.table.partitioning)
    return null
  const countsRows = (one: Aggregate): boolean =>
    isNamed(one, 'count') && one.args.length === 0 && one.filter === null
  if (keys.length > 0 || aggregates.length === 0 || !aggregates.every(countsRows)) return null
  // ORMs write an empty filter as 1 = 1.
  const holds = testOfInputs(planning.statement.context.inputs, planning.taken)
  if (!where.every((conjunct) => holds(conjunct, isTrue))) return null
  const columns = aggregates.map((_aggregate, i) => columnNumber(relation, i))
  return { kind: 'count', table: from.table, columns, rows: 1, cost: 1 }
}

/** O8: if all aggregates are MIN or MAX, each reads `input` in the order that puts its result first. */
function probedExtremes(
  query: BoundQuery,
  grouping: Grouping,
  input: PlanNode,
  scope: PlanScope,
): PlanNode | null {
  const { planning } = scope
  const { keys, aggregates } = grouping
  const isExtreme = (one: Aggregate): boolean => isNamed(one, 'min', 'max') && one.filter === null
  const most = query.isVolatile || !isSmallPlan(input, aggregates.length) ? 1 : MAX_PROBES
  if (keys.length > 0 || aggregates.length > most || !aggregates.every(isExtreme)) return null
  let all: PlanNode | null = null
  for (const [i, aggregate] of aggregates.entries()) {
    if (i > 0 && !planning.allows('several probes')) return null
    const key = { expression: aggregate.args[0] as Expression, isDescending: isNamed(aggregate, 'max') }
    const goal = { share: 1 / input.rows, isLimited: true, top: null, skipsNulls: true }
    const found = cheapest(
      [false, true].map((nullsFirst) =>
        inOrder(input, { ...goal, keys: [{ ...key, nullsFirst }] }, planning),
      ),
    )
    if (found === null) return null
    const relation = planning.statement.newRelation()
    const first = aggregated(found.node, { ...grouping, relation, aggregates: [aggregate] }, true, scope)
    const expression = columnAt(aggregate.type, columnNumber(relation, 0))
    const probe = projected(first, [{ column: columnNumber(grouping.relation, i), expression }])
    all = all === null ? probe : lateralJoin('inner', all, probe, [])
  }
  return all
}

/**
 * Aggregates that are correlated only by equality are computed for all keys at once, and each outer row then finds its
 * group (P9). Returns null if the query has another form, or if an index finds the rows of one key.
 */
function groupedByOuter(
  { from, where, with: tables }: BoundQuery,
  grouping: Grouping,
  scope: PlanScope,
): PlanNode | null {
  const { planning } = scope
  if (scope.runs < HASHED_RUNS || grouping.keys.length > 0 || tables.length > 0 || from.kind !== 'table')
    return null
  const { keys, rest } = correlatedConditions(where)
  // These need little memory for a group, and cannot fail for a key that no outer row has.
  const isSimple = (one: Aggregate): boolean =>
    isNamed(one, 'count', 'sum', 'avg', 'min', 'max') &&
    one.filter === null &&
    !one.isDistinct &&
    one.args.every(({ kind }) => kind === 'column')
  const hasIndex = keys.some(([, own]) => own.kind === 'column' && isIndexed(from, own.column))
  if (keys.length === 0 || hasIndex || rest.some(usesOuterValue) || !grouping.aggregates.every(isSimple))
    return null
  const [keyRelation, relation] = [planning.statement.newRelation(), planning.statement.newRelation()]
  const groupKeys = keys.map(([, expression], i) => ({ column: columnNumber(keyRelation, i), expression }))
  const node = planFrom(from, rest, ANY_ORDER, { ...scope, runs: 1 })
  const groups = aggregated(node, { ...grouping, keys: groupKeys, relation }, false, scope)
  const probes = keys.map(
    ([outer, { type }], i) => [outer, columnAt(type, columnNumber(keyRelation, i))] as const,
  )
  const results = grouping.aggregates.map((aggregate, i): NamedExpression => {
    const { type } = aggregate
    const found = columnAt(type, columnNumber(relation, i))
    const orZero: Expression = {
      kind: 'call',
      type,
      function: FUNCTION.coalesce,
      args: [found, { kind: 'constant', type, value: 0 }],
    }
    return {
      column: columnNumber(grouping.relation, i),
      expression: isNamed(aggregate, 'count') ? orZero : found,
    }
  })
  return projected({ ...probedByOuter('left', groups, probes, scope), rows: 1 }, results)
}
