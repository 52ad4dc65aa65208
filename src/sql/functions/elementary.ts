/**
 * Elementary functions: powers, logarithms and trigonometry. They are accurate to the last digit, as users of
 * PostgreSQL expect, and identical on every node (Q2). An approximation from lib/mathematics.ts is refined with
 * double-double arithmetic.
 */

import {
  add,
  type DoubleDouble,
  divide,
  exactProduct,
  exactSum,
  multiply,
  negate,
  precise,
  squareRoot,
  subtract,
} from '../../lib/double-double.ts'
import { arcTangent, arcTangent2, logarithm, scaleExponent, splitExponent } from '../../lib/mathematics.ts'

const LN2: DoubleDouble = { high: Math.LN2, low: 2.3190468138462996e-17 }
const LN10: DoubleDouble = { high: Math.LN10, low: -2.1707562233822494e-16 }
const HALF_PI: DoubleDouble = { high: Math.PI / 2, low: 6.123233995736766e-17 }
const ONE = precise(1)
const TERMS = 30
/** 1 / n */
const INVERSES: readonly DoubleDouble[] = Array.from({ length: TERMS }, (_, n) => divide(ONE, precise(n)))
/** Smaller terms add nothing to 1. */
const TERM_MIN = 1e-34
/** Above this range e^x overflows a double, and below it e^x is 0. */
const EXPONENT_MAX = 710
const EXPONENT_MIN = -746

/** π/2 * 2^1300. Reducing the largest doubles needs this many bits. */
const LONG_HALF_PI = BigInt(
  '0x1921fb54442d18469898cc51701b839a252049c1114cf98e804177d4c76273644a29410f31c6809bbdf2a33679a748636605614dbe4b' +
    'e286e9fc26adadaa3848bc90b6aecc4bcfd8de89885d34c6fdad617feb96de80d6fdbdc70d7f6b5133f4b5d3e4822f8963fcc9250cca3d' +
    '9c8b67b8400f97142c77e0b31b4906c38aba734d22c7f51fa499ebf06caba47b9475b2c38c5e6ac410aa5773daa520ee12d2cdace186',
)
const LONG_BITS = 1300n
/** The precision of a reduced angle, in bits. */
const REST_BITS = 200n
/** Smaller angles are reduced with a double-double π/2, without loss. */
const SMALL_ANGLE = 1_000

function rounded({ high, low }: DoubleDouble): number {
  return high + low
}

/** e^x as value * 2^exponent. */
function powerOfE(x: DoubleDouble): { readonly value: DoubleDouble; readonly exponent: number } {
  const exponent = Math.round(x.high / LN2.high)
  const rest = subtract(x, multiply(LN2, precise(exponent)))
  let term = ONE
  let sum = ONE
  for (let n = 1; n < TERMS && Math.abs(term.high) > TERM_MIN; n++) {
    term = multiply(multiply(term, rest), INVERSES[n] as DoubleDouble)
    sum = add(sum, term)
  }
  return { value: sum, exponent }
}

function exponentialOf(x: DoubleDouble): number {
  if (Number.isNaN(x.high)) return x.high
  if (x.high > EXPONENT_MAX) return Number.POSITIVE_INFINITY
  if (x.high < EXPONENT_MIN) return 0
  const { value, exponent } = powerOfE(x)
  return scaleExponent(rounded(value), exponent)
}

export function exponential(x: number): number {
  return exponentialOf(precise(x))
}

/** Requires a finite x > 0. */
function preciseLogarithm(x: number): DoubleDouble {
  let [mantissa, exponent] = splitExponent(x)
  // Center the mantissa on 1, to avoid cancellation near 1.
  if (mantissa < Math.SQRT1_2) {
    mantissa *= 2
    exponent--
  }
  const rough = logarithm(mantissa)
  const power = powerOfE(precise(-rough))
  // x * e^-rough is close to 1, and its logarithm is the error of the approximation.
  const residual = subtract(multiply(precise(scaleExponent(mantissa, power.exponent)), power.value), ONE)
  const rest = subtract(residual, precise((residual.high * residual.high) / 2))
  return add(add(precise(rough), rest), multiply(LN2, precise(exponent)))
}

/** Returns a logarithm function for x > 0. The logarithm of infinity is infinity. */
function logarithmTo(base: DoubleDouble): (x: number) => number {
  return (x) => (Number.isFinite(x) ? rounded(divide(preciseLogarithm(x), base)) : x)
}

export const naturalLogarithm = logarithmTo(ONE)
export const logarithm2 = logarithmTo(LN2)
export const logarithm10 = logarithmTo(LN10)

export function logarithmOfBase(base: number, x: number): number {
  if (!Number.isFinite(x) || !Number.isFinite(base)) return naturalLogarithm(x) / naturalLogarithm(base)
  return rounded(divide(preciseLogarithm(x), preciseLogarithm(base)))
}

/** x^y for a finite x > 0 and a finite y. */
export function positivePower(x: number, y: number): number {
  const { high, low } = preciseLogarithm(x)
  // Beyond this the double-double product would overflow, and the result is 0 or infinite anyway.
  if (Math.abs(y) > 1e20) return high === 0 ? 1 : high > 0 === y > 0 ? Number.POSITIVE_INFINITY : 0
  return exponentialOf(multiply({ high, low }, precise(y)))
}

export function cubeRoot(x: number): number {
  if (x === 0 || !Number.isFinite(x)) return x
  const root = exponentialOf(divide(preciseLogarithm(Math.abs(x)), precise(3)))
  return x < 0 ? -root : root
}

/** Argument reduction: x minus a multiple of π/2, and that multiple, of which only two bits matter. */
function reduced(x: number): { readonly rest: DoubleDouble; readonly quarters: number } {
  if (Math.abs(x) < SMALL_ANGLE) {
    const quarters = Math.round(x / HALF_PI.high)
    const turned = add(exactProduct(quarters, HALF_PI.high), exactProduct(quarters, HALF_PI.low))
    return { rest: subtract(precise(x), turned), quarters }
  }
  if (x < 0) {
    const { rest, quarters } = reduced(-x)
    return { rest: negate(rest), quarters: -quarters }
  }
  const [mantissa, exponent] = splitExponent(x)
  const value = BigInt(scaleExponent(mantissa, 53)) << (LONG_BITS + BigInt(exponent - 53))
  const quarters = (2n * value + LONG_HALF_PI) / (2n * LONG_HALF_PI)
  const rest = (value - quarters * LONG_HALF_PI) >> (LONG_BITS - REST_BITS)
  const high = Number(rest)
  const low = Number(rest - BigInt(high))
  return {
    rest: { high: scaleExponent(high, -Number(REST_BITS)), low: scaleExponent(low, -Number(REST_BITS)) },
    quarters: Number(quarters & 3n),
  }
}

interface SinCos {
  readonly sine: DoubleDouble
  readonly cosine: DoubleDouble
}

/** Requires a finite x. */
function sinCosOf(x: number): SinCos {
  const { rest, quarters } = reduced(x)
  const { sine, cosine } = seriesOf(rest)
  switch (quarters & 3) {
    case 0:
      return { sine, cosine }
    case 1:
      return { sine: cosine, cosine: negate(sine) }
    case 2:
      return { sine: negate(sine), cosine: negate(cosine) }
    default:
      return { sine: negate(cosine), cosine: sine }
  }
}

function seriesOf(x: DoubleDouble): SinCos {
  const sums = [ONE, x]
  let term = x
  for (let n = 2; n < TERMS && Math.abs(term.high) > TERM_MIN * Math.abs(x.high); n++) {
    term = multiply(multiply(term, x), INVERSES[n] as DoubleDouble)
    const isAdded = n % 4 < 2
    sums[n % 2] = add(sums[n % 2] as DoubleDouble, isAdded ? term : negate(term))
  }
  return { sine: sums[1] as DoubleDouble, cosine: sums[0] as DoubleDouble }
}

export function sine(x: number): number {
  return Number.isFinite(x) ? (x === 0 ? x : rounded(sinCosOf(x).sine)) : Number.NaN
}

export function cosine(x: number): number {
  return Number.isFinite(x) ? rounded(sinCosOf(x).cosine) : Number.NaN
}

export function tangent(x: number): number {
  if (!Number.isFinite(x)) return Number.NaN
  const sinCos = sinCosOf(x)
  return x === 0 ? x : rounded(divide(sinCos.sine, sinCos.cosine))
}

export function cotangent(x: number): number {
  if (!Number.isFinite(x)) return Number.NaN
  if (x === 0) return 1 / x
  const sinCos = sinCosOf(x)
  return rounded(divide(sinCos.cosine, sinCos.sine))
}

/** The angle whose tangent y/x is, for x >= 0. */
function angleOf(y: DoubleDouble, x: DoubleDouble): DoubleDouble {
  if (x.high === 0) return y.high === 0 ? precise(0) : y.high > 0 ? HALF_PI : negate(HALF_PI)
  const rough = arcTangent(y.high / x.high)
  const { sine: sin, cosine: cos } = sinCosOf(rough)
  // This is the tangent of the approximation's error, which is so small that it equals the error.
  const residual = divide(
    subtract(multiply(y, cos), multiply(x, sin)),
    add(multiply(x, cos), multiply(y, sin)),
  )
  return add(precise(rough), residual)
}

export function inverseTangent(x: number): number {
  if (Math.abs(x) < 1e-9 || Number.isNaN(x)) return x
  if (Math.abs(x) > 1e17) return x > 0 ? HALF_PI.high : -HALF_PI.high
  return rounded(angleOf(precise(x), ONE))
}

/** The angle of the point (x, y). */
export function inverseTangent2(y: number, x: number): number {
  const ratio = Math.abs(y / x)
  if (!(ratio > 1e-9 && ratio < 1e17)) return arcTangent2(y, x)
  const [, exponent] = splitExponent(x)
  const angle = angleOf(precise(scaleExponent(y, -exponent)), precise(Math.abs(scaleExponent(x, -exponent))))
  if (x > 0) return rounded(angle)
  const half = add(HALF_PI, HALF_PI)
  return rounded(subtract(y < 0 ? negate(half) : half, angle))
}

export function inverseSine(x: number): number {
  if (!(Math.abs(x) <= 1)) return Number.NaN
  if (Math.abs(x) < 1e-9) return x
  return rounded(angleOf(precise(x), squareRoot(multiply(exactSum(1, -x), exactSum(1, x)))))
}

export function inverseCosine(x: number): number {
  if (!(Math.abs(x) <= 1)) return Number.NaN
  const other = squareRoot(multiply(exactSum(1, -x), exactSum(1, x)))
  if (x >= 0) return rounded(angleOf(other, precise(x)))
  const half = angleOf(other, precise(-x))
  return rounded(subtract(add(HALF_PI, HALF_PI), half))
}

/** Combines e^x / 2 and e^-x / 2 with `join`. */
function hyperbolic(x: number, join: (up: DoubleDouble, down: DoubleDouble) => DoubleDouble): number {
  // e^x / 2 may fit in a double even if e^x overflows.
  const size = subtract(precise(Math.abs(x)), LN2)
  const up = powerOfE(size)
  if (size.high > 40) return scaleExponent(rounded(up.value), up.exponent)
  const scaled = (part: DoubleDouble, exponent: number): DoubleDouble => ({
    high: scaleExponent(part.high, exponent),
    low: scaleExponent(part.low, exponent),
  })
  const first = scaled(up.value, up.exponent)
  return rounded(join(first, divide(precise(0.25), first)))
}

export function hyperbolicSine(x: number): number {
  if (Math.abs(x) < 1e-9 || !Number.isFinite(x)) return x
  const size = Math.abs(x) > EXPONENT_MAX + 1 ? Number.POSITIVE_INFINITY : hyperbolic(x, subtract)
  return x < 0 ? -size : size
}

export function hyperbolicCosine(x: number): number {
  if (!Number.isFinite(x)) return Math.abs(x)
  return Math.abs(x) > EXPONENT_MAX + 1 ? Number.POSITIVE_INFINITY : hyperbolic(x, add)
}

export function hyperbolicTangent(x: number): number {
  if (Math.abs(x) < 1e-9 || Number.isNaN(x)) return x
  if (Math.abs(x) > 22) return x > 0 ? 1 : -1
  const { value, exponent } = powerOfE(precise(2 * Math.abs(x)))
  const up: DoubleDouble = {
    high: scaleExponent(value.high, exponent),
    low: scaleExponent(value.low, exponent),
  }
  const size = rounded(divide(subtract(up, ONE), add(up, ONE)))
  return x < 0 ? -size : size
}
