/**
 * hashtext() and hashtextextended(), from which applications derive the keys of advisory locks. They are PostgreSQL's
 * variant of Bob Jenkins' lookup3, as a little-endian server computes it.
 */

import { integerOf } from '../../types/integer.ts'
import type { Integer } from '../../types/value.ts'
import { define, type SqlFunction, strict } from '../function.ts'

const INITIAL = 0x9e3779b9 + 3_923_095
const BLOCK_BYTES = 12
const MIX_ROTATIONS = [4, 6, 8, 16, 19, 4]
const FINAL_ROTATIONS = [14, 11, 25, 16, 4, 14, 24]

function rotated(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits))
}

/** The result is a signed 64-bit integer. Hash partitions rely on it, so it must never change. */
export function hashBytes(bytes: Buffer, seed: bigint): bigint {
  let a = (INITIAL + bytes.length) | 0
  let b = a
  let c = a
  const add = (block: Buffer, at: number, lastShift: number): void => {
    a = (a + block.readInt32LE(at)) | 0
    b = (b + block.readInt32LE(at + 4)) | 0
    c = (c + (block.readInt32LE(at + 8) << lastShift)) | 0
  }
  // Each round is the same step, with the words in the next roles.
  const mix = (): void => {
    for (const bits of MIX_ROTATIONS) [a, b, c] = [b, (c + b) | 0, (a - c) ^ rotated(c, bits)]
  }
  if (seed !== 0n) {
    a = (a + Number(BigInt.asIntN(32, seed >> 32n))) | 0
    b = (b + Number(BigInt.asIntN(32, seed))) | 0
    mix()
  }
  let at = 0
  for (; at + BLOCK_BYTES <= bytes.length; at += BLOCK_BYTES) {
    add(bytes, at, 0)
    mix()
  }
  add(Buffer.concat([bytes.subarray(at)], BLOCK_BYTES), 0, 8)
  for (const bits of FINAL_ROTATIONS) [a, b, c] = [b, ((c ^ b) - rotated(b, bits)) | 0, a]
  // Seven rounds have left the last two results in `a` and `b`.
  return (BigInt(a) << 32n) | BigInt(b >>> 0)
}

const narrow = strict((text: string) => Number(BigInt.asIntN(32, hashBytes(Buffer.from(text), 0n))))
const wide = strict((text: string, seed: Integer) => integerOf(hashBytes(Buffer.from(text), BigInt(seed))))
const TRAITS = { isFrozen: false, steps: { call: 2000, character: 30 } } as const

export const hashFunctions: readonly SqlFunction[] = [
  define(1738, 'hashtext', 'text -> int', narrow, TRAITS),
  define(1739, 'hashtextextended', 'text bigint -> bigint', wide, TRAITS),
]
