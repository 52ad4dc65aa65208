/**
 * Physical keys: the layout of the engine's rows in the store. They are ByteStrings and sort bytewise.
 *
 *   record   database u32 BE (1…) | 0x01 | user key
 *   system   0 u32               | kind | …          rows that no flush drops (expiry-index.ts)
 *
 * The last part of a key is never escaped, because nothing follows it. Kinds 0x02-0xff of a database are available for
 * the rows of typed values. A key that continues after the user key must escape and terminate it.
 */
import { assert } from '../../lib/assert.ts'
import { bigEndian32 } from '../../lib/big-endian.ts'
import { type ByteString, byteStringAt, fromByteString, toByteString } from '../../lib/bytes.ts'
import type { StorageKeyRange } from '../../sql/rows/storage-keys.ts'

export const RECORD_KIND = '\x01'
/** The rows of collections (collections/row-keys.ts). */
export const COLLECTION_KIND = '\x02'
/** The number of bytes before the user key in a record's physical key. */
export const RECORD_PREFIX_SIZE = 5
/** Physical database ids are 1 to this, inclusive. */
export const PHYSICAL_DATABASE_MAX = 2 ** 32 - 2
/** M8: shards allocate ids from here on, because their tables get the meta group's ids, which stay below. */
export const FIRST_SHARD_DATABASE = 2 ** 31

/** The key prefix of a physical database's records. A record's key is this prefix plus the user key. */
export function recordPrefix(physicalDatabase: number): ByteString {
  return bigEndian32(physicalDatabase) + RECORD_KIND
}

/** Longer keys are built by string concatenation. */
const SHORT_KEY = 64
const short = Buffer.alloc(RECORD_PREFIX_SIZE + SHORT_KEY)

/**
 * The physical key of a record: a recordPrefix() plus the user key. Short keys are built as one flat string, because a
 * concatenated string is copied again when its bytes are first read.
 */
export function recordKey(prefix: ByteString, key: Buffer): ByteString {
  if (key.length > SHORT_KEY) return prefix + toByteString(key)
  for (let i = 0; i < RECORD_PREFIX_SIZE; i++) short[i] = prefix.charCodeAt(i)
  for (let i = 0; i < key.length; i++) short[RECORD_PREFIX_SIZE + i] = key[i] as number
  return byteStringAt(short, 0, RECORD_PREFIX_SIZE + key.length)
}

/** The kind of a row of a database, as a character; '' for a system row. */
export function kindInDatabase(key: ByteString): string {
  const isSystem = (key.charCodeAt(0) | key.charCodeAt(1) | key.charCodeAt(2) | key.charCodeAt(3)) === 0
  return isSystem ? '' : key.charAt(4)
}

/** Every row of a physical database. */
export function databaseRange(physicalDatabase: number): StorageKeyRange {
  return { from: bigEndian32(physicalDatabase), to: bigEndian32(physicalDatabase + 1) }
}

/** The records of a physical database whose user keys are >= `fromKey`. */
export function recordRange(physicalDatabase: number, fromKey: ByteString): StorageKeyRange {
  return { from: recordPrefix(physicalDatabase) + fromKey, to: `${bigEndian32(physicalDatabase)}\x02` }
}

/** The user key of a record's physical key. */
export function userKeyOf(physicalKey: ByteString): Buffer {
  assert(physicalKey[4] === RECORD_KIND, 'Cannot take the user key of a row that is not a record')
  return fromByteString(physicalKey.slice(RECORD_PREFIX_SIZE))
}
