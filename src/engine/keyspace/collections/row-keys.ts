/**
 * Storage keys of collection rows (keys.ts has those of records). The layout is final.
 *
 *   rows of a collection   database u32 BE | 0x02 | id u56 BE | path | kind u8 | number u48 BE
 *   removal marks          0 u32 | 0x40 | id u56 BE | database u32 BE | path                      collection-gc.ts
 *   field expiry index     0 u32 | 0x41 | time u64 BE | database u32 BE | id u56 BE | field       no value
 *
 * The path is empty except for nested collections (nested-collection.ts). Each step of it is a kind and a number.
 */

import { bigEndian32, bigEndian64, readBigEndian32, readBigEndian64 } from '../../../lib/big-endian.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import type { StorageKeyRange } from '../../../sql/rows/storage-keys.ts'
import { COLLECTION_KIND } from '../keys.ts'

/** The numbers are part of the format. They also define the order in which rows are removed. */
export const RowKind = {
  /** Nested collections only. */
  head: 0,
  bucket: 1,
  node: 2,
  value: 3,
  userKey: 4,
  /** Steps of a path. */
  directory: 0x10,
  member: 0x11,
} as const
export type RowKind = (typeof RowKind)[keyof typeof RowKind]

const SYSTEM = bigEndian32(0)
const REMOVAL = `${SYSTEM}\x40`
const FIELD_EXPIRY = `${SYSTEM}\x41`
/** Database, kind and id. */
const COLLECTION_SIZE = 12
/** A kind and a number. */
export const PATH_STEP_SIZE = 7

/** The key prefix of a collection's rows. */
export function collectionPrefix(physicalDatabase: number, id: number): ByteString {
  return bigEndian32(physicalDatabase) + COLLECTION_KIND + bigEndian64(id).slice(1)
}

/** The id of the collection that a row belongs to. */
export function collectionAt(key: ByteString): number {
  return readId(key, COLLECTION_SIZE - 7)
}

/** `prefix` is that of collectionPrefix(). */
export function rowKey(prefix: ByteString, kind: number, number: number): ByteString {
  const high = Math.floor(number / 2 ** 32)
  return prefix + (String.fromCharCode(kind, high >>> 8, high & 0xff) + bigEndian32(number >>> 0))
}

/** The inverse of rowKey(). `at` is the size of the prefix. */
export function parseRowKey(key: ByteString, at = COLLECTION_SIZE): { kind: number; number: number } {
  const high = key.charCodeAt(at + 1) * 2 ** 8 + key.charCodeAt(at + 2)
  return { kind: key.charCodeAt(at), number: high * 2 ** 32 + readBigEndian32(key, at + 3) }
}

export function removalKey(physicalDatabase: number, id: number): ByteString {
  return REMOVAL + bigEndian64(id).slice(1) + bigEndian32(physicalDatabase)
}

/** The key range of all removal marks. */
export const REMOVALS: StorageKeyRange = { from: REMOVAL, to: FIELD_EXPIRY }

/** The inverse of removalKey(). */
export function removalOf(key: ByteString): { physicalDatabase: number; id: number; path: ByteString } {
  const at = REMOVAL.length
  return { id: readId(key, at), physicalDatabase: readBigEndian32(key, at + 7), path: key.slice(at + 11) }
}

export function fieldExpiryKey(
  expiresAt: number,
  physicalDatabase: number,
  id: number,
  field: ByteString,
): ByteString {
  return (
    FIELD_EXPIRY + bigEndian64(expiresAt) + bigEndian32(physicalDatabase) + bigEndian64(id).slice(1) + field
  )
}

/** The rows of fields that expire at `nowMs` or before. */
export function fieldExpiryUntil(nowMs: number): StorageKeyRange {
  return { from: FIELD_EXPIRY, to: FIELD_EXPIRY + bigEndian64(Math.floor(nowMs) + 1) }
}

/** The inverse of fieldExpiryKey(). */
export function fieldOfExpiry(key: ByteString): {
  expiresAt: number
  physicalDatabase: number
  id: number
  field: ByteString
} {
  const at = FIELD_EXPIRY.length
  return {
    expiresAt: readBigEndian64(key, at),
    physicalDatabase: readBigEndian32(key, at + 8),
    id: readId(key, at + 12),
    field: key.slice(at + 19),
  }
}

function readId(key: ByteString, at: number): number {
  const high = key.charCodeAt(at) * 2 ** 16 + key.charCodeAt(at + 1) * 2 ** 8 + key.charCodeAt(at + 2)
  return high * 2 ** 32 + readBigEndian32(key, at + 3)
}
