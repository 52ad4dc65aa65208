/**
 * Change records and tombstones: a table stores the latest change of each key, and which keys were deleted.
 *
 *   change    flags u8 (1: a deletion) | primary key
 *   deleted   seq u56 | born u56 | the primary key's columns with lossy keys, as they were written (value-codec.ts)
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { type ByteString, fromByteString, toByteString } from '../../lib/bytes.ts'
import type { RecordBatch } from '../../lib/record-batch.ts'
import { DELETED_COLUMN, SEQ_COLUMN, type TableDefinition } from '../schema/definition.ts'
import { descriptors } from '../types/descriptors.ts'
import { hasPart, type SqlType } from '../types/sql-type.ts'
import type { Tuple, Value } from '../types/value.ts'
import { readValue, writeValue } from '../types/value-codec.ts'
import { decodeKey } from './key-codec.ts'
import { layoutOf } from './layout.ts'
import { bornOf, readU56, StoredRow, writeU56 } from './row-codec.ts'
import { keySuffix, kindAt, kinds } from './storage-keys.ts'

const DELETION = 1
const TOMBSTONE_SIZE = 14
export const TOMBSTONE_SEQ_OFFSETS: readonly number[] = [0, 7]

export interface ChangeRecord {
  readonly isDeletion: boolean
  /** Encoded by encodeKey(). */
  readonly key: ByteString
}

export function encodeChange(isDeletion: boolean, key: ByteString): Buffer {
  return fromByteString(String.fromCharCode(isDeletion ? DELETION : 0) + key)
}

/** Appends the part of a change that precedes its primary key. */
export function beginChange(out: RecordBatch, isDeletion: boolean): void {
  out.u8(isDeletion ? DELETION : 0)
}

export function readChange(bytes: Buffer): ChangeRecord {
  return { isDeletion: bytes[0] === DELETION, key: toByteString(bytes.subarray(1)) }
}

/** `seq` is the seq of the deletion, and `born` the seq at which the key was inserted. */
export function encodeTombstone(seq: number, born: number): Buffer {
  return setTombstone(Buffer.allocUnsafe(TOMBSTONE_SIZE), 0, seq, born)
}

/** Appends the bytes of encodeTombstone(). */
export function writeTombstone(out: RecordBatch, seq: number, born: number): void {
  const at = out.reserve(TOMBSTONE_SIZE)
  setTombstone(out.bytes, at, seq, born)
}

function setTombstone(bytes: Buffer, at: number, seq: number, born: number): Buffer {
  writeU56(bytes, at, seq)
  writeU56(bytes, at + 7, born)
  return bytes
}

/** Whether its tombstones take more from a row than `born`. */
export function hasLossyKey(table: TableDefinition): boolean {
  return layoutOf(table, table.version).keyTypes.some(hasLossyKeys)
}

/** F17: the encoded key does not tell how such a column was written, such as the case of a citext. */
function hasLossyKeys(type: SqlType): boolean {
  return hasPart(type, ({ kind }) => descriptors[kind].hasLossyKeys === true)
}

/** The tombstone of the stored row `bytes`. */
export function tombstoneOf(
  table: TableDefinition,
  storageKey: ByteString,
  bytes: Buffer,
  seq: number,
): Buffer {
  const head = encodeTombstone(seq, bornOf(bytes))
  if (!hasLossyKey(table)) return head
  const { keyTypes } = layoutOf(table, table.version)
  const row = new StoredRow().set(table, storageKey, bytes)
  const writer = new ByteWriter()
  for (const [at, type] of keyTypes.entries())
    if (hasLossyKeys(type)) writeValue(writer, row.at(table.primaryKey[at] as number))
  return Buffer.concat([head, writer.finish()])
}

/** The primary key of the row or tombstone `bytes`, with each column as it was written. */
export function writtenKey(table: TableDefinition, storageKey: ByteString, bytes: Buffer): Value[] {
  const types = layoutOf(table, table.version).keyTypes
  const key = decodeKey(types, keySuffix(storageKey))
  if (!types.some(hasLossyKeys)) return key
  const row = kindAt(storageKey) === kinds.deleted ? null : new StoredRow().set(table, storageKey, bytes)
  const tail = new ByteReader(bytes.subarray(TOMBSTONE_SIZE))
  for (const [at, type] of types.entries()) {
    if (!hasLossyKeys(type)) continue
    if (row !== null) key[at] = row.at(table.primaryKey[at] as number)
    else if (bytes.length > TOMBSTONE_SIZE) key[at] = readValue(tail)
  }
  return key
}

export function readTombstone(bytes: Buffer): { readonly seq: number; readonly born: number } {
  return { seq: readU56(bytes, 0), born: readU56(bytes, 7) }
}

/**
 * A tombstone as queries see it: the key and seq, and NULL in all other columns. One object is reused for many rows.
 */
export class DeletedRow implements Tuple {
  #table: TableDefinition | null = null
  #key: readonly Value[] = []
  #seq = 0

  /** `bytes` is the value stored at `storageKey`. */
  set(table: TableDefinition, storageKey: ByteString, bytes: Buffer): this {
    this.#table = table
    this.#key = writtenKey(table, storageKey, bytes)
    this.#seq = readTombstone(bytes).seq
    return this
  }

  at(column: number): Value {
    if (column === SEQ_COLUMN) return this.#seq
    if (column === DELETED_COLUMN) return true
    return this.#key[(this.#table as TableDefinition).primaryKey.indexOf(column)] ?? null
  }
}
