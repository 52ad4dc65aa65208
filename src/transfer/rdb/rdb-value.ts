/**
 * The RDB value reader: yields one key's value in parts. A value may be larger than any dump, so each packed node is
 * wrapped as a dump of its own and passed to the engine's decoder.
 */
import { decodeDump, valkeyFieldTime } from '../../engine/values/any/rdb/dump-format.ts'
import { withEntriesRead } from '../../engine/values/any/rdb/group-format.ts'
import { readListpack } from '../../engine/values/any/rdb/listpack.ts'
import { writeLength } from '../../engine/values/any/rdb/rdb-string.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { BadInput, quoteValue } from '../bad-input.ts'
import { limitFieldTime, MEMBER_TTLS, WITHOUT_PRODUCERS } from '../keys/collection-pages.ts'
import { entriesOf, fieldEntry, idOf, scoredEntry } from '../keys/dump-values.ts'
import {
  type KeyHead,
  PartSplitter,
  type StreamMetadata,
  type TransferCollectionType,
  type TransferKey,
} from '../keys/key-record.ts'
import type { CollectionEntry } from '../restore-missing/collection-copiers.ts'
import type { TransferStats } from '../task.ts'
import { DUMP_FOOTER_BYTES, LENGTH_64, RdbType } from './rdb-codes.ts'
import { readGroup } from './rdb-groups.ts'
import { damaged, type RdbPrimitives } from './rdb-primitives.ts'

/** Type codes by collection type: `counted` has a count and then entries, `packed` is one packed string. */
const CODES: Readonly<
  Record<TransferCollectionType, { counted: readonly number[]; packed: readonly number[] }>
> = {
  list: { counted: [RdbType.list, RdbType.listOfZiplists, RdbType.listOfListpacks], packed: [10] },
  set: { counted: [RdbType.set], packed: [11, 20, RdbType.setListpackExpiring] },
  zset: { counted: [RdbType.zsetOfTexts, RdbType.zset], packed: [12, 17] },
  hash: {
    counted: [RdbType.hash, RdbType.valkeyHashExpiring, RdbType.hashExpiring],
    packed: [9, 13, 16, RdbType.hashListpackExpiring],
  },
  stream: {
    counted: [
      RdbType.streamBefore7,
      RdbType.stream,
      RdbType.streamFrom72,
      RdbType.streamFrom86,
      RdbType.streamFrom88,
    ],
    packed: [],
  },
}
const FORMS = new Map<number, { readonly type: TransferCollectionType; readonly isPacked: boolean }>(
  Object.entries(CODES).flatMap(([type, { counted, packed }]) =>
    [...counted, ...packed].map((code) => [
      code,
      { type: type as TransferCollectionType, isPacked: packed.includes(code) },
    ]),
  ),
)
/** Special values of the length byte of a textual score. */
const SCORE_WORDS: Readonly<Record<number, string>> = { 254: 'inf', 255: '-inf' }
const TIME_BYTES = 8
/** The types that begin with their earliest expiry time. */
const WITH_FIRST_TIME = new Set<number>([
  RdbType.hashExpiring,
  RdbType.hashListpackExpiring,
  RdbType.setListpackExpiring,
])
/** How an element of an array is stored. Numbers take eight bytes. */
const ArrayTag = { string: 0, integer: 1, double: 2, shortString: 3 } as const
/** The highest possible stream ID, encoded as two lengths. */
const HIGHEST_ID = Buffer.alloc(2 * 9, 0xff)
  .fill(LENGTH_64, 0, 1)
  .fill(LENGTH_64, 9, 10)

/** The names of the fields of each hash template, by its ID. */
export type HashTemplates = ReadonlyMap<number, readonly Buffer[]>

export function isKnownType(code: number, isValkey: boolean): boolean {
  if (code === RdbType.string) return true
  if (code === RdbType.valkeyHashExpiring || code === RdbType.valkeyPathHash) return isValkey
  if (isValkey && code > RdbType.valkeyPathHash) return false
  return FORMS.has(code) || Object.values<number>(RdbType).includes(code)
}

export class RdbValue {
  readonly #primitives: RdbPrimitives
  readonly #code: number
  readonly #head: KeyHead
  readonly #templates: HashTemplates
  /** The reason why the key cannot be imported. Its value is still read to the end. */
  #refusal = ''

  constructor(primitives: RdbPrimitives, code: number, head: KeyHead, templates: HashTemplates) {
    this.#templates = templates
    this.#primitives = primitives
    this.#code = code
    this.#head = head
  }

  async string(): Promise<TransferKey | BadInput> {
    const value = await this.#primitives.string()
    const { position, database, key, expiresAt } = this.#head
    return this.#problem() ?? { position, database, key, expiresAt, type: 'string', value, mediaType: null }
  }

  /** Reads a value of any type other than string. */
  async *parts(tally: TransferStats): AsyncGenerator<TransferKey | BadInput> {
    if (this.#code === RdbType.hashListpackOfTemplate || this.#code === RdbType.hashOfTemplate)
      return yield* this.#hashOfTemplate()
    const form = FORMS.get(this.#code)
    if (form === undefined) {
      this.#refusal = await this.#skipUnsupported()
      this.#primitives.tooLong = 0
      return yield this.#problem() as BadInput
    }
    const parts = new PartSplitter(this.#head, form.type)
    const firstTime = WITH_FIRST_TIME.has(this.#code)
      ? await this.#primitives.source.take(TIME_BYTES)
      : Buffer.alloc(0)
    let first: CollectionEntry | undefined
    for (let left = form.isPacked ? 1 : await this.#primitives.length(); left > 0; left--) {
      const entries = form.isPacked
        ? this.#unpacked(this.#code, firstTime, lengthPrefixed(await this.#primitives.string()))
        : await this.#entries(firstTime, tally)
      if (this.#isRefused) continue
      first ??= entries[0]
      for (const part of parts.add(entries)) yield part
    }
    const facts = form.type === 'stream' ? yield* this.#streamEnd(parts, first, tally) : null
    const problem = this.#problem()
    yield* problem === null ? parts.end(facts) : [problem]
  }

  async *#hashOfTemplate(): AsyncGenerator<TransferKey | BadInput> {
    const primitives = this.#primitives
    const packed = this.#code === RdbType.hashOfTemplate ? null : await primitives.string()
    if (packed !== null && this.#isRefused) return yield this.#problem() as BadInput
    const [id, ...values] = packed === null ? [await primitives.length()] : elementsIn(packed)
    const names = this.#templates.get(Number(`${id}`))
    if (names === undefined || (packed !== null && values.length !== names.length))
      throw damaged('a hash does not match any template')
    const parts = new PartSplitter(this.#head, 'hash')
    for (const [at, name] of names.entries()) {
      const value = (values[at] as Buffer | undefined) ?? (await primitives.string())
      if (!this.#isRefused) yield* parts.add([[name, value]])
    }
    const problem = this.#problem()
    yield* problem === null ? parts.end(null) : [problem]
  }

  /** Skips a value of a type that Kvorum lacks, and returns the reason why its key is refused. */
  async #skipUnsupported(): Promise<string> {
    const primitives = this.#primitives
    switch (this.#code) {
      case RdbType.array:
        await this.#skipArray()
        return 'it has the type array, which is not supported'
      case RdbType.bitmap:
        await primitives.length()
        await primitives.string()
        return 'it is a Roaring bitmap, which is not supported'
      case RdbType.setExpiring:
        await primitives.source.skip(TIME_BYTES)
        for (let members = await primitives.length(); members > 0; members--) {
          await primitives.length()
          await primitives.string()
        }
        return MEMBER_TTLS
      case RdbType.valkeyPathHash:
        for (let paths = await primitives.length(); paths > 0; paths--) {
          await primitives.string()
          for (let left = 2 * (await primitives.length()); left > 0; left--) await primitives.string()
        }
        return 'it is a path hash, which is not supported'
      default:
        return `it has the module type ${await primitives.module()}, and modules are not supported`
    }
  }

  get #isRefused(): boolean {
    return this.#refusal !== '' || this.#primitives.tooLong > 0
  }

  #problem(): BadInput | null {
    const { tooLong } = this.#primitives
    if (!this.#isRefused) return null
    this.#primitives.tooLong = 0
    const why = tooLong > 0 ? `a value of ${tooLong} bytes is larger than any command accepts` : this.#refusal
    return new BadInput(
      `key ${quoteValue(this.#head.key)}: ${why}`,
      'use --max-errors N to skip it',
      this.#head.position,
    )
  }

  /** Reads the next counted item: one entry, or a packed string of entries. */
  async #entries(firstTime: Buffer, tally: TransferStats): Promise<readonly CollectionEntry[]> {
    const primitives = this.#primitives
    switch (this.#code) {
      case RdbType.list:
      case RdbType.set:
        return [[await primitives.string()]]
      case RdbType.hash:
        return [[await primitives.string(), await primitives.string()]]
      case RdbType.hashExpiring: {
        const time = await primitives.length()
        const expiresAt = time === 0 ? 0 : Number(firstTime.readBigUInt64LE()) + time - 1
        return [fieldEntry(await primitives.string(), await primitives.string(), expiresAt)]
      }
      case RdbType.valkeyHashExpiring: {
        const [name, value] = [await primitives.string(), await primitives.string()]
        const expiresAt = valkeyFieldTime(await primitives.source.take(TIME_BYTES))
        return [fieldEntry(name, value, limitFieldTime(expiresAt, this.#head.key, tally))]
      }
      case RdbType.zset:
        return [scoredEntry(await primitives.string(), (await primitives.source.take(8)).readDoubleLE())]
      case RdbType.zsetOfTexts: {
        const [member, size] = [await primitives.string(), await primitives.source.byte()]
        const word = SCORE_WORDS[size]
        return [[member, word === undefined ? await primitives.source.take(size) : Buffer.from(word)]]
      }
      case RdbType.listOfZiplists:
        return this.#unpacked(this.#code, Buffer.of(1), lengthPrefixed(await primitives.string()))
      case RdbType.listOfListpacks:
        return this.#unpacked(
          this.#code,
          Buffer.of(1, await primitives.length()),
          lengthPrefixed(await primitives.string()),
        )
      default:
        return this.#streamNode(await primitives.string(), await primitives.string())
    }
  }

  /** Decodes one node as a stream of its own. The listpack's first element is its entry count. */
  #streamNode(firstId: Buffer, listpack: Buffer): readonly CollectionEntry[] {
    const count = new ByteWriter()
    try {
      writeLength(count, Number(readListpack(listpack)[0]))
    } catch {
      // The dump decoder hits the same error and reports it.
    }
    const node = [Buffer.of(1), lengthPrefixed(firstId), lengthPrefixed(listpack)]
    return this.#unpacked(RdbType.streamBefore7, ...node, count.finish(), HIGHEST_ID, Buffer.of(0))
  }

  #unpacked(code: number, ...body: readonly Buffer[]): readonly CollectionEntry[] {
    const whole = decodeDump(Buffer.concat([Buffer.of(code), ...body, Buffer.alloc(DUMP_FOOTER_BYTES)]))
    if (!Buffer.isBuffer(whole)) return whole.type === 'string' ? [] : entriesOf(whole)
    this.#refusal ||= whole
      .toString()
      .replace(/^-ERR |: this dump has .*/g, '')
      .trim()
    return []
  }

  /** Reads what follows the entries, and yields the parts that the consumer groups fill. */
  async *#streamEnd(
    parts: PartSplitter,
    first: CollectionEntry | undefined,
    tally: TransferStats,
  ): AsyncGenerator<TransferKey, StreamMetadata> {
    const primitives = this.#primitives
    const isOld = this.#code === RdbType.streamBefore7
    const count = await primitives.length()
    const lastId = await primitives.streamId()
    if (!isOld) await primitives.streamId()
    const highestDeletedId = isOld ? '0-0' : await primitives.streamId()
    const added = isOld ? count : await primitives.length()
    if (!Number.isSafeInteger(added)) this.#refusal ||= 'its count of added entries is 2^53 or more'
    const stream = { count, firstId: first && idOf(first[0]), lastId: idOf(lastId) }
    for (let left = await primitives.length(); left > 0; left--) {
      const group = await readGroup(primitives, this.#code)
      if (!this.#isRefused) yield* parts.addGroup(isOld ? withEntriesRead(group, stream) : group)
    }
    if (this.#code >= RdbType.streamFrom86 && (await this.#skipProducers()) > 0) {
      tally.warn(WITHOUT_PRODUCERS, `key ${quoteValue(this.#head.key)}`)
    }
    return { lastId, highestDeletedId, added }
  }

  /** Skips the state of XADD IDMP: two settings, the producers, and two counters. Returns the producer count. */
  async #skipProducers(): Promise<number> {
    const primitives = this.#primitives
    await primitives.skipLengths(2)
    const producers = await primitives.length()
    for (let left = producers; left > 0; left--) {
      await primitives.string()
      for (let entries = await primitives.length(); entries > 0; entries--) {
        await primitives.string()
        await primitives.skipLengths(2)
      }
    }
    await primitives.skipLengths(2)
    return producers
  }

  /** Skips an array: its size, an optional insert position, and each element's index, tag and value. */
  async #skipArray(): Promise<void> {
    const primitives = this.#primitives
    const count = await primitives.length()
    if ((await primitives.length()) !== 0) await primitives.length()
    for (let left = count; left > 0; left--) {
      await primitives.length()
      const tag = await primitives.length()
      if (tag === ArrayTag.integer || tag === ArrayTag.double) await primitives.source.skip(8)
      else if (tag === ArrayTag.string || tag === ArrayTag.shortString) await primitives.string()
      else throw damaged(`an array element has the unknown tag ${tag}`)
    }
  }
}

function elementsIn(listpack: Buffer): Buffer[] {
  try {
    return readListpack(listpack)
  } catch {
    throw damaged('a listpack cannot be decoded')
  }
}

/** Prefixes the bytes with their length. */
function lengthPrefixed(bytes: Buffer): Buffer {
  const writer = new ByteWriter()
  writeLength(writer, bytes.length)
  writer.raw(bytes)
  return writer.finish()
}
