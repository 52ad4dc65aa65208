/**
 * Access path selection: a cost-based choice between the primary key and the indexes, and of the ranges to scan. Ranges
 * only narrow the scan: the whole condition is still evaluated on each row.
 */

import type { Expression, SortKey } from '../expression/expression.ts'
import { conjunctsOf, usesOuterValue } from '../expression-binder/conditions.ts'
import type { IndexDefinition, TableDefinition } from '../schema/definition.ts'
import { isPlainIndex } from '../schema/index-keys.ts'
import { type ColumnConstraints, constraintsOf, type RangeBound, type ValueKnowledge } from './constraints.ts'
import { coversRows, keyColumns, type ValueTest, withKeyColumns } from './index-matching.ts'

export interface AccessPath {
  /** Null for the primary key. */
  readonly index: IndexDefinition | null
  /** The possible values of each leading column of the key or index. */
  readonly points: readonly (readonly Expression[])[]
  /** The bounds on the column after those. */
  readonly low: RangeBound | null
  readonly high: RangeBound | null
  readonly isReverse: boolean
  /** Rows arrive in the order that the query requires, which is primary key order without ORDER BY. */
  readonly isOrdered: boolean
  /** The ranges of the index may well be wide, so execution switches to a table scan early. */
  readonly isTentative: boolean
  /** The estimated number of rows in the ranges. */
  readonly rows: number
  /** The table's row count when the path was chosen. */
  readonly tableRows: number
}

/** What the query requires of an access path. */
export interface AccessRequest extends ValueKnowledge {
  /** The table's row count, from its counter. */
  readonly tableRows: number
  readonly where: Expression | null
  /** Empty means primary key order, and null means any order. */
  readonly order: readonly SortKey[] | null
  /** The number of rows that will be consumed in that order, or Infinity for all. */
  readonly take: number
  /** Paths that have the order are preferred, whatever the others cost. */
  readonly requiresOrder?: boolean
  /** If absent, partial and expression indexes are not used. */
  readonly holds?: ValueTest
}

/** Whether a table is still about the size that a plan was made for. If not, another plan may be better. */
export function fitsTableSize(plannedRows: number, tableRows: number): boolean {
  const factor = (tableRows + SMALL_TABLE) / (plannedRows + SMALL_TABLE)
  return factor < SIZE_FACTOR && factor > 1 / SIZE_FACTOR
}

/** The most point lookups in one path. Beyond this, a range is scanned instead. */
const POINTS_MAX = 10_000
/** Below this many rows, any access path is fast. */
const SMALL_TABLE = 100
const SIZE_FACTOR = 4
/** Default selectivities: the estimated fraction of rows that match. */
const POINT_SELECTIVITY = 0.01
const BETWEEN_SELECTIVITY = 0.1
const BOUND_SELECTIVITY = 0.3
/** A long list suggests a column with many distinct values. */
const LIST_SELECTIVITY = 0.1
/** A partial index is made for the few rows that matter. */
const PARTIAL_SELECTIVITY = 0.1
/** The cost of fetching a row through an index, relative to reading one in a table scan. */
export const LOOKUP_COST = 6
/** The cost of sorting one row, in the same unit. */
export const SORT_COST = 2
/** With residual conditions, assume that this many rows are read for each one that matches. */
const OTHERS_FACTOR = 100

export function chooseAccessPath(table: TableDefinition, request: AccessRequest): AccessPath {
  const conditions = request.where === null ? [] : conjunctsOf(request.where)
  const { holds } = request
  const isUsable = (index: IndexDefinition): boolean =>
    index.state === 'ready' &&
    (isPlainIndex(index) || (holds !== undefined && coversRows(index, conditions, holds)))
  const indexes = [null, ...table.indexes.filter(isUsable)]
  const cheapest = (among: typeof indexes, constraints: ColumnConstraints): AccessPath => {
    const paths = among.map((index) => {
      if (holds === undefined || index?.columns.includes(0) !== true)
        return accessBy(table, index, constraints, request)
      const rewritten = (expression: Expression): Expression => withKeyColumns(expression, index, holds)
      const order = request.order?.map((key) => ({ ...key, expression: rewritten(key.expression) })) ?? null
      return accessBy(table, index, constraintsOf(conditions.map(rewritten), request).stated, {
        ...request,
        order,
      })
    })
    // An equality with another row is usually a foreign key, whose few rows beat a walk of the table in order.
    const isJoined = paths.some(({ points }) => points.some(([first]) => first && usesOuterValue(first)))
    const cost = (path: AccessPath): number =>
      costOf(path, conditions.length, isJoined && !isNarrowed(path) ? Number.POSITIVE_INFINITY : request.take)
    const ordered = request.requiresOrder === true ? paths.filter(({ isOrdered }) => isOrdered) : []
    return (ordered.length > 0 ? ordered : paths).reduce((best, path) =>
      cost(path) < cost(best) ? path : best,
    )
  }
  const { stated, withImplied } = constraintsOf(conditions, request)
  const best = cheapest(indexes, stated)
  // What an OR implies is often wide, so it may narrow a path but does not displace one.
  return withImplied === null ? best : cheapest(isNarrowed(best) ? [best.index] : indexes, withImplied)
}

/** Whether the path reads less than the whole table. */
export function isNarrowed({ points, low, high }: AccessPath): boolean {
  return points.length > 0 || low !== null || high !== null
}

function costOf(access: AccessPath, conditions: number, take: number): number {
  const { index, points, low, high, rows, isOrdered } = access
  // A LIKE supplies both bounds, but is one condition.
  const ends = (low === null ? 0 : 1) + (high === null || high.isPattern ? 0 : 1)
  const others = conditions - points.length - ends
  const read = isOrdered ? Math.min(rows, take * (others > 0 ? OTHERS_FACTOR : 1)) : rows
  return read * ((index === null ? 1 : LOOKUP_COST) + (isOrdered ? 0 : SORT_COST))
}

function accessBy(
  table: TableDefinition,
  index: IndexDefinition | null,
  constraints: ColumnConstraints,
  { tableRows, order }: AccessRequest,
): AccessPath {
  const columns = index === null ? table.primaryKey : keyColumns(index)
  const points: (readonly Expression[])[] = []
  const isPartial = index?.predicate !== undefined
  let rows = isPartial ? PARTIAL_SELECTIVITY * tableRows : tableRows
  for (const column of columns) {
    const found = constraints.get(column)?.points ?? null
    if (found === null || productOf(points) * found.length > POINTS_MAX) break
    points.push(found)
    rows *= Math.min(1, POINT_SELECTIVITY * found.length)
  }
  const isUnique = points.length === columns.length && columns.length > 0 && index?.isUnique !== false
  const isLongList = index !== null && !isUnique && points.length > 0 && rows > LIST_SELECTIVITY * tableRows
  if (isLongList) rows = LIST_SELECTIVITY * tableRows
  const { low = null, high = null } = constraints.get(columns[points.length] ?? -1) ?? {}
  if (low !== null || high !== null)
    rows *= low === null || high === null ? BOUND_SELECTIVITY : BETWEEN_SELECTIVITY
  if (isUnique) rows = Math.min(rows, productOf(points))
  const isByOuterRow =
    [low, high].every((bound) => bound !== null && usesOuterValue(bound.value)) ||
    points.some((all) => all.length > 1 && all.some(usesOuterValue))
  const isTentative = isLongList || (index !== null && isByOuterRow) || (isPartial && points.length === 0)
  // Only an index scan that keeps no order can switch to a table scan.
  const direction = order !== null ? directionOf(table, index, points, order) : isTentative ? null : 'up'
  return {
    index,
    points,
    low,
    high,
    isReverse: direction === 'down',
    isOrdered: direction !== null,
    isTentative,
    rows: Math.max(rows, Math.min(1, tableRows)),
    tableRows,
  }
}

function productOf(points: readonly (readonly Expression[])[]): number {
  return points.reduce((product, { length }) => product * length, 1)
}

/**
 * The scan direction that returns the rows in `order`, or null if neither does. Columns fixed to one value may appear
 * anywhere in the order. After its own columns, an index is ordered by the primary key, which is unique.
 */
function directionOf(
  table: TableDefinition,
  index: IndexDefinition | null,
  points: readonly (readonly Expression[])[],
  order: readonly SortKey[],
): 'up' | 'down' | null {
  const own = index === null ? [] : keyColumns(index)
  const columns = [...own, ...table.primaryKey]
  const fixed = new Set(columns.filter((_column, at) => points[at]?.length === 1))
  if (order.length === 0) {
    // An index is in primary key order only if all of its columns are fixed.
    return own.every((column) => fixed.has(column)) ? 'up' : null
  }
  let at = 0
  let isDown: boolean | null = null
  for (const { expression, isDescending, nullsFirst } of order) {
    if (expression.kind !== 'column') return null
    const { column } = expression
    if (fixed.has(column)) continue
    while (at < columns.length && fixed.has(columns[at] as number)) at++
    // The primary key is unique, so later sort keys do not matter.
    if (at === columns.length && table.primaryKey.length > 0) break
    const stored = index?.keys?.[at]
    if (columns[at++] !== column) return null
    const isReversed = isDescending !== (stored?.isDescending ?? false)
    isDown ??= isReversed
    if (isDown !== isReversed) return null
    if (nullsFirst !== (isReversed !== (stored?.isNullsFirst ?? false)) && isNullable(table, column))
      return null
  }
  return isDown === true ? 'down' : 'up'
}

function isNullable(table: TableDefinition, column: number): boolean {
  return table.columns.find(({ id }) => id === column)?.isNullable ?? true
}
