/** Exact 64-bit integer arithmetic (Q4). Each value has one representation, and overflow is an error. */

import { SqlFailure } from '../errors/failure.ts'
import { type Integer, LONGEST_SHORT_TEXT } from './value.ts'

export type IntegerKind = 'smallint' | 'int' | 'bigint'

const GREATEST = 2n ** 63n - 1n
const LEAST = -(2n ** 63n)
/** The type names in PostgreSQL's error messages. */
export const integerNames: Readonly<Record<IntegerKind, string>> = {
  smallint: 'smallint',
  int: 'integer',
  bigint: 'bigint',
}

/** Returns the canonical representation of `value`. Throws if it exceeds 64 bits. */
export function integerOf(value: bigint): Integer {
  const number = Number(value)
  if (Number.isSafeInteger(number)) return number
  if (value > GREATEST || value < LEAST) throw new SqlFailure('OUT_OF_RANGE', [integerNames.bigint])
  return value
}

/** Returns `value` if it fits the type, and throws otherwise. */
export function checkRange(value: Integer, kind: IntegerKind): Integer {
  if (kind === 'bigint') return value
  const bound = kind === 'int' ? 0x8000_0000 : 0x8000
  if (typeof value === 'bigint' || value >= bound || value < -bound) {
    throw new SqlFailure('OUT_OF_RANGE', [integerNames[kind]])
  }
  return value
}

export function addIntegers(a: Integer, b: Integer): Integer {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b
    if (Number.isSafeInteger(sum)) return sum
  }
  return integerOf(BigInt(a) + BigInt(b))
}

export function subtractIntegers(a: Integer, b: Integer): Integer {
  if (typeof a === 'number' && typeof b === 'number') {
    const difference = a - b
    if (Number.isSafeInteger(difference)) return difference
  }
  return integerOf(BigInt(a) - BigInt(b))
}

export function multiplyIntegers(a: Integer, b: Integer): Integer {
  if (typeof a === 'number' && typeof b === 'number') {
    const product = a * b
    // 0 * -1 is -0, and -0 + 0 is 0.
    if (Number.isSafeInteger(product)) return product + 0
  }
  return integerOf(BigInt(a) * BigInt(b))
}

/** Truncates towards zero. */
export function divideIntegers(a: Integer, b: Integer): Integer {
  if (b === 0) throw new SqlFailure('DIVISION_BY_ZERO')
  // The quotient of two safe integers is never rounded up to the next whole number.
  if (typeof a === 'number' && typeof b === 'number') return Math.trunc(a / b) + 0
  return integerOf(BigInt(a) / BigInt(b))
}

/** Has the sign of `a`. */
export function remainderOfIntegers(a: Integer, b: Integer): Integer {
  if (b === 0) throw new SqlFailure('DIVISION_BY_ZERO')
  // The quotient of safe integers is exact, and `%` of doubles is slow.
  if (typeof a === 'number' && typeof b === 'number') return a - Math.trunc(a / b) * b + 0
  return integerOf(BigInt(a) % BigInt(b))
}

const HALF = 1e8

const GROUP = 1_000
/** String() is slow for a number that is not in V8's cache, which a long series of them also fills with garbage. */
const GROUPS = Array.from({ length: GROUP }, (_, group) => String(group).padStart(3, '0'))

/** JavaScript prints large integers as floating-point numbers. Printing two halves takes a third of the time. */
export function integerText(value: Integer): string {
  if (typeof value === 'number' && value >= GROUP && value < GROUP ** 3 && value === (value | 0)) {
    const high = (value / GROUP) | 0
    return integerText(high) + GROUPS[value - high * GROUP]
  }
  if (typeof value === 'bigint' || value === (value | 0)) return String(value)
  const size = Math.abs(value)
  const high = Math.floor(size / HALF)
  return `${value < 0 ? '-' : ''}${high === 0 ? size : high + String(size - high * HALF + HALF).slice(1)}`
}

/** The literal notations: 0x1F, 0o17, 0b101, 1_000. */
const LITERAL = /^\s*([+-]?)(0x(?:_?[\da-f])+|0o(?:_?[0-7])+|0b(?:_?[01])+|\d+(?:_\d+)+)\s*$/i

function readLiteral(text: string): Integer | null {
  const [, sign, digits] = LITERAL.exec(text) ?? []
  if (digits === undefined) return null
  const size = BigInt(digits.replaceAll('_', '').toLowerCase())
  return integerOf(sign === '-' ? -size : size)
}

const INTEGER = /^\s*([+-]?)0*(\d{1,20})\s*$/

/** Returns null if `text` is not an integer. Throws if it exceeds 64 bits. */
export function readInteger(text: string): Integer | null {
  if (text.length > LONGEST_SHORT_TEXT) return null
  const [, sign, digits] = INTEGER.exec(text) ?? []
  if (digits === undefined) {
    if (/^\s*[+-]?\d+\s*$/.test(text)) throw new SqlFailure('OUT_OF_RANGE', [integerNames.bigint])
    return readLiteral(text)
  }
  const small = Number(digits)
  if (Number.isSafeInteger(small)) return sign === '-' ? 0 - small : small
  return integerOf(sign === '-' ? -BigInt(digits) : BigInt(digits))
}

/** The value of the one to nine digits from `start` to `end`, and -1 for any other text. */
export function smallNatural(text: string, start = 0, end = text.length): number {
  if (end <= start || end - start > 9) return -1
  let value = 0
  for (let at = start; at < end; at++) {
    const digit = text.charCodeAt(at) - 0x30
    if (digit < 0 || digit > 9) return -1
    value = 10 * value + digit
  }
  return value
}
