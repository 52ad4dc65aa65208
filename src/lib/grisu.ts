/**
 * Grisu2 double-to-decimal conversion (Loitsch, Printing Floating-Point Numbers Quickly and Accurately with Integers,
 * 2010). The digits always round-trip and are nearly always the shortest that do. Redis prints scores this way, and
 * clients would notice where JavaScript's digits differ.
 */
import { assert } from './assert.ts'

/** The number is 0.d1d2d3… * 10 ** point. */
export interface DecimalDigits {
  readonly digits: string
  readonly point: number
}

/** The implicit leading bit, within the upper word of the 53-bit significand. */
const HIDDEN_BIT = 2 ** 20
const EXPONENT_BIAS = 1075
const WORD_BITS = 64
const HALF = 1n << 63n
/** The cached powers of ten are every eighth one, starting with this. */
const FIRST_POWER = -348
const POWER_STEP = 8
const POWER_COUNT = 87
/** The allowed range for the number of fraction bits in a product. */
const POINT_MIN = 32
const POINT_MAX = 60
const LOG10_OF_2 = 0.30102999566398114

/** 64 bits * 2 ** exponent. */
interface Power {
  readonly bits: bigint
  readonly exponent: number
}

const view = new DataView(new ArrayBuffer(8))
const powers: (Power | undefined)[] = new Array(POWER_COUNT)

/** `value` must be finite and positive. */
export function grisuDigits(value: number): DecimalDigits {
  assert(value > 0 && Number.isFinite(value), () => `${value} is not a positive finite number`)
  view.setFloat64(0, value)
  const high = view.getUint32(0)
  const biased = high >>> 20
  const top = (high & 0xfffff) + (biased === 0 ? 0 : HIDDEN_BIT)
  const low = view.getUint32(4)
  const shift = top === 0 ? 32 + Math.clz32(low) : Math.clz32(top)
  const binary = Math.max(biased, 1) - EXPONENT_BIAS - shift
  const index = powerIndex(binary)
  const power = powerAt(index)
  const middle = ((BigInt(top) << 32n) + BigInt(low)) << BigInt(shift)
  const half = 1n << BigInt(shift - 1)
  // Just below a power of two, doubles are spaced half as far apart.
  const below = top === HIDDEN_BIT && low === 0 ? half >> 1n : half
  // Narrow the interval by one at each end, because the products are rounded.
  const upper = scaled(middle + half, power) - 1n
  const width = upper - scaled(middle - below, power) - 1n
  const distance = upper - scaled(middle, power)
  const point = BigInt(-(binary + power.exponent + WORD_BITS))
  const ten = FIRST_POWER + POWER_STEP * index
  for (let last = lastPlace(value); ; last--) {
    const digits = digitsUpTo(last + ten, { upper, width, distance, point })
    if (digits !== null) return { digits, point: digits.length + last }
  }
}

/** The decimal position of the last digit of the shortest representation; 0 = the units digit. */
function lastPlace(value: number): number {
  const text = value.toExponential()
  const end = text.indexOf('e')
  return Number(text.slice(end + 1)) - Math.max(0, end - 2)
}

/** Fixed-point numbers with `point` fraction bits. */
interface Interval {
  readonly upper: bigint
  readonly width: bigint
  /** The distance from the value to `upper`. */
  readonly distance: bigint
  readonly point: bigint
}

/**
 * The digits of `upper` down to 10 ** `place`, with the last one decremented while that moves closer to the value.
 * Returns null if they fall outside the interval.
 */
function digitsUpTo(place: number, { upper, width, distance, point }: Interval): string | null {
  const factor = 10n ** BigInt(Math.max(0, -place))
  const unit = (10n ** BigInt(Math.max(0, place))) << point
  const far = distance * factor
  const wide = width * factor
  let digits = (upper * factor) / unit
  let rest = upper * factor - digits * unit
  if (rest > wide) return null
  while (rest < far && wide - rest >= unit && (rest + unit < far || far - rest > rest + unit - far)) {
    digits--
    rest += unit
  }
  return String(digits)
}

/** The product's upper half, rounded. */
function scaled(bits: bigint, power: Power): bigint {
  return (bits * power.bits + HALF) >> 64n
}

/** The index of the power of ten that moves the binary point into the range for digit generation. */
function powerIndex(binary: number): number {
  const about = Math.trunc(-(binary + POWER_COUNT) * LOG10_OF_2)
  let index = Math.trunc((about - FIRST_POWER) / POWER_STEP)
  for (;;) {
    const point = -(binary + powerAt(index).exponent + WORD_BITS)
    if (point > POINT_MAX) index++
    else if (point < POINT_MIN) index--
    else return index
  }
}

function powerAt(index: number): Power {
  const known = powers[index]
  if (known !== undefined) return known
  const power = powerOfTen(FIRST_POWER + POWER_STEP * index)
  powers[index] = power
  return power
}

/** Rounded to the nearest 64-bit significand. */
function powerOfTen(exponent: number): Power {
  const ten = 10n ** BigInt(Math.abs(exponent))
  const size = ten.toString(2).length
  // Keep one extra bit for rounding, and another for a quotient, which may come out one bit shorter.
  const shift = exponent < 0 ? size + WORD_BITS + 1 : WORD_BITS + 1 - size
  const long =
    exponent < 0 ? (1n << BigInt(shift)) / ten : shift >= 0 ? ten << BigInt(shift) : ten >> BigInt(-shift)
  const extra = long.toString(2).length - WORD_BITS
  const bits = (long + (1n << BigInt(extra - 1))) >> BigInt(extra)
  return { bits, exponent: extra - shift }
}
