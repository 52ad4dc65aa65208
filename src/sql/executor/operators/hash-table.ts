/** The hash table of joins and of IN: rows stored by column, with a chain through the rows of each key. */

import { GrowingMap } from '../../../lib/growing-map.ts'
import { LONG_KINDS } from '../../types/descriptors.ts'
import type { SqlType } from '../../types/sql-type.ts'
import type { Value } from '../../types/value.ts'
import { sizeOfValue } from '../../types/value-codec.ts'
import { sizeOfKey } from '../pipeline/distinct.ts'
import { type HashKey, hashKeyOfRow } from '../pipeline/hash-key.ts'
import type { MemoryAccount } from '../pipeline/operator.ts'
import { type Column, emptyColumns } from './batch.ts'

/** The end of a chain. */
export const NO_ROW = -1

const ROW_BYTES = 16

/** Turns the values of a key into a key of the table; null if one of them is NULL, which equals nothing. */
export type KeyOf = (values: Value[]) => HashKey

function keyOf(values: Value[]): HashKey {
  return values.includes(null) ? null : hashKeyOfRow(values)
}

export function keyFunction(types: readonly SqlType[]): KeyOf {
  if (!types.some(({ kind }) => LONG_KINDS.has(kind))) return keyOf
  // A join reuses the array, which would keep values that are not counted.
  return (values) => {
    const key = keyOf(values)
    for (let i = 0; i < values.length; i++) values[i] = null
    return key
  }
}

export class HashTable {
  count = 0
  readonly columns: Value[][]
  /** The next row with the same key, in the order of arrival. */
  readonly next: number[] = []
  /** For the first row of a chain: its last row. */
  readonly #last: number[] = []
  /** The rows of a chain share one instance of their key. */
  readonly #keys: HashKey[] = []
  readonly #first = new GrowingMap<HashKey, number>()
  readonly #memory: MemoryAccount
  readonly #operator: string
  #bytes = 0

  constructor(width: number, memory: MemoryAccount, operator: string) {
    this.columns = emptyColumns(width)
    this.#memory = memory
    this.#operator = operator
  }

  /** Adds row `index` of `from`. A row with the key null is in no chain. */
  add(key: HashKey, from: readonly Column[], positions: readonly number[], index: number): void {
    const row = this.count++
    let bytes = ROW_BYTES
    for (let i = 0; i < positions.length; i++) {
      const value = (from[positions[i] as number] as Column)[index] as Value
      ;(this.columns[i] as Value[]).push(value)
      bytes += sizeOfValue(value)
    }
    this.next.push(NO_ROW)
    this.#last.push(row)
    const first = this.find(key)
    this.#keys.push(first === NO_ROW ? key : this.keyAt(first))
    if (first !== NO_ROW) {
      this.next[this.#last[first] as number] = row
      this.#last[first] = row
    } else if (key !== null) {
      this.#first.add(key, row)
      bytes += sizeOfKey(key)
    }
    this.#memory.take(bytes, this.#operator)
    this.#bytes += bytes
  }

  keyAt(row: number): HashKey {
    return this.#keys[row] as HashKey
  }

  get keyCount(): number {
    return this.#first.size
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The first row with that key. */
  find(key: HashKey): number {
    return key === null ? NO_ROW : (this.#first.get(key) ?? NO_ROW)
  }

  release(): void {
    this.#memory.take(-this.#bytes, this.#operator)
    this.#bytes = 0
  }
}
