/**
 * The hash function of HyperLogLogs: MurmurHash64A with Redis' seed. It computes on pairs of 32-bit integers, because
 * BigInt would allocate in every step.
 */
import { INDEX_BITS, RANK_MAX, REGISTERS } from './format.ts'

const SEED = 0xadc83b19
/** The halves of the 64-bit multiplier. */
const M_HIGH = 0xc6a4a793
const M_LOW = 0x5bd1e995
/** Murmur's `x ^= x >> 47` changes only the low half, by the high half shifted by this much. */
const SHIFT = 47 - 32

/** An element raises the register `index` to at least `rank`. */
export interface RegisterUpdate {
  readonly index: number
  readonly rank: number
}

/** The low bits of the hash select the register. The rank is the position of the first 1 among the other bits. */
export function hashElement(element: Buffer): RegisterUpdate {
  const { length } = element
  let high = productHigh(0, length)
  let low = Math.imul(length, M_LOW) ^ SEED
  for (let at = 0; at < length; at += 8) {
    let wordLow = readPadded(element, at)
    let wordHigh = readPadded(element, at + 4)
    // A last word of fewer than 8 bytes is not mixed.
    if (at + 8 <= length) {
      wordHigh = productHigh(wordHigh, wordLow)
      wordLow = Math.imul(wordLow, M_LOW) ^ (wordHigh >>> SHIFT)
      wordHigh = productHigh(wordHigh, wordLow)
      wordLow = Math.imul(wordLow, M_LOW)
    }
    low ^= wordLow
    high = productHigh(high ^ wordHigh, low)
    low = Math.imul(low, M_LOW)
  }
  low ^= high >>> SHIFT
  high = productHigh(high, low)
  low = Math.imul(low, M_LOW) ^ (high >>> SHIFT)
  return { index: low & (REGISTERS - 1), rank: rankOf(high, low >>> INDEX_BITS) }
}

function rankOf(high: number, restOfLow: number): number {
  if (restOfLow !== 0) return firstOne(restOfLow)
  return high === 0 ? RANK_MAX : 32 - INDEX_BITS + firstOne(high)
}

/** Counts from 1, starting at the lowest bit. */
function firstOne(bits: number): number {
  return 32 - Math.clz32(bits & -bits)
}

/** Bits 32 to 63 of the product with the multiplier. The partial products fit 32 bits, so they are exact. */
function productHigh(high: number, low: number): number {
  const a = low >>> 16
  const b = low & 0xffff
  const first = Math.imul(a, M_LOW & 0xffff) + (Math.imul(b, M_LOW & 0xffff) >>> 16)
  const second = Math.imul(b, M_LOW >>> 16) + (first & 0xffff)
  const carry = Math.imul(a, M_LOW >>> 16) + (first >>> 16) + (second >>> 16)
  return (carry + Math.imul(low, M_HIGH) + Math.imul(high, M_LOW)) | 0
}

/** A little-endian 32-bit integer. Bytes after the end count as 0. */
function readPadded(bytes: Buffer, at: number): number {
  let word = 0
  for (let i = Math.min(at + 4, bytes.length) - 1; i >= at; i--) word = (word << 8) | (bytes[i] as number)
  return word
}
