/** Aggregates whose results or types differ in the `postgres` dialect: sums, means, extremes and variances. */

import { must } from '../../../lib/assert.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { shapeOfList, withShape } from '../../types/array-shape.ts'
import { descriptors } from '../../types/descriptors.ts'
import { addIntegers } from '../../types/integer.ts'
import { classOfNumeric, isNonFinite, NUMERIC_NAN, numericOfClass } from '../../types/non-finite.ts'
import { checkNumeric } from '../../types/numeric.ts'
import {
  exactProduct,
  exactSum,
  negatedNumeric,
  numericQuotient,
  numericRoot,
  wholeNumeric,
} from '../../types/numeric-arithmetic.ts'
import { asPostgresType, postgresTypeText } from '../../types/postgres/builtin-types.ts'
import { isComparable, withoutModifiers } from '../../types/postgres/cast-rules.ts'
import type { ArrayType } from '../../types/sql-type.ts'
import type { Decimal, Integer, Value } from '../../types/value.ts'
import type { Aggregate, AggregateFunction, Collector } from '../aggregate.ts'
import { aggregateFunctions, defineAggregate } from '../aggregates.ts'
import { Extreme, Folded, Mean, SumOfDoubles, SumOfIntegers, SumOfIntervals } from '../collectors.ts'
import { type ResultTypeRule, signature } from '../function.ts'
import {
  checkFraction,
  continuousIntervalPercentile,
  continuousPercentile,
  discretePercentile,
} from '../ordered-values.ts'
import { type Covariance, Variance } from '../statistics.ts'
import { Elements } from './arrays.ts'
import { checked } from './floats.ts'

type Call = Pick<Aggregate, 'type' | 'args'>

interface ExactSums {
  readonly count: number
  readonly sum: Decimal
  readonly squares: Decimal
  /** The sum of the values that are NaN or infinite, which `sum` leaves out; null if there are none. */
  readonly nonFinite: Decimal | null
}

const ZERO = wholeNumeric(0)

/** Exact sums of integers or numerics. Integers are added as such, which is much faster. */
class ExactCollector implements Collector {
  readonly heldBytes = 0
  readonly #result: (sums: ExactSums) => Value
  readonly #needsSquares: boolean
  readonly #integers = new SumOfIntegers()
  #count = 0
  #sum = ZERO
  #squares = ZERO
  #nonFinite = 0

  constructor(result: (sums: ExactSums) => Value, needsSquares = false) {
    this.#result = result
    this.#needsSquares = needsSquares
  }

  add(value: Value): void {
    this.#count++
    if (typeof value !== 'object') this.#integers.add(value)
    else if (!isNonFinite(value as Decimal)) this.#sum = exactSum(this.#sum, value as Decimal)
    else this.#nonFinite += classOfNumeric(value as Decimal)
    if (!this.#needsSquares) return
    const number = typeof value === 'object' ? (value as Decimal) : wholeNumeric(value as number)
    this.#squares = exactSum(this.#squares, exactProduct(number, number))
  }

  merge(other: this): void {
    this.#count += other.#count
    this.#nonFinite += other.#nonFinite
    this.#integers.merge(other.#integers)
    this.#sum = exactSum(this.#sum, other.#sum)
    this.#squares = exactSum(this.#squares, other.#squares)
  }

  result(): Value {
    if (this.#count === 0) return null
    const sum = exactSum(this.#sum, wholeNumeric(this.#integers.total ?? 0))
    const nonFinite = this.#nonFinite === 0 ? null : numericOfClass(this.#nonFinite)
    return this.#result({ count: this.#count, sum, squares: this.#squares, nonFinite })
  }
}

function sumOf({ type: { kind } }: Call): () => Collector {
  if (kind === 'bigint') return () => new SumOfIntegers()
  if (kind === 'interval') return () => new SumOfIntervals(false)
  if (kind === 'numeric')
    return () => new ExactCollector(({ sum, nonFinite }) => nonFinite ?? checkNumeric(sum))
  const add = checked((a, b) => a + b, kind === 'real')
  return () => new Folded<number>(add)
}

function meanOf({ type: { kind } }: Call): () => Collector {
  if (kind === 'interval') return () => new SumOfIntervals(true)
  if (kind === 'double') return () => new Mean(new SumOfDoubles())
  return () =>
    new ExactCollector(({ sum, count, nonFinite }) => nonFinite ?? numericQuotient(sum, wholeNumeric(count)))
}

/** An infinite input makes the variance NaN, whereas an overflow is an error. */
class CheckedVariance implements Collector {
  readonly heldBytes = 0
  readonly #variance: Variance
  #isFinite = true

  constructor(variance: Variance) {
    this.#variance = variance
  }

  add(value: Value): void {
    this.#isFinite &&= Number.isFinite(value)
    this.#variance.add(value)
  }

  merge(other: this): void {
    this.#isFinite &&= other.#isFinite
    this.#variance.merge(other.#variance)
  }

  result(): Value {
    const result = this.#variance.result()
    if (result === null || !this.#isFinite) return result === null ? null : Number.NaN
    if (!Number.isFinite(result)) throw new SqlFailure('FLOAT_OUT_OF_RANGE', ['overflow'])
    return result
  }
}

const NUMBERS = 'whole -> numeric, numeric -> numeric, double -> double'

/** `lost` is the number of degrees of freedom that the estimate loses: 1 for a sample. */
function variance(called: string, lost: 0 | 1, isDeviation: boolean): AggregateFunction {
  const ofDoubles = (squares: number, count: number): Value => {
    if (count <= lost) return null
    return isDeviation ? Math.sqrt(squares / (count - lost)) : squares / (count - lost)
  }
  const exactly = ({ count, sum, squares, nonFinite }: ExactSums): Value => {
    if (count <= lost) return null
    if (nonFinite !== null) return NUMERIC_NAN
    const spread = exactSum(
      exactProduct(wholeNumeric(count), squares),
      negatedNumeric(exactProduct(sum, sum)),
    )
    if (spread.units === 0n) return ZERO
    const result = numericQuotient(spread, wholeNumeric(BigInt(count) * BigInt(count - lost)))
    return isDeviation ? numericRoot(result, result.scale) : result
  }
  return defineAggregate(
    called,
    NUMBERS,
    ({ type }) =>
      () =>
        type.kind === 'double'
          ? new CheckedVariance(new Variance(ofDoubles))
          : new ExactCollector(exactly, true),
  )
}

/** A `character` keeps its length, which says how it is padded. */
const extremeType: ResultTypeRule = ([given]) => {
  const type = given?.kind === 'embedding' ? given : asPostgresType(must(given, 'argument'))
  if (!isComparable(type) || descriptors[type.kind].lacks !== undefined)
    throw new SqlFailure('NO_COMPARISON', ['an ordering', postgresTypeText(type)])
  if (type.kind === 'cidr') return { kind: 'inet' }
  if (type.kind !== 'text') return withoutModifiers(type)
  return type.variant === 'bpchar' ? type : { kind: 'text' }
}

function extreme(name: string, sign: 1 | -1): AggregateFunction {
  return defineAggregate(name, [signature('any -> first', extremeType)], () => () => new Extreme(sign, true))
}

/** One percentile for each element of the second argument. It requires sorted input. */
class Percentiles implements Collector {
  readonly #choose: (values: readonly Value[], fraction: number) => Value
  readonly #values: Value[] = []
  readonly #type: ArrayType
  #fractions: readonly Value[] | null = null

  constructor({ type }: Call, choose: (values: readonly Value[], fraction: number) => Value) {
    this.#type = type as ArrayType
    this.#choose = choose
  }

  add(value: Value, second: Value): void {
    this.#fractions = second as readonly Value[] | null
    this.#values.push(value)
  }

  result(): Value {
    if (this.#fractions === null) return null
    const chosen = new Elements(this.#type)
    for (const fraction of this.#fractions)
      chosen.add(fraction === null ? null : this.#choose(this.#values, checkFraction(fraction as number)))
    return withShape(chosen.result() ?? [], shapeOfList(this.#fractions))
  }

  get heldBytes(): number {
    return 8 * this.#values.length
  }
}

function withSpreadNaN(classic: AggregateFunction): AggregateFunction {
  const collectors: AggregateFunction['collectors'] = (call) => () => {
    const sums = classic.collectors(call)() as Covariance
    const add = (y: Value, x: Value): void => {
      sums.add(y, x)
      if (x !== null) sums.spreadNaN(y as number, x as number)
    }
    return { add, result: () => sums.result(), heldBytes: 0 }
  }
  return { ...classic, collectors, isFrozen: false }
}

const SORTED = { dependsOnOrder: true, isOrderedSet: true }

const percentiles: readonly AggregateFunction[] = [
  ...aggregateFunctions.filter(({ names }) => names[0]?.startsWith('percentile_')),
  defineAggregate(
    'percentile_cont',
    'double double[] -> double[]',
    (call) => () => new Percentiles(call, continuousPercentile),
    SORTED,
  ),
  defineAggregate(
    'percentile_cont',
    'interval double[] -> interval[]',
    (call) => () => new Percentiles(call, continuousIntervalPercentile),
    SORTED,
  ),
  defineAggregate(
    'percentile_disc',
    'anyelement double[] -> anyarray',
    (call) => () => new Percentiles(call, discretePercentile),
    SORTED,
  ),
]

export const numberAggregates: readonly AggregateFunction[] = [
  defineAggregate(
    'sum',
    `smallint -> bigint, int -> bigint, bigint -> numeric, numeric -> numeric, real -> real, double -> double,
    interval -> interval`,
    sumOf,
  ),
  defineAggregate('sum', 'money -> money', () => () => new Folded<Integer>(addIntegers)),
  defineAggregate('avg,mean', `${NUMBERS}, interval -> interval`, meanOf),
  ...percentiles,
  ...aggregateFunctions
    .filter(({ names }) => /^(?:covar_|corr$|regr_)/.test(names[0] ?? ''))
    .map(withSpreadNaN),
  extreme('max', 1),
  extreme('min', -1),
  variance('stddev,stddev_samp', 1, true),
  variance('stddev_pop', 0, true),
  variance('variance,var_samp', 1, false),
  variance('var_pop', 0, false),
]
