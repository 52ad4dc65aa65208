/**
 * Access path selection: a cost-based choice between the primary key and the indexes, and of the ranges to scan. Ranges
 * only narrow the scan: the whole condition is still evaluated on each row.
 */

import type { SortDirection } from '../executor/row-order.ts'
import { comparisonOf, conjunctsOf } from '../expression/conditions.ts'
import type { Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import type { IndexDefinition, TableDefinition } from '../schema/definition.ts'
import type { SqlType } from '../types/sql-type.ts'
import { isSameRepresentation } from '../types/widening.ts'

export interface SortKey extends SortDirection {
  readonly expression: Expression
}

export interface RangeBound {
  readonly value: Expression
  readonly isIncluded: boolean
  /** `value` is a LIKE pattern, and the bound covers all strings with its prefix. */
  readonly isPattern: boolean
}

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
  /** The estimated number of rows in the ranges. */
  readonly rows: number
  /** The table's row count when the path was chosen. */
  readonly tableRows: number
}

/** What the query requires of an access path. */
export interface AccessRequest {
  /** The table's row count, from its counter. */
  readonly tableRows: number
  readonly where: Expression | null
  /** Empty means primary key order, and null means any order. */
  readonly order: readonly SortKey[] | null
  /** The number of rows that will be consumed in that order, or Infinity for all. */
  readonly take: number
  /** Whether a LIKE pattern has a literal prefix in every execution of the plan. If absent, LIKE is not used. */
  readonly hasBeginning?: (pattern: Expression) => boolean
}

/** Whether a table is still about the size that a plan was made for. If not, another plan may be better. */
export function fitsTableSize(plannedRows: number, tableRows: number): boolean {
  const factor = (tableRows + SMALL_TABLE) / (plannedRows + SMALL_TABLE)
  return factor < SIZE_FACTOR && factor > 1 / SIZE_FACTOR
}

/** What the conjuncts of a condition say of one column. */
interface Constraint {
  points: readonly Expression[] | null
  low: RangeBound | null
  high: RangeBound | null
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
/** The cost of fetching a row through an index, relative to reading one in a table scan. */
export const LOOKUP_COST = 6
/** The cost of sorting one row, in the same unit. */
export const SORT_COST = 2
/** With residual conditions, assume that this many rows are read for each one that matches. */
const OTHERS_FACTOR = 100

export function chooseAccessPath(table: TableDefinition, request: AccessRequest): AccessPath {
  const conditions = request.where === null ? [] : conjunctsOf(request.where)
  const constraints = constraintsOf(conditions, request.hasBeginning)
  const indexes = table.indexes.filter(({ state }) => state === 'ready')
  let best = accessBy(table, null, constraints, request)
  for (const index of indexes) {
    const other = accessBy(table, index, constraints, request)
    if (costOf(other, conditions.length, request) < costOf(best, conditions.length, request)) best = other
  }
  return best
}

function costOf(access: AccessPath, conditions: number, { take }: AccessRequest): number {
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
  constraints: ReadonlyMap<number, Constraint>,
  { tableRows, order }: AccessRequest,
): AccessPath {
  const columns = index?.columns ?? table.primaryKey
  const points: (readonly Expression[])[] = []
  let rows = tableRows
  for (const column of columns) {
    const found = constraints.get(column)?.points ?? null
    if (found === null || productOf(points) * found.length > POINTS_MAX) break
    points.push(found)
    rows *= Math.min(1, POINT_SELECTIVITY * found.length)
  }
  const isWhole = points.length === columns.length && columns.length > 0
  const { low = null, high = null } = constraints.get(columns[points.length] ?? -1) ?? {}
  if (low !== null || high !== null)
    rows *= low === null || high === null ? BOUND_SELECTIVITY : BETWEEN_SELECTIVITY
  if (isWhole && (index === null || index.isUnique)) rows = Math.min(rows, productOf(points))
  const direction = order === null ? 'up' : directionOf(table, index, points, order)
  return {
    index,
    points,
    low,
    high,
    isReverse: direction === 'down',
    isOrdered: direction !== null,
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
  const columns = [...(index?.columns ?? []), ...table.primaryKey]
  const fixed = new Set(columns.filter((_column, at) => points[at]?.length === 1))
  if (order.length === 0) {
    // An index is in primary key order only if all of its columns are fixed.
    return index === null || index.columns.every((column) => fixed.has(column)) ? 'up' : null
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
    if (columns[at++] !== column) return null
    isDown ??= isDescending
    if (isDown !== isDescending) return null
    if (nullsFirst !== isDescending && isNullable(table, column)) return null
  }
  return isDown === true ? 'down' : 'up'
}

function isNullable(table: TableDefinition, column: number): boolean {
  return table.columns.some(({ id, isNullable }) => id === column && isNullable)
}

/** The constraints that every result row must satisfy, by column. */
function constraintsOf(
  conditions: readonly Expression[],
  hasBeginning: AccessRequest['hasBeginning'],
): ReadonlyMap<number, Constraint> {
  const constraints = new Map<number, Constraint>()
  for (const condition of conditions) {
    const found = knownComparison(condition) ?? patternComparison(condition, hasBeginning)
    if (found === null) continue
    const { column, operator, values } = found
    const constraint = constraints.get(column) ?? { points: null, low: null, high: null }
    constraints.set(column, constraint)
    const [value] = values
    if (value !== undefined && operator === 'like') {
      constraint.low ??= { value, isIncluded: true, isPattern: true }
      constraint.high ??= { value, isIncluded: true, isPattern: true }
    } else if (operator === '=' || operator === 'in') {
      if (constraint.points === null || values.length < constraint.points.length) constraint.points = values
    } else if (value !== undefined && (operator === '>' || operator === '>=')) {
      constraint.low ??= { value, isIncluded: operator === '>=', isPattern: false }
    } else if (value !== undefined) {
      constraint.high ??= { value, isIncluded: operator === '<=', isPattern: false }
    }
  }
  return constraints
}

type RangeOperator = '=' | 'in' | '<' | '<=' | '>' | '>='
const MIRRORED = { '=': '=', in: 'in', '<': '>', '<=': '>=', '>': '<', '>=': '<=' } as const

interface ColumnComparison {
  readonly column: number
  readonly operator: RangeOperator | 'like'
  /** These values do not depend on the row. */
  readonly values: readonly Expression[]
}

/** Ordering joins weighs the conditions of a table hundreds of times, and a list can have 100,000 items. */
const comparisons = new WeakMap<Expression, ColumnComparison | null>()

function knownComparison(condition: Expression): ColumnComparison | null {
  if (!comparisons.has(condition)) comparisons.set(condition, columnComparison(condition))
  return comparisons.get(condition) ?? null
}

function columnComparison(condition: Expression): ColumnComparison | null {
  if (condition.kind === 'call' && condition.function === FUNCTION.or) return alternatives(condition.args)
  const comparison = comparisonOf(condition)
  if (comparison === null) return null
  const { operator, left, right } = comparison
  if (operator === '<>' || operator === 'is null') return null
  const [first] = right
  const isMirrored = left.kind !== 'column' && first?.kind === 'column' && right.length === 1
  const column = isMirrored ? first : left
  const values = isMirrored ? [left] : right
  if (column.kind !== 'column') return null
  if (
    !values.every(
      (value) => value.kind !== 'column' && value.kind !== 'call' && isExact(value.type, column.type),
    )
  )
    return null
  return { column: column.column, operator: isMirrored ? MIRRORED[operator] : operator, values }
}

/** column LIKE 'abc%': strings sort by their bytes, so all those with a prefix are adjacent. */
function patternComparison(
  condition: Expression,
  hasBeginning: AccessRequest['hasBeginning'],
): ColumnComparison | null {
  if (condition.kind !== 'call' || condition.function !== FUNCTION.like) return null
  const [left, pattern, escapeChar] = condition.args
  if (left?.kind !== 'column' || pattern === undefined || escapeChar !== undefined) return null
  return hasBeginning?.(pattern) === true
    ? { column: left.column, operator: 'like', values: [pattern] }
    : null
}

/** Treats a = 1 OR a IN (2, 3) as a single IN list. */
function alternatives(conditions: readonly Expression[]): ColumnComparison | null {
  const all = conditions.map(columnComparison)
  const column = all[0]?.column ?? -1
  const values: Expression[] = []
  for (const one of all) {
    if (one === null || one.column !== column || (one.operator !== '=' && one.operator !== 'in')) return null
    values.push(...one.values)
  }
  return { column, operator: 'in', values }
}

/** Whether every value of `type` can be encoded exactly as a key of the column. */
function isExact(type: SqlType, column: SqlType): boolean {
  if (type.kind === 'decimal' && column.kind === 'decimal') return type.scale <= column.scale
  return isSameRepresentation(type.kind, column.kind)
}
