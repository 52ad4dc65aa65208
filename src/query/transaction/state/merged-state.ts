/** Merged reads (P11): a view of a pinned state in which a transaction's write set takes precedence. */

import type { WriteSet, WrittenRecord } from '../../../engine/write-plans/write-set.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import type { MapEntry } from '../../../lib/persistent-map.ts'
import { MergedWalk } from '../../../storage/lsm/merged-walk.ts'
import type { ScanRange, SlicedRead, VisitBorrowedRow } from '../../../storage/lsm/types.ts'
import type { ReadableState } from '../../scans/keyspace-guard.ts'

type Written = Iterator<MapEntry<WrittenRecord>, undefined>

export function withWriteSet(state: ReadableState, writeSet: WriteSet): ReadableState {
  return {
    walk: (range, visit, ready) => {
      const written = writtenIn(writeSet, range)
      const first = written.next().value
      if (first === undefined) return state.walk(range, visit, ready)
      const walkStored = (onStored: VisitBorrowedRow): SlicedRead => state.walk(range, onStored, ready)
      return new MergedWalk(walkStored, first, written, range.reverse, visit)
    },
    get: (keys, visit, ready) =>
      state.get(
        keys,
        (value, at) => {
          const written = writeSet.get(keys[at] as ByteString)
          return visit(written === undefined ? value : written.bytes, at)
        },
        ready,
      ),
  }
}

function* writtenIn(writeSet: WriteSet, range: ScanRange): Written {
  for (const { from, to } of [range, ...(range.following ?? [])])
    yield* writeSet.range(from, to, range.reverse)
}
