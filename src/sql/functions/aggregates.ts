/** The table of aggregate functions. */

import { must } from '../../lib/assert.ts'
import { MAX_PRECISION } from '../types/decimal.ts'
import { integerOf } from '../types/integer.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Integer, Value } from '../types/value.ts'
import type { Aggregate, AggregateFunction, Collector } from './aggregate.ts'
import { DistinctEstimate, PercentileEstimate } from './approximate.ts'
import {
  Count,
  Extreme,
  Folded,
  JoinedText,
  jsonArray,
  jsonObject,
  Mean,
  MeanOfDecimals,
  plainText,
  SumOfDecimals,
  SumOfDoubles,
  SumOfIntegers,
  SumOfIntervals,
} from './collectors.ts'
import { type FunctionSignature, type ResultTypeRule, signature } from './function.ts'
import {
  continuousIntervalPercentile,
  continuousPercentile,
  discretePercentile,
  LastValue,
  Mode,
  NthValue,
  Percentile,
} from './ordered-values.ts'
import {
  Covariance,
  correlation,
  determination,
  intercept,
  type PairSums,
  sampleDeviation,
  sampleVariance,
  slope,
  Variance,
} from './statistics.ts'

/** The minimum scale of AVG over decimals. */
const MEAN_SCALE = 16

type Call = Pick<Aggregate, 'type' | 'args'>

interface Traits {
  readonly takesNulls?: boolean
  readonly dependsOnOrder?: boolean
  readonly isOrderedSet?: boolean
}

/** Names and signatures use the same notation as those of scalar functions. */
function define(
  called: string,
  signatures: string | readonly FunctionSignature[],
  collectors: (call: Call) => () => Collector,
  { takesNulls = false, dependsOnOrder = false, isOrderedSet = false }: Traits = {},
): AggregateFunction {
  const all =
    typeof signatures === 'string' ? signatures.split(',').map((text) => signature(text.trim())) : signatures
  return { names: called.split(','), signatures: all, takesNulls, dependsOnOrder, isOrderedSet, collectors }
}

export { define as defineAggregate }

function typeOf({ args }: Call, at = 0): SqlType {
  return must(args[at], 'argument').type
}

function scaleOf(type: SqlType | undefined): number {
  return type?.kind === 'decimal' ? type.scale : 0
}

/** A decimal result type with at least the given scale. */
function decimalOf(scale: number): ResultTypeRule {
  return ([type]) => ({ kind: 'decimal', precision: MAX_PRECISION, scale: Math.max(scaleOf(type), scale) })
}

function sumOf({ type }: Call): () => Collector {
  if (type.kind === 'decimal') return () => new SumOfDecimals(type.scale)
  if (type.kind === 'interval') return () => new SumOfIntervals(false)
  return type.kind === 'double' ? () => new SumOfDoubles() : () => new SumOfIntegers()
}

function meanOf(call: Call): () => Collector {
  const [from, to] = [typeOf(call), call.type]
  if (to.kind === 'interval') return () => new SumOfIntervals(true)
  if (to.kind === 'decimal') return () => new MeanOfDecimals(scaleOf(from), to.scale)
  const isDouble = from.kind === 'double' || from.kind === 'float'
  return () => new Mean(isDouble ? new SumOfDoubles() : new SumOfIntegers())
}

function varianceAggregate(
  called: string,
  result: (squares: number, count: number) => Value,
): AggregateFunction {
  return define(called, 'double -> double', () => () => new Variance(result))
}

function bivariate(called: string, result: (sums: PairSums) => Value): AggregateFunction {
  return define(called, 'double double -> double', () => () => new Covariance(result))
}

function bits(called: string, join: (a: bigint, b: bigint) => bigint): AggregateFunction {
  const joined = (a: Integer, b: Integer): Integer => integerOf(join(BigInt(a), BigInt(b)))
  return define(called, 'whole -> first', () => () => new Folded<Integer>(joined))
}

function booleanAggregate(called: string, join: (a: boolean, b: boolean) => boolean): AggregateFunction {
  return define(called, 'boolean -> boolean', () => () => new Folded<boolean>(join))
}

function joinedAs(form: ConstructorParameters<typeof JoinedText>[0]): () => Collector {
  return () => new JoinedText(form)
}

function betweenOf({ type }: Call): ConstructorParameters<typeof Percentile>[0] {
  return type.kind === 'interval' ? continuousIntervalPercentile : continuousPercentile
}

const list = { takesNulls: true, dependsOnOrder: true } as const
const sorted = { dependsOnOrder: true, isOrderedSet: true } as const

/** GROUPING(…) is bound like an aggregate, but its result is set by the grouping set. It is not in the table. */
export const groupingFunction = define('grouping', 'any* -> int', () => () => new Count())

export const aggregateFunctions: readonly AggregateFunction[] = [
  define('count', '-> bigint, any -> bigint', () => () => new Count()),
  define(
    'sum',
    [
      signature('whole -> bigint'),
      signature('decimal -> decimal', decimalOf(0)),
      signature('double -> double'),
      signature('interval -> interval'),
    ],
    sumOf,
  ),
  define(
    'avg,mean',
    [
      signature('whole -> double'),
      signature('decimal -> decimal', decimalOf(MEAN_SCALE)),
      signature('double -> double'),
      signature('interval -> interval'),
    ],
    meanOf,
  ),
  define('max', 'any -> first', () => () => new Extreme(1)),
  define('min', 'any -> first', () => () => new Extreme(-1)),
  booleanAggregate('bool_and,every', (a, b) => a && b),
  booleanAggregate('bool_or', (a, b) => a || b),
  bits('bit_and', (a, b) => a & b),
  bits('bit_or', (a, b) => a | b),
  bits('bit_xor', (a, b) => a ^ b),
  define('string_agg', 'text text -> text', () => joinedAs(plainText), { dependsOnOrder: true }),
  define('array_agg,json_agg,jsonb_agg', 'any -> json', (call) => joinedAs(jsonArray(typeOf(call))), list),
  define(
    'json_object_agg,jsonb_object_agg',
    'shown any -> json',
    (call) => joinedAs(jsonObject(typeOf(call, 1))),
    {
      dependsOnOrder: true,
    },
  ),
  varianceAggregate('stddev,stddev_samp', sampleDeviation),
  varianceAggregate('stddev_pop', (squares, count) => Math.sqrt(squares / count)),
  varianceAggregate('variance,var_samp,var,var_sample', sampleVariance),
  varianceAggregate('var_pop,var_population', (squares, count) => squares / count),
  bivariate('covar_pop', ({ xy, count }) => xy / count),
  bivariate('covar_samp,covar', ({ xy, count }) => (count < 2 ? null : xy / (count - 1))),
  bivariate('corr', correlation),
  define('regr_count', 'double double -> bigint', () => () => new Covariance(({ count }) => count, 0)),
  bivariate('regr_avgx', ({ x, count }) => x / count),
  bivariate('regr_avgy', ({ y, count }) => y / count),
  bivariate('regr_sxx', ({ xx }) => xx),
  bivariate('regr_syy', ({ yy }) => yy),
  bivariate('regr_sxy', ({ xy }) => xy),
  bivariate('regr_slope', slope),
  bivariate('regr_intercept', intercept),
  bivariate('regr_r2', determination),
  define(
    'median',
    'double -> double, interval -> interval',
    (call) => () => new Percentile(betweenOf(call), 0.5),
    sorted,
  ),
  define(
    'percentile_cont,quantile_cont',
    'double double -> double, interval double -> interval',
    (call) => () => new Percentile(betweenOf(call)),
    sorted,
  ),
  define('percentile_disc', 'any double -> first', () => () => new Percentile(discretePercentile), sorted),
  define('mode', 'any -> first', (call) => () => new Mode(typeOf(call)), sorted),
  define('any_value', 'any -> first', () => () => new NthValue(1), { dependsOnOrder: true }),
  define('first_value', 'any -> first', () => () => new NthValue(1), list),
  define('last_value', 'any -> first', () => () => new LastValue(), list),
  define('nth_value', 'any whole -> first', () => () => new NthValue(), list),
  define('approx_distinct', 'any -> bigint', () => () => new DistinctEstimate()),
  // The order in which values are merged affects the result slightly.
  define('approx_median', 'double -> double', () => () => new PercentileEstimate(0.5), {
    dependsOnOrder: true,
  }),
  define('approx_percentile_cont', 'double double -> double', () => () => new PercentileEstimate(), {
    dependsOnOrder: true,
  }),
]
