/** Floating-point parsing and printing, with the shortest digits that round-trip (Q4). */

import { SqlFailure } from '../errors/failure.ts'
import { LONGEST_SHORT_TEXT } from './value.ts'

const NUMBER = /^\s*[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?\s*$/
const NAMES: ReadonlyMap<string, number> = new Map([
  ['nan', Number.NaN],
  ['inf', Infinity],
  ['infinity', Infinity],
  ['+inf', Infinity],
  ['+infinity', Infinity],
  ['-inf', -Infinity],
  ['-infinity', -Infinity],
])

/** Returns null if `text` is not a number. */
export function readDouble(text: string): number | null {
  if (text.length > LONGEST_SHORT_TEXT) return null
  if (!NUMBER.test(text)) return NAMES.get(text.trim().toLowerCase()) ?? null
  const value = Number(text)
  const isLost = value === 0 && /^[^e]*[1-9]/i.test(text)
  if (isLost || !Number.isFinite(value)) throw new SqlFailure('OUT_OF_RANGE', ['double precision'])
  return value
}

/** As PostgreSQL prints it: with an exponent from 1e15 on and below 0.0001. */
export function doubleText(value: number): string {
  const size = Math.abs(value)
  if ((size < 1e15 && size >= 1e-4) || !Number.isFinite(value)) return String(value)
  if (value === 0) return Object.is(value, -0) ? '-0' : '0'
  return withExponent(value)
}

/** The shortest digits that round-trip for a 32-bit float. */
export function singleText(value: number): string {
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits))
    if (Math.fround(short) === value) return String(short)
  }
  return String(Number(value.toPrecision(9)))
}

/** As PostgreSQL prints a real: with an exponent from 1e6 on and below 0.0001. */
export function realText(value: number): string {
  if (value === 0 || !Number.isFinite(value)) return doubleText(value)
  // Subnormal numbers have fewer than six digits.
  let digits = Math.abs(value) < 1.2e-38 ? 1 : 6
  while (digits < 9 && Math.fround(Number(value.toPrecision(digits))) !== value) digits++
  const even = Number(significantText(value, digits))
  const short = Math.fround(even) === value ? even : Number(value.toPrecision(digits))
  return Math.abs(short) >= 1e6 ? withExponent(short) : doubleText(short)
}

/** Like toExponential(), but an exact half is rounded to even, as in C. */
export function significantText(value: number, digits: number): string {
  const longer = value.toExponential(digits)
  const isHalf = /[02468]\.?5e/.test(longer) && value.toExponential(100).replace(/0+e/, 'e') === longer
  return isHalf ? longer.replace(/\.?5e/, 'e') : value.toExponential(digits - 1)
}

function withExponent(value: number): string {
  return value.toExponential().replace(/(?<=e[+-])(?=\d$)/, '0')
}

/** Rounds half to even, as in PostgreSQL. */
export function roundHalfEven(x: number): number {
  const floor = Math.floor(x)
  const rest = x - floor
  if (rest === 0.5) return floor % 2 === 0 ? floor : floor + 1
  return rest > 0.5 ? floor + 1 : floor
}
