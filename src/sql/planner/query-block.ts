/** Planning of one query block: WITH, the select list, DISTINCT, ORDER BY and LIMIT, above its rows or groups. */

import type { BoundQuery, CommonTable } from '../binder/bound-query.ts'
import { type ColumnExpression, columnAt, columnNumber, indexOf } from '../binder/column-numbers.ts'
import { columnsOf, type Expression, nodesOf } from '../expression/expression.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import { chargeCopies } from '../expression-binder/plan-size.ts'
import { SORT_COST } from './access-path.ts'
import { isMovable, partition } from './conjuncts.ts'
import { type PlannedFrom, planFrom } from './from-clause.ts'
import { planGroups } from './grouping.ts'
import type { PlanNode, SharedTable } from './plan.ts'
import {
  distinctOn,
  expanded,
  filtered,
  type PlanScope,
  prepareBlock,
  projected,
  sharedTable,
} from './planning.ts'
import type { OrderRequest } from './sources.ts'
import { isPartitionKey, planWindows } from './windows.ts'

/** The largest select list item that is copied into a filter. Copies of copies would grow exponentially. */
const MAX_COPIED_NODES = 20
const MAX_PUSHED_NODES = 2_000

/** Implements PlanQuery. */
export function planQuery(
  query: BoundQuery,
  relation: number,
  filters: readonly Expression[],
  scope: PlanScope,
): PlanNode {
  return planPrepared(prepareBlock(query, scope), relation, filters, scope)
}

export function planPrepared(
  prepared: BoundQuery,
  relation: number,
  filters: readonly Expression[],
  around: PlanScope,
): PlanNode {
  const tables = prepared.with.flatMap((table) => planShared(table, around))
  const scope = { ...around, once: prepared.marks.length > 0 ? tables : undefined }
  const { query, rest } = pushFilters(prepared, filters, scope)
  const { grouping } = query
  const planRows = (request: OrderRequest): PlannedFrom =>
    grouping === null
      ? planFrom(query.from, query.where, request, scope)
      : { node: planGroups(query, grouping, scope), isOrdered: false }
  const rows = planWindows(query, orderRequest(query), planRows, scope.planning)
  const input = filtered(planOutput(query, relation, rows), rest)
  if (tables.length === 0) return input
  return {
    kind: 'with',
    input,
    tables,
    rows: input.rows,
    cost: tables.reduce((sum, { root }) => sum + root.cost, input.cost),
  }
}

/** A WITH query that is used once is planned where it is used, like a subquery in FROM. */
function planShared(common: CommonTable, scope: PlanScope): readonly SharedTable[] {
  const { name, query, references, isMaterialized } = common
  const { planning } = scope
  const isInlined =
    references === 1 && !isMaterialized && !query.isVolatile && planning.allows('inlined WITH')
  if (isInlined || (references === 0 && query.write === null)) return []
  const table = sharedTable(name, query, scope)
  planning.shared.set(common, table)
  return [table]
}

/** Moves the conditions on a query's result into its WHERE or HAVING, where that gives the same rows. */
function pushFilters(
  query: BoundQuery,
  filters: readonly Expression[],
  { planning }: PlanScope,
): { readonly query: BoundQuery; readonly rest: readonly Expression[] } {
  const { items, grouping, limit, offset, distinct } = query
  if (
    filters.length === 0 ||
    query.expansions.length > 0 ||
    limit !== null ||
    offset !== null ||
    distinct?.isOn === true
  )
    return { query, rest: filters }
  const itemOf = (column: number): Expression => items[indexOf(column)] as Expression
  const isCopied = (item: Expression): boolean => nodesOf(item) <= MAX_COPIED_NODES && isMovable(item)
  const isPushed = (filter: Expression): boolean => {
    const used = [...columnsOf(filter)].map(itemOf)
    if (!used.every((item) => isPartitionKey(item, query, planning))) return false
    return (
      used.every(({ kind }) => kind === 'column') ||
      (nodesOf(filter) <= MAX_PUSHED_NODES && used.every(isCopied))
    )
  }
  const [pushed, rest] = partition(filters, isPushed)
  const conditions = pushed.map((filter) =>
    rewriteExpression(filter, (part) =>
      part.kind === 'column' ? withType(itemOf(part.column), part) : null,
    ),
  )
  for (const one of conditions) chargeCopies(planning.statement.context.inputs, nodesOf(one))
  if (grouping === null) return { query: { ...query, where: [...query.where, ...conditions] }, rest }
  const keys = new Set(
    grouping.keys.flatMap(({ column, expression }) => (expression.kind === 'column' ? [column] : [])),
  )
  const isOnKeys = (one: Expression): boolean =>
    keys.size > 0 &&
    grouping.sets === null &&
    grouping.expansions.length === 0 &&
    [...columnsOf(one)].every((column) => keys.has(column))
  const [where, having] = partition(conditions, isOnKeys)
  // HAVING x <> 0 must still come before 10 / x > 1.
  const [guards, own] = partition(
    grouping.having,
    (one) => where.length > 0 && isOnKeys(one) && isMovable(one),
  )
  const grouped = { ...grouping, having: [...own, ...having] }
  return { query: { ...query, where: [...query.where, ...guards, ...where], grouping: grouped }, rest }
}

/** A column may have been given a wider type without a cast. */
function withType(item: Expression, { type }: Expression): Expression {
  return item.kind === 'call' ? item : { ...item, type }
}

function orderRequest({ items, order, distinct, take }: BoundQuery): OrderRequest {
  const isSortedLast = distinct?.isOn === false && order.length > 0
  return {
    order: isSortedLast
      ? null
      : order.map(({ item, ...direction }) => ({ expression: items[item] as Expression, ...direction })),
    take: distinct === null ? take : Number.POSITIVE_INFINITY,
  }
}

function planOutput(query: BoundQuery, relation: number, rows: PlannedFrom): PlanNode {
  const { items, distinct, order, limit, offset, withTies, take, marks, write, expansions, expandsLast } =
    query
  const columnOf = (item: number): ColumnExpression =>
    columnAt((items[item] as Expression).type, columnNumber(relation, item))
  const keys = order.map(({ item, ...direction }) => ({ expression: columnOf(item), ...direction }))
  const isSortedLast = distinct?.isOn === false
  const isSorted = keys.length > 0 && (isSortedLast || !rows.isOrdered)
  // With a limit, locks or a write, the other items are computed only for the rows that are returned.
  const isAllEarly = limit === null && marks.length === 0 && write === null && !expandsLast
  const compared = new Set([...order.map(({ item }) => item), ...(distinct?.items ?? [])])
  const named = items.map((expression, item) => ({ column: columnNumber(relation, item), expression }))
  const [early, late] = partition(named, ({ column }) => isAllEarly || compared.has(indexOf(column)))
  let node = projected(expandsLast ? rows.node : expanded(rows.node, expansions), early)
  if (distinct !== null && isSortedLast) node = distinctOn(node, distinct.items.map(columnOf))
  if (isSorted) {
    const isTop =
      limit !== null &&
      !withTies &&
      marks.length === 0 &&
      distinct?.isOn !== true &&
      [limit, offset].every((one) => one === null || isMovable(one))
    node = {
      kind: 'sort',
      input: node,
      keys,
      top: isTop ? { limit, offset } : null,
      rows: node.rows,
      cost: node.cost + SORT_COST * node.rows,
    }
  }
  if (distinct !== null && !isSortedLast) node = distinctOn(node, distinct.items.map(columnOf))
  if (expandsLast) node = expanded(node, expansions)
  const estimate = { rows: node.rows, cost: node.cost }
  if (marks.length > 0) node = { kind: 'lock', input: node, marks, limit, offset, ...estimate }
  if (write !== null) {
    const key = marks[0]?.key ?? null
    node = { kind: 'write', input: node, write, key, isReturning: items.length > 0, ...estimate }
  }
  if (limit !== null || offset !== null) {
    const ties = withTies ? keys.map(({ expression }) => expression) : []
    node = {
      kind: 'limit',
      input: node,
      limit,
      offset,
      ties,
      rows: Math.min(node.rows, take),
      cost: node.cost,
    }
  }
  return projected(node, late)
}
