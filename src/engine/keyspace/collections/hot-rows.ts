/**
 * Hot rows (C4): the rows that nearly every change of a collection rewrites, whichever member it concerns. They are
 * its record, or the head row of a nested collection, and the inner nodes of its tree. The store keeps their buffers
 * instead of copying them, so whoever encodes such a row must allocate it and never change it.
 */
import type { ByteString } from '../../../lib/bytes.ts'
import { COLLECTION_KIND, kindInDatabase, RECORD_KIND } from '../keys.ts'
import { RecordType, typeOf } from '../records.ts'
import { PATH_STEP_SIZE, RowKind } from './row-keys.ts'

export function isHotRow(key: ByteString, value: Buffer): boolean {
  const kind = kindInDatabase(key)
  if (kind === RECORD_KIND) return typeOf(value) !== RecordType.string
  if (kind !== COLLECTION_KIND) return false
  const rowKind = key.charCodeAt(key.length - PATH_STEP_SIZE)
  // A node begins with its level, which is 0 for a leaf.
  return rowKind === RowKind.head || (rowKind === RowKind.node && value[0] !== 0)
}
