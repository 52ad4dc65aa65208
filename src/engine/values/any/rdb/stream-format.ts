/**
 * The RDB encoding of streams: a sequence of listpacks of entries. Each listpack starts with the field names of its
 * first entry, and entries with the same names omit them. Ids are deltas from the first entry's id.
 *
 *   count, deleted, fields, the names of the fields, 0
 *   flags (1 = deleted, 2 = the same names), ms, sequence, [fields,] [names and] values, elements of this entry
 *
 * After the listpacks come the entry count and the last id; from type 19 on also the first id, the highest deleted id
 * and the number of entries ever added; then the consumer groups (group-format.ts). From type 26
 * on, the state of XADD IDMP follows: two settings, the number of producers, which must be zero, and two counters.
 */
import type { ByteWriter } from '../../../../lib/byte-writer.ts'
import { readVarint } from '../../../../lib/varint.ts'
import { errorReply } from '../../../../protocol/reply.ts'
import { CONSUMER_GROUPS_LEVEL, FIXES_17_LEVEL } from '../../../history/versions.ts'
import { packFields, type StreamEntry, unpackFields } from '../../stream/entries.ts'
import type { FullStream } from '../../stream/full-stream.ts'
import { FIRST_ID, ID_SIZE } from '../../stream/ids.ts'
import { type GroupsWriter, readGroups, StreamTypeWith, withEntriesRead } from './group-format.ts'
import { readListpack } from './listpack.ts'
import { ListpackWriter } from './listpack-writer.ts'
import { checkCount, DumpError, type RdbReader } from './rdb-reader.ts'
import {
  readId,
  readLength,
  readLongLength,
  readString,
  writeId,
  writeLength,
  writeString,
} from './rdb-string.ts'

const DELETED = 1
const SAME_NAMES = 2
/** Roughly what Redis puts into one listpack. */
const NODE_ENTRIES = 100
const NODE_BYTES = 4_096
/** Bytes that each listpack element adds to the decompressed size, because even the shortest takes work. */
const ELEMENT_BYTES = 64
const ELEMENT_PRICE = 500
/** The flags, the two deltas of the id, the number of fields and the number of elements. */
const ENTRY_NUMBERS = 5
const HALF_SIZE = 8
/** The reply before CONSUMER_GROUPS_LEVEL. */
const GROUPS = errorReply('ERR streams with consumer groups are not supported yet: this dump has some')
const PRODUCERS = errorReply('ERR streams with idempotent producers are not supported: this dump has some')

/** What writeStream() costs beyond the bytes: each name, value and number of an entry is a listpack element. */
export function streamDumpCost({ entries }: FullStream): number {
  return (
    ELEMENT_PRICE * entries.reduce((sum, { packed }) => sum + ENTRY_NUMBERS + 2 * readVarint(packed, 0), 0)
  )
}

export function writeStream(
  writer: ByteWriter,
  { entries, lastId, highestDeletedId, added }: FullStream,
  groups: GroupsWriter,
): void {
  const nodes = nodesOf(entries)
  writeLength(writer, nodes.length)
  for (const { id, listpack } of nodes) {
    writeLength(writer, ID_SIZE)
    writer.raw(id)
    writeString(writer, listpack)
  }
  writeLength(writer, entries.length)
  writeId(writer, lastId)
  writeId(writer, entries[0]?.id ?? FIRST_ID)
  writeId(writer, highestDeletedId)
  writeLength(writer, added)
  groups.finish(writer)
}

/** Reads a stream of the RDB type `type`, at the cluster version `level`. */
export function readStream(reader: RdbReader, type: number, level: number): FullStream {
  const isOld = type < StreamTypeWith.counters
  const entries: StreamEntry[] = []
  for (let left = readLength(reader); left > 0; left--) {
    const first = readString(reader)
    if (first.length !== ID_SIZE) throw new DumpError()
    readNode(reader, entries, first)
  }
  const count = readLongLength(reader)
  const lastId = readId(reader)
  if (!isOld) readId(reader)
  const highestDeletedId = isOld ? FIRST_ID : readId(reader)
  const added = isOld ? count : readLongLength(reader)
  const groupCount = readLength(reader)
  if (groupCount > 0 && level < CONSUMER_GROUPS_LEVEL) throw new DumpError(GROUPS)
  const isOrdered = entries.every(
    ({ id }, i) => id.compare(entries[i + 1]?.id ?? lastId) < (i + 1 < count ? 0 : 1),
  )
  if (count !== entries.length || !isOrdered || !Number.isSafeInteger(added)) throw new DumpError()
  let groups = readGroups(reader, type, groupCount)
  if (isOld && level >= FIXES_17_LEVEL)
    groups = groups.map((group) => withEntriesRead(group, { count, firstId: entries[0]?.id, lastId }))
  if (type >= StreamTypeWith.producers) {
    const [, , producers] = Array.from({ length: 3 }, () => readLongLength(reader))
    if (producers !== 0) throw new DumpError(PRODUCERS)
  }
  return { type: 'stream', entries, lastId, highestDeletedId, added, groups }
}

interface Node {
  readonly id: Buffer
  readonly listpack: Buffer
}

function nodesOf(entries: readonly StreamEntry[]): Node[] {
  const nodes: Node[] = []
  for (let start = 0, end = 0; start < entries.length; start = end) {
    let bytes = 0
    while (end < entries.length && end - start < NODE_ENTRIES && (end === start || bytes < NODE_BYTES)) {
      bytes += (entries[end++] as StreamEntry).packed.length
    }
    nodes.push(nodeOf(entries.slice(start, end)))
  }
  return nodes
}

function nodeOf(entries: readonly StreamEntry[]): Node {
  const writer = new ListpackWriter()
  const { id, packed } = entries[0] as StreamEntry
  const names = namesOf(unpackFields(packed))
  writer.integer(entries.length)
  writer.integer(0)
  writer.integer(names.length)
  for (const name of names) writer.text(name)
  writer.integer(0)
  for (const entry of entries) {
    const words = unpackFields(entry.packed)
    const own = namesOf(words)
    const isSame = own.length === names.length && own.every((name, i) => name.equals(names[i] as Buffer))
    writer.integer(isSame ? SAME_NAMES : 0)
    for (const half of [0, HALF_SIZE]) writer.integer(difference(entry.id, id, half))
    if (!isSame) writer.integer(own.length)
    const stored = isSame ? words.filter((_, i) => i % 2 === 1) : words
    for (const word of stored) writer.text(word)
    // Also count the flags, the two deltas and, if present, the number of fields.
    writer.integer(stored.length + (isSame ? 3 : 4))
  }
  return { id, listpack: writer.finish() }
}

function namesOf(words: readonly Buffer[]): Buffer[] {
  return words.filter((_, i) => i % 2 === 0)
}

/** Appends the entries of the next listpack to `found`. Its elements are decoded as text. */
function readNode(reader: RdbReader, found: StreamEntry[], first: Buffer): void {
  const elements = readListpack(readString(reader), reader.level)
  // No other limit counts fields or deleted entries.
  reader.chargeDecompressed(ELEMENT_BYTES * elements.length)
  let at = 0
  const take = (count: number): readonly Buffer[] => {
    if (count < 0 || at + count > elements.length) throw new DumpError()
    at += count
    return elements.slice(at - count, at)
  }
  const number = (): number => {
    const value = Number((take(1)[0] as Buffer).toString('latin1'))
    if (!Number.isSafeInteger(value)) throw new DumpError()
    return value
  }
  take(2)
  const names = take(number())
  const nameBytes = names.reduce((sum, { length }) => sum + length, 0)
  take(1)
  while (at < elements.length) {
    const flags = number()
    const id = sumOf(first, take(2))
    const isSame = (flags & SAME_NAMES) !== 0
    const fields = isSame ? names.length : number()
    const stored = take(isSame ? fields : 2 * fields)
    take(1)
    if (fields === 0) throw new DumpError()
    // Each decoded entry gets its own copy of the names, so a short dump could otherwise exhaust memory.
    if (isSame) reader.chargeDecompressed(nameBytes)
    const words = isSame ? names.flatMap((name, i) => [name, stored[i] as Buffer]) : stored
    if ((flags & DELETED) === 0) found.push({ id, packed: packFields(words) })
    checkCount(found.length)
  }
}

/** The difference of the millisecond or sequence parts of two ids, wrapped to a signed 64-bit integer. */
function difference(id: Buffer, first: Buffer, half: number): bigint {
  return BigInt.asIntN(64, id.readBigUInt64BE(half) - first.readBigUInt64BE(half))
}

function sumOf(first: Buffer, differences: readonly Buffer[]): Buffer {
  const id = Buffer.allocUnsafe(ID_SIZE)
  for (const [i, text] of differences.entries()) {
    if (!/^-?\d{1,20}$/.test(text.toString('latin1', 0, 24))) throw new DumpError()
    const half = i * HALF_SIZE
    const sum = first.readBigUInt64BE(half) + BigInt(text.toString('latin1'))
    id.writeBigUInt64BE(BigInt.asUintN(64, sum), half)
  }
  return id
}
