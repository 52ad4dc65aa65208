/**
 * Hash field storage. Every change to a field goes through this module, which keeps out-of-line values, the expiry
 * index and the counts consistent with the entries (C9).
 *
 * A field with a TTL has its expiry time in its entry and a row in the expiry index. While a hash has such fields, a
 * separate row stores its key. Expiry times are in log time; 0 = no TTL.
 */
import { must } from '../../../lib/assert.ts'
import { toByteString } from '../../../lib/bytes.ts'
import type { CommandContext } from '../../context.ts'
import { Collection, openCollection } from '../../keyspace/collections/collection.ts'
import {
  type EntryText,
  encodeEntry,
  encodeFieldRest,
  expiryOf,
  type FieldRest,
  readFieldRest,
} from '../../keyspace/collections/entries.ts'
import { Encoding } from '../../keyspace/collections/head.ts'
import { fieldExpiryKey, RowKind } from '../../keyspace/collections/row-keys.ts'
import { RecordType } from '../../keyspace/records.ts'
import { listpackLimits } from './encoding.ts'

export interface HashField {
  readonly name: Buffer
  readonly value: Buffer
  readonly expiresAt: number
}

/** Longer values are stored out of line, in their own rows. */
const INLINE_BYTES = 256
const NOTHING = Buffer.alloc(0)

/** The hash at `key`, null when there is none, or the error reply for a key of another type. */
export function openHash(context: CommandContext, key: Buffer): Collection | null | Buffer {
  return openCollection(context, key, RecordType.hash)
}

/** Like openHash(), but creates the hash if it does not exist. */
export function openOrNewHash(context: CommandContext, key: Buffer): Collection | Buffer {
  return openHash(context, key) ?? new Collection(context, key, RecordType.hash, null)
}

/** Returns a field's value and expiry time, or null if it is missing or expired. */
export function findField(context: CommandContext, hash: Collection, name: Buffer): FieldRest | null {
  const rest = hash.names.get(name)
  if (rest === null) return null
  const field = readFieldRest(rest)
  return context.hides(field.expiresAt) ? null : field
}

/** The bytes of a value, whether inline or out of line. */
export function bytesOfValue(hash: Collection, { bytes, row }: EntryText): Buffer {
  return bytes ?? must(hash.rows.get(RowKind.value, row), 'long value')
}

/** All fields in the order of the hash, including expired ones. */
export function fieldsOf(hash: Collection): HashField[] {
  hash.work.objects(3 * hash.head.members)
  const found: (FieldRest & { name: Buffer })[] = []
  hash.names.each((entries, nameAt, nameEnd, end) => {
    found.push({
      name: entries.subarray(nameAt, nameEnd),
      ...readFieldRest(entries.subarray(nameEnd, end)),
    })
  })
  const long = found.filter(({ value }) => value.bytes === null)
  const values = hash.rows.getAll(
    RowKind.value,
    long.map(({ value }) => value.row),
  )
  let next = 0
  return found.map(({ name, value, expiresAt }) => {
    return { name, value: value.bytes ?? must(values[next++], 'long value'), expiresAt }
  })
}

/**
 * Builds an unsaved hash from these fields, in order. If a name repeats, the last one wins. A null `encoding` selects
 * the one that Redis gives a hash on loading it.
 */
export function makeHash(
  context: CommandContext,
  key: Buffer,
  fields: readonly HashField[],
  encoding: Encoding | null,
): Collection {
  const hash = new Collection(context, key, RecordType.hash, null)
  hash.head.encoding = encoding ?? encodingOf(context, fields)
  context.work.objects(3 * fields.length)
  const different = new Map<string, HashField>()
  for (const field of fields) different.set(context.work.keyOf(field.name), field)
  const entries: Buffer[] = []
  for (const { name, value, expiresAt } of different.values()) {
    entries.push(encodeEntry(name, changeRest(context, hash, name, null, value, expiresAt)))
  }
  hash.names.fill(Buffer.concat(entries), entries.length)
  return hash
}

/**
 * Adds the field or replaces its value. If its expiry time changes, it moves to where Redis would put it. Returns true
 * if the field is new to clients, that is, it was missing or expired.
 */
export function setField(
  context: CommandContext,
  hash: Collection,
  name: Buffer,
  value: Buffer,
  expiresAt: number,
): boolean {
  let from = 0
  let rest: Buffer = NOTHING
  const before = hash.names.update(name, (old) => {
    from = old === null ? 0 : expiryOf(old, 0)
    rest = changeRest(context, hash, name, old, value, expiresAt)
    return rest
  })
  if (before === null) return true
  if (from !== expiresAt) insertByExpiry(hash, name, rest, expiresAt)
  return context.hides(from)
}

/** Sets the expiry time of an existing field. The time may be unchanged. */
export function setFieldTime(
  context: CommandContext,
  hash: Collection,
  name: Buffer,
  { expiresAt: from, value }: FieldRest,
  expiresAt: number,
): void {
  moveExpiry(context, hash, name, from, expiresAt)
  const rest = encodeFieldRest(expiresAt, value)
  hash.names.set(name, rest)
  insertByExpiry(hash, name, rest, expiresAt)
}

/** Removes an existing field, whether expired or not. */
export function removeField(context: CommandContext, hash: Collection, name: Buffer): void {
  const { expiresAt, value } = readFieldRest(must(hash.names.delete(name), 'field'))
  if (value.bytes === null) hash.rows.put(RowKind.value, value.row, null, true)
  hash.head.bytes -= name.length + value.length
  moveExpiry(context, hash, name, expiresAt, 0)
}

/** Updates everything about a field except its entry. Returns the bytes that follow the name in the new entry. */
function changeRest(
  context: CommandContext,
  hash: Collection,
  name: Buffer,
  before: Buffer | null,
  value: Buffer,
  expiresAt: number,
): Buffer {
  const old = before === null ? null : readFieldRest(before)
  hash.head.bytes += value.length - (old === null ? -name.length : old.value.length)
  moveExpiry(context, hash, name, old?.expiresAt ?? 0, expiresAt)
  const row = old === null || old.value.bytes !== null ? 0 : old.value.row
  return encodeFieldRest(expiresAt, keepValue(hash, row, value))
}

/** `row` holds the previous value (0 = none). A replaced out-of-line value keeps its row number. */
function keepValue({ rows }: Collection, row: number, value: Buffer): EntryText {
  const { length } = value
  if (length <= INLINE_BYTES) {
    if (row !== 0) rows.put(RowKind.value, row, null, true)
    return { length, bytes: value, row: 0 }
  }
  if (row === 0) return { length, bytes: null, row: rows.addValue(value) }
  rows.put(RowKind.value, row, value, true)
  return { length, bytes: null, row }
}

/** Redis sorts small hashes with TTLs by expiry time, with the fields that never expire last. */
function insertByExpiry(hash: Collection, name: Buffer, rest: Buffer, expiresAt: number): void {
  if (hash.head.encoding !== Encoding.listpackex) return
  hash.names.setSorted(name, rest, (entries, _nameAt, at) => {
    const other = expiryOf(entries, at)
    return expiresAt !== 0 && (other === 0 || other >= expiresAt)
  })
}

/** Updates the expiry index, the count of expiring fields and the row with the hash's key for one entry. */
function moveExpiry(
  context: CommandContext,
  { head, key, rows }: Collection,
  name: Buffer,
  from: number,
  to: number,
): void {
  if (from === to) return
  const database = context.databases.idOf(context.database)
  const id = rows.takeId()
  const field = toByteString(name)
  if (from !== 0) context.rows.putIndex(fieldExpiryKey(from, database, id, field), null)
  if (to !== 0) context.rows.putIndex(fieldExpiryKey(to, database, id, field), NOTHING)
  const hadTimes = head.expiring > 0
  head.expiring += (to === 0 ? 0 : 1) - (from === 0 ? 0 : 1)
  const hasTimes = head.expiring > 0
  if (hasTimes !== hadTimes) rows.put(RowKind.userKey, 0, hasTimes ? key : null, hadTimes)
}

function encodingOf(context: CommandContext, fields: readonly HashField[]): Encoding {
  const { entries, value: bytes } = listpackLimits(context)
  const isLarge = fields.some(({ name, value }) => name.length > bytes || value.length > bytes)
  if (isLarge || fields.length > entries) return Encoding.hashtable
  return fields.some(({ expiresAt }) => expiresAt !== 0) ? Encoding.listpackex : Encoding.listpack
}
