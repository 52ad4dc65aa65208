/**
 * Record format: the stored metadata of one user key, followed by its value. Little-endian.
 *
 *   offset size
 *        0    1  format version: 1, or 2 with a content type
 *        1    1  type (RecordType)
 *        2    6  createRevision: revision that created the key
 *        8    6  modRevision: revision of the last change
 *       14    6  version: changes since creation, 1 = created
 *       20    6  createdAt, ms
 *       26    6  updatedAt, ms
 *       32    8  expiresAt, ms; 0 = never
 *       40    -  format 2 only: u8 length and bytes of the content type
 *        -    -  the value itself for strings; a type's own metadata for others
 */
import { assert } from '../../lib/assert.ts'
import {
  copyInto,
  fromHalves,
  readU16,
  readU32,
  readU64,
  viewOf,
  writeU16,
  writeU32,
  writeU64,
} from '../../lib/bytes.ts'
import type { RecordScratch } from './record-scratch.ts'

const PLAIN = 1
const WITH_CONTENT_TYPE = 2
/** The number of bytes before the value, or before the content type if there is one. */
export const RECORD_HEADER_SIZE = 40

/** The numbers are part of the format. */
export const RecordType = { string: 1, hash: 2, list: 3, set: 4, sortedSet: 5, stream: 6 } as const
export type RecordType = (typeof RecordType)[keyof typeof RecordType]

const TYPE_NAMES: Readonly<Record<RecordType, string>> = {
  [RecordType.string]: 'string',
  [RecordType.hash]: 'hash',
  [RecordType.list]: 'list',
  [RecordType.set]: 'set',
  [RecordType.sortedSet]: 'zset',
  [RecordType.stream]: 'stream',
}

/** What a record holds besides its value. Revisions, versions and times of change are 0 to 2^48 - 1. */
export interface RecordHeader {
  type: RecordType
  createRevision: number
  modRevision: number
  version: number
  createdAt: number
  updatedAt: number
  /** 0 = never. */
  expiresAt: number
}

/** Reads only the type of an encoded record. */
export function typeOf(record: Buffer): RecordType {
  return record[1] as RecordType
}

/** A record read from the store; its fields are decoded when asked for. */
export class KeyRecord implements Readonly<RecordHeader> {
  /** The record, or at least its first PREFIX_BYTES. */
  readonly bytes: Buffer
  /** The size of the whole record. */
  readonly size: number

  /** Asserts that `bytes` is a record in a known format. */
  constructor(bytes: Buffer, size = bytes.length) {
    assert(bytes.length >= RECORD_HEADER_SIZE, () => `Record has ${bytes.length} bytes, expected at least 40`)
    assert(
      bytes[0] === PLAIN || bytes[0] === WITH_CONTENT_TYPE,
      () => `Record has unknown format ${bytes[0]}`,
    )
    this.bytes = bytes
    this.size = size
  }

  get type(): RecordType {
    return typeOf(this.bytes)
  }

  /** The name that TYPE reports. */
  get typeName(): string {
    return TYPE_NAMES[this.type]
  }

  get createRevision(): number {
    return readU48(this.bytes, 2)
  }

  get modRevision(): number {
    return readU48(this.bytes, 8)
  }

  get version(): number {
    return readU48(this.bytes, 14)
  }

  get createdAt(): number {
    return readU48(this.bytes, 20)
  }

  get updatedAt(): number {
    return readU48(this.bytes, 26)
  }

  get expiresAt(): number {
    return readU64(this.bytes, 32)
  }

  /** A view of the record: valid and unchanged for as long as it is referenced. */
  get value(): Buffer {
    assert(this.bytes.length === this.size, 'Only the header of the record was read')
    return viewOf(this.bytes, this.valueAt)
  }

  get valueLength(): number {
    return this.size - this.valueAt
  }

  /** The bytes of the content type that came with the value, or null; a view of the record. */
  get contentType(): Buffer | null {
    return this.bytes[0] === PLAIN ? null : viewOf(this.bytes, RECORD_HEADER_SIZE + 1, this.valueAt)
  }

  /** Where the value begins in `bytes`. */
  get valueAt(): number {
    if (this.bytes[0] === PLAIN) return RECORD_HEADER_SIZE
    return RECORD_HEADER_SIZE + 1 + (this.bytes[RECORD_HEADER_SIZE] as number)
  }
}

/** A record of which only the first PREFIX_BYTES may be in memory. */
export type KeyHeader = Omit<KeyRecord, 'value'>

/** Encodes a record into memory from `pad`. Copies `value` and `contentType` (at most 255 bytes). */
export function encodeRecord(
  pad: RecordScratch,
  header: Readonly<RecordHeader>,
  value: Buffer,
  contentType: Buffer | null = null,
): Buffer {
  const valueAt = RECORD_HEADER_SIZE + (contentType === null ? 0 : 1 + contentType.length)
  const size = valueAt + value.length
  // C4: the store keeps the record of a collection without copying it.
  const out = header.type === RecordType.string ? pad.take(size) : Buffer.allocUnsafe(size)
  writeRecordHeader(out, header)
  if (contentType !== null) {
    assert(contentType.length <= 255, () => `Content type has ${contentType.length} bytes, at most 255 fit`)
    out[0] = WITH_CONTENT_TYPE
    out[RECORD_HEADER_SIZE] = contentType.length
    copyInto(out, RECORD_HEADER_SIZE + 1, contentType)
  }
  copyInto(out, valueAt, value)
  return out
}

/** Writes the first RECORD_HEADER_SIZE bytes of a record without a content type. */
export function writeRecordHeader(out: Buffer, header: Readonly<RecordHeader>): void {
  out[0] = PLAIN
  out[1] = header.type
  writeU48(out, 2, header.createRevision)
  writeU48(out, 8, header.modRevision)
  writeU48(out, 14, header.version)
  writeU48(out, 20, header.createdAt)
  writeU48(out, 26, header.updatedAt)
  writeU64(out, 32, header.expiresAt)
}

export function writeU48(out: Buffer, offset: number, value: number): void {
  writeU32(out, offset, value >>> 0)
  writeU16(out, offset + 4, Math.floor(value / 2 ** 32))
}

export function readU48(bytes: Buffer, offset: number): number {
  return fromHalves(readU16(bytes, offset + 4), readU32(bytes, offset))
}
