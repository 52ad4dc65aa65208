/**
 * Key hash: FNV-1a over the bytes, followed by the MurmurHash3 finalizer (both in the public domain). It selects a
 * key's bits in a Bloom filter, so it is part of the SSTable format and must never change.
 */
import type { ByteString } from '../../lib/bytes.ts'

/** A signed 32-bit hash (signed, so that it stays a small integer for the JavaScript engine). */
export function hashKey(key: ByteString): number {
  let hash = 0x811c9dc5
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193)
  return mix32(hash)
}

/** hashKey() of the bytes [start, end). */
export function hashKeyBytes(bytes: Buffer, start: number, end: number): number {
  let hash = 0x811c9dc5 | 0
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ (bytes[at] as number), 0x01000193)
  return mix32(hash)
}

/** Spreads every bit of `value` over the result; a bijection of 32-bit integers. */
export function mix32(value: number): number {
  let hash = value ^ (value >>> 16)
  hash = Math.imul(hash, 0x85ebca6b)
  hash ^= hash >>> 13
  hash = Math.imul(hash, 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
