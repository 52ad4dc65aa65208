/**
 * View merging (O7). A view, subquery or inlined WITH query that only filters, projects and joins becomes part of the
 * block that reads it. Its tables then take part in the join order, and their indexes serve the outer query.
 */

import {
  type BoundQuery,
  type CommonTable,
  type JoinSource,
  leavesOf,
  type Source,
} from '../binder/bound-query.ts'
import { columnNumber, indexOf, relationOf } from '../binder/column-numbers.ts'
import { columnsOf, type Expression, nodesOf } from '../expression/expression.ts'
import { comparisonOf } from '../expression-binder/conditions.ts'
import { maySuspend } from '../expression-binder/hoist.ts'
import { chargeCopies } from '../expression-binder/plan-size.ts'
import { isSameType } from '../types/compatibility.ts'
import { LONG_KINDS } from '../types/descriptors.ts'
import { type ColumnUse, columnUses, hasReplaceableOuter, withColumnsReplaced } from './column-uses.ts'
import { isWithin, relationsOfSource } from './conjuncts.ts'
import { isPlainPage } from './late-joins.ts'
import type { Planning } from './planning.ts'
import { onlyFilters } from './table-query.ts'

/** The work of ordering joins grows faster than their number. */
const MAX_MERGED_SOURCES = 16
/** The size of all copies of a computed column. Through nested views they would otherwise grow exponentially. */
const MAX_COPIED_NODES = 100

/** A source, and the conditions of its merged views that no join has taken yet. */
interface FilteredSource {
  readonly from: Source
  readonly where: readonly Expression[]
}

/** A WITH query that is used once is planned where it is used, like a subquery in FROM. */
export function isInlined({ references, isMaterialized, query }: CommonTable, planning: Planning): boolean {
  return references === 1 && !isMaterialized && !query.isVolatile && planning.allows('inlined WITH')
}

export function withMergedViews(block: BoundQuery, planning: Planning): BoundQuery {
  const leaves = leavesOf(block.from)
  const views = new Map<Source, BoundQuery | null>(
    leaves.map((leaf) => [leaf, simpleView(leaf, block, planning)]),
  )
  if (![...views.values()].some((view) => view !== null) || !acceptsViews(block)) return block
  if (!planning.allows('merged views')) return block
  const uses = columnUses(block)
  const items = new Map<number, Expression>()
  const conditions = conditionsOf(block)
  const tested = new Set(conditions.flatMap((one) => [...columnsOf(one)]))
  // A subquery may become a join, and so may the block itself if it is one.
  const joins = leaves.length > 1 || block.outer.length > 0 || conditions.some(maySuspend)
  // A join can repeat a row of a view many times, but a page computes its select list for few rows.
  const repeatsItems = leaves.length > 1 && !isPlainPage(block)
  let sources = leaves.length
  // The conditions of a view come first, because they may guard its calculations.
  const merge = (source: Source, isNullable: boolean): FilteredSource => {
    const unchanged = { from: source, where: [] }
    if (source.kind === 'join') {
      if (source.type === 'full') return unchanged
      const isInner = source.type === 'inner'
      const [left, right] = [merge(source.left, isNullable), merge(source.right, isNullable || !isInner)]
      // A left join may yet become an inner join, whose conditions on the left side precede those of WHERE.
      const relations = relationsOfSource(source.left)
      const guards = isInner || source.on.some((one) => isWithin(one, relations)) ? left.where : []
      if (!isInner) for (const one of guards) chargeCopies(planning.statement.context.inputs, nodesOf(one))
      const on = [...guards, ...right.where, ...source.on]
      return { from: { ...source, left: left.from, right: right.from, on }, where: isInner ? [] : left.where }
    }
    const written = views.get(source)
    if (!written) return unchanged
    const view = withMergedViews(written, planning)
    const added = leavesOf(view.from)
    const used = uses.get(source.relation) ?? []
    chargeCopies(planning.statement.context.inputs, used.length)
    if (added.length > 1 && sources + added.length - 1 > MAX_MERGED_SOURCES) return unchanged
    if (!added.some(({ kind }) => kind === 'table') || !areReplaceable(used, view, block, isNullable))
      return unchanged
    const testedItems = view.items.filter((_item, i) => tested.has(columnNumber(source.relation, i)))
    if (joins && !mayJoinEarly(view, testedItems)) return unchanged
    if (repeatsItems && used.some(({ column }) => isCostly(view.items[indexOf(column.column)] as Expression)))
      return unchanged
    sources += added.length - 1
    for (const { column } of used) items.set(column.column, view.items[indexOf(column.column)] as Expression)
    return view
  }
  const { from, where } = merge(block.from, false)
  for (const item of items.values()) chargeCopies(planning.statement.context.inputs, nodesOf(item))
  return withColumnsReplaced({ ...block, from, where: [...where, ...block.where] }, items)
}

/** The query of a source, if it has the form to be merged. Applications rely on the ORDER BY of a subquery. */
function simpleView(
  leaf: Exclude<Source, JoinSource>,
  block: BoundQuery,
  planning: Planning,
): BoundQuery | null {
  const inlined = leaf.kind === 'common table' && isInlined(leaf.table, planning) ? leaf.table.query : null
  const query = leaf.kind === 'query' && !leaf.isBarrier ? leaf.query : inlined
  if (query === null || query.isVolatile || !onlyFilters(query)) return null
  if (query.distinct !== null || query.order.length > 0) return null
  const outer = new Set(block.outer.map(({ column }) => column))
  return query.outer.every(({ column }) => outer.has(column)) ? query : null
}

function conditionsOf({ from, where }: FilteredSource): readonly Expression[] {
  const ofJoins = (source: Source): readonly Expression[] =>
    source.kind === 'join' ? [...ofJoins(source.left), ...ofJoins(source.right), ...source.on] : []
  return [...ofJoins(from), ...where]
}

/**
 * Whether other tables may be joined before the rows of a view are complete. `tested` are its items that conditions
 * use. A condition with a subquery is never a join key, and runs after all joins. A calculation might fail for a row
 * that the view's own joins discard.
 */
function mayJoinEarly(view: BoundQuery, tested: readonly Expression[]): boolean {
  if ([...conditionsOf(view), ...tested].some(maySuspend)) return false
  return view.from.kind !== 'join' || tested.every(({ kind }) => kind !== 'call')
}

/** Whether it does more with values of variable length than to compare them. */
function isCostly(item: Expression): boolean {
  if (item.kind !== 'call' || item.subquery !== undefined) return false
  const hasLong = item.args.some(({ type }) => LONG_KINDS.has(type.kind))
  return (hasLong && comparisonOf(item) === null) || item.args.some(isCostly)
}

/** An insert, and an aggregate such as ARRAY_AGG, show the order in which their only source returns its rows. */
function acceptsViews({ from, grouping, write }: BoundQuery): boolean {
  if (grouping === null) return write?.verb !== 'insert'
  const ignoresOrder = grouping.aggregates.every(({ aggregate }) => !aggregate.dependsOnOrder)
  return grouping.sets === null && (from.kind === 'join' || ignoresOrder)
}

/** Whether the select list items of the view can stand wherever the block uses its columns. */
function areReplaceable(
  uses: readonly ColumnUse[],
  view: BoundQuery,
  { grouping }: BoundQuery,
  isNullable: boolean,
): boolean {
  const own = relationsOfSource(view.from)
  const keys = new Set(grouping?.keys.map(({ column }) => column))
  const keyOf = new Map<number, number>()
  const copies = new Map<Expression, number>()
  const laterals = new Set(uses.map(({ by }) => by).filter((by) => typeof by !== 'string'))
  const isReplaceable = ({ column: { column, type }, by }: ColumnUse): boolean => {
    // There is no item for the marker of a whole row.
    const item = view.items[indexOf(column)]
    if (item === undefined) return false
    if (item.kind === 'column' && own.has(relationOf(item.column))) {
      if (!keys.has(column)) return true
      // Two grouping keys must not become the same column.
      if (!keyOf.has(item.column)) keyOf.set(item.column, column)
      return keyOf.get(item.column) === column
    }
    // Above an outer join, a calculation would not be NULL for a missing row.
    if (isNullable || keys.has(column) || typeof by !== 'string' || !isSameType(item.type, type)) return false
    const count = (copies.get(item) ?? 0) + 1
    copies.set(item, count)
    return (
      count * nodesOf(item) <= MAX_COPIED_NODES && (!maySuspend(item) || (count === 1 && by === 'expression'))
    )
  }
  return uses.every(isReplaceable) && [...laterals].every(hasReplaceableOuter)
}
