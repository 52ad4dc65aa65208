/**
 * Abbreviated keys: the sort keys of many rows, with a number that stands for each of the first keys. The numbers lie
 * in one array, so most comparisons touch no row, which would be a cache miss. The order is exactly that of the keys.
 */

import { decimalToDouble } from '../../types/decimal.ts'
import type { Value } from '../../types/value.ts'
import type { CompareRows, SortDirection } from './row-order.ts'

const MAX_ABBREVIATED = 2
/** A double holds this many ASCII characters. */
const CHARACTERS = 7
const LAST_ASCII = 127

export class AbbreviatedKeys {
  readonly #directions: readonly SortDirection[]
  readonly #order: CompareRows
  readonly #keyCount: number
  readonly #keys: (readonly Value[])[] = []
  /** A lower number means an earlier row. An equal number, or NaN, says nothing unless the key is exact. */
  readonly #numbers: number[] = []
  /** For this many leading keys, equal numbers mean equal values. */
  #exact: number

  constructor(directions: readonly SortDirection[], order: CompareRows) {
    this.#directions = directions.slice(0, MAX_ABBREVIATED)
    this.#order = order
    this.#keyCount = directions.length
    this.#exact = this.#directions.length
  }

  /** Whether the numbers decide every comparison. */
  get isExact(): boolean {
    return this.#exact === this.#keyCount
  }

  /** Rows are numbered from 0. Other values may follow the keys. */
  add(keys: readonly Value[]): void {
    this.#keys.push(keys)
    for (let i = 0; i < this.#directions.length; i++) {
      const { isDescending, nullsFirst } = this.#directions[i] as SortDirection
      const value = keys[i] as Value
      if (value === null) this.#numbers.push(nullsFirst ? -Infinity : Infinity)
      else this.#numbers.push(isDescending ? -abbreviate(value) : abbreviate(value))
      if (!Number.isFinite(value)) this.#exact = Math.min(this.#exact, i)
    }
  }

  compare(a: number, b: number): number {
    const width = this.#directions.length
    for (let i = 0; i < width && i <= this.#exact; i++) {
      const left = this.#numbers[a * width + i] as number
      const right = this.#numbers[b * width + i] as number
      if (left < right) return -1
      if (left > right) return 1
    }
    const keys = this.#keys
    if (this.isExact) return 0
    return this.#order(keys[a] as readonly Value[], keys[b] as readonly Value[])
  }
}

/** A lower value never gets a higher number. */
function abbreviate(value: NonNullable<Value>): number {
  if (typeof value === 'object') return 'units' in value ? decimalToDouble(value) : Number.NaN
  if (typeof value !== 'string') return Number(value)
  let number = 0
  let end = value.length
  for (let at = 0; at < CHARACTERS; at++) {
    const code = at < end ? Math.min(value.charCodeAt(at), LAST_ASCII) : 0
    // Characters that share a code are not ordered by those after them.
    if (code === LAST_ASCII) end = at
    number = number * (LAST_ASCII + 1) + code
  }
  return number
}
