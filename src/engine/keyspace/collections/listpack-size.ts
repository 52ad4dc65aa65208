/**
 * Listpack sizes: how much space a list element takes in a Redis listpack. A list counts its bytes this way, because
 * the encoding that it reports depends on their sum (C5). A listpack adds PACKED_FRAME_SIZE bytes.
 */
import { readVarint, varintSize } from '../../../lib/varint.ts'
import { type Int64, parseInteger } from '../../../protocol/integers.ts'

/** The header and terminator of a listpack. */
export const PACKED_FRAME_SIZE = 7

const INTEGER_BYTES_MAX = 20
const MINUS = 0x2d
const ZERO = 0x30
const NINE = 0x39

/** The listpack size of the text at `at` (entries.ts). */
export function packedSize(entries: Buffer, at: number): number {
  const tag = readVarint(entries, at)
  const length = Math.floor(tag / 2)
  const start = at + varintSize(tag)
  // A text that has its own row is longer than any integer.
  return tag % 2 === 1 ? framed(stringSize(length)) : packedSizeOf(entries, start, start + length)
}

/** The listpack size of bytes [start, end) of `text`. */
export function packedSizeOf(text: Buffer, start: number, end: number): number {
  const length = end - start
  const isShort = length > 0 && length <= INTEGER_BYTES_MAX
  const integer = isShort && mayBeInteger(text[start]) ? parseInteger(text.subarray(start, end)) : null
  return framed(integer === null ? stringSize(length) : integerSize(integer))
}

function framed(size: number): number {
  return size + sizeOfLength(size)
}

function mayBeInteger(first = 0): boolean {
  return first === MINUS || (first >= ZERO && first <= NINE)
}

function stringSize(length: number): number {
  if (length < 64) return 1 + length
  return length < 4_096 ? 2 + length : 5 + length
}

function integerSize(value: Int64): number {
  if (value >= 0 && value < 128) return 1
  if (value >= -4_096 && value < 4_096) return 2
  for (const bytes of [2, 3, 4])
    if (value >= -(2 ** (8 * bytes - 1)) && value < 2 ** (8 * bytes - 1)) return 1 + bytes
  return 9
}

/** Each element is followed by its length, in 7 bits per byte. */
export function sizeOfLength(length: number): number {
  if (length <= 127) return 1
  if (length < 16_383) return 2
  if (length < 2_097_151) return 3
  return length < 268_435_455 ? 4 : 5
}
