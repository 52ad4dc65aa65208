/**
 * The internal type `collated` (D18): the text of a text, citext or jsonb value, together with the order in which it is
 * compared. The binder converts the operands of comparisons and the keys of sorts to it, so no operator needs to know
 * about collations, and no bytewise index or partition bound matches them.
 */

import { unreachable } from '../../../lib/assert.ts'
import type { ByteWriter } from '../../../lib/byte-writer.ts'
import { utf8Of } from '../../../lib/bytes.ts'
import { type TextOrder, textOrder } from '../../collation/orders.ts'
import { lowerCase } from '../../functions/case-mapping.ts'
import { compareTexts } from '../compare.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { jsonKey } from '../jsonb.ts'
import type { ObjectValue } from '../object-value.ts'

const TAG = 70
const UNEVEN_LENGTH = 256

export class CollatedText implements ObjectValue {
  readonly text: string
  readonly order: TextOrder
  readonly #compared: string
  #key: string | null

  constructor(text: string, order: TextOrder) {
    this.text = text
    this.order = order
    this.#compared = order.kind === 'citext' ? lowerCase(text) : text
    // Every comparison of jsonb needs the key, and a sort would compute many without a pause.
    this.#key = order.kind === 'jsonb' ? jsonKey(text, (string) => keyOf(string, order)) : null
  }

  get tag(): number {
    return TAG
  }

  get extent(): number {
    return this.text.length
  }

  /** It counts a key of five bytes for each character. */
  get memory(): number {
    return 96 + 7 * this.text.length
  }

  get key(): string {
    this.#key ??= keyOf(this.#compared, this.order)
    return this.#key
  }

  /** The first bytes of the key, without those that break ties. */
  keyPrefix(length: number): Uint8Array {
    const { collator, kind } = this.order
    return kind === 'jsonb'
      ? Buffer.from(this.key.slice(0, length), 'latin1')
      : collator.sortKey(this.#compared, length)
  }

  compare(other: CollatedText): number {
    const [a, b] = [this.#compared, other.#compared]
    if (a === b) return 0
    const { collator, isDeterministic, kind } = this.order
    // The collator may read both texts to their ends, but one long value can be compared with many short ones.
    if (kind === 'jsonb' || Math.abs(a.length - b.length) > UNEVEN_LENGTH)
      return Number(this.key > other.key) - Number(this.key < other.key)
    return collator.compare(a, b) || (isDeterministic ? compareTexts(a, b) : 0)
  }

  isIdentical({ text, order }: CollatedText): boolean {
    return this.text === text && this.order.name === order.name
  }

  write(writer: ByteWriter): void {
    writer.text(this.text)
    writer.text(this.order.name)
  }

  toString(): string {
    return this.text
  }
}

/** The whole sort key. In a deterministic order the text follows it, to break ties. */
function keyOf(text: string, { collator, isDeterministic }: TextOrder): string {
  const { buffer, byteOffset, length } = collator.sortKey(text)
  return Buffer.from(buffer, byteOffset, length).toString('latin1') + (isDeterministic ? utf8Of(text) : '')
}

export const collated: TypeDescriptor<CollatedText> = {
  number: 80,
  catalog: [],
  row: 'tagged',
  key: 'object',
  isLong: true,
  // A comparison may read to the end of the text, and then build its sort key.
  surcharges: { compare: { cost: 200, bytes: 0 } },
  object: { tag: TAG, read: (reader) => new CollatedText(reader.text(), textOrder(reader.text())) },
  text: String,
  readText: (text) => unreachable(text as never, 'input of collated text'),
}
