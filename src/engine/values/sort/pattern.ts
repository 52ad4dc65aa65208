/**
 * Patterns of SORT: `weight_*` is the string whose key has the element in the place of the star, `data_*->name` a field
 * of a hash, `#` the element itself. As in Redis, a pattern is searched up to its first zero byte.
 */

import { limits } from '../../../protocol/limits.ts'
import type { CommandContext } from '../../context.ts'
import { RecordType } from '../../keyspace/records.ts'
import { PRICE } from '../../state/work.ts'
import { bytesOfValue, findField, openHash } from '../hash/fields.ts'

const HASH = 0x23
const ARROW = '->'

export class SortPattern {
  readonly #isElement: boolean
  readonly #before: Buffer
  /** Between the star and the field; null: there is no star. */
  readonly #behind: Buffer | null
  readonly #field: Buffer | null

  constructor(pattern: Buffer) {
    const zero = pattern.indexOf(0)
    const searched = zero < 0 ? pattern : pattern.subarray(0, zero)
    const star = searched.indexOf('*')
    this.#isElement = searched.length === 1 && searched[0] === HASH
    this.#before = pattern.subarray(0, Math.max(0, star))
    const arrow = star < 0 ? -1 : searched.indexOf(ARROW, star + 1)
    const hasField = arrow >= 0 && arrow + ARROW.length < searched.length
    this.#behind = star < 0 ? null : pattern.subarray(star + 1, hasField ? arrow : pattern.length)
    this.#field = hasField ? pattern.subarray(arrow + ARROW.length) : null
  }

  /** Without a star it leads to the same for every element. */
  get isFixed(): boolean {
    return this.#behind === null
  }

  /** Of the keys and fields that it names for these. */
  nameBytes(elements: readonly Buffer[]): number {
    if (this.#behind === null) return 0
    const own = this.#before.length + this.#behind.length + (this.#field?.length ?? 0)
    return elements.reduce((sum, { length }) => sum + own + length, 0)
  }

  /**
   * What it leads to for each element, null where there is nothing; keys that are not in memory are one miss. Null in
   * the place of all: these are more than one reply may tell.
   */
  valuesOf(context: CommandContext, elements: readonly Buffer[]): (Buffer | null)[] | null {
    if (this.#isElement) return [...elements]
    if (this.#behind === null) return elements.map(() => null)
    const values: (Buffer | null)[] = []
    let bytes = 0
    context.work.rows(elements.length)
    context.work.charge(elements.length * PRICE.object + this.nameBytes(elements))
    context.rows.needEach(elements, (element) => {
      if (bytes > limits.multipleReplyBytes) return
      const value = this.#valueOf(context, element)
      bytes += value?.length ?? 0
      values.push(value)
    })
    return bytes > limits.multipleReplyBytes ? null : values
  }

  #valueOf(context: CommandContext, element: Buffer): Buffer | null {
    const key = Buffer.concat([this.#before, element, this.#behind as Buffer])
    if (key.length > limits.keyBytes) return null
    if (this.#field === null) {
      const record = context.read(key)
      return record?.type === RecordType.string ? record.value : null
    }
    const hash = openHash(context, key)
    if (hash === null || Buffer.isBuffer(hash)) return null
    const field = findField(context, hash, this.#field)
    return field === null ? null : bytesOfValue(hash, field.value)
  }
}
