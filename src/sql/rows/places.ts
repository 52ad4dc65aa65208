/**
 * Where the rows of a table lie in the store: physical keys.
 *
 *   table u32 BE | owner | kind u8 | …       owner: a text as in keys.ts; empty in a shared table
 *   10  row        primary key
 *   11  change     seq u56 BE                 one for each key that lives or is remembered as deleted
 *   12  facts
 *   13  deleted    primary key
 *   14  file       number u32 BE
 *   15  folder     of the owners in a USER table, as 16 to 18: engine/tables/parquet/owner-records.ts
 *   16  counts
 *   17  unwritten
 *   18  due
 *   20  index      index u16 BE, columns, primary key; unique and no column NULL: without the key
 *
 * Whoever wants a place says whose rows he means: what belongs to others cannot be reached by any condition.
 */

import { assert } from '../../lib/assert.ts'
import { bigEndian32, bigEndian64, readBigEndian32 } from '../../lib/big-endian.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { isOwned, type TableDefinition } from '../schema/definition.ts'
import { decodeKey, encodeKeyStart } from './keys.ts'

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
export type RowKind = (typeof kinds)[keyof typeof kinds]

const TABLE_SIZE = 4
const OWNER_END = '\0\x01'
const OWNER = [{ kind: 'text' }] as const
const OWNER_AND_REST = [...OWNER, { kind: 'bytes' }] as const

/** Of the number of an index, before the columns of its rows. */
export const INDEX_SIZE = 2

/** Half-open, of physical keys. */
export interface PlaceRange {
  readonly from: ByteString
  readonly to: ByteString
}

/** The rows of one owner in one table. */
export class TablePlaces {
  /** What all of them begin with. */
  readonly prefix: ByteString

  private constructor(table: number, owner: string) {
    this.prefix = bigEndian32(table) + (owner === '' ? OWNER_END : encodeKeyStart(OWNER, [owner]))
  }

  /** Q12: `owner` is nobody ('') in a table whose rows are everybody's, and somebody in others. */
  static of(table: Pick<TableDefinition, 'id' | 'kind'>, owner: string): TablePlaces {
    assert(
      isOwned(table) === (owner !== ''),
      () => `Rows of ${table.kind} table ${table.id} want another owner`,
    )
    return new TablePlaces(table.id, owner)
  }

  /** Where `user` has the rows that he reaches: his own, or everybody's. */
  static reachedBy(user: string, table: Pick<TableDefinition, 'id' | 'kind'>): TablePlaces {
    return TablePlaces.of(table, isOwned(table) ? user : '')
  }

  /** For a record of the table that names its owner: the definition may be gone. */
  static ofRecord(table: number, owner: string): TablePlaces {
    return new TablePlaces(table, owner)
  }

  /** Everything that stands under the owner's name. */
  get all(): PlaceRange {
    return { from: this.prefix, to: `${this.prefix.slice(0, -1)}\x02` }
  }

  /** The same with owners whose names are this one and \x01 with more behind it. */
  get allNamed(): PlaceRange {
    return { from: this.prefix, to: `${this.prefix.slice(0, -OWNER_END.length)}\x02` }
  }

  /** `key` as encodeKey() makes it. */
  row(key: ByteString): ByteString {
    return this.#begin(kinds.row) + key
  }

  deleted(key: ByteString): ByteString {
    return this.#begin(kinds.deleted) + key
  }

  change(seq: number): ByteString {
    return this.#begin(kinds.change) + seqBytes(seq)
  }

  get facts(): ByteString {
    return this.#begin(kinds.facts)
  }

  file(number: number): ByteString {
    return this.#begin(kinds.file) + bigEndian32(number)
  }

  /** What the rows of an index begin with; its columns (encodeIndexColumns()) and the key follow. */
  index(id: number): ByteString {
    return this.#begin(kinds.index) + bigEndian32(id).slice(-INDEX_SIZE)
  }

  /** Rows of a kind whose own part is at least `from` and below `to`; null: to the end of the kind. */
  range(kind: RowKind, from: ByteString = '', to: ByteString | null = null): PlaceRange {
    const place = this.#begin(kind)
    return { from: place + from, to: to === null ? this.#begin(kind + 1) : place + to }
  }

  /** The changes behind `afterSeq`, up to and with `upToSeq`. */
  changes(afterSeq: number, upToSeq = Number.MAX_SAFE_INTEGER): PlaceRange {
    return this.range(kinds.change, seqBytes(afterSeq + 1), seqBytes(upToSeq + 1))
  }

  #begin(kind: number): ByteString {
    return this.prefix + String.fromCharCode(kind)
  }
}

/** All rows of a table, whoever has them. */
export function tableRange(table: number): PlaceRange {
  return { from: bigEndian32(table), to: bigEndian32(table + 1) }
}

export function tableAt(place: ByteString): number {
  return readBigEndian32(place, 0)
}

/** What stands behind the table: who has the row, and where. */
export function placeInTable(place: ByteString): ByteString {
  return place.slice(TABLE_SIZE)
}

/** The place of which placeInTable() gave `part`. */
export function placeOf(table: number, part: ByteString): ByteString {
  return bigEndian32(table) + part
}

/** Where the kind's own part begins in the rows of a shared table. */
export const SHARED_START = TABLE_SIZE + OWNER_END.length + 1

/** The same in any table. */
export function ownStart(place: ByteString): number {
  return place.indexOf(OWNER_END, TABLE_SIZE) + OWNER_END.length + 1
}

/** What stands behind the kind: the primary key of rows and deletions. */
export function ownPart(place: ByteString): ByteString {
  return place.slice(ownStart(place))
}

export function kindAt(place: ByteString): number {
  return place.charCodeAt(ownStart(place) - 1)
}

/** Which index a row belongs to; null: to none. */
export function indexAt(place: ByteString): number | null {
  const start = ownStart(place)
  if (place.charCodeAt(start - 1) !== kinds.index) return null
  return place.charCodeAt(start) * 256 + place.charCodeAt(start + 1)
}

/** For walks over all rows of a table, whoever has them; '': they are everybody's. */
export function ownerAt(place: ByteString): string {
  return ownerIn(placeInTable(place))
}

/** The same of what placeInTable() gives. */
export function ownerIn(part: ByteString): string {
  return decodeKey(OWNER_AND_REST, part)[0] as string
}

/** 7 bytes that order as seqs do. */
function seqBytes(seq: number): ByteString {
  return bigEndian64(seq).slice(1)
}

export function seqOfChange(place: ByteString): number {
  const start = ownStart(place)
  return (readBigEndian32(place, start - 1) % 2 ** 24) * 2 ** 32 + readBigEndian32(place, start + 3)
}
