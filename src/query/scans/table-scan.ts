/** Table scans: read the rows that a plan's access path selects from a pinned state. */

import { isPointLookup, keyRanges } from '../../sql/executor/key-ranges.ts'
import { kinds } from '../../sql/rows/storage-keys.ts'
import { IndexScan } from './index-scan.ts'
import type { ReadableState } from './keyspace-guard.ts'
import type { QueryExecution } from './query-task.ts'
import { RangeScan } from './range-scan.ts'
import { type AccessRead, storageRanges, TableReader } from './table-reader.ts'

/** Scans the tombstones of deleted rows. */
export function scanDeleted(
  { table, keyspace, access, frame, visit, ranges = keyRanges(table, access, frame) }: AccessRead,
  state: ReadableState,
  ready: () => void,
): QueryExecution {
  const deleted = storageRanges(keyspace.range(kinds.deleted), ranges, access.isReverse)
  return new RangeScan(state, deleted, visit, ready)
}

export function scanByAccess(read: AccessRead, pinned: ReadableState, ready: () => void): QueryExecution {
  const { table, access } = read
  const reader = new TableReader(read, pinned, ready)
  if (access.index !== null || access.union.length > 0) return new IndexScan(read, reader)
  const ranges = reader.rangesOf(access)
  if (!isPointLookup(table, access)) return reader.rowsIn(ranges)
  const keys = ranges.map(({ from }) => from)
  return reader.rowsAt(access.isReverse ? keys.reverse() : keys)
}
