/**
 * Change records and tombstones: a table stores the latest change of each key, and which keys were deleted.
 *
 *   change    flags u8 (1: a deletion) | primary key
 *   deleted   seq u56 | born u56
 */

import { type ByteString, fromByteString, toByteString } from '../../lib/bytes.ts'
import { DELETED_COLUMN, SEQ_COLUMN, type TableDefinition } from '../schema/definition.ts'
import type { Tuple, Value } from '../types/value.ts'
import { decodeKey } from './key-codec.ts'
import { keyTypesOf } from './layout.ts'
import { readU56, writeU56 } from './row-codec.ts'
import { keySuffix } from './storage-keys.ts'

const DELETION = 1
const TOMBSTONE_SIZE = 14

export interface ChangeRecord {
  readonly isDeletion: boolean
  /** Encoded by encodeKey(). */
  readonly key: ByteString
}

export function encodeChange(isDeletion: boolean, key: ByteString): Buffer {
  return fromByteString(String.fromCharCode(isDeletion ? DELETION : 0) + key)
}

/** Turns the primary key at offset `keyStart` into the change that inserted it, and returns where that starts. */
export function markAsChange(bytes: Buffer, keyStart: number): number {
  bytes[keyStart - 1] = 0
  return keyStart - 1
}

export function readChange(bytes: Buffer): ChangeRecord {
  return { isDeletion: bytes[0] === DELETION, key: toByteString(bytes.subarray(1)) }
}

/** `seq` is the seq of the deletion, and `born` the seq at which the key was inserted. */
export function encodeTombstone(seq: number, born: number): Buffer {
  const bytes = Buffer.allocUnsafe(TOMBSTONE_SIZE)
  writeU56(bytes, 0, seq)
  writeU56(bytes, 7, born)
  return bytes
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
    this.#key = decodeKey(keyTypesOf(table), keySuffix(storageKey))
    this.#seq = readTombstone(bytes).seq
    return this
  }

  at(column: number): Value {
    if (column === SEQ_COLUMN) return this.#seq
    if (column === DELETED_COLUMN) return true
    return this.#key[(this.#table as TableDefinition).primaryKey.indexOf(column)] ?? null
  }
}
