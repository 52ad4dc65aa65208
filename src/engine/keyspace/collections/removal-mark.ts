/**
 * Removal marks (C10): rows that record which collections await GC and how far it has progressed. row-keys.ts has the
 * key. The value is little-endian, and its layout is final:
 *
 *   u48 rows, u8 kind and u48 number of the next row to remove, u8 1 if the hash has field TTLs
 */

import type { Rows } from '../../state/rows.ts'
import { readU48, writeU48 } from '../records.ts'
import type { CollectionHead } from './head.ts'
import { removalKey } from './row-keys.ts'

const MARK_SIZE = 14

/** Marks for removal all rows of a collection id that no record refers to any more. */
export function scheduleRemoval(
  rows: Rows,
  physicalDatabase: number,
  head: Pick<CollectionHead, 'id' | 'rows'>,
  isExpiring = false,
): void {
  const mark = encodeMark({ rows: head.rows, kind: 0, number: 0, isExpiring })
  rows.put(removalKey(physicalDatabase, head.id), mark)
}

/** The progress of a removal: all rows before `kind` and `number` are gone. */
export interface RemovalMark {
  readonly rows: number
  readonly kind: number
  readonly number: number
  /** Set for a hash with field TTLs, whose rows in the expiry index are removed with its buckets. */
  readonly isExpiring: boolean
}

export function encodeMark({ rows, kind, number, isExpiring }: RemovalMark): Buffer {
  const out = Buffer.allocUnsafe(MARK_SIZE)
  writeU48(out, 0, rows)
  out[6] = kind
  writeU48(out, 7, number)
  out[13] = isExpiring ? 1 : 0
  return out
}

export function decodeMark(value: Buffer): RemovalMark {
  return {
    rows: readU48(value, 0),
    kind: value[6] as number,
    number: readU48(value, 7),
    isExpiring: value[13] === 1,
  }
}
