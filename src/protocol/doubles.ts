/** Parsing and formatting of doubles as in Redis, for sorted set scores and arithmetic on them. */
import { toByteString } from '../lib/bytes.ts'
import { grisuDigits } from '../lib/grisu.ts'
import { parseInteger } from './integers.ts'

/** Whole numbers up to this one are written in full. */
export const WHOLE_MAX = 2 ** 62
/** A number is padded with fewer zeros than this before or after its digits. Otherwise it gets an exponent. */
export const ZEROS = 7
/** A fraction whose first digit is this close to the point never gets an exponent. */
export const NEAR = 4

const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/
const HEXADECIMAL = /^([+-]?)0[xX](?=\.?[\da-fA-F])([\da-fA-F]*)(?:\.([\da-fA-F]*))?(?:[pP]([+-]?\d+))?$/
const INFINITY = /^([+-]?)inf(?:inity)?$/i
const HAS_DIGIT = /[1-9]/
const HAS_HEX_DIGIT = /[1-9a-fA-F]/
/** A longer text is rejected without being parsed. */
const TEXT_BYTES_MAX = 64 * 1024
/** The bits of a double's significand, and the exponent of the smallest representable bit. */
const FRACTION_BITS = 53
const LAST_BIT = -1074
/** Beyond it a number is infinite or 0, however many digits it has. */
const EXPONENT_MAX = 2 ** 40

/** Parses a double. Null if `text` is not a number, overflows, or underflows to 0. */
export function parseDouble(text: Buffer): number | null {
  const integer = parseInteger(text)
  if (typeof integer === 'number') return integer
  if (text.length > TEXT_BYTES_MAX) return null
  const spelled = toByteString(text)
  const value = spelledDouble(spelled)
  if (value === null || INFINITY.test(spelled)) return value
  if (!Number.isFinite(value)) return null
  return value === 0 && isAboveZero(spelled) ? null : value
}

/** Parses a range bound, which allows overflow and underflow and accepts more spellings. */
export function parseBound(text: Buffer): number | null {
  const integer = parseInteger(text)
  if (typeof integer === 'number') return integer
  if (text.length > TEXT_BYTES_MAX) return null
  const [spelled = ''] = toByteString(text).split('\0', 1)
  return spelled === '' ? 0 : spelledDouble(spelled.replace(/^[\t-\r ]+/, ''))
}

/** Formats a double with the same digits as Redis. */
export function doubleText(value: number): string {
  if (Number.isSafeInteger(value)) return Object.is(value, -0) ? '-0' : String(value)
  if (Number.isNaN(value)) return 'nan'
  const sign = value < 0 ? '-' : ''
  const size = Math.abs(value)
  if (size === Number.POSITIVE_INFINITY) return `${sign}inf`
  if (Number.isInteger(value) && size <= WHOLE_MAX) return String(BigInt(value))
  return sign + positiveText(size)
}

export function doubleReply(value: number): Buffer {
  return Buffer.from(`,${doubleText(value)}\r\n`, 'latin1')
}

function positiveText(value: number): string {
  const { digits, point } = grisuDigits(value)
  const { length } = digits
  const decimals = length - point
  const first = point - 1
  if (decimals <= 0 && Math.abs(first) < length + ZEROS) return digits + '0'.repeat(-decimals)
  if (decimals > 0 && (decimals < ZEROS || Math.abs(first) < NEAR)) {
    if (point <= 0) return `0.${'0'.repeat(-point)}${digits}`
    return `${digits.slice(0, point)}.${digits.slice(point)}`
  }
  const fraction = length === 1 ? '' : `.${digits.slice(1)}`
  return `${digits[0]}${fraction}e${first < 0 ? '-' : '+'}${Math.abs(first)}`
}

function spelledDouble(text: string): number | null {
  if (DECIMAL.test(text)) return Number(text)
  const infinity = INFINITY.exec(text)
  if (infinity !== null) return infinity[1] === '-' ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY
  const hexadecimal = HEXADECIMAL.exec(text)
  return hexadecimal === null ? null : fromHexadecimal(hexadecimal)
}

function fromHexadecimal([, sign, whole = '', fraction = '', exponent = '0']: RegExpExecArray): number {
  const bits = BigInt(`0x0${whole}${fraction}`)
  const power = Math.max(-EXPONENT_MAX, Math.min(Number(exponent), EXPONENT_MAX)) - 4 * fraction.length
  if (bits === 0n) return sign === '-' ? -0 : 0
  const size = bits.toString(2).length
  // Round only once: a subnormal double has fewer bits.
  const extra = Math.max(size - FRACTION_BITS, LAST_BIT - power, 0)
  const value = extra > size + 1 ? 0 : scaled(Number(roundedToEven(bits, BigInt(extra))), power + extra)
  return sign === '-' ? -value : value
}

function roundedToEven(bits: bigint, extra: bigint): bigint {
  if (extra === 0n) return bits
  const kept = bits >> extra
  const rest = bits - (kept << extra)
  const half = 1n << (extra - 1n)
  return rest > half || (rest === half && kept % 2n === 1n) ? kept + 1n : kept
}

/** `value` * 2 ** `power`, in two steps, because the factor alone may not fit a double. */
function scaled(value: number, power: number): number {
  const first = Math.max(LAST_BIT, Math.min(power, 971))
  return value * 2 ** first * 2 ** (power - first)
}

function isAboveZero(text: string): boolean {
  if (HEXADECIMAL.test(text)) return HAS_HEX_DIGIT.test(text.replace(/^[+-]?0[xX]/, '').replace(/[pP].*/, ''))
  return HAS_DIGIT.test(text.replace(/[eE].*/, ''))
}
