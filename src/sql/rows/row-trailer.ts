/**
 * Row trailers (F16): the values of the hidden columns that are newer than a row. They follow its last byte, so the row
 * keeps its schema version, and a definition that lacks those columns reads it as before.
 *
 *   entry   column id u32 | trailer id u32 | size u32 | value (value-codec.ts)
 *
 * A rollback leaves its entries behind, and frees the column id. No trailer id is used twice, so they are never read.
 */

import { ByteWriter } from '../../lib/byte-writer.ts'
import { readU32, writeU32 } from '../../lib/bytes.ts'
import type { ColumnDefinition } from '../schema/definition.ts'
import type { Value } from '../types/value.ts'
import { writeValue } from '../types/value-codec.ts'

const [TRAILER_ID_AT, SIZE_AT] = [4, 8]
export const ENTRY_HEAD_SIZE = 12

const scratch = Buffer.allocUnsafeSlow(16 * 1024)

/** `values` is indexed by column id. A NULL needs no entry. */
export function encodeTrailer(columns: readonly ColumnDefinition[], values: readonly Value[]): Buffer {
  const writer = new ByteWriter(scratch)
  const sizes: [at: number, size: number][] = []
  for (const { id, trailerId = 0 } of columns) {
    const value = values[id] ?? null
    if (value === null) continue
    const at = writer.size
    writer.u32(id)
    writer.u32(trailerId)
    writer.u32(0)
    writeValue(writer, value)
    sizes.push([at + SIZE_AT, writer.size - at - ENTRY_HEAD_SIZE])
  }
  const bytes = writer.copy()
  for (const [at, size] of sizes) writeU32(bytes, at, size)
  return bytes
}

/** The offset after the entry that begins at `at`. */
export function entryEnd(bytes: Buffer, at: number): number {
  return at + ENTRY_HEAD_SIZE + readU32(bytes, at + SIZE_AT)
}

/** The offset of the column's entry in the trailer from `start` to `end`; -1 if it has none. */
export function findEntry(bytes: Buffer, start: number, end: number, column: ColumnDefinition): number {
  for (let at = start; at < end; at = entryEnd(bytes, at))
    if (readU32(bytes, at) === column.id && readU32(bytes, at + TRAILER_ID_AT) === column.trailerId) return at
  return -1
}

/** A copy of `row`, whose trailer begins at `start`, with the entries `added` and without the obsolete ones. */
export function withTrailer(
  row: Buffer,
  start: number,
  added: Buffer,
  isObsolete: (column: number, trailerId: number) => boolean,
): Buffer {
  const bytes = Buffer.allocUnsafe(row.length + added.length)
  bytes.set(row)
  let size = start
  for (let at = start; at < row.length; at = entryEnd(row, at))
    if (!isObsolete(readU32(row, at), readU32(row, at + TRAILER_ID_AT)))
      size += row.copy(bytes, size, at, entryEnd(row, at))
  bytes.set(added, size)
  return size === row.length ? bytes : bytes.subarray(0, size + added.length)
}
