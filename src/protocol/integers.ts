/**
 * Signed 64-bit integers, parsed and added as in Redis. A value is a number while its magnitude is at most 2^53 - 1,
 * and a bigint only beyond that.
 */

/** A signed 64-bit integer; a bigint only where a number would not be exact. */
export type Int64 = number | bigint

const INT64_MAX = 2n ** 63n - 1n
const INT64_MIN = -(2n ** 63n)
const ZERO = 0x30
const NINE = 0x39
const MINUS = 0x2d
const INT64_DIGITS = 19

/**
 * Parses an integer by Redis' rules: no sign but '-', no leading zero, no space, and within 64 bits. Returns null for
 * anything else.
 */
export function parseInteger(text: Buffer): Int64 | null {
  return parseIntegerIn(text, 0, text.length)
}

/** The same for bytes [from, end) of `text`. */
export function parseIntegerIn(text: Buffer, from: number, end: number): Int64 | null {
  const negative = text[from] === MINUS
  const start = negative ? from + 1 : from
  const digits = end - start
  if (digits < 1 || digits > INT64_DIGITS) return null
  if (text[start] === ZERO) return digits === 1 && !negative ? 0 : null
  let value = 0
  for (let i = start; i < end; i++) {
    const byte = text[i] as number
    if (byte < ZERO || byte > NINE) return null
    value = value * 10 + (byte - ZERO)
  }
  if (value <= Number.MAX_SAFE_INTEGER) return negative ? -value : value
  return narrow(BigInt(text.toString('latin1', from, end)))
}

/** The sum, or null when it does not fit 64 bits. */
export function addIntegers(a: Int64, b: Int64): Int64 | null {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b
    if (Number.isSafeInteger(sum)) return sum
  }
  return narrow(BigInt(a) + BigInt(b))
}

/** -value, or null for -2^63. */
export function negateInteger(value: Int64): Int64 | null {
  if (typeof value === 'number') return value === 0 ? 0 : -value
  return narrow(-value)
}

function narrow(value: bigint): Int64 | null {
  if (value > INT64_MAX || value < INT64_MIN) return null
  const small = Number(value)
  return Number.isSafeInteger(small) ? small : value
}
