/** Distinct operator: passes on the first of equal rows. DISTINCT compares all columns, DISTINCT ON only some. */

import { GrowingMap } from '../../../lib/growing-map.ts'
import type { Slice } from '../../../lib/slice.ts'
import type { Value } from '../../types/value.ts'
import { type HashKey, hashKeyOfRow } from './hash-key.ts'
import type { ComputedRow, MemoryAccount, Operator } from './operator.ts'

/** The memory of one Map entry. */
const ENTRY_BYTES = 48

export function sizeOfKey(key: HashKey): number {
  return ENTRY_BYTES + (typeof key === 'string' ? 2 * key.length : 0)
}

export class SeenKeys {
  readonly #seen = new GrowingMap<HashKey, true>()
  readonly #memory: MemoryAccount
  readonly #operator: string

  constructor(memory: MemoryAccount, operator = 'DISTINCT') {
    this.#memory = memory
    this.#operator = operator
  }

  /** Returns false if the key has been added before. */
  add(key: HashKey): boolean {
    if (this.#seen.get(key) === true) return false
    this.#seen.add(key, true)
    this.#memory.take(sizeOfKey(key), this.#operator)
    return true
  }
}

export class Distinct implements Operator<ComputedRow> {
  readonly #seen: SeenKeys
  readonly #columns: readonly number[] | null
  readonly #hasOneScale: boolean
  readonly #next: Operator<ComputedRow>

  /** `columns` holds the indexes of the columns to compare; null means all. See hashKeyOfRow() for `hasOneScale`. */
  constructor(
    columns: readonly number[] | null,
    memory: MemoryAccount,
    next: Operator<ComputedRow>,
    hasOneScale = false,
  ) {
    this.#hasOneScale = hasOneScale
    this.#seen = new SeenKeys(memory)
    this.#columns = columns
    this.#next = next
  }

  add(row: ComputedRow): boolean {
    const values =
      this.#columns === null ? row.values : this.#columns.map((column) => row.at(column) as Value)
    return !this.#seen.add(hashKeyOfRow(values, this.#hasOneScale)) || this.#next.add(row)
  }

  finish(slice: Slice): boolean {
    return this.#next.finish(slice)
  }
}
