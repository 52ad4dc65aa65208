/** Recognizes the queries on one table that write plans and live queries support, and derives their flat form. */

import type { BoundQuery } from '../binder/bound-query.ts'
import { columnAt, columnNumber, renumbered } from '../binder/column-numbers.ts'
import type { Expression } from '../expression/expression.ts'
import { conjunction } from '../expression-binder/conditions.ts'
import { chooseAccessPath } from './access-path.ts'
import { inputsOf, type PlanNode, type TableQuery } from './plan.ts'

/** Whether each row of FROM that passes WHERE gives one row of the result, apart from DISTINCT. */
export function onlyFilters({
  with: tables,
  grouping,
  windows,
  expansions,
  distinct,
  limit,
  offset,
  marks,
}: BoundQuery): boolean {
  return (
    marks.length === 0 &&
    tables.length === 0 &&
    expansions.length === 0 &&
    grouping === null &&
    windows.length === 0 &&
    distinct?.isOn !== true &&
    limit === null &&
    offset === null
  )
}

/** `query` is the prepared block of a statement without subqueries, and `root` is its plan. */
export function tableQueryOf(query: BoundQuery, root: PlanNode): TableQuery | null {
  const { from, grouping, distinct, limit, offset } = query
  if (from.kind !== 'table' || from.table.kind === 'system' || query.with.length > 0 || query.withTies)
    return null
  if (query.windows.length > 0) return null
  if (
    query.expansions.length > 0 ||
    (grouping !== null && (grouping.sets !== null || grouping.expansions.length > 0))
  )
    return null
  // A group is a row of its keys, followed by its aggregates.
  const columns = [
    ...(grouping?.keys ?? []).map(({ column }) => column),
    ...(grouping?.aggregates ?? []).map((_aggregate, i) => columnNumber(grouping?.relation ?? 0, i)),
  ]
  const positions = new Map(columns.map((column, position) => [column, position]))
  const overGroup = (expression: Expression): Expression =>
    renumbered(expression, (column) => positions.get(column) as number)
  const items = grouping === null ? query.items : query.items.map(overGroup)
  const isSortedLast = distinct?.isOn === false
  const order = query.order.map(({ item, ...direction }) => {
    const expression = items[item] as Expression
    return { expression: isSortedLast ? columnAt(expression.type, item) : expression, ...direction }
  })
  const { table, isDeleted } = from
  const leaf = leafOf(root)
  return {
    table,
    isDeleted,
    isCounted: leaf.kind === 'count',
    access:
      leaf.kind === 'scan'
        ? leaf.access
        : chooseAccessPath(table, { tableRows: 0, where: null, order: null, take: 1 }),
    where: conjunction(query.where),
    grouping: grouping && {
      keys: grouping.keys.map(({ expression }) => expression),
      aggregates: grouping.aggregates,
      having: conjunction(grouping.having.map(overGroup)),
    },
    items: distinct === null ? items.slice(0, query.columns.length) : items,
    distinct: distinct?.items ?? null,
    order,
    isSortedLast,
    limit,
    offset,
  }
}

/** A point read supplies rows only in key order, so a scan that needs an index stands for all scans of the plan. */
function leafOf(node: PlanNode): PlanNode {
  const leaves = inputsOf(node).map(leafOf)
  return leaves.find((leaf) => leaf.kind === 'scan' && leaf.access.index !== null) ?? leaves[0] ?? node
}
