/** Distinct operator: passes on the first of equal rows. DISTINCT compares all columns, DISTINCT ON only some. */

import { GrowingMap } from '../../lib/growing-map.ts'
import type { Slice } from '../../lib/slice.ts'
import type { Value } from '../types/value.ts'
import { type Identity, identityOfRow } from './identity.ts'
import type { Memory, Operator, Places } from './operator.ts'

/** The memory of one Map entry. */
const ENTRY_BYTES = 48

export class Distinct implements Operator<Places> {
  readonly #seen = new GrowingMap<Identity, true>()
  readonly #places: readonly number[] | null
  readonly #memory: Memory
  readonly #next: Operator<Places>

  /** `columns` holds the indexes of the columns to compare; null means all. */
  constructor(places: readonly number[] | null, memory: Memory, next: Operator<Places>) {
    this.#places = places
    this.#memory = memory
    this.#next = next
  }

  add(row: Places): boolean {
    const values = this.#places === null ? row.values : this.#places.map((place) => row.at(place) as Value)
    const identity = identityOfRow(values)
    if (this.#seen.get(identity) === true) return true
    this.#seen.add(identity, true)
    this.#memory.take(ENTRY_BYTES + (typeof identity === 'string' ? 2 * identity.length : 0), 'DISTINCT')
    return this.#next.add(row)
  }

  finish(slice: Slice): boolean {
    return this.#next.finish(slice)
  }
}
