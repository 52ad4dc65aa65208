/** Conversion of a record into the KvItem that replies, listings and watches report. */
import { viewOf } from '../../lib/bytes.ts'
import type { KvItem } from '../../protocol/kv-reply.ts'
import { HEAD_START_SIZE, membersOf } from '../keyspace/collections/head.ts'
import { type KeyHeader, KeyRecord, RecordType, typeOf } from '../keyspace/records.ts'
import type { WallTime } from '../keyspace/wall-time.ts'

/**
 * The item of a record, or null for none. `withValue` requires a whole record, and the value is a view of it. C12: the
 * content of a collection is left out.
 */
export function itemOf(record: KeyHeader, withValue: boolean, wallTime: WallTime): KvItem
export function itemOf(record: KeyHeader | null, withValue: boolean, wallTime: WallTime): KvItem | null
export function itemOf(record: KeyHeader | null, withValue: boolean, wallTime: WallTime): KvItem | null {
  if (record === null) return null
  const { createRevision, modRevision, version, createdAt, updatedAt, expiresAt } = record
  const isString = record.type === RecordType.string
  return {
    value: withValue && isString ? (record as KeyRecord).value : null,
    collection: isString ? null : { type: record.typeName, members: membersOf(record) },
    contentType: record.contentType?.toString() ?? null,
    createRevision,
    modRevision,
    version,
    createdAt: wallTime.pastToWall(createdAt),
    updatedAt: wallTime.pastToWall(updatedAt),
    expiresAt: wallTime.toWall(expiresAt),
  }
}

/** Trims an encoded record to what itemOf() reads, by dropping the inline entries of a collection. */
export function withoutEntries(bytes: Buffer): Buffer {
  if (typeOf(bytes) === RecordType.string) return bytes
  return viewOf(bytes, 0, new KeyRecord(bytes).valueAt + HEAD_START_SIZE)
}
