/**
 * Fields of a hash with their values and times: every change of one goes through here, so that long values, the expiry
 * index and the counts stay in step with the entries (C9).
 *
 * A field that expires has its time in its entry and a row in the index; while a hash has such fields, a row of its own
 * names its key. Times are the log's; 0 = never.
 */
import { must } from '../../../lib/assert.ts'
import { toByteString } from '../../../lib/bytes.ts'
import type { CommandContext } from '../../context.ts'
import { Collection, openCollection } from '../../keyspace/collections/collection.ts'
import {
  encodeEntry,
  encodeFieldRest,
  expiryOf,
  type FieldRest,
  readFieldRest,
  type Text,
} from '../../keyspace/collections/entries.ts'
import { Encoding } from '../../keyspace/collections/head.ts'
import { fieldExpiryKey, RowKind } from '../../keyspace/collections/row-keys.ts'
import { RecordType } from '../../keyspace/records.ts'
import { listpackLimits } from './encoding.ts'

export interface Field {
  readonly name: Buffer
  readonly value: Buffer
  readonly expiresAt: number
}

/** Longer values are rows of their own. */
const INLINE_BYTES = 256
const NOTHING = Buffer.alloc(0)

/** The hash at `key`, null when there is none, or the error reply for a key of another type. */
export function openHash(context: CommandContext, key: Buffer): Collection | null | Buffer {
  return openCollection(context, key, RecordType.hash)
}

/** The same for a command that makes one where none is. */
export function openOrNewHash(context: CommandContext, key: Buffer): Collection | Buffer {
  return openHash(context, key) ?? new Collection(context, key, RecordType.hash, null)
}

/** What belongs to a field, or null when there is none, or it is due. */
export function findField(context: CommandContext, hash: Collection, name: Buffer): FieldRest | null {
  const rest = hash.names.get(name)
  if (rest === null) return null
  const field = readFieldRest(rest)
  return context.hides(field.expiresAt) ? null : field
}

/** The bytes of a value, wherever they are. */
export function bytesOfValue(hash: Collection, { bytes, row }: Text): Buffer {
  return bytes ?? must(hash.rows.get(RowKind.value, row), 'long value')
}

/** Every field in the order of its hash, those that are due included. */
export function fieldsOf(hash: Collection): Field[] {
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
 * A new hash of these fields, in their order, that is not saved yet; of two with one name the later one counts. Null =
 * the encoding that Redis gives to a hash that it loads.
 */
export function makeHash(
  context: CommandContext,
  key: Buffer,
  fields: readonly Field[],
  encoding: Encoding | null,
): Collection {
  const hash = new Collection(context, key, RecordType.hash, null)
  hash.head.encoding = encoding ?? encodingOf(context, fields)
  context.work.objects(3 * fields.length)
  const different = new Map(fields.map((field) => [context.work.keyOf(field.name), field]))
  const entries: Buffer[] = []
  for (const { name, value, expiresAt } of different.values()) {
    entries.push(encodeEntry(name, changeRest(context, hash, name, null, value, expiresAt)))
  }
  hash.names.fill(Buffer.concat(entries), entries.length)
  return hash
}

/**
 * Adds the field or replaces its value; one that got another time stands where Redis puts it. True when clients saw
 * none of that name.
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
  if (from !== expiresAt) place(hash, name, rest, expiresAt)
  return context.hides(from)
}

/** Gives a field that is there another time, or the same again. */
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
  place(hash, name, rest, expiresAt)
}

/** Removes a field that is there, due or not. */
export function removeField(context: CommandContext, hash: Collection, name: Buffer): void {
  const { expiresAt, value } = readFieldRest(must(hash.names.delete(name), 'field'))
  if (value.bytes === null) hash.rows.put(RowKind.value, value.row, null, true)
  hash.head.bytes -= name.length + value.length
  moveExpiry(context, hash, name, expiresAt, 0)
}

/** Changes all that belongs to a field but its entry; what the entry shall hold behind the name. */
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

/** `row` is that of the value before, 0 = it had none; a changed one keeps its number. */
function keepValue({ rows }: Collection, row: number, value: Buffer): Text {
  const { length } = value
  if (length <= INLINE_BYTES) {
    if (row !== 0) rows.put(RowKind.value, row, null, true)
    return { length, bytes: value, row: 0 }
  }
  if (row === 0) return { length, bytes: null, row: rows.addValue(value) }
  rows.put(RowKind.value, row, value, true)
  return { length, bytes: null, row }
}

/** As Redis orders small hashes with times: those that expire first come first, those that never do last. */
function place(hash: Collection, name: Buffer, rest: Buffer, expiresAt: number): void {
  if (hash.head.encoding !== Encoding.listpackex) return
  hash.names.place(name, rest, (entries, _nameAt, at) => {
    const other = expiryOf(entries, at)
    return expiresAt !== 0 && (other === 0 || other >= expiresAt)
  })
}

/** Keeps the index, the count of fields that expire and the row with the hash's key in step with one entry. */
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

function encodingOf(context: CommandContext, fields: readonly Field[]): Encoding {
  const { entries, value: bytes } = listpackLimits(context)
  const isLarge = fields.some(({ name, value }) => name.length > bytes || value.length > bytes)
  if (isLarge || fields.length > entries) return Encoding.hashtable
  return fields.some(({ expiresAt }) => expiresAt !== 0) ? Encoding.listpackex : Encoding.listpack
}
