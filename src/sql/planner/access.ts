/**
 * Which way leads to the rows of a table: its primary key or an index, and how much of it. Ranges only narrow what is
 * read: the whole condition is judged on each row.
 */

import type { Direction } from '../executor/row-order.ts'
import { comparisonOf, conjunctsOf } from '../expression/conditions.ts'
import type { Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/numbers.ts'
import type { IndexDefinition, TableDefinition } from '../schema/definition.ts'
import type { SqlType } from '../types/sql-type.ts'
import { isSameForm } from '../types/widening.ts'

export interface SortKey extends Direction {
  readonly expression: Expression
}

export interface Bound {
  readonly value: Expression
  readonly isIncluded: boolean
  /** A pattern of LIKE: the bound is of all texts that begin as it does. */
  readonly isPattern: boolean
}

export interface Access {
  /** Null: by the primary key. */
  readonly index: IndexDefinition | null
  /** Of the first columns of the key or index: the values that each may have. */
  readonly points: readonly (readonly Expression[])[]
  /** Of the column behind those. */
  readonly low: Bound | null
  readonly high: Bound | null
  readonly isReverse: boolean
  /** Rows come in the order that the query wants; without ORDER BY by their primary key. */
  readonly isOrdered: boolean
  /** Rows that it leads to, as far as can be guessed. */
  readonly rows: number
  /** Those of the table when it was chosen. */
  readonly tableRows: number
}

/** What the query wants beside the rows. */
export interface Wanted {
  /** Rows of the table, by its counter. */
  readonly tableRows: number
  readonly where: Expression | null
  /** Empty: by the primary key. Null: in any order. */
  readonly order: readonly SortKey[] | null
  /** How many rows will be taken in that order; Infinity: all. */
  readonly take: number
  /** Does the pattern of a LIKE begin with a text, wherever the access is used? Without it no pattern counts. */
  readonly hasBeginning?: (pattern: Expression) => boolean
}

/** Whether a table has about as many rows as when `access` was chosen: else another one may be better. */
export function isForSize(access: Access, tableRows: number): boolean {
  const factor = (tableRows + SMALL_TABLE) / (access.tableRows + SMALL_TABLE)
  return factor < SIZE_FACTOR && factor > 1 / SIZE_FACTOR
}

/** What the conjuncts of a condition say of one column. */
interface Constraint {
  points: readonly Expression[] | null
  low: Bound | null
  high: Bound | null
}

/** So many places are looked up one by one; beyond it everything between them is read. */
const POINTS_MAX = 10_000
/** Below so many rows any way is quick. */
const SMALL_TABLE = 100
const SIZE_FACTOR = 4
/** Shares of rows that are guessed to match. */
const POINT_SHARE = 0.01
const BETWEEN_SHARE = 0.1
const BOUND_SHARE = 0.3
/** A row found by an index costs so many times what one costs that is met on the way through the table. */
export const LOOKUP_COST = 6
/** Sorting one more row, in the same measure. */
const SORT_COST = 2
/** Where other conditions stand beside the way, so many more rows are read for each that is taken. */
const OTHERS_FACTOR = 100

export function chooseAccess(table: TableDefinition, wanted: Wanted): Access {
  const conditions = wanted.where === null ? [] : conjunctsOf(wanted.where)
  const constraints = constraintsOf(conditions, wanted.hasBeginning)
  const indexes = table.indexes.filter(({ state }) => state === 'ready')
  let best = accessBy(table, null, constraints, wanted)
  for (const index of indexes) {
    const other = accessBy(table, index, constraints, wanted)
    if (costOf(other, conditions.length, wanted) < costOf(best, conditions.length, wanted)) best = other
  }
  return best
}

function costOf(access: Access, conditions: number, { take }: Wanted): number {
  const { index, points, low, high, rows, isOrdered } = access
  // LIKE is one condition for both ends.
  const ends = (low === null ? 0 : 1) + (high === null || high.isPattern ? 0 : 1)
  const others = conditions - points.length - ends
  const read = isOrdered ? Math.min(rows, take * (others > 0 ? OTHERS_FACTOR : 1)) : rows
  return read * ((index === null ? 1 : LOOKUP_COST) + (isOrdered ? 0 : SORT_COST))
}

function accessBy(
  table: TableDefinition,
  index: IndexDefinition | null,
  constraints: ReadonlyMap<number, Constraint>,
  { tableRows, order }: Wanted,
): Access {
  const columns = index?.columns ?? table.primaryKey
  const points: (readonly Expression[])[] = []
  let rows = tableRows
  for (const column of columns) {
    const found = constraints.get(column)?.points ?? null
    if (found === null || productOf(points) * found.length > POINTS_MAX) break
    points.push(found)
    rows *= Math.min(1, POINT_SHARE * found.length)
  }
  const isWhole = points.length === columns.length && columns.length > 0
  const { low = null, high = null } = constraints.get(columns[points.length] ?? -1) ?? {}
  if (low !== null || high !== null) rows *= low === null || high === null ? BOUND_SHARE : BETWEEN_SHARE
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
 * Whether the rows come in `order` when the way is walked up or down; null: in neither. Columns with one value may
 * stand anywhere in it. Behind the columns of an index its rows go by the primary key, which tells all rows apart.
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
    // By the primary key: as it is, or when the index holds nothing but equal rows.
    return index === null || index.columns.every((column) => fixed.has(column)) ? 'up' : null
  }
  let at = 0
  let isDown: boolean | null = null
  for (const { expression, isDescending, nullsFirst } of order) {
    if (expression.kind !== 'column') return null
    const { column } = expression
    if (fixed.has(column)) continue
    while (at < columns.length && fixed.has(columns[at] as number)) at++
    // A key tells all rows apart: what stands behind it does not matter.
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

/** By column: what must hold for each row of the result. */
function constraintsOf(
  conditions: readonly Expression[],
  hasBeginning: Wanted['hasBeginning'],
): ReadonlyMap<number, Constraint> {
  const constraints = new Map<number, Constraint>()
  for (const condition of conditions) {
    const found = columnComparison(condition) ?? patternComparison(condition, hasBeginning)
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
  /** Known before any row is. */
  readonly values: readonly Expression[]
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

/** column LIKE 'abc%': texts are in the order of their bytes, so all that begin so lie together. */
function patternComparison(
  condition: Expression,
  hasBeginning: Wanted['hasBeginning'],
): ColumnComparison | null {
  if (condition.kind !== 'call' || condition.function !== FUNCTION.like) return null
  const [left, pattern, mark] = condition.args
  if (left?.kind !== 'column' || pattern === undefined || mark !== undefined) return null
  return hasBeginning?.(pattern) === true
    ? { column: left.column, operator: 'like', values: [pattern] }
    : null
}

/** a = 1 OR a IN (2, 3) is a list, too. */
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

/** Whether a value of `type` has a place among the keys of a column. */
function isExact(type: SqlType, column: SqlType): boolean {
  if (type.kind === 'decimal' && column.kind === 'decimal') return type.scale <= column.scale
  return isSameForm(type.kind, column.kind)
}
