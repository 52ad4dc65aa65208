/**
 * Keys of indexes that have descending columns or NULLs first. Such a column has the bytes of key-codec.ts, inverted
 * after the marker if it descends, and with the marker 00 for a NULL that comes first.
 */

import { type ByteString, fromByteString, toByteString } from '../../lib/bytes.ts'
import { type RecordBatch, writtenBytes } from '../../lib/record-batch.ts'
import type { IndexDefinition, IndexKeyDefinition } from '../schema/definition.ts'
import { isCompanion } from '../schema/index-keys.ts'
import { collatedType, converterOf } from '../types/collated-parts.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { checkKeySize, decodeIndexColumns, writeNullable } from './key-codec.ts'

/** D19: the columns of a companion's entries are cut at this length. */
export const COMPANION_KEY_BYTES = 512
const NULL_FIRST = '\0'

/** Encodes the leading columns, without a size limit. */
export function encodeDirected(
  types: readonly SqlType[],
  keys: readonly IndexKeyDefinition[] | undefined,
  values: readonly Value[],
): ByteString {
  return writtenBytes((out) => writeDirected(out, types, keys, values), null, null)
}

function writeDirected(
  out: RecordBatch,
  types: readonly SqlType[],
  keys: readonly IndexKeyDefinition[] | undefined,
  values: readonly Value[],
): void {
  const count = Math.min(types.length, values.length)
  for (let at = 0; at < count; at++) {
    const key = keys?.[at]
    if (key === undefined) writeNullable(out, types[at] as SqlType, values[at] as Value)
    else writeColumn(out, types[at] as SqlType, key, values[at] as Value)
  }
}

function writeColumn(out: RecordBatch, type: SqlType, key: IndexKeyDefinition, value: Value): void {
  const { order } = key
  const start = out.size
  if (value === null && key.isNullsFirst === true) out.byteString(NULL_FIRST)
  // The bounds of a range in a collated key are collated already.
  else if (order === undefined) writeNullable(out, type, value)
  else writeNullable(out, collatedType(type, order), converterOf(type, order)(value))
  if (key.isDescending === true) invertColumn(out.bytes, start, out.size)
}

/** The marker at `start` stays. */
function invertColumn(bytes: Buffer, start: number, end: number): void {
  for (let at = start + 1; at < end; at++) bytes[at] = ~(bytes[at] as number)
}

/** The columns of an entry. Throws SqlFailure if they are too long, except that those of a companion are cut. */
export function encodeEntryColumns(
  types: readonly SqlType[],
  index: IndexDefinition,
  values: readonly Value[],
): ByteString {
  return writtenBytes((out) => writeEntryColumns(out, types, index, values), null, null)
}

/** Appends the bytes of encodeEntryColumns(). If it throws, the caller must cancel the record. */
export function writeEntryColumns(
  out: RecordBatch,
  types: readonly SqlType[],
  index: IndexDefinition,
  values: readonly Value[],
): void {
  const start = out.size
  writeDirected(out, types, index.keys, values)
  if (isCompanion(index)) out.size = Math.min(out.size, start + COMPANION_KEY_BYTES)
  else checkKeySize(out.size - start)
}

/** Whether any of the columns at the start of `bytes` is NULL. */
export function hasNullColumn(
  types: readonly SqlType[],
  keys: readonly IndexKeyDefinition[] | undefined,
  bytes: ByteString,
): boolean {
  let rest = bytes
  return types.some((type, at) => {
    if (rest.startsWith(NULL_FIRST)) return true
    const { values, end } = decodeIndexColumns([type], directed(rest, keys?.[at]), 0)
    rest = rest.slice(end)
    return values[0] === null
  })
}

/** `bytes` are one column, or its beginning, with the marker. */
export function directed(bytes: ByteString, key: IndexKeyDefinition | undefined): ByteString {
  if (key?.isDescending !== true) return bytes
  const inverted = fromByteString(bytes)
  invertColumn(inverted, 0, inverted.length)
  return toByteString(inverted)
}
