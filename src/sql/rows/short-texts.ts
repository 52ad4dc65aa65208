/**
 * Text decoding with a cache for short ASCII strings. Columns such as a status or a country repeat a few values. A
 * cached string needs no call into native code, no allocation, and no hashing when it is a key of a Map.
 */
import { textAt } from '../../lib/bytes.ts'

const CACHED_BYTES = 32
const SLOT_BITS = 10
/** Only some strings are entered, so that a column of distinct values pays little and evicts little. */
const MISSES_PER_ENTRY = 16

const cached: string[] = new Array(2 ** SLOT_BITS).fill('')
let misses = 0

/** Decodes the UTF-8 in [begin, end). */
export function readText(bytes: Buffer, begin: number, end: number): string {
  const size = end - begin
  if (size === 0) return ''
  if (size > CACHED_BYTES) return textAt(bytes, begin, end)
  const sample =
    ((bytes[begin] as number) << 24) |
    ((bytes[begin + (size >> 1)] as number) << 16) |
    ((bytes[end - 1 - (size >> 2)] as number) << 8) |
    (bytes[end - 1] as number)
  const slot = Math.imul(sample + (size << 19), 0x9e37_79b1) >>> (32 - SLOT_BITS)
  const known = cached[slot] as string
  if (known.length === size) {
    let at = size - 1
    while (at >= 0 && known.charCodeAt(at) === bytes[begin + at]) at--
    if (at < 0) return known
  }
  const text = textAt(bytes, begin, end)
  misses = (misses + 1) % MISSES_PER_ENTRY
  // Only in ASCII is each code unit equal to its byte.
  if (text.length === size && misses === 0) cached[slot] = text
  return text
}
