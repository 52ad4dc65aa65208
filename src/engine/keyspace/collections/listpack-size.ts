/**
 * Listpack sizes: how much space a list element takes in a Redis listpack. A list counts its bytes this way, because
 * the encoding that it reports depends on their sum (C5). A listpack adds PACKED_FRAME_SIZE bytes.
 */
import { readVarint, varintSize } from '../../../lib/varint.ts'
import { type Int64, parseIntegerIn } from '../../../protocol/integers.ts'

/** The header and terminator of a listpack. */
export const PACKED_FRAME_SIZE = 7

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
  const integer = parseIntegerIn(text, start, end)
  return framed(integer === null ? stringSize(length) : integerSize(integer))
}

function framed(size: number): number {
  return size + sizeOfLength(size)
}

function stringSize(length: number): number {
  if (length < 64) return 1 + length
  return length < 4_096 ? 2 + length : 5 + length
}

function integerSize(value: Int64): number {
  if (value >= 0 && value < 128) return 1
  if (value >= -4_096 && value < 4_096) return 2
  if (value >= -(2 ** 15) && value < 2 ** 15) return 3
  if (value >= -(2 ** 23) && value < 2 ** 23) return 4
  return value >= -(2 ** 31) && value < 2 ** 31 ? 5 : 9
}

/** Each element is followed by its length, in 7 bits per byte. */
export function sizeOfLength(length: number): number {
  if (length <= 127) return 1
  if (length < 16_383) return 2
  if (length < 2_097_151) return 3
  return length < 268_435_455 ? 4 : 5
}
