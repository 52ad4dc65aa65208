/** Mathematical functions. Operations that IEEE 754 does not define exactly come from lib/mathematics.ts (Q2). */

import { power } from '../../lib/mathematics.ts'
import { SqlFailure } from '../errors/failure.ts'
import { checkPrecision, MAX_PRECISION, powerOfTen, rescale } from '../types/decimal.ts'
import { roundHalfEven } from '../types/double.ts'
import {
  checkRange,
  divideIntegers,
  type IntegerKind,
  integerOf,
  subtractIntegers,
} from '../types/integer.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Decimal, Integer, Value } from '../types/value.ts'
import {
  cosine,
  cotangent,
  cubeRoot,
  exponential,
  hyperbolicCosine,
  hyperbolicSine,
  hyperbolicTangent,
  inverseCosine,
  inverseSine,
  inverseTangent,
  inverseTangent2,
  logarithm2,
  logarithm10,
  logarithmOfBase,
  naturalLogarithm,
  positivePower,
  sine,
  tangent,
} from './elementary.ts'
import {
  type CompileCall,
  define,
  type ResultTypeRule,
  type SqlFunction,
  signature,
  strict,
} from './function.ts'
import { FUNCTION } from './function-numbers.ts'

/** The maximum number of significant digits of a double. */
const DIGITS_MAX = 17

/** Compiles a function of doubles. Domain errors and overflow of finite arguments throw. */
function real(evaluate: (x: number, y: number) => number): CompileCall {
  return strict((x: number, y = 0) => {
    const result = evaluate(x, y)
    if (Number.isFinite(result) || Number.isNaN(x) || Number.isNaN(y)) return result
    if (Number.isNaN(result)) throw new SqlFailure('INVALID_ARGUMENT', ['input is out of range'])
    if (Number.isFinite(x) && Number.isFinite(y)) throw new SqlFailure('OUT_OF_RANGE', ['double precision'])
    return result
  })
}

function logarithmOf(x: number, evaluate: (x: number) => number): number {
  if (x === 0) throw new SqlFailure('NO_LOGARITHM', ['zero'])
  if (x < 0) throw new SqlFailure('NO_LOGARITHM', ['a negative number'])
  return evaluate(x)
}

export function squareRoot(x: number): number {
  if (x < 0) throw new SqlFailure('NO_POWER', ['cannot take square root of a negative number'])
  return Math.sqrt(x)
}

export function powerOf(x: number, y: number): number {
  if (x === 0 && y < 0) throw new SqlFailure('NO_POWER', ['zero raised to a negative power is undefined'])
  if (x < 0 && Number.isFinite(y) && !Number.isInteger(y)) {
    throw new SqlFailure('NO_POWER', [
      'a negative number raised to a non-integer power yields a complex result',
    ])
  }
  if (x === 0 || !Number.isFinite(x) || !Number.isFinite(y)) return power(x, y)
  const size = positivePower(Math.abs(x), y)
  return x < 0 && y % 2 !== 0 ? -size : size
}

/** Rounds the shortest decimal form of `x` to `digits` decimal places, half away from zero. */
function roundDigits(x: number, digits: Integer): number {
  const count = Math.max(-400, Math.min(400, Number(digits)))
  if (!Number.isFinite(x) || count > 400) return x
  const [mantissa = '', exponent = '0'] = x.toExponential().split('e')
  const shown = mantissa.replace(/[-.]/g, '').length
  const kept = Number(exponent) + 1 + count
  if (kept >= Math.min(shown, DIGITS_MAX)) return x
  if (kept < 0) return 0
  const whole = BigInt(mantissa.replace(/[-.]/g, ''))
  const units = rescale({ units: whole, scale: shown - kept }, 0).units
  return Number(`${x < 0 ? '-' : ''}${units}e${-count}`)
}

function truncateDigits(x: number, digits: Integer): number {
  const rounded = roundDigits(x, digits)
  if (Math.abs(rounded) <= Math.abs(x)) return rounded
  const step = Number(`1e${-Math.max(-300, Math.min(300, Number(digits)))}`)
  return roundDigits(rounded - (x < 0 ? -step : step), digits)
}

type Rounding = (value: Decimal, scale: number) => Decimal

const truncated: Rounding = ({ units, scale }, to) =>
  to >= scale ? rescale({ units, scale }, to) : { units: units / powerOfTen(scale - to), scale: to }

/** Rounds up (1) or down (-1) to an integer. */
function whole(value: Decimal, sign: 1n | -1n): Decimal {
  const { units } = truncated(value, 0)
  const rest = value.units - units * powerOfTen(value.scale)
  return { units: rest * sign > 0n ? units + sign : units, scale: 0 }
}

/** Rounds to `digits` after the point, or before it if negative, then rescales to the result type. */
function decimalRounding(round: Rounding): CompileCall {
  return (call, args) => {
    const { type } = call
    const scale = type.kind === 'decimal' ? type.scale : 0
    return strict((value: Decimal, digits: Integer = 0) => {
      const to = Math.max(-MAX_PRECISION - 1, Math.min(Number(digits), value.scale))
      if (to >= 0) return rescale(round(value, to), scale)
      const { units } = round({ units: value.units, scale: value.scale - to }, 0)
      return rescale({ units: units * powerOfTen(-to), scale: 0 }, scale)
    })(call, args)
  }
}

/** The result has the requested scale if that is known at bind time and fits into 38 digits. */
const roundedType: ResultTypeRule = ([type], constant) => {
  const digits = constant(1)
  const { precision, scale } = type as Extract<SqlType, { readonly kind: 'decimal' }>
  const before = precision - scale
  const requested = typeof digits === 'number' ? Math.max(digits, 0) : scale
  const kept = Math.min(requested, MAX_PRECISION - before)
  return { kind: 'decimal', precision: Math.min(before + kept + 1, MAX_PRECISION), scale: kept }
}

const longestWhole: ResultTypeRule = () => ({ kind: 'decimal', precision: MAX_PRECISION, scale: 0 })
const wholeType: ResultTypeRule = (types) => roundedType(types, () => 0)

export function greatestDivisor(a: Integer, b: Integer): bigint {
  let [x, y] = [BigInt(a), BigInt(b)]
  while (y !== 0n) [x, y] = [y, x % y]
  return x < 0n ? -x : x
}

function leastMultiple(a: Integer, b: Integer): Integer {
  if (a === 0 || b === 0) return 0
  const found = (BigInt(a) / greatestDivisor(a, b)) * BigInt(b)
  return integerOf(found < 0n ? -found : found)
}

const FACTORIAL_MAX = 33

/** Divides and discards the remainder. */
function wholeQuotient(a: Decimal, b: Decimal): Decimal {
  if (b.units === 0n) throw new SqlFailure('DIVISION_BY_ZERO')
  const units = (a.units * powerOfTen(b.scale)) / (b.units * powerOfTen(a.scale))
  return checkPrecision({ units, scale: 0 }, MAX_PRECISION)
}

function factorial(n: Integer): Decimal {
  if (n < 0) throw new SqlFailure('INVALID_ARGUMENT', ['factorial of a negative number is undefined'])
  if (n > FACTORIAL_MAX) throw new SqlFailure('OUT_OF_RANGE', ['numeric'])
  let units = 1n
  for (let i = 2n; i <= BigInt(n); i++) units *= i
  return { units, scale: 0 }
}

/** Selects the implementation by the numeric type of the call. */
function ofNumber(
  integer: (value: Integer) => Integer,
  decimal: (value: Decimal) => Decimal,
  double: (value: number) => number,
): CompileCall {
  return (call, args) => {
    const { kind } = call.type
    const isWhole = kind === 'smallint' || kind === 'int' || kind === 'bigint'
    const evaluate: (...values: never[]) => Value = isWhole
      ? (value: Integer) => checkRange(integer(value), kind as IntegerKind)
      : kind === 'decimal'
        ? decimal
        : double
    return strict(evaluate)(call, args)
  }
}

const absolute = ofNumber(
  (value) => (value < 0 ? subtractIntegers(0, value) : value),
  ({ units, scale }) => ({ units: units < 0n ? -units : units, scale }),
  Math.abs,
)

const sign = ofNumber(
  (value) => (value > 0 ? 1 : value < 0 ? -1 : 0),
  ({ units }) => ({ units: units > 0n ? 1n : units < 0n ? -1n : 0n, scale: 0 }),
  Math.sign,
)

const NUMBER = 'whole -> first, decimal -> first, double -> first'
const ONE = 'double -> double'
const TWO = 'double double -> double'
const RADIANS_PER_DEGREE = 0.017453292519943295
const degrees = (x: number): number => x / RADIANS_PER_DEGREE
const radians = (x: number): number => x * RADIANS_PER_DEGREE

const elementary: readonly SqlFunction[] = [
  define(200, 'abs', NUMBER, absolute),
  define(
    201,
    'sign',
    [signature('whole -> first'), signature('decimal -> decimal', wholeType), signature('double -> double')],
    sign,
  ),
  define(202, 'ceil,ceiling', ONE, real(Math.ceil)),
  define(
    203,
    'ceil,ceiling',
    [signature('decimal -> decimal', wholeType)],
    strict((value: Decimal) => whole(value, 1n)),
  ),
  define(204, 'floor', ONE, real(Math.floor)),
  define(
    205,
    'floor',
    [signature('decimal -> decimal', wholeType)],
    strict((value: Decimal) => whole(value, -1n)),
  ),
  define(206, 'round', ONE, real(roundHalfEven)),
  define(207, 'round', 'double whole -> double', strict(roundDigits)),
  define(
    208,
    'round',
    [signature('decimal -> decimal', wholeType), signature('decimal whole -> decimal', roundedType)],
    decimalRounding(rescale),
  ),
  define(209, 'trunc', ONE, real(Math.trunc)),
  define(210, 'trunc', 'double whole -> double', strict(truncateDigits)),
  define(
    211,
    'trunc',
    [signature('decimal -> decimal', wholeType), signature('decimal whole -> decimal', roundedType)],
    decimalRounding(truncated),
  ),
  define(
    212,
    'gcd',
    'whole whole -> bigint',
    strict((a: Integer, b: Integer) => integerOf(greatestDivisor(a, b))),
  ),
  define(213, 'lcm', 'whole whole -> bigint', strict(leastMultiple)),
  define(214, 'factorial', [signature('whole -> decimal', longestWhole)], strict(factorial)),
  define(215, 'div', 'whole whole -> widest', strict(divideIntegers)),
  define(216, 'div', [signature('decimal decimal -> decimal', longestWhole)], strict(wholeQuotient)),
]

const powers: readonly SqlFunction[] = [
  define(FUNCTION.power, 'power,pow,^', TWO, real(powerOf)),
  define(220, 'sqrt', ONE, real(squareRoot)),
  define(221, 'cbrt', ONE, real(cubeRoot)),
  define(222, 'exp', ONE, real(exponential)),
  define(
    223,
    'ln',
    ONE,
    real((x) => logarithmOf(x, naturalLogarithm)),
  ),
  define(
    224,
    'log,log10',
    ONE,
    real((x) => logarithmOf(x, logarithm10)),
  ),
  define(
    225,
    'log',
    TWO,
    real((base, x) => logarithmOf(x, (of) => logarithmOf(base, (to) => logarithmOfBase(to, of)))),
  ),
  define(
    226,
    'log2',
    ONE,
    real((x) => logarithmOf(x, logarithm2)),
  ),
]

const angles: readonly SqlFunction[] = [
  define(
    230,
    'pi',
    '-> double',
    strict(() => Math.PI),
  ),
  define(231, 'degrees', ONE, real(degrees)),
  define(232, 'radians', ONE, real(radians)),
  define(233, 'sin', ONE, real(sine)),
  define(234, 'cos', ONE, real(cosine)),
  define(235, 'tan', ONE, real(tangent)),
  define(236, 'cot', ONE, real(cotangent)),
  define(237, 'asin', ONE, real(inverseSine)),
  define(238, 'acos', ONE, real(inverseCosine)),
  define(239, 'atan', ONE, real(inverseTangent)),
  define(240, 'atan2', TWO, real(inverseTangent2)),
  define(241, 'sinh', ONE, real(hyperbolicSine)),
  define(242, 'cosh', ONE, real(hyperbolicCosine)),
  define(243, 'tanh', ONE, real(hyperbolicTangent)),
]

export const mathematicalFunctions: readonly SqlFunction[] = [...elementary, ...powers, ...angles]
