/** Selectivity: the fraction of rows that a condition is expected to keep. These defaults apply without statistics. */

import type { Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import type { IndexDefinition } from '../schema/definition.ts'
import type { RangeBound } from './constraints.ts'
import type { Distribution } from './statistics.ts'

const EQUAL = 0.05
const INEQUALITY = 0.33
export const PATTERN = 0.1
/** A GIN index is made for searches that find few rows. */
export const SEARCH = 0.005
const OTHERS = 0.5

export function selectivityOf(condition: Expression): number {
  if (condition.kind !== 'call') return OTHERS
  const { args } = condition
  switch (condition.function) {
    case FUNCTION.and:
      return args.reduce((all, arg) => all * selectivityOf(arg), 1)
    case FUNCTION.or:
      return 1 - args.reduce((none, arg) => none * (1 - selectivityOf(arg)), 1)
    case FUNCTION.not:
      return 1 - selectivityOf(args[0] as Expression)
    case FUNCTION.equal:
      return EQUAL
    case FUNCTION.notEqual:
      return 1 - EQUAL
    case FUNCTION.in:
      return Math.min(OTHERS, EQUAL * (args.length - 1))
    case FUNCTION.less:
    case FUNCTION.lessOrEqual:
    case FUNCTION.greater:
    case FUNCTION.greaterOrEqual:
      return INEQUALITY
    case FUNCTION.like:
    case FUNCTION.ilike:
    case FUNCTION.isNull:
      return PATTERN
    default:
      return OTHERS
  }
}

/** The key ranges of an access path. A point that is the constant NULL stands for IS NULL. */
export interface EstimatedRanges {
  /** Null for the primary key. The columns of an index are followed by those of the primary key. */
  readonly index: IndexDefinition | null
  readonly points: readonly (readonly Expression[])[]
  readonly low: RangeBound | null
  readonly high: RangeBound | null
}

/** Estimates fractions of one table's rows. Columns are numbered by their ids. */
export interface Estimator {
  readonly hasStatistics: boolean
  /** The fraction that satisfies all of the conditions. */
  ofConditions(conjuncts: readonly Expression[]): number
  /** The fraction in the ranges, which allows for the predicate of a partial index but not for uniqueness. */
  ofRanges(ranges: EstimatedRanges): number
  /** Of a column or an indexed expression. */
  distributionOf(operand: Expression): Distribution | null
}

const POINT = 0.01
const BETWEEN = 0.1
const BOUND = 0.3
/** A partial index is made for the few rows that matter. */
export const PARTIAL = 0.1

export function defaultOfPoints(count: number): number {
  return Math.min(1, POINT * count)
}

export function defaultOfRange(isClosed: boolean): number {
  return isClosed ? BETWEEN : BOUND
}

/** For a table without statistics. */
export const DEFAULT_ESTIMATOR: Estimator = {
  hasStatistics: false,
  distributionOf: () => null,
  ofConditions: (conjuncts) => conjuncts.reduce((all, one) => all * selectivityOf(one), 1),
  ofRanges: ({ index, points, low, high }) =>
    points.reduce((all, { length }) => all * defaultOfPoints(length), 1) *
    (index?.predicate === undefined ? 1 : PARTIAL) *
    (low === null && high === null ? 1 : defaultOfRange(low !== null && high !== null)),
}
