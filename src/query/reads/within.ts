/**
 * Keyspace guard (Q12): confines a statement's reads to one owner's rows in one table, whatever its plan. A range or
 * key outside of them is a bug and fails an assertion.
 */

import { assert } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { TablePlaces } from '../../sql/rows/places.ts'
import type { PinnedState } from '../../storage/store/types.ts'

export type ReadState = Pick<PinnedState, 'walk' | 'get'>

export function within({ prefix }: TablePlaces, state: ReadState): ReadState {
  const check = (place: ByteString | null): void =>
    assert(place?.startsWith(prefix) === true, 'A query reads rows that are not its own')
  return {
    walk: (range, visit, ready) => {
      check(range.from)
      check(range.to)
      return state.walk(range, visit, ready)
    },
    get: (keys, visit, ready) => {
      keys.forEach(check)
      return state.get(keys, visit, ready)
    },
  }
}
