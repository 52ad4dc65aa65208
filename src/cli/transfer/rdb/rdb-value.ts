/**
 * The RDB value reader: yields one key's value in parts. A value may be larger than any dump, so each packed node is
 * wrapped as a dump of its own and passed to the engine's decoder.
 */
import { decodeDump } from '../../../engine/values/any/rdb/dump-form.ts'
import { readListpack } from '../../../engine/values/any/rdb/listpack.ts'
import { writeLength } from '../../../engine/values/any/rdb/rdb-string.ts'
import { ID_SIZE } from '../../../engine/values/stream/ids.ts'
import { ByteWriter } from '../../../lib/byte-writer.ts'
import type { Entry } from '../../restore-missing/large-forms.ts'
import { BadInput, shown } from '../bad-input.ts'
import { WITHOUT_GROUPS } from '../keys/collection-pages.ts'
import {
  type CollectionType,
  type KeyHead,
  type KeyRecord,
  Parts,
  type StreamFacts,
} from '../keys/key-record.ts'
import { entriesOf, fieldEntry, scoredEntry } from '../keys/wholes.ts'
import type { Tally } from '../task.ts'
import { DUMP_FOOTER_BYTES, LENGTH_64, RdbType } from './rdb-codes.ts'
import { damaged, type RdbWords } from './rdb-words.ts'

/** Type codes by collection type: `counted` has a count and then entries, `packed` is one packed string. */
const CODES: Readonly<Record<CollectionType, { counted: readonly number[]; packed: readonly number[] }>> = {
  list: { counted: [RdbType.list, RdbType.listOfZiplists, RdbType.listOfListpacks], packed: [10] },
  set: { counted: [RdbType.set], packed: [11, 20] },
  zset: { counted: [RdbType.zsetOfTexts, RdbType.zset], packed: [12, 17] },
  hash: { counted: [RdbType.hash, RdbType.hashExpiring], packed: [9, 13, 16, RdbType.hashListpackExpiring] },
  stream: { counted: [RdbType.streamBefore7, RdbType.stream, RdbType.streamFrom72], packed: [] },
}
const FORMS = new Map<number, { readonly type: CollectionType; readonly isPacked: boolean }>(
  Object.entries(CODES).flatMap(([type, { counted, packed }]) =>
    [...counted, ...packed].map((code) => [
      code,
      { type: type as CollectionType, isPacked: packed.includes(code) },
    ]),
  ),
)
/** Special values of the length byte of a textual score. */
const SCORE_WORDS: Readonly<Record<number, string>> = { 254: 'inf', 255: '-inf' }
const TIME_BYTES = 8
/** The highest possible stream ID, encoded as two lengths. */
const HIGHEST_ID = Buffer.alloc(2 * 9, 0xff)
  .fill(LENGTH_64, 0, 1)
  .fill(LENGTH_64, 9, 10)

export function isKnownType(code: number): boolean {
  return code === RdbType.string || code === RdbType.module || FORMS.has(code)
}

export class RdbValue {
  readonly #words: RdbWords
  readonly #code: number
  readonly #head: KeyHead
  /** The reason why the key cannot be imported. Its value is still read to the end. */
  #refusal = ''

  constructor(words: RdbWords, code: number, head: KeyHead) {
    this.#words = words
    this.#code = code
    this.#head = head
  }

  async string(): Promise<KeyRecord | BadInput> {
    const value = await this.#words.string()
    const { place, database, key, expiresAt } = this.#head
    return this.#problem() ?? { place, database, key, expiresAt, type: 'string', value, mediaType: null }
  }

  /** Reads a value of any type other than string. */
  async *parts(tally: Tally): AsyncGenerator<KeyRecord | BadInput> {
    const form = FORMS.get(this.#code)
    if (form === undefined) {
      this.#refusal = `it belongs to the module type ${await this.#words.module()}, and there are no modules here`
      return yield this.#problem() as BadInput
    }
    const parts = new Parts(this.#head, form.type)
    const hasTimes = this.#code === RdbType.hashExpiring || this.#code === RdbType.hashListpackExpiring
    const firstTime = hasTimes ? await this.#words.source.take(TIME_BYTES) : Buffer.alloc(0)
    for (let left = form.isPacked ? 1 : await this.#words.length(); left > 0; left--) {
      const entries = form.isPacked
        ? this.#unpacked(this.#code, firstTime, sized(await this.#words.string()))
        : await this.#entries(firstTime)
      if (this.#refusal !== '' || this.#words.tooLong > 0) continue
      for (const part of parts.add(entries)) yield part
    }
    const facts = form.type === 'stream' ? await this.#streamEnd(tally) : null
    const problem = this.#problem()
    yield* problem === null ? parts.end(facts) : [problem]
  }

  #problem(): BadInput | null {
    const { tooLong } = this.#words
    if (tooLong === 0 && this.#refusal === '') return null
    this.#words.tooLong = 0
    const why = tooLong > 0 ? `a value has ${tooLong} bytes, more than any command takes` : this.#refusal
    return new BadInput(
      `key ${shown(this.#head.key)}: ${why}`,
      '--max-errors N leaves it out',
      this.#head.place,
    )
  }

  /** Reads the next counted item: one entry, or a packed string of entries. */
  async #entries(firstTime: Buffer): Promise<readonly Entry[]> {
    const words = this.#words
    switch (this.#code) {
      case RdbType.list:
      case RdbType.set:
        return [[await words.string()]]
      case RdbType.hash:
        return [[await words.string(), await words.string()]]
      case RdbType.hashExpiring: {
        const time = await words.length()
        const expiresAt = time === 0 ? 0 : Number(firstTime.readBigUInt64LE()) + time - 1
        return [fieldEntry(await words.string(), await words.string(), expiresAt)]
      }
      case RdbType.zset:
        return [scoredEntry(await words.string(), (await words.source.take(8)).readDoubleLE())]
      case RdbType.zsetOfTexts: {
        const [member, size] = [await words.string(), await words.source.byte()]
        const word = SCORE_WORDS[size]
        return [[member, word === undefined ? await words.source.take(size) : Buffer.from(word)]]
      }
      case RdbType.listOfZiplists:
        return this.#unpacked(this.#code, Buffer.of(1), sized(await words.string()))
      case RdbType.listOfListpacks:
        return this.#unpacked(this.#code, Buffer.of(1, await words.length()), sized(await words.string()))
      default:
        return this.#streamNode(await words.string(), await words.string())
    }
  }

  /** Decodes one node as a stream of its own. The listpack's first element is its entry count. */
  #streamNode(firstId: Buffer, listpack: Buffer): readonly Entry[] {
    const count = new ByteWriter()
    try {
      writeLength(count, Number(readListpack(listpack)[0]))
    } catch {
      // The dump decoder hits the same error and reports it.
    }
    const node = [Buffer.of(1), sized(firstId), sized(listpack)]
    return this.#unpacked(RdbType.streamBefore7, ...node, count.finish(), HIGHEST_ID, Buffer.of(0))
  }

  #unpacked(code: number, ...body: readonly Buffer[]): readonly Entry[] {
    const whole = decodeDump(Buffer.concat([Buffer.of(code), ...body, Buffer.alloc(DUMP_FOOTER_BYTES)]))
    if (!Buffer.isBuffer(whole)) return whole.type === 'string' ? [] : entriesOf(whole)
    this.#refusal ||= whole
      .toString()
      .replace(/^-ERR /, '')
      .trim()
    return []
  }

  async #streamEnd(tally: Tally): Promise<StreamFacts> {
    const words = this.#words
    const id = async (): Promise<string> => `${await words.exact()}-${await words.exact()}`
    const isOld = this.#code === RdbType.streamBefore7
    const count = await words.length()
    const lastId = await id()
    if (!isOld) await id()
    const highestDeletedId = isOld ? '0-0' : await id()
    const added = isOld ? count : await words.length()
    if (!Number.isSafeInteger(added)) throw damaged('a stream has no number of entries')
    const groups = await words.length()
    if (groups > 0) tally.warn(WITHOUT_GROUPS, `key ${shown(this.#head.key)}`)
    for (let left = groups; left > 0; left--) await this.#passGroup(isOld)
    return { lastId, highestDeletedId, added }
  }

  /** Skips a consumer group: its name, read position, pending entries, and consumers with theirs. */
  async #passGroup(isOld: boolean): Promise<void> {
    const words = this.#words
    await words.string()
    for (let left = isOld ? 2 : 3; left > 0; left--) await words.length()
    for (let left = await words.length(); left > 0; left--) {
      await words.source.pass(ID_SIZE + TIME_BYTES)
      await words.length()
    }
    for (let left = await words.length(); left > 0; left--) {
      await words.string()
      await words.source.pass(this.#code === RdbType.streamFrom72 ? 2 * TIME_BYTES : TIME_BYTES)
      await words.source.pass(ID_SIZE * (await words.length()))
    }
  }
}

/** Prefixes the bytes with their length. */
function sized(bytes: Buffer): Buffer {
  const writer = new ByteWriter()
  writeLength(writer, bytes.length)
  writer.raw(bytes)
  return writer.finish()
}
