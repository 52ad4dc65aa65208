/** The RDB file writer. Redis 7.0 and later can load its output. */
import { encodeDump } from '../../engine/values/any/rdb/dump-format.ts'
import { GroupsWriter } from '../../engine/values/any/rdb/group-format.ts'
import { RdbReader } from '../../engine/values/any/rdb/rdb-reader.ts'
import {
  readLength,
  readString,
  writeId,
  writeLength,
  writeString,
} from '../../engine/values/any/rdb/rdb-string.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { quoteValue } from '../bad-input.ts'
import type { ExportContent } from '../files/output.ts'
import { Spool } from '../files/spool.ts'
import { dumpCollectionOf, idOf } from '../keys/dump-values.ts'
import { bytesOf, isWhole, type KeyHead, type PartRecord, type TransferKey } from '../keys/key-record.ts'
import type { TransferStats } from '../task.ts'
import { ByteSource } from './byte-source.ts'
import { Checksum } from './checksum.ts'
import { DUMP_FOOTER_BYTES, Opcode, RdbType } from './rdb-codes.ts'
import { RdbPrimitives } from './rdb-primitives.ts'

/** The oldest version with this stream encoding. Field expiry and consumers are indicated by the type code. */
const HEAD = 'REDIS0010'
const FLUSH_FIELDS = 1_000

export async function* keysAsRdb(
  keys: AsyncIterable<readonly TransferKey[]>,
  libraries: readonly Buffer[],
  tally: TransferStats,
): ExportContent {
  const checksum = new Checksum()
  for await (const bytes of body(keys, libraries, tally)) {
    checksum.add(bytes)
    yield bytes
  }
  yield checksum.value
}

async function* body(
  keys: AsyncIterable<readonly TransferKey[]>,
  libraries: readonly Buffer[],
  tally: TransferStats,
): AsyncGenerator<Buffer> {
  yield Buffer.from(HEAD)
  for (const code of libraries) {
    const writer = new ByteWriter()
    writer.u8(Opcode.functions)
    writeString(writer, code)
    yield writer.finish()
  }
  let database = -1
  let large: LargeValue | null = null
  try {
    for await (const batch of keys) {
      let writer = new ByteWriter()
      for (const record of batch) {
        warnOfLosses(record, tally)
        if (record.database !== database) writer.raw(Buffer.of(Opcode.database, record.database))
        database = record.database
        if (isWhole(record)) {
          writeWhole(writer, record)
          continue
        }
        const part = record as PartRecord
        large ??= new LargeValue()
        large.add(part)
        if (!part.isLast) continue
        yield writer.finish()
        writer = new ByteWriter()
        yield* large.finish(part)
        large.close()
        large = null
      }
      yield writer.finish()
    }
  } finally {
    large?.close()
  }
  yield Buffer.of(Opcode.end)
}

function warnOfLosses(record: TransferKey, tally: TransferStats): void {
  if (record.type === 'string' && record.mediaType !== null) {
    tally.warn(
      'RDB files cannot store media types (use JSON Lines to keep them)',
      `key ${quoteValue(record.key)}`,
    )
  }
  if (record.type === 'hash' && record.entries.some(({ length }) => length > 2)) {
    tally.warn('Some hash fields have a TTL, so only Redis 7.4 or later can load this file')
  }
  if (record.type === 'stream' && record.groups.some(({ consumers }) => consumers.length > 0)) {
    tally.warn('Some streams have consumers, so only Redis 7.2 or later can load this file')
  }
}

function writeWhole(writer: ByteWriter, record: TransferKey): void {
  if (record.type === 'string') {
    writeHead(writer, record, RdbType.string)
    return writeString(writer, bytesOf(record.value))
  }
  const dump = encodeDump(dumpCollectionOf(record))
  writeHead(writer, record, dump[0] as number)
  writer.raw(dump.subarray(1, -DUMP_FOOTER_BYTES))
}

function writeHead(writer: ByteWriter, { key, expiresAt }: KeyHead, code: number): void {
  if (expiresAt !== 0) {
    writer.u8(Opcode.expiryMs)
    writer.u64(expiresAt)
  }
  writer.u8(code)
  writeString(writer, bytesOf(key))
}

/** RDB puts the entry count first, but it is only known at the end, so entries are spooled to disk. */
class LargeValue {
  readonly #spool = new Spool()
  readonly #groups = new GroupsWriter()
  #code = 0
  /** The number of entries, or of nodes for a stream. */
  #count = 0
  #entries = 0
  #firstId = '0-0'
  /** The earliest expiry time of any field. */
  #firstTime = Number.POSITIVE_INFINITY

  add(part: PartRecord): void {
    if (this.#entries === 0) this.#firstId = `${part.entries[0]?.[0] ?? '0-0'}`
    this.#entries += part.entries.length
    for (const group of part.groups) this.#groups.add(group)
    const whole = dumpCollectionOf({ ...part, groups: [] })
    if (whole.type === 'hash') {
      const writer = new ByteWriter()
      for (const { name, value, expiresAt } of whole.fields) {
        writeLength(writer, expiresAt)
        for (const word of [name, value]) writeString(writer, word)
        this.#firstTime = Math.min(this.#firstTime, expiresAt || this.#firstTime)
      }
      this.#code = Number.isFinite(this.#firstTime) ? RdbType.hashExpiring : RdbType.hash
      this.#count += whole.fields.length
      return this.#spool.write(writer.finish())
    }
    const dump = encodeDump(whole).subarray(0, -DUMP_FOOTER_BYTES)
    const reader = new RdbReader(dump)
    this.#code = reader.u8()
    const count = readLength(reader)
    const start = dump.length - reader.left
    this.#count += count
    if (whole.type !== 'stream') return this.#spool.write(dump.subarray(start))
    for (let left = 2 * count; left > 0; left--) readString(reader)
    this.#spool.write(dump.subarray(start, dump.length - reader.left))
  }

  async *finish(last: PartRecord): AsyncGenerator<Buffer> {
    this.#spool.end()
    const head = new ByteWriter()
    writeHead(head, last, this.#groups.hasConsumers ? RdbType.streamFrom72 : this.#code)
    if (this.#code === RdbType.hashExpiring) head.u64(this.#firstTime)
    writeLength(head, this.#count)
    yield head.finish()
    yield* last.type === 'hash' ? this.#fields() : this.#spool.chunks()
    if (last.type === 'stream') yield this.#streamEnd(last)
  }

  close(): void {
    this.#spool.close()
  }

  /** Expiry times are written as the offset from the earliest, plus one. 0 means none. */
  async *#fields(): AsyncGenerator<Buffer> {
    const words = new RdbPrimitives(new ByteSource(this.#spool.chunks()))
    let writer = new ByteWriter()
    for (let left = this.#count - 1; left >= 0; left--) {
      const time = await words.length()
      if (this.#code === RdbType.hashExpiring)
        writeLength(writer, time === 0 ? 0 : time - this.#firstTime + 1)
      const [name, value] = [await words.string(), await words.string()]
      for (const word of [name, value]) writeString(writer, word)
      if (left % FLUSH_FIELDS !== 0 && value.length < FLUSH_FIELDS) continue
      yield writer.finish()
      writer = new ByteWriter()
    }
  }

  #streamEnd({ facts, entries }: PartRecord): Buffer {
    const writer = new ByteWriter()
    writeLength(writer, this.#entries)
    const ids = [facts?.lastId ?? `${entries.at(-1)?.[0]}`, this.#firstId, facts?.highestDeletedId ?? '0-0']
    for (const id of ids) writeId(writer, idOf(id))
    writeLength(writer, facts?.added ?? this.#entries)
    this.#groups.finish(writer)
    return writer.finish()
  }
}
