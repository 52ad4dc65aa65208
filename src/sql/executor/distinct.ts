/** Distinct operator: passes on the first of equal rows. DISTINCT compares all columns, DISTINCT ON only some. */

import { GrowingMap } from '../../lib/growing-map.ts'
import type { Slice } from '../../lib/slice.ts'
import type { Value } from '../types/value.ts'
import { type HashKey, hashKeyOfRow } from './hash-key.ts'
import type { ComputedRow, MemoryAccount, Operator } from './operator.ts'

/** The memory of one Map entry. */
const ENTRY_BYTES = 48

export class Distinct implements Operator<ComputedRow> {
  readonly #seen = new GrowingMap<HashKey, true>()
  readonly #columns: readonly number[] | null
  readonly #memory: MemoryAccount
  readonly #next: Operator<ComputedRow>

  /** `columns` holds the indexes of the columns to compare; null means all. */
  constructor(columns: readonly number[] | null, memory: MemoryAccount, next: Operator<ComputedRow>) {
    this.#columns = columns
    this.#memory = memory
    this.#next = next
  }

  add(row: ComputedRow): boolean {
    const values =
      this.#columns === null ? row.values : this.#columns.map((column) => row.at(column) as Value)
    const identity = hashKeyOfRow(values)
    if (this.#seen.get(identity) === true) return true
    this.#seen.add(identity, true)
    this.#memory.take(ENTRY_BYTES + (typeof identity === 'string' ? 2 * identity.length : 0), 'DISTINCT')
    return this.#next.add(row)
  }

  finish(slice: Slice): boolean {
    return this.#next.finish(slice)
  }
}
