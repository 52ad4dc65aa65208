/**
 * Keyspace guard (Q12): confines a statement's reads to one owner's rows in one table, whatever its plan. A range or
 * key outside of them is a bug and fails an assertion.
 */

import { assert } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'

export type ReadableState = Pick<PinnedState, 'walk' | 'get'>

export function guardKeyspace({ prefix }: TableKeyspace, state: ReadableState): ReadableState {
  const check = (key: ByteString | null): void =>
    assert(key?.startsWith(prefix) === true, 'A query read a row outside its keyspace')
  return {
    walk: (range, visit, ready) => {
      check(range.from)
      // The store checks that the ranges ascend, so all lie between these two keys.
      check((range.following?.at(-1) ?? range).to)
      return state.walk(range, visit, ready)
    },
    get: (keys, visit, ready) => {
      keys.forEach(check)
      return state.get(keys, visit, ready)
    },
  }
}
