/**
 * The RDB payload format of DUMP and RESTORE: a type byte, the value, a u16 LE version, and a CRC-64 of all preceding
 * bytes. The encoder writes only the plain encodings, which any Redis that knows the type can read. The decoder also
 * reads the compact encodings that Redis up to 8.12 and Valkey up to 9.2 write.
 */
import { ByteWriter } from '../../../../lib/byte-writer.ts'
import { toByteString } from '../../../../lib/bytes.ts'
import { crc64 } from '../../../../lib/crc64.ts'
import { RELEASE_19_LEVEL } from '../../../../protocol/cluster-versions.ts'
import { errorReply } from '../../../../protocol/reply.ts'
import { COLLECTIONS_LEVEL, ORDERS_LEVEL, REDIS_7_LEVEL, REDIS_8_LEVEL } from '../../../history/versions.ts'
import { ENGINE_LEVEL } from '../../../level.ts'
import type { Work } from '../../../state/work.ts'
import type { HashField } from '../../hash/fields.ts'
import type { ScoredMember } from '../../zset/members.ts'
import type { FullValue } from '../full-value.ts'
import { GroupsWriter } from './group-format.ts'
import { readIntset, readZipmap } from './intset-zipmap.ts'
import {
  elementsOf,
  pairsOf,
  readElements,
  readQuicklist,
  readScored,
  writeElements,
  writeScored,
} from './list-zset-format.ts'
import { readListpack, readZiplist } from './listpack.ts'
import { checkCount, checkNames, DumpError, RdbReader } from './rdb-reader.ts'
import { readLength, readLongLength, readString, writeLength, writeString } from './rdb-string.ts'
import { readStream, writeStream } from './stream-format.ts'

/** RDB versions. Redis 7.2 writes 11, which 7.0 rejects. Streams need 10, their consumers 11, and field TTLs 12. */
export const DumpVersion = { plain: 9, streams: 10, strings: 11, consumers: 11, expiringFields: 12 } as const
/** The newest RDB version of Redis that can be read, which Redis 8.12 writes. */
export const NEWEST_REDIS_RDB = 17
/** The RDB versions of Valkey 9.0 and 9.2. Their types are those of Redis only up to 21. */
export const VALKEY_RDBS: readonly number[] = [80, 81]
/** Redis 8.8 and Valkey 9.0. */
const RDBS_OF_REDIS_8_LEVEL = { newestRedis: 14, valkey: 80 } as const

export const FOOTER_SIZE = 10
/** Redis stores field expiry times in 48 bits. */
const FIELD_TIME_MAX = 2 ** 48 - 2
const RdbType = {
  string: 0,
  list: 1,
  set: 2,
  sortedSetBefore5: 3,
  hash: 4,
  sortedSet: 5,
  module: 7,
  hashZipmap: 9,
  listZiplist: 10,
  setIntset: 11,
  sortedSetZiplist: 12,
  hashZiplist: 13,
  listOfZiplists: 14,
  streamBefore7: 15,
  hashListpack: 16,
  sortedSetListpack: 17,
  listOfListpacks: 18,
  stream: 19,
  setListpack: 20,
  streamFrom72: 21,
  valkeyHashExpiring: 22,
  valkeyPathHash: 23,
  hashExpiring: 24,
  hashListpackExpiring: 25,
  streamFrom86: 26,
  streamFrom88: 27,
  array: 28,
  hashTemplateListpack: 29,
  hashTemplate: 31,
  bitmap: 33,
  setListpackExpiring: 34,
  setExpiring: 35,
  keyMetadata: 243,
} as const
const UNSUPPORTED: ReadonlyMap<number, Buffer> = new Map([
  [RdbType.module, errorReply('ERR modules are not supported: this dump has a module type')],
  [RdbType.array, errorReply('ERR arrays are not supported: this dump has one')],
  [RdbType.keyMetadata, errorReply('ERR modules are not supported: this dump has key metadata of a module')],
])
const BITMAP = errorReply('ERR Roaring bitmaps are not supported: this dump has one')
const PATH_HASH = errorReply('ERR path hashes are not supported: this dump has one')
const EXPIRING_MEMBERS = errorReply('ERR TTLs of set members are not supported: this dump has some')
const TIME_TOO_LATE = errorReply('ERR a hash field in this dump expires too far in the future')

/** Field expiry times must be wall-clock times here. `stringVersion` applies only to strings. */
export function encodeDump(fullValue: FullValue, stringVersion: number = DumpVersion.plain): Buffer {
  const writer = new ByteWriter()
  let version: number = DumpVersion.plain
  if (fullValue.type === 'string') {
    version = stringVersion
    writer.u8(RdbType.string)
    writeString(writer, fullValue.value)
  } else if (fullValue.type === 'set') {
    writer.u8(RdbType.set)
    writeLength(writer, fullValue.members.length)
    for (const member of fullValue.members) writeString(writer, member)
  } else if (fullValue.type === 'list') {
    writer.u8(RdbType.list)
    writeElements(writer, fullValue.elements)
  } else if (fullValue.type === 'sortedSet') {
    writer.u8(RdbType.sortedSet)
    writeScored(writer, fullValue.members)
  } else if (fullValue.type === 'stream') {
    const groups = new GroupsWriter(fullValue.groups)
    version = groups.hasConsumers ? DumpVersion.consumers : DumpVersion.streams
    writer.u8(groups.hasConsumers ? RdbType.streamFrom72 : RdbType.stream)
    writeStream(writer, fullValue, groups)
  } else {
    const isExpiring = fullValue.fields.some(({ expiresAt }) => expiresAt !== 0)
    if (isExpiring) version = DumpVersion.expiringFields
    writeFields(writer, fullValue.fields, isExpiring)
  }
  return finishDump(writer, version)
}

/** Appends the footer. */
export function finishDump(writer: ByteWriter, version: number): Buffer {
  writer.u8(version)
  writer.u8(0)
  const body = writer.finish()
  return Buffer.concat([body, crc64(body)])
}

/** Each expiry time is written as its offset from the earliest one, plus one; 0 = no TTL. */
function writeFields(writer: ByteWriter, fields: readonly HashField[], isExpiring: boolean): void {
  writer.u8(isExpiring ? RdbType.hashExpiring : RdbType.hash)
  const first = fields.reduce((least, { expiresAt }) => Math.min(least, expiresAt || least), Infinity)
  if (isExpiring) writer.u64(first)
  writeLength(writer, fields.length)
  for (const { name, value, expiresAt } of fields) {
    if (isExpiring) writeLength(writer, expiresAt === 0 ? 0 : expiresAt - first + 1)
    writeString(writer, name)
    writeString(writer, value)
  }
}

/** Whether the footer has a valid checksum, and an RDB version that this cluster version reads. */
export function isDump(bytes: Buffer, level: number = ENGINE_LEVEL): boolean {
  const end = bytes.length - FOOTER_SIZE
  if (end < 0 || !isReadable(bytes.readUInt16LE(end), level)) return false
  return crc64(bytes.subarray(0, end + 2)).equals(bytes.subarray(end + 2))
}

function isReadable(version: number, level: number): boolean {
  if (level >= RELEASE_19_LEVEL) return version <= NEWEST_REDIS_RDB || VALKEY_RDBS.includes(version)
  if (level >= REDIS_8_LEVEL)
    return version <= RDBS_OF_REDIS_8_LEVEL.newestRedis || version === RDBS_OF_REDIS_8_LEVEL.valkey
  return version <= (level >= REDIS_7_LEVEL ? DumpVersion.expiringFields : DumpVersion.strings)
}

/**
 * Decodes a dump that passed isDump(). Returns an error reply if it is corrupt, too large, or of a type that the
 * cluster version does not support.
 */
export function decodeDump(
  bytes: Buffer,
  level: number = ENGINE_LEVEL,
  work: Work | null = null,
): FullValue | Buffer {
  try {
    const reader = new RdbReader(bytes.subarray(0, bytes.length - FOOTER_SIZE), work, level)
    if (level < COLLECTIONS_LEVEL && reader.peek() !== RdbType.string) throw new DumpError()
    const isValkey = VALKEY_RDBS.includes(bytes.readUInt16LE(bytes.length - FOOTER_SIZE))
    return isValkey ? readValkeyValue(reader, level) : readValue(reader, level)
  } catch (error) {
    if (error instanceof DumpError) return error.reply
    throw error
  }
}

function readValkeyValue(reader: RdbReader, level: number): FullValue {
  if (reader.peek() < RdbType.valkeyHashExpiring) return readValue(reader, level)
  if (level >= RELEASE_19_LEVEL && reader.peek() === RdbType.valkeyPathHash) throw new DumpError(PATH_HASH)
  if (reader.u8() !== RdbType.valkeyHashExpiring) throw new DumpError()
  const count = readLength(reader)
  checkCount(count)
  const fields = Array.from({ length: count }, () => {
    const [name, value] = [readString(reader), readString(reader)]
    const expiresAt = valkeyFieldTime(reader.raw(8))
    if (expiresAt > FIELD_TIME_MAX) throw new DumpError(TIME_TOO_LATE)
    return { name, value, expiresAt }
  })
  checkNames(fields.map(({ name }) => name))
  return { type: 'hash', fields }
}

/** Valkey follows each field with a signed 64-bit expiry time, or -1 for no TTL. */
export function valkeyFieldTime(bytes: Buffer): number {
  const time = Number(bytes.readBigInt64LE())
  return time === -1 ? 0 : Math.max(time, 1)
}

function readValue(reader: RdbReader, level: number): FullValue {
  const type = reader.u8()
  switch (type) {
    case RdbType.string:
      return { type: 'string', value: readString(reader) }
    case RdbType.set:
      return setOf(readStrings(reader, 1))
    case RdbType.setIntset:
      return setOf(readIntset(readString(reader)))
    case RdbType.setListpack:
      return setOf(readListpack(readString(reader), reader.level))
    case RdbType.hash:
      return hashOf(readStrings(reader, 2), 2)
    case RdbType.hashZipmap:
      return hashOf(readZipmap(readString(reader)), 2)
    case RdbType.hashZiplist:
      return hashOf(readZiplist(readString(reader)), 2)
    case RdbType.hashListpack:
      return hashOf(readListpack(readString(reader), reader.level), 2)
    case RdbType.hashListpackExpiring:
      // Skip the earliest expiry time: each field carries its own.
      reader.raw(8)
      return hashOf(readListpack(readString(reader), reader.level), 3)
    case RdbType.hashExpiring:
      return { type: 'hash', fields: readExpiringFields(reader) }
    case RdbType.list:
    case RdbType.listZiplist:
    case RdbType.listOfZiplists:
    case RdbType.listOfListpacks:
      if (level < ORDERS_LEVEL) throw new DumpError()
      return { type: 'list', elements: readList(reader, type) }
    case RdbType.sortedSetBefore5:
    case RdbType.sortedSet:
    case RdbType.sortedSetZiplist:
    case RdbType.sortedSetListpack:
      if (level < ORDERS_LEVEL) throw new DumpError()
      return { type: 'sortedSet', members: readSortedSet(reader, type) }
    case RdbType.streamBefore7:
    case RdbType.stream:
    case RdbType.streamFrom72:
      if (level < ORDERS_LEVEL) throw new DumpError()
      return readStream(reader, type, level)
    case RdbType.streamFrom86:
    case RdbType.streamFrom88:
      if (level < REDIS_8_LEVEL) throw new DumpError()
      return readStream(reader, type, level)
    default:
      if (level >= RELEASE_19_LEVEL) return readNewerValue(reader, type)
      throw new DumpError(level < REDIS_8_LEVEL ? undefined : UNSUPPORTED.get(type))
  }
}

/** The types that Redis has added after 8.8. */
function readNewerValue(reader: RdbReader, type: number): FullValue {
  switch (type) {
    case RdbType.hashTemplateListpack:
    case RdbType.hashTemplate: {
      const names = readLength(reader) === 0 ? readListpack(readString(reader)) : readStrings(reader, 1)
      checkCount(names.length)
      // The values in a listpack follow the ID of their template.
      const values =
        type === RdbType.hashTemplate
          ? names.map(() => readString(reader))
          : readListpack(readString(reader)).slice(1)
      if (values.length !== names.length) throw new DumpError()
      return hashOf(
        names.flatMap((name, at) => [name, values[at] as Buffer]),
        2,
      )
    }
    case RdbType.setListpackExpiring: {
      // A set keeps this encoding after it has lost its last TTL. Each member is followed by its expiry time, or by 0.
      reader.raw(8)
      const texts = readListpack(readString(reader))
      if (texts.length % 2 !== 0) throw new DumpError()
      if (texts.every((text, at) => at % 2 === 0 || toByteString(text) === '0'))
        return setOf(texts.filter((_, at) => at % 2 === 0))
      throw new DumpError(EXPIRING_MEMBERS)
    }
    case RdbType.setExpiring:
      throw new DumpError(EXPIRING_MEMBERS)
    default:
      throw new DumpError(type === RdbType.bitmap ? BITMAP : UNSUPPORTED.get(type))
  }
}

function readList(reader: RdbReader, type: number): Buffer[] {
  if (type === RdbType.list) return readElements(reader)
  if (type === RdbType.listZiplist) return elementsOf(readZiplist(readString(reader)))
  return readQuicklist(reader, type === RdbType.listOfListpacks)
}

function readSortedSet(reader: RdbReader, type: number): readonly ScoredMember[] {
  if (type === RdbType.sortedSetZiplist) return pairsOf(readZiplist(readString(reader)))
  if (type === RdbType.sortedSetListpack) return pairsOf(readListpack(readString(reader), reader.level))
  return readScored(reader, type === RdbType.sortedSetBefore5)
}

/** Reads an entry count, followed by `each` strings per entry. */
function readStrings(reader: RdbReader, each: number): Buffer[] {
  const count = readLength(reader)
  checkCount(count)
  return Array.from({ length: count * each }, () => readString(reader))
}

function readExpiringFields(reader: RdbReader): HashField[] {
  const first = reader.uint(6) + reader.uint(2) * 2 ** 48
  const count = readLength(reader)
  checkCount(count)
  const fields = Array.from({ length: count }, () => {
    const time = readLongLength(reader)
    const expiresAt = time === 0 ? 0 : timeOf(first + time - 1)
    return { name: readString(reader), value: readString(reader), expiresAt }
  })
  checkNames(fields.map(({ name }) => name))
  return fields
}

function setOf(members: Buffer[]): FullValue {
  checkNames(members)
  return { type: 'set', members }
}

/** Each field has `words` strings: its name, its value and, if there are three, its expiry time. */
function hashOf(texts: readonly Buffer[], words: 2 | 3): FullValue {
  if (texts.length % words !== 0) throw new DumpError()
  const fields = Array.from({ length: texts.length / words }, (_, number) => {
    const [name, value, time] = texts.slice(number * words, (number + 1) * words) as [Buffer, Buffer, Buffer?]
    return { name, value, expiresAt: time === undefined ? 0 : timeOf(Number(toByteString(time))) }
  })
  checkNames(fields.map(({ name }) => name))
  return { type: 'hash', fields }
}

function timeOf(ms: number): number {
  if (!(ms >= 0 && ms <= FIELD_TIME_MAX)) throw new DumpError()
  return ms
}
