/**
 * TTL filter for STREAM tables (Q15): a view of a pinned state that hides expired rows from scans, key lookups and
 * index lookups. It also hides tombstones.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { seqOf } from '../../sql/rows/row-codec.ts'
import { kindAt, kinds } from '../../sql/rows/storage-keys.ts'
import type { SlicedRead, VisitValue } from '../../storage/lsm/types.ts'
import type { ReadableState } from './keyspace-guard.ts'

const NOTHING: SlicedRead = { step: () => 'done' }

/** Rows up to `expiredSeq` have expired. */
export function withoutExpiredRows(state: ReadableState, expiredSeq: number): ReadableState {
  const isLive = (bytes: Buffer, start: number): boolean => seqOf(bytes, start) > expiredSeq
  const onlyLive = (keys: readonly ByteString[], visit: VisitValue): VisitValue => {
    const isEntry = (at: number): boolean => kindAt(keys[at] as ByteString) === kinds.index
    return (value, at) => visit(value === null || isEntry(at) || isLive(value, 0) ? value : null, at)
  }
  return {
    walk: (range, visit, ready) => {
      const kind = kindAt(range.from)
      if (kind === kinds.deleted) return NOTHING
      if (kind !== kinds.row) return state.walk(range, visit, ready)
      return state.walk(range, (row) => !isLive(row.bytes, row.start) || visit(row), ready)
    },
    get: (keys, visit, ready) => state.get(keys, onlyLive(keys, visit), ready),
  }
}
