/**
 * Storage keys: the layout of a table's records in the store.
 *
 *   table u32 BE | owner | kind u8 | …       owner: a text as in key-codec.ts; empty in a shared table
 *   10  row        primary key
 *   11  change     seq u56 BE                 one for each live key and each tombstone
 *   12  facts
 *   13  deleted    primary key
 *   14  file       number u32 BE
 *   15  folder     of the owners in a USER table, as 16 to 18: engine/tables/maintenance/owner-records.ts
 *   16  counts
 *   17  unwritten
 *   18  due
 *   20  index      index u16 BE, columns, primary key; unique and no column NULL: without the key
 *
 * Building a key requires naming the owner, so no condition can reach the rows of another owner.
 */

import { assert } from '../../lib/assert.ts'
import { bigEndian32, bigEndian64, readBigEndian32 } from '../../lib/big-endian.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { RecordBatch } from '../../lib/record-batch.ts'
import { isOwned, type TableDefinition } from '../schema/definition.ts'
import { decodeKey, encodeKeyPrefix } from './key-codec.ts'

export const kinds = {
  row: 10,
  change: 11,
  facts: 12,
  deleted: 13,
  file: 14,
  folder: 15,
  counts: 16,
  unwritten: 17,
  due: 18,
  index: 20,
} as const
export type TableRecordKind = (typeof kinds)[keyof typeof kinds]

export const TABLE_SIZE = 4
export const OWNER_END = '\0\x01'
const OWNER = [{ kind: 'text' }] as const
const OWNER_AND_REST = [...OWNER, { kind: 'bytes' }] as const

/** The size of the index number that precedes the columns of an index entry. */
export const INDEX_SIZE = 2

/** A half-open range of storage keys. */
export interface StorageKeyRange {
  readonly from: ByteString
  readonly to: ByteString
}

/** The storage keys of one owner in one table. */
export class TableKeyspace {
  /** The prefix of all of these keys. */
  readonly prefix: ByteString
  /** A write asks for the key of one row many times, and V8 would flatten and hash each new string again. */
  #lastKey: ByteString | null = null
  #lastRow: ByteString = ''

  private constructor(table: number, owner: string) {
    this.prefix = bigEndian32(table) + (owner === '' ? OWNER_END : encodeKeyPrefix(OWNER, [owner]))
  }

  /** Q12: `owner` must be '' for a table without row owners, and non-empty for any other. */
  static of(table: Pick<TableDefinition, 'id' | 'kind'>, owner: string): TableKeyspace {
    assert(
      isOwned(table) === (owner !== ''),
      () => `The row owner does not match the kind of ${table.kind} table ${table.id}`,
    )
    return new TableKeyspace(table.id, owner)
  }

  /** The keyspace that `user` can access: the user's own rows, or the shared ones. */
  static visibleTo(user: string, table: Pick<TableDefinition, 'id' | 'kind'>): TableKeyspace {
    return TableKeyspace.of(table, isOwned(table) ? user : '')
  }

  /** For a record that names its own owner. The table's definition may no longer exist. */
  static ofRecord(table: number, owner: string): TableKeyspace {
    return new TableKeyspace(table, owner)
  }

  /** All keys of the owner. */
  get all(): StorageKeyRange {
    return { from: this.prefix, to: `${this.prefix.slice(0, -1)}\x02` }
  }

  /** Like `all`, but includes the owners whose names are this name, then \x01, then anything. */
  get allNamed(): StorageKeyRange {
    return { from: this.prefix, to: `${this.prefix.slice(0, -OWNER_END.length)}\x02` }
  }

  /** `key` must come from encodeKey(). */
  row(key: ByteString): ByteString {
    if (key !== this.#lastKey) {
      this.#lastKey = key
      this.#lastRow = this.#begin(kinds.row) + key
    }
    return this.#lastRow
  }

  deleted(key: ByteString): ByteString {
    return this.#begin(kinds.deleted) + key
  }

  change(seq: number): ByteString {
    return this.#begin(kinds.change) + seqBytes(seq)
  }

  get metadataKey(): ByteString {
    return this.#begin(kinds.facts)
  }

  file(number: number): ByteString {
    return this.#begin(kinds.file) + bigEndian32(number)
  }

  /** The prefix of an index's entries. The columns (encodeIndexColumns()) and the primary key follow. */
  index(id: number): ByteString {
    return this.#begin(kinds.index) + bigEndian32(id).slice(-INDEX_SIZE)
  }

  /** The records of a kind whose suffix is in [from, to). A null `to` means the end of the kind. */
  range(kind: TableRecordKind, from: ByteString = '', to: ByteString | null = null): StorageKeyRange {
    const storageKey = this.#begin(kind)
    return { from: storageKey + from, to: to === null ? this.#begin(kind + 1) : storageKey + to }
  }

  /** The changes after `afterSeq`, up to and including `upToSeq`. */
  changes(afterSeq: number, upToSeq = Number.MAX_SAFE_INTEGER): StorageKeyRange {
    return this.range(kinds.change, seqBytes(afterSeq + 1), seqBytes(upToSeq + 1))
  }

  #begin(kind: number): ByteString {
    return this.prefix + String.fromCharCode(kind)
  }
}

/** All records of a table, of all owners. */
export function tableRange(table: number): StorageKeyRange {
  return { from: bigEndian32(table), to: bigEndian32(table + 1) }
}

/** The range that has the rows of all owners. In a table with owners, it has other records too. */
export function rowRangeOf(table: Pick<TableDefinition, 'id' | 'kind'>): StorageKeyRange {
  return isOwned(table) ? tableRange(table.id) : TableKeyspace.of(table, '').range(kinds.row)
}

export function tableAt(storageKey: ByteString): number {
  return readBigEndian32(storageKey, 0)
}

/** The key without the table id: the owner, kind and suffix. */
export function stripTablePrefix(storageKey: ByteString): ByteString {
  return storageKey.slice(TABLE_SIZE)
}

/** The inverse of stripTablePrefix(). */
export function withTablePrefix(table: number, part: ByteString): ByteString {
  return bigEndian32(table) + part
}

/** The offset of the suffix, which follows the kind, in the keys of a shared table. */
export const SHARED_START = TABLE_SIZE + OWNER_END.length + 1

/** The offset of the suffix in a key of any table. */
export function suffixStart(storageKey: ByteString): number {
  return storageKey.indexOf(OWNER_END, TABLE_SIZE) + OWNER_END.length + 1
}

/** Like suffixStart(), for the key at offset `start` of a buffer. The result is an offset in the buffer. */
export function suffixStartIn(bytes: Buffer, start: number): number {
  let at = start + TABLE_SIZE
  while (at < bytes.length && (bytes[at] !== 0 || bytes[at + 1] !== 1)) at++
  return at + OWNER_END.length + 1
}

/** The part after the kind. For rows and tombstones it is the primary key. */
export function keySuffix(storageKey: ByteString): ByteString {
  return storageKey.slice(suffixStart(storageKey))
}

export function kindAt(storageKey: ByteString): number {
  return storageKey.charCodeAt(suffixStart(storageKey) - 1)
}

/** The index that a key belongs to, or null if it is not an index entry. */
export function indexAt(storageKey: ByteString): number | null {
  const start = suffixStart(storageKey)
  if (storageKey.charCodeAt(start - 1) !== kinds.index) return null
  return storageKey.charCodeAt(start) * 256 + storageKey.charCodeAt(start + 1)
}

/** The owner in a key, for scans across all owners; '' for shared rows. */
export function ownerAt(storageKey: ByteString): string {
  return ownerIn(stripTablePrefix(storageKey))
}

/** Like ownerAt(), for the result of stripTablePrefix(). */
export function ownerIn(part: ByteString): string {
  return decodeKey(OWNER_AND_REST, part)[0] as string
}

export const SEQ_SIZE = 7

/** Encodes a seq as SEQ_SIZE order-preserving bytes. */
export function seqBytes(seq: number): ByteString {
  return bigEndian64(seq).slice(1)
}

/** The size of the key of a change in a shared table. */
export const CHANGE_KEY_SIZE = SHARED_START + SEQ_SIZE

/** Appends what follows the keyspace's prefix in the key of a change. */
export function writeChangeSuffix(out: RecordBatch, seq: number): void {
  out.bigEndian32(kinds.change * 2 ** 24 + Math.floor(seq / 2 ** 32))
  out.bigEndian32(seq)
}

export function seqOfChange(storageKey: ByteString): number {
  const start = suffixStart(storageKey)
  return (readBigEndian32(storageKey, start - 1) % 2 ** 24) * 2 ** 32 + readBigEndian32(storageKey, start + 3)
}

/** The lowest key above all keys that start with `prefix`, or null if there is none. */
export function endOfPrefix(prefix: ByteString): ByteString | null {
  let length = prefix.length
  while (length > 0 && prefix.charCodeAt(length - 1) === 0xff) length--
  if (length === 0) return null
  return prefix.slice(0, length - 1) + String.fromCharCode(prefix.charCodeAt(length - 1) + 1)
}
