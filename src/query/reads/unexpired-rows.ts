/**
 * TTL filter for STREAM tables (Q15): a view of a pinned state that hides expired rows from scans, key lookups and
 * index lookups. It also hides tombstones.
 */

import { kindAt, kinds } from '../../sql/rows/places.ts'
import { seqOf } from '../../sql/rows/row-codec.ts'
import type { PinnedState, VisitValue, Walk } from '../../storage/store/types.ts'

const NOTHING: Walk = { step: () => 'done' }

/** Rows up to `expiredSeq` have expired. */
export function livingRows(state: PinnedState, expiredSeq: number): PinnedState {
  const isLiving = (bytes: Buffer, start: number): boolean => seqOf(bytes, start) > expiredSeq
  const living = (visit: VisitValue): VisitValue => {
    return (value, at) => visit(value === null || isLiving(value, 0) ? value : null, at)
  }
  return {
    walk: (range, visit, ready) => {
      const kind = kindAt(range.from)
      if (kind === kinds.deleted) return NOTHING
      if (kind !== kinds.row) return state.walk(range, visit, ready)
      return state.walk(range, (row) => !isLiving(row.bytes, row.start) || visit(row), ready)
    },
    get: (keys, visit, ready) => state.get(keys, living(visit), ready),
    scan: (range, visit, done, priority) => state.scan(range, visit, done, priority),
    lookUp: (keys, visit, done, priority) => state.lookUp(keys, living(visit), done, priority),
    release: () => state.release(),
  }
}
