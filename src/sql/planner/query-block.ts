/** Planning of one query block: its WITH queries, and the conditions that the block around it pushes down. */

import type { BoundQuery, CommonTable } from '../binder/bound-query.ts'
import { indexOf } from '../binder/column-numbers.ts'
import { columnsOf, type Expression, nodesOf } from '../expression/expression.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import { chargeCopies } from '../expression-binder/plan-size.ts'
import { planResult } from './block-result.ts'
import { withType } from './column-uses.ts'
import { isMovable, partition } from './conjuncts.ts'
import { isInlined } from './merged-views.ts'
import type { PlanNode, SharedTable } from './plan.ts'
import { filtered, type PlanScope, sharedTable } from './planning.ts'
import { prepareBlock } from './prepare-block.ts'
import { isPartitionKey, withRowNumberLimit } from './windows.ts'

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
  return planPrepared(prepareBlock(query, scope, filters), relation, filters, scope)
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
  const input = filtered(planResult(withRowNumberLimit(query, rest, scope.planning), relation, scope), rest)
  if (tables.length === 0) return input
  return {
    kind: 'with',
    input,
    tables,
    rows: input.rows,
    cost: tables.reduce((sum, { root }) => sum + root.cost, input.cost),
  }
}

function planShared(common: CommonTable, scope: PlanScope): readonly SharedTable[] {
  const { name, query, references } = common
  const { planning } = scope
  if (isInlined(common, planning) || (references === 0 && query.write === null)) return []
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
