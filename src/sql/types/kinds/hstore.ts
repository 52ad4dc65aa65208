/** The type `hstore` (F46): a set of text keys, each with a text value or NULL. */

import { HSTORE_LEVEL } from '../../../engine/history/versions.ts'
import { bigEndian32 } from '../../../lib/big-endian.ts'
import type { ByteWriter } from '../../../lib/byte-writer.ts'
import { type ByteString, fromByteString, toByteString, utf8Of } from '../../../lib/bytes.ts'
import { withBackslashes, withoutBackslashes } from '../../../lib/escapes.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { dimensionsOf, subscriptFailure } from '../array-shape.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { jsonString } from '../json-tree.ts'
import { jsonbOf } from '../jsonb.ts'
import type { ObjectValue } from '../object-value.ts'
import { checkNoNul, textOfUtf8 } from '../postgres/bytes-input.ts'

const TAG = 46

/** A key and its value, in UTF-8. */
export type HstorePair = readonly [key: ByteString, value: ByteString | null]

/** PostgreSQL sorts keys by their length first. */
function compareKeys(a: ByteString, b: ByteString): number {
  return a.length - b.length || (a === b ? 0 : a < b ? -1 : 1)
}

export function decoded(bytes: ByteString): string
export function decoded(bytes: ByteString | null | undefined): string | null
export function decoded(bytes: ByteString | null | undefined): string | null {
  return typeof bytes === 'string' ? fromByteString(bytes).toString() : null
}

/**
 * Its one stored form sorts as PostgreSQL sorts hstore values, and a lookup needs no decoding:
 *
 *   each key and its value | 00 | number of pairs u32 | for each key and value, u32: twice its end, plus 1 for NULL
 */
export class Hstore implements ObjectValue {
  readonly key: ByteString
  readonly count: number
  /** Where the list of ends starts. */
  readonly #ends: number

  constructor(key: ByteString) {
    this.key = key
    this.#ends = key.indexOf('\0') + 5
    this.count = this.#word(-1)
  }

  /** The first of several pairs with the same key wins. Throws SqlFailure. */
  static of(pairs: readonly HstorePair[]): Hstore {
    const sorted = pairs.toSorted(([a], [b]) => compareKeys(a, b))
    const items = sorted.filter(([key], at) => key !== sorted[at - 1]?.[0]).flat()
    let end = 0
    const ends = items.map((item) => {
      end += item?.length ?? 0
      return bigEndian32(2 * end + Number(item === null))
    })
    return new Hstore(
      [checkNoNul(items.join('')), '\0', bigEndian32(items.length / 2), ends.join('')].join(''),
    )
  }

  get tag(): number {
    return TAG
  }

  get extent(): number {
    return this.key.length
  }

  get memory(): number {
    return 80 + this.key.length
  }

  /** Undefined if it lacks the key. */
  get(key: ByteString): ByteString | null | undefined {
    for (let [low, high] = [0, this.count]; low < high;) {
      const middle = (low + high) >> 1
      const order = compareKeys(key, this.#item(2 * middle) as ByteString)
      if (order === 0) return this.#item(2 * middle + 1)
      if (order < 0) high = middle
      else low = middle + 1
    }
    return undefined
  }

  pairs(): HstorePair[] {
    const pairs: HstorePair[] = []
    for (let at = 0; at < 2 * this.count; at += 2)
      pairs.push([this.#item(at) as ByteString, this.#item(at + 1)])
    return pairs
  }

  compare({ key }: Hstore): number {
    return this.key === key ? 0 : this.key < key ? -1 : 1
  }

  isIdentical({ key }: Hstore): boolean {
    return this.key === key
  }

  write(writer: ByteWriter): void {
    writer.bytes(fromByteString(this.key))
  }

  toString(): string {
    const quoted = (item: ByteString | null): string =>
      item === null ? 'NULL' : `"${withBackslashes(item)}"`
    return decoded(
      this.pairs()
        .map(([key, value]) => `${quoted(key)}=>${quoted(value)}`)
        .join(', '),
    )
  }

  /** `literal` gives the JSON of a value that is not NULL. */
  toJson(literal: (value: string) => string = jsonString): string {
    const members = this.pairs().map(
      ([key, value]) => `${jsonString(decoded(key))}: ${value === null ? 'null' : literal(decoded(value))}`,
    )
    return `{${members.join(', ')}}`
  }

  #item(index: number): ByteString | null {
    const end = this.#word(index)
    return end & 1 ? null : this.key.slice(index === 0 ? 0 : this.#word(index - 1) >> 1, end >> 1)
  }

  #word(index: number): number {
    let word = 0
    for (let at = 0; at < 4; at++) word = (word << 8) | this.key.charCodeAt(this.#ends + 4 * index + at)
    return word
  }
}

/** Throws SqlFailure if the key is NULL. */
export function pairOf(key: string | null, value: string | null): HstorePair {
  if (key === null) throw new SqlFailure('NULL_NOT_ALLOWED', ['an hstore key'])
  return [utf8Of(key), value === null ? null : utf8Of(value)]
}

/** The array has keys and values in turn, or a row for each pair. Throws SqlFailure. */
export function hstoreOfArray(items: readonly (string | null)[]): Hstore {
  const [, columns = 2, third] = dimensionsOf(items)
  if (third !== undefined) throw subscriptFailure()
  if (columns !== 2) throw subscriptFailure('array must have two columns')
  if (items.length % 2 === 1) throw subscriptFailure('array must have even number of elements')
  return Hstore.of(items.flatMap((key, at) => (at % 2 === 0 ? [pairOf(key, items[at + 1] ?? null)] : [])))
}

const SPACES = ' \t\n\r\f\v'

function readHstore(given: string): Hstore {
  const text = utf8Of(given)
  let at = 0
  const fail = (): never => {
    const where = at < text.length ? `unexpected character at position ${at}` : 'unexpected end of string'
    throw new SqlFailure('VALUE_SYNTAX', ['hstore', where])
  }
  const skipSpaces = (): void => {
    while (at < text.length && SPACES.includes(text.charAt(at))) at++
  }
  const expect = (symbol: string): void => {
    if (!text.startsWith(symbol, at)) fail()
    at += symbol.length
    skipSpaces()
  }
  /** A word without quotes ends at a space, or at `separator` unless it starts with it. */
  const word = (separator: string): ByteString => {
    if (at === text.length) fail()
    const isQuoted = text[at] === '"'
    const ends = isQuoted ? '"' : SPACES + separator
    const start = isQuoted ? ++at : at
    for (; at < text.length && ((at === start && !isQuoted) || !ends.includes(text.charAt(at))); at++)
      if (text[at] === '\\' && ++at === text.length) fail()
    const found = withoutBackslashes(text.slice(start, at))
    if (isQuoted) expect('"')
    else skipSpaces()
    return found
  }
  const pairs: HstorePair[] = []
  for (skipSpaces(); at < text.length;) {
    const key = text[at] === '=' ? fail() : word('=')
    expect('=>')
    const isQuoted = text[at] === '"'
    const value = word(',')
    pairs.push([key, !isQuoted && /^null$/i.test(value) ? null : value])
    if (at < text.length) expect(',')
  }
  return Hstore.of(pairs)
}

/** The number of pairs is followed by each key and value with its length, which is -1 for NULL. */
function binaryOf(value: Hstore): Buffer {
  const items = value.pairs().flat()
  const fields = items.map((item) => (item === null ? '\xff\xff\xff\xff' : bigEndian32(item.length) + item))
  return fromByteString(bigEndian32(value.count) + fields.join(''))
}

function readBinary(bytes: Buffer): Hstore | null {
  const items: (string | null)[] = []
  let at = 4
  while (at + 4 <= bytes.length) {
    const length = bytes.readInt32BE(at)
    const start = at + 4
    at = start + Math.max(0, length)
    items.push(length < 0 ? null : textOfUtf8(bytes.subarray(start, at)))
  }
  return at === bytes.length && items.length === 2 * bytes.readInt32BE(0) ? hstoreOfArray(items) : null
}

export const hstore: TypeDescriptor<Hstore> = {
  number: 54,
  catalog: [{ name: 'hstore', oid: 8014, arrayOid: 8015, category: 'U', level: HSTORE_LEVEL }],
  extension: 'hstore',
  row: 'tagged',
  key: 'object',
  isLong: true,
  lacks: 'ordering operators',
  surcharges: { read: { cost: 600, bytes: 80 }, print: { cost: 150, bytes: 30 } },
  operatorClass: 'btree_hstore_ops',
  castsTo: { json: 'explicit', jsonb: 'explicit' },
  castsFrom: { 'text[]': 'explicit' },
  object: {
    tag: TAG,
    read: (reader) => new Hstore(toByteString(reader.bytes())),
    ofKey: (key) => new Hstore(toByteString(fromByteString(key))),
  },
  text: String,
  readText: readHstore,
  binary: binaryOf,
  readBinary,
  cast(value, _from, to) {
    if (!(value instanceof Hstore)) return hstoreOfArray(value as readonly (string | null)[])
    return to.kind === 'json' ? value.toJson() : jsonbOf(value.toJson())
  },
}
