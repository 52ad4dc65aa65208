/**
 * Removal marks (C10): rows that record which collections await GC and how far it has progressed. row-keys.ts has the
 * key. The value is little-endian, and its layout is final:
 *
 *   u48 rows (0 if they are not counted), u8 kind and u48 number of the next row to remove, u8 flag, then the rest of
 *   that row's key if it belongs to a nested collection
 *
 * The flag is 1 for a hash with field TTLs, and 2 for a deleted consumer, which is purged instead of removed by rows.
 */

import type { ByteString } from '../../../lib/bytes.ts'
import type { Rows } from '../../state/rows.ts'
import { readU48, writeU48 } from '../records.ts'
import type { CollectionHead } from './head.ts'
import { removalKey, type removalOf } from './row-keys.ts'

const FLAG_AT = 13
const MARK_SIZE = 14
const PURGE = 2

/** Marks for removal all rows of a collection id that no record refers to any more. */
export function scheduleRemoval(
  rows: Rows,
  physicalDatabase: number,
  head: Pick<CollectionHead, 'id' | 'rows'>,
  isExpiring = false,
): void {
  const mark = encodeMark({ rows: head.rows, kind: 0, number: 0, rest: '', isExpiring })
  rows.put(removalKey(physicalDatabase, head.id), mark)
}

/** Marks a nested collection for the removal of its rows, or for a purge (values/stream/groups/purge.ts). */
export function scheduleNestedRemoval(
  rows: Rows,
  { physicalDatabase, id, path }: ReturnType<typeof removalOf>,
  way: 'rows' | 'purge',
): void {
  const mark = Buffer.alloc(MARK_SIZE)
  if (way === 'purge') mark[FLAG_AT] = PURGE
  rows.put(removalKey(physicalDatabase, id) + path, mark)
}

export function isPurgeMark(value: Buffer): boolean {
  return value[FLAG_AT] === PURGE
}

/** The progress of a removal: all rows before `kind`, `number` and `rest` are gone. */
export interface RemovalMark {
  readonly rows: number
  readonly kind: number
  readonly number: number
  readonly rest: ByteString
  /** Set for a hash with field TTLs, whose rows in the expiry index are removed with its buckets. */
  readonly isExpiring: boolean
}

export function encodeMark({ rows, kind, number, rest, isExpiring }: RemovalMark): Buffer {
  const out = Buffer.allocUnsafe(MARK_SIZE + rest.length)
  writeU48(out, 0, rows)
  out[6] = kind
  writeU48(out, 7, number)
  out[FLAG_AT] = isExpiring ? 1 : 0
  out.write(rest, MARK_SIZE, 'latin1')
  return out
}

export function decodeMark(value: Buffer): RemovalMark {
  return {
    rows: readU48(value, 0),
    kind: value[6] as number,
    number: readU48(value, 7),
    rest: value.toString('latin1', MARK_SIZE),
    isExpiring: value[FLAG_AT] === 1,
  }
}
