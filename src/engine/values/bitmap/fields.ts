/**
 * Bit fields: integers of any width inside a string, with reads, writes and overflow handling. Values are BigInts,
 * because widths go up to 64 bits.
 */
import { parseInteger } from '../../../protocol/integers.ts'

/** An integer that is `bits` wide (1-64, unsigned up to 63) and starts at bit `offset`, highest bit first. */
export interface BitField {
  readonly signed: boolean
  readonly bits: number
  readonly offset: number
}

/** How to handle a value that does not fit: keep the low bits, saturate, or skip the write. */
export type Overflow = 'WRAP' | 'SAT' | 'FAIL'

const SIGNED_BITS_MAX = 64
const UNSIGNED_BITS_MAX = 63
const LOWER_I = 0x69
const LOWER_U = 0x75
const BYTE = 0xffn

/** Parses a type such as 'i8' or 'u63'; null if invalid. As in Redis, the text ends at its first zero byte. */
export function parseFieldType(text: Buffer): Omit<BitField, 'offset'> | null {
  const signed = text[0] === LOWER_I
  if (!signed && text[0] !== LOWER_U) return null
  const end = text.indexOf(0)
  const bits = parseInteger(text.subarray(1, end < 0 ? text.length : end))
  const most = signed ? SIGNED_BITS_MAX : UNSIGNED_BITS_MAX
  return bits === null || bits < 1 || bits > most ? null : { signed, bits: Number(bits) }
}

/** Reads the integer at `field`. Bits past the end are 0. */
export function readField(bytes: Buffer, field: BitField): bigint {
  const { from, to, shift } = bytesUnder(field)
  const value = readSpan(bytes, from, to) >> shift
  return field.signed ? BigInt.asIntN(field.bits, value) : BigInt.asUintN(field.bits, value)
}

/** Writes a value that fits; the field must lie inside `bytes`. */
export function writeField(bytes: Buffer, field: BitField, value: bigint): void {
  const { from, to, shift } = bytesUnder(field)
  const mask = ((1n << BigInt(field.bits)) - 1n) << shift
  let rest = (readSpan(bytes, from, to) & ~mask) | (BigInt.asUintN(field.bits, value) << shift)
  for (let i = to - 1; i >= from; i--) {
    bytes[i] = Number(rest & BYTE)
    rest >>= 8n
  }
}

/** Fits `value` into the field according to `overflow`. Returns null if it overflows under FAIL. */
export function fit({ signed, bits }: BitField, value: bigint, overflow: Overflow): bigint | null {
  const width = BigInt(bits)
  const max = signed ? (1n << (width - 1n)) - 1n : (1n << width) - 1n
  const min = signed ? -max - 1n : 0n
  if (value >= min && value <= max) return value
  if (overflow === 'FAIL') return null
  if (overflow === 'SAT') return value < min ? min : max
  return signed ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value)
}

/** The bytes that a field touches, and how many bits follow it in the last one. */
function bytesUnder({ offset, bits }: BitField): { from: number; to: number; shift: bigint } {
  const to = (offset + bits + 7) >>> 3
  return { from: offset >>> 3, to, shift: BigInt(to * 8 - offset - bits) }
}

function readSpan(bytes: Buffer, from: number, to: number): bigint {
  let value = 0n
  for (let i = from; i < to; i++) value = (value << 8n) | BigInt(bytes[i] ?? 0)
  return value
}
