/** Primary keys in a sort. Most are small positive integers, and as numbers those need no object on the heap. */

import { type ByteString, byteStringAt } from '../../lib/bytes.ts'
import { keySuffix, SHARED_START } from '../../sql/rows/storage-keys.ts'
import type { BorrowedRow } from '../../storage/lsm/types.ts'

export type PackedKey = ByteString | number

/** The first half of such an integer's key. */
const HIGH_WORD = 0x8000_0000

/** For a row of a shared table. */
export function packedKeyOf(record: BorrowedRow): PackedKey {
  const { keyStart = -1, keyEnd = -1, bytes } = record
  if (keyStart < 0) return keySuffix(record.key)
  const start = keyStart + SHARED_START
  const isSmall = keyEnd - start === 8 && bytes.readUInt32BE(start) === HIGH_WORD
  return isSmall ? bytes.readInt32BE(start + 4) : byteStringAt(bytes, start, keyEnd)
}

export function unpackKey(key: PackedKey): ByteString {
  if (typeof key === 'string') return key
  return String.fromCharCode(
    HIGH_WORD >>> 24,
    0,
    0,
    0,
    key >>> 24,
    (key >>> 16) & 0xff,
    (key >>> 8) & 0xff,
    key & 0xff,
  )
}
