/**
 * Keys of indexes that have descending columns or NULLs first. Such a column has the bytes of key-codec.ts, inverted
 * after the marker if it descends, and with the marker 00 for a NULL that comes first.
 */

import type { ByteString } from '../../lib/bytes.ts'
import type { IndexDefinition, IndexKeyDefinition } from '../schema/definition.ts'
import { isCompanion } from '../schema/index-keys.ts'
import { collatedType, converterOf } from '../types/collated-parts.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { checkKeySize, decodeIndexColumns, encodeNullableColumns } from './key-codec.ts'

/** D19: the columns of a companion's entries are cut at this length. */
export const COMPANION_KEY_BYTES = 512
const NULL_FIRST = '\0'

/** Encodes the leading columns, without a size limit. */
export function encodeDirected(
  types: readonly SqlType[],
  keys: readonly IndexKeyDefinition[] | undefined,
  values: readonly Value[],
): ByteString {
  if (keys === undefined) return encodeNullableColumns(types.slice(0, values.length), values)
  let bytes = ''
  for (const [at, value] of values.entries()) {
    const isFirst = value === null && keys[at]?.isNullsFirst === true
    bytes += isFirst
      ? NULL_FIRST
      : directed(encodeColumn(types[at] as SqlType, keys[at]?.order, value), keys[at])
  }
  return bytes
}

/** The bounds of a range in a collated key are collated already. */
function encodeColumn(type: SqlType, order: string | undefined, value: Value): ByteString {
  if (order === undefined) return encodeNullableColumns([type], [value])
  return encodeNullableColumns([collatedType(type, order)], [converterOf(type, order)(value)])
}

/** The columns of an entry. Throws SqlFailure if they are too long, except that those of a companion are cut. */
export function encodeEntryColumns(
  types: readonly SqlType[],
  index: IndexDefinition,
  values: readonly Value[],
): ByteString {
  const bytes = encodeDirected(types, index.keys, values)
  return isCompanion(index) ? bytes.slice(0, COMPANION_KEY_BYTES) : checkKeySize(bytes)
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
  const inverted = Buffer.from(bytes, 'latin1').map((byte, at) => (at === 0 ? byte : 0xff - byte))
  return (inverted as Buffer).toString('latin1')
}
