/** The type `citext` (F17): text that is stored as it was written, and compared in lower case. */

import type { ByteWriter } from '../../../lib/byte-writer.ts'
import { utf8Of } from '../../../lib/bytes.ts'
import { lowerCase } from '../../functions/case-mapping.ts'
import { detachedText } from '../../functions/characters.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import type { ObjectValue } from '../object-value.ts'
import { checkNoNul } from '../postgres/bytes-input.ts'

const TAG = 14

export class Citext implements ObjectValue {
  readonly text: string
  #key: string | null = null

  constructor(text: string) {
    this.text = text
  }

  get tag(): number {
    return TAG
  }

  get extent(): number {
    return this.text.length
  }

  /** A character takes up to two bytes in the text, and three in the key. */
  get memory(): number {
    return 96 + 5 * this.text.length
  }

  /** It is computed once, so the charge for reading or casting the value covers it. */
  get key(): string {
    this.#key ??= utf8Of(lowerCase(this.text))
    return this.#key
  }

  compare({ key }: Citext): number {
    return this.key === key ? 0 : this.key < key ? -1 : 1
  }

  isIdentical(other: Citext): boolean {
    return this.text === other.text
  }

  write(writer: ByteWriter): void {
    writer.text(this.text)
  }

  toString(): string {
    return this.text
  }
}

export const citext: TypeDescriptor<Citext> = {
  number: 30,
  catalog: [{ name: 'citext', oid: 8002, arrayOid: 8003, category: 'S' }],
  extension: 'citext',
  row: 'tagged',
  key: 'object',
  hasLossyKeys: true,
  isLong: true,
  object: {
    tag: TAG,
    read: (reader) => new Citext(reader.text()),
    ofKey: (key) => new Citext(Buffer.from(key, 'latin1').toString()),
  },
  text: String,
  readText: (text) => new Citext(detachedText(checkNoNul(text))),
}
