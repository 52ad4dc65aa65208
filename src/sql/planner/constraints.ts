/** Column constraints: the values and ranges to which a condition limits each column. Access paths are made of them. */

import type { Rewrite } from '../binder/rewrites.ts'
import { isPreservedInKeys } from '../executor/entry-row.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { branchesOf, comparisonOf, conjunctsOf, isOr } from '../expression-binder/conditions.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { BOOLEAN, type SqlType } from '../types/sql-type.ts'
import { isSameRepresentation } from '../types/widening.ts'

export interface RangeBound {
  readonly value: Expression
  readonly isIncluded: boolean
  /** `value` is a LIKE pattern, and the bound covers all strings with its prefix. */
  readonly isPattern: boolean
  readonly escapeChar?: Expression | undefined
  /** Another bound on the same end. Which is tighter depends on the values. */
  readonly also?: RangeBound | undefined
  /** Conditions that hold for the matching rows whose column equals `value`, and their bound on the next column. */
  readonly ties?: readonly Expression[] | undefined
  readonly next?: RangeBound
}

export function allBounds(first: RangeBound | null = null): readonly RangeBound[] {
  return first === null ? [] : [first, ...allBounds(first.also)]
}

/** The point of IS NULL. It is recognized by its identity, because any other NULL equals nothing. */
export const IS_NULL: Expression = { kind: 'constant', type: BOOLEAN, value: null }
const IS_TRUE: Expression = { kind: 'constant', type: BOOLEAN, value: true }
const IS_FALSE: Expression = { kind: 'constant', type: BOOLEAN, value: false }

/** Whether the point comes from a test for NULL or for a truth value. */
export function isFlag(point: Expression): boolean {
  return point === IS_NULL || point === IS_TRUE || point === IS_FALSE
}

const MAX_BOUNDS = 6

/** What the conjuncts of a condition say of one column. */
interface ColumnConstraint {
  points: readonly Expression[] | null
  low: RangeBound | null
  high: RangeBound | null
  isNotNull: boolean
  /** The positions of the conditions that gave the points, and of those that gave the rest. */
  pointsFrom: number
  readonly boundsFrom: number[]
}

export function excludesNull(constraint: ColumnConstraint | undefined): boolean {
  return constraint !== undefined && (constraint.isNotNull || constraint.points?.includes(IS_NULL) === false)
}

export type ColumnConstraints = ReadonlyMap<number, ColumnConstraint>

/** What the caller knows about the values of a plan. */
export interface ValueKnowledge {
  /** If absent, only comparisons with values are used, which is what a write by key requires (O5). */
  readonly allows?: ((rewrite: Rewrite) => boolean) | undefined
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
  { hasBeginning, extremeOf, allows }: ValueKnowledge,
): { readonly stated: ColumnConstraints; readonly withImplied: ColumnConstraints | null } {
  const stated: [number, ColumnComparison][] = []
  const implied: typeof stated = []
  for (const [at, condition] of conditions.entries()) {
    const found = knownComparison(condition) ?? patternComparison(condition, hasBeginning)
    if (found === null) {
      if (extremeOf !== undefined)
        for (const one of impliedByOr(condition, extremeOf)) implied.push([at, one])
    } else if (found.hasFlags !== true || allows?.('NULL and boolean ranges') === true)
      stated.push([at, found])
  }
  return {
    stated: byColumn(stated),
    withImplied: implied.length > 0 ? byColumn(stated.concat(implied)) : null,
  }
}

/** The number of values with which a condition compares a column. An array counts with its expected length. */
export function valueCountOf(condition: Expression): number {
  return knownComparison(condition)?.values.length ?? 0
}

/** Whether the index ranges that are made of a condition hold only entries that satisfy it. */
export function isRangeCondition(condition: Expression): boolean {
  const found = knownComparison(condition)
  const type = found?.values.find((value) => !isFlag(value))?.type ?? BOOLEAN
  return (
    found !== null &&
    isPreservedInKeys(found.operator === 'in' && type.kind === 'array' ? type.element : type)
  )
}

function byColumn(all: readonly (readonly [number, ColumnComparison])[]): ColumnConstraints {
  const constraints = new Map<number, ColumnConstraint>()
  for (const [at, { column, operator, values, ties }] of all) {
    const constraint = constraints.get(column) ?? {
      points: null,
      low: null,
      high: null,
      isNotNull: false,
      pointsFrom: -1,
      boundsFrom: [],
    }
    constraints.set(column, constraint)
    if (operator === '=' || operator === 'in') {
      if (constraint.points !== null && values.length >= constraint.points.length) continue
      constraint.points = values
      constraint.pointsFrom = at
    } else if (constraint.boundsFrom.length < MAX_BOUNDS) {
      constraint.boundsFrom.push(at)
      constraint.isNotNull = true
      const [value, escapeChar] = values
      if (value === undefined) continue
      const isPattern = operator === 'like'
      const bound = { value, isIncluded: operator !== '<' && operator !== '>', isPattern, escapeChar, ties }
      if (isPattern || operator.startsWith('>')) constraint.low = appended(constraint.low, bound)
      if (isPattern || operator.startsWith('<')) constraint.high = appended(constraint.high, bound)
    }
  }
  return constraints
}

function appended(first: RangeBound | null, bound: RangeBound): RangeBound {
  return first === null ? bound : { ...first, also: appended(first.also ?? null, bound) }
}

type RangeOperator = '=' | 'in' | '<' | '<=' | '>' | '>='
const MIRRORED = { '=': '=', in: 'in', '<': '>', '<=': '>=', '>': '<', '>=': '<=' } as const

interface ColumnComparison {
  readonly column: number
  readonly operator: RangeOperator | 'like' | 'not null'
  /** These values do not depend on the row. */
  readonly values: readonly Expression[]
  /** It tests for NULL or for a truth value. */
  readonly hasFlags?: boolean
  readonly ties?: RangeBound['ties']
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
  if (comparison === null || comparison.operator === 'is null') return flagComparison(condition)
  const { operator, left, right } = comparison
  if (operator === '<>') return null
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

/** The values that pass a test, and those that pass its negation. */
const TESTS = new Map<number, readonly [readonly Expression[], readonly Expression[]]>([
  [FUNCTION.isNull, [[IS_NULL], []]],
  [FUNCTION.isTrue, [[IS_TRUE], [IS_FALSE, IS_NULL]]],
  [FUNCTION.isFalse, [[IS_FALSE], [IS_TRUE, IS_NULL]]],
])

const OPPOSITES = new Map<number, number>([
  [FUNCTION.notEqual, FUNCTION.equal],
  [FUNCTION.less, FUNCTION.greaterOrEqual],
  [FUNCTION.lessOrEqual, FUNCTION.greater],
  [FUNCTION.greater, FUNCTION.lessOrEqual],
  [FUNCTION.greaterOrEqual, FUNCTION.less],
])

/** A boolean column, a column with IS NULL, IS TRUE or IS FALSE, or the negation of one of these or of a comparison. */
function flagComparison(condition: Expression, isNegated = false): ColumnComparison | null {
  if (condition.kind === 'column')
    return {
      column: condition.column,
      operator: 'in',
      values: [isNegated ? IS_FALSE : IS_TRUE],
      hasFlags: true,
    }
  if (condition.kind !== 'call') return null
  const [operand] = condition.args
  if (condition.function === FUNCTION.not) return flagComparison(operand as Expression, !isNegated)
  const opposite = isNegated ? OPPOSITES.get(condition.function) : undefined
  const negation = opposite === undefined ? null : columnComparison({ ...condition, function: opposite })
  if (negation !== null) return { ...negation, hasFlags: true }
  const values = TESTS.get(condition.function)?.[isNegated ? 1 : 0]
  if (values === undefined || operand?.kind !== 'column') return null
  return { column: operand.column, operator: values.length > 0 ? 'in' : 'not null', values, hasFlags: true }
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
  if (
    left?.kind !== 'column' ||
    pattern === undefined ||
    (escapeChar !== undefined && escapeChar.kind !== 'value')
  )
    return null
  return hasBeginning?.(pattern) === true
    ? { column: left.column, operator: 'like', values: condition.args.slice(1) }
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
  return { column, operator: 'in', values, hasFlags: all.some((one) => one?.hasFlags) }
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
  const written = branchesOf(condition)
  const branches = written.map((branch) => constraintsOf(conjunctsOf(branch), {}).stated)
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
    if (value === null) return []
    // No branch with a strict bound accepts the extreme itself.
    const args = written.filter(
      (_branch, at) => all[at]?.points !== null || all[at]?.[end]?.isIncluded === true,
    )
    const ties = args.length > 1 ? [{ ...condition, args }] : args.flatMap(conjunctsOf)
    return [{ column, operator, values: [value], ties }]
  })
}

const ENDS = [
  ['low', '>=', FUNCTION.least],
  ['high', '<=', FUNCTION.greatest],
] as const

/** Whether every value of `type` can be encoded exactly as a key of the column. */
export function isExact(type: SqlType, column: SqlType): boolean {
  if (type.kind === 'decimal' && column.kind === 'decimal') return type.scale <= column.scale
  return isSameRepresentation(type.kind, column.kind)
}
