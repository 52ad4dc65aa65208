/**
 * Abbreviated keys: the sort keys of many rows, with two numbers that stand for the first keys of each. They lie
 * in one array, so most comparisons touch no row, which would be a cache miss. The order is exactly that of the keys.
 */

import { decimalToDouble } from '../../types/decimal.ts'
import { CollatedText } from '../../types/kinds/collated.ts'
import type { Value } from '../../types/value.ts'
import type { CompareRows, SortDirection } from './row-order.ts'

/** A double holds this many ASCII characters. */
const CHARACTERS = 7
const LAST_ASCII = 127
/** And this many bytes. */
const KEY_BYTES = 6

export class AbbreviatedKeys {
  readonly #directions: readonly SortDirection[]
  readonly #order: CompareRows
  readonly #keys: (readonly Value[])[] = []
  /**
   * A lower number means an earlier row. The first is for the first key. The second is for the second key, or for more
   * characters of a first key that is a text. An equal number, or NaN, says nothing unless all keys are exact.
   */
  readonly #numbers: number[] = []
  /** Whether the second numbers order the rows whose first numbers are equal. */
  #usesSecond = true
  /** Whether the numbers decide every comparison. */
  isExact: boolean

  constructor(directions: readonly SortDirection[], order: CompareRows) {
    this.#directions = directions
    this.#order = order
    this.isExact = directions.length <= 2
  }

  /** Rows are numbered from 0. Other values may follow the keys. */
  add(keys: readonly Value[]): void {
    const [first] = keys
    const isText = typeof first === 'string'
    this.#keys.push(keys)
    if (first instanceof CollatedText) return this.#addCollated(first)
    this.#numbers.push(
      this.#number(keys, 0, 0),
      isText ? this.#number(keys, 0, CHARACTERS) : this.#number(keys, 1, 0),
    )
    this.#usesSecond &&= isText || first === null || Number.isFinite(first)
  }

  /** The two numbers are the first bytes of its sort key. */
  #addCollated(text: CollatedText): void {
    const key = text.keyPrefix(2 * KEY_BYTES)
    const sign = this.#directions[0]?.isDescending ? -1 : 1
    for (const from of [0, KEY_BYTES]) {
      let number = 0
      for (let at = from; at < from + KEY_BYTES; at++) number = number * 256 + (key[at] ?? 0)
      this.#numbers.push(sign * number)
    }
    this.isExact = false
  }

  compare(a: number, b: number): number {
    const numbers = this.#numbers
    for (let i = 0; i < (this.#usesSecond ? 2 : 1); i++) {
      const left = numbers[2 * a + i] as number
      const right = numbers[2 * b + i] as number
      if (left < right) return -1
      if (left > right) return 1
    }
    if (this.isExact) return 0
    return this.#order(this.#keys[a] as readonly Value[], this.#keys[b] as readonly Value[])
  }

  #number(keys: readonly Value[], at: number, skipped: number): number {
    const direction = this.#directions[at]
    if (direction === undefined) return 0
    const value = keys[at] as Value
    this.isExact &&= Number.isFinite(value)
    if (value === null) return direction.nullsFirst ? -Infinity : Infinity
    return direction.isDescending ? -abbreviate(value, skipped) : abbreviate(value, skipped)
  }
}

/** A lower value never gets a higher number, among texts whose `skipped` first characters abbreviate alike. */
function abbreviate(value: NonNullable<Value>, skipped: number): number {
  if (typeof value === 'object') return 'units' in value ? decimalToDouble(value) : Number.NaN
  if (typeof value !== 'string') return Number(value)
  let number = 0
  let end = value.length
  for (let at = 0; at < skipped + CHARACTERS; at++) {
    const code = at < end ? Math.min(value.charCodeAt(at), LAST_ASCII) : 0
    // Characters that share a code are not ordered by those after them.
    if (code === LAST_ASCII) end = at
    if (at >= skipped) number = number * (LAST_ASCII + 1) + code
  }
  return number
}
