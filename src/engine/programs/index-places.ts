/** Where the rows of a table stand in its indexes. */

import { type ByteString, toByteString } from '../../lib/bytes.ts'
import { encodeIndexColumns } from '../../sql/rows/keys.ts'
import type { TablePlaces } from '../../sql/rows/places.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import type { Rows } from '../state/rows.ts'
import type { IndexShape } from './table-shape.ts'

/** `holder`: the row's key where it has the place for itself, else null. */
export interface IndexPlace {
  readonly index: IndexShape
  readonly key: ByteString
  readonly holder: ByteString | null
}

/** Throws SqlFailure when the row is too long for the index. */
export function placeIn(places: TablePlaces, index: IndexShape, row: Tuple, key: ByteString): IndexPlace {
  const { id, columns, isUnique } = index.definition
  const values = valuesOf(index.pending?.view(row) ?? row, columns)
  const place = places.index(id) + encodeIndexColumns(index.types, values)
  if (isUnique && !values.includes(null)) return { index, key: place, holder: key }
  return { index, key: place + key, holder: null }
}

export function valuesOf(row: Tuple, columns: readonly number[]): Value[] {
  return columns.map((column) => row.at(column))
}

/** Another row may stand there. */
export function isShared({ index, holder }: IndexPlace): boolean {
  return holder !== null && index.definition.state === 'filling'
}

/** While a unique index fills, a row that is not in it yet may want the place of another. */
export function isHeld(rows: Rows, { key, holder }: IndexPlace): boolean {
  const bytes = rows.get(key)
  return bytes !== null && toByteString(bytes) === holder
}
