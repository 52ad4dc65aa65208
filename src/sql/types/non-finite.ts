/**
 * Non-finite numerics and intervals (F48). Each is represented by a value beyond the range of its type, in the right
 * order, so comparison and hashing need no special case. Code that computes with such a value must test for it.
 */

import { SPECIAL_VALUES_LEVEL } from '../../engine/history/versions.ts'
import type { ShapeSource } from './array-shape.ts'
import type { Decimal, Interval } from './value.ts'

/** Infinity is this power of ten, and NaN is twice as much. Adding a finite numeric leaves both out of range. */
export const INFINITY_EXPONENT = 1_001
const INFINITE_UNITS = 10n ** BigInt(INFINITY_EXPONENT)
const NEGATED_INFINITE_UNITS = -INFINITE_UNITS

export const NUMERIC_NAN: Decimal = { units: 2n * INFINITE_UNITS, scale: 0 }
const NUMERIC_INFINITY: Decimal = { units: INFINITE_UNITS, scale: 0 }
const NUMERIC_MINUS_INFINITY: Decimal = { units: NEGATED_INFINITE_UNITS, scale: 0 }

export function isNonFinite({ units, scale }: Decimal): boolean {
  return scale === 0 && (units >= INFINITE_UNITS || units <= NEGATED_INFINITE_UNITS)
}

/** NaN or an infinity as a double, and the sign of any other numeric. Most rules for these need no more. */
export function classOfNumeric(value: Decimal): number {
  const sign = Number(value.units > 0n) - Number(value.units < 0n)
  if (!isNonFinite(value)) return sign
  return value.units > INFINITE_UNITS ? Number.NaN : sign * Number.POSITIVE_INFINITY
}

/** `double` is NaN, an infinity or an integer. */
export function numericOfClass(double: number): Decimal {
  if (Number.isFinite(double)) return { units: BigInt(double), scale: 0 }
  return double > 0 ? NUMERIC_INFINITY : double < 0 ? NUMERIC_MINUS_INFINITY : NUMERIC_NAN
}

/** Longer than any interval whose months and days have 32 bits each. */
const INFINITE_MONTHS = 2 ** 32

/** The fields are in an order of their own, so that V8 keeps storing the months of other intervals as integers. */
export function infiniteInterval(sign: number): Interval {
  return { days: 0, micros: 0, months: sign > 0 ? INFINITE_MONTHS : -INFINITE_MONTHS }
}

/** 1 for infinity, -1 for -infinity, and 0 for a finite interval. */
export function infinityOf({ months }: Interval): number {
  return months === INFINITE_MONTHS ? 1 : months === -INFINITE_MONTHS ? -1 : 0
}

/**
 * Whatever makes such a value from text or from another type must ask this, and otherwise fail as cluster version 17
 * did. An index expression has no cluster version, because its results must never change.
 */
export function allowsNonFinite({ clusterVersion, isReplicated }: ShapeSource = {}): boolean {
  return clusterVersion === undefined ? !isReplicated : clusterVersion >= SPECIAL_VALUES_LEVEL
}
