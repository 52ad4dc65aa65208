/**
 * SortPattern: a BY or GET pattern of SORT. `weight_*` reads the string whose key has the element in place of the star,
 * `data_*->name` reads a hash field, and `#` is the element itself. As in Redis, a pattern is searched only up to its
 * first zero byte.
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
  readonly #prefix: Buffer
  /** The text between the star and the field, or null if there is no star. */
  readonly #suffix: Buffer | null
  readonly #field: Buffer | null

  constructor(pattern: Buffer) {
    const zero = pattern.indexOf(0)
    const searched = zero < 0 ? pattern : pattern.subarray(0, zero)
    const star = searched.indexOf('*')
    this.#isElement = searched.length === 1 && searched[0] === HASH
    this.#prefix = pattern.subarray(0, Math.max(0, star))
    const arrow = star < 0 ? -1 : searched.indexOf(ARROW, star + 1)
    const hasField = arrow >= 0 && arrow + ARROW.length < searched.length
    this.#suffix = star < 0 ? null : pattern.subarray(star + 1, hasField ? arrow : pattern.length)
    this.#field = hasField ? pattern.subarray(arrow + ARROW.length) : null
  }

  /** A pattern without a star gives the same result for every element. */
  get isFixed(): boolean {
    return this.#suffix === null
  }

  /** The total length of the key and field names that the pattern produces for these elements. */
  nameBytes(elements: readonly Buffer[]): number {
    if (this.#suffix === null) return 0
    const own = this.#prefix.length + this.#suffix.length + (this.#field?.length ?? 0)
    return elements.reduce((sum, { length }) => sum + own + length, 0)
  }

  /**
   * Looks up the value for each element, or null if it has none. All uncached keys together cause one miss. Returns
   * null instead of an array if the values exceed the reply size limit.
   */
  valuesOf(context: CommandContext, elements: readonly Buffer[]): (Buffer | null)[] | null {
    if (this.#isElement) return [...elements]
    if (this.#suffix === null) return elements.map(() => null)
    const values: (Buffer | null)[] = []
    let bytes = 0
    context.work.legacy?.rows(elements.length)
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
    const key = Buffer.concat([this.#prefix, element, this.#suffix as Buffer])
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
