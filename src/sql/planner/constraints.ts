/** Column constraints: the values and ranges to which a condition limits each column. Access paths are made of them. */

import type { CallExpression, Expression } from '../expression/expression.ts'
import { comparisonOf, conjunctsOf, isOr } from '../expression-binder/conditions.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { SqlType } from '../types/sql-type.ts'
import { isSameRepresentation } from '../types/widening.ts'

export interface RangeBound {
  readonly value: Expression
  readonly isIncluded: boolean
  /** `value` is a LIKE pattern, and the bound covers all strings with its prefix. */
  readonly isPattern: boolean
}

/** What the conjuncts of a condition say of one column. */
interface ColumnConstraint {
  points: readonly Expression[] | null
  low: RangeBound | null
  high: RangeBound | null
}

export type ColumnConstraints = ReadonlyMap<number, ColumnConstraint>

/** What the caller knows about the values of a plan. */
export interface ValueKnowledge {
  /** Whether a LIKE pattern has a literal prefix in every execution of the plan. If absent, LIKE is not used. */
  readonly hasBeginning?: (pattern: Expression) => boolean
  /**
   * Returns a value for the LEAST or GREATEST of `values`, or null if there is none. If absent, an OR is used only
   * where it equals an IN list, so that the points of a constraint are all that its condition requires.
   */
  readonly extremeOf?: (number: number, values: readonly Expression[]) => Expression | null
}

/** The constraints that every result row must satisfy. `withImplied` is null unless an OR implies further ones. */
export function constraintsOf(
  conditions: readonly Expression[],
  { hasBeginning, extremeOf }: ValueKnowledge,
): { readonly stated: ColumnConstraints; readonly withImplied: ColumnConstraints | null } {
  const stated: ColumnComparison[] = []
  const implied: ColumnComparison[] = []
  for (const condition of conditions) {
    const found = knownComparison(condition) ?? patternComparison(condition, hasBeginning)
    if (found !== null) stated.push(found)
    else if (extremeOf !== undefined) implied.push(...impliedByOr(condition, extremeOf))
  }
  return {
    stated: byColumn(stated),
    withImplied: implied.length > 0 ? byColumn(stated.concat(implied)) : null,
  }
}

function byColumn(all: readonly ColumnComparison[]): ColumnConstraints {
  const constraints = new Map<number, ColumnConstraint>()
  for (const { column, operator, values } of all) {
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
  if (condition.kind === 'call' && isOr(condition)) return alternatives(condition.args)
  if (condition.kind === 'call' && condition.function === CONTAINER.inArray) return arrayComparison(condition)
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

/**
 * column = ANY (array). The array stands in for each element that it is expected to have, so the list is weighed like
 * that of IN. pointValues() replaces it with its elements in each execution.
 */
function arrayComparison({ args: [column, list], elements = 2 }: CallExpression): ColumnComparison | null {
  if (column?.kind !== 'column' || (list?.kind !== 'value' && list?.kind !== 'constant')) return null
  if (list.type.kind !== 'array' || !isExact(list.type.element, column.type)) return null
  return { column: column.column, operator: 'in', values: new Array<Expression>(elements).fill(list) }
}

/** column LIKE 'abc%': strings sort by their bytes, so all those with a prefix are adjacent. */
function patternComparison(
  condition: Expression,
  hasBeginning: ValueKnowledge['hasBeginning'],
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

/**
 * What every branch of an OR requires of a column. (a, b) IN ((1, 2), (3, 4)) implies a IN (1, 3), and (a, b) < (1, 2)
 * implies a <= 1.
 */
function impliedByOr(
  condition: Expression,
  extremeOf: NonNullable<ValueKnowledge['extremeOf']>,
): readonly ColumnComparison[] {
  if (condition.kind !== 'call' || !isOr(condition)) return []
  const branches = condition.args.map((branch) => constraintsOf(conjunctsOf(branch), {}).stated)
  return [...(branches[0]?.keys() ?? [])].flatMap((column): ColumnComparison[] => {
    if (!branches.every((branch) => branch.has(column))) return []
    const all = branches.map((branch) => branch.get(column) as ColumnConstraint)
    if (all.every(({ points }) => points !== null))
      return [{ column, operator: 'in', values: all.flatMap(({ points }) => points ?? []) }]
    const [only, other] = ENDS.filter(([end]) => all.every((one) => (one.points ?? one[end]) !== null))
    // The range around several closed ranges would be taken for narrow, however far apart they are.
    if (only === undefined || other !== undefined) return []
    if (all.some(({ points }) => points?.some(({ type }) => type.kind === 'array'))) return []
    const [end, operator, number] = only
    const value = extremeOf(
      number,
      all.flatMap((one) => one.points ?? one[end]?.value ?? []),
    )
    return value === null ? [] : [{ column, operator, values: [value] }]
  })
}

const ENDS = [
  ['low', '>=', FUNCTION.least],
  ['high', '<=', FUNCTION.greatest],
] as const

/** Whether every value of `type` can be encoded exactly as a key of the column. */
function isExact(type: SqlType, column: SqlType): boolean {
  if (type.kind === 'decimal' && column.kind === 'decimal') return type.scale <= column.scale
  return isSameRepresentation(type.kind, column.kind)
}
