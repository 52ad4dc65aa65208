/** Table scans: read the rows that a plan's access path selects from a pinned state. */

import type { ByteString } from '../../lib/bytes.ts'
import { type AccessRange, isPointLookup, keyRanges } from '../../sql/executor/key-ranges.ts'
import type { MemoryAccount } from '../../sql/executor/operator.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import { LOOKUP_COST } from '../../sql/planner/access-path.ts'
import type { ScanNode } from '../../sql/planner/plan.ts'
import { kinds, type TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { PinnedState, ScanRange, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { lookUp, OrderedIndexScan, SortedKeyIndexScan } from './index-scan.ts'
import { guardKeyspace } from './keyspace-guard.ts'
import type { QueryExecution } from './query-task.ts'
import { RangeScan } from './range-scan.ts'

export interface AccessRead extends Pick<ScanNode, 'table' | 'access'> {
  /** If absent, they follow from `access` and `frame`. */
  readonly ranges?: readonly AccessRange[] | undefined
  readonly keyspace: TableKeyspace
  /** If given, rows with lower primary keys are skipped. The scan must then be ascending. */
  readonly from?: ByteString
  readonly tableRows: number
  readonly frame: EvalFrame
  readonly memory: MemoryAccount
  readonly visit: VisitBorrowedRow
}

/** Scans the tombstones of deleted rows. */
export function scanDeleted(
  { table, keyspace, access, frame, visit, ranges = keyRanges(table, access, frame) }: AccessRead,
  state: PinnedState,
  ready: () => void,
): QueryExecution {
  return new RangeScan(state, storageRanges(keyspace, kinds.deleted, ranges, access.isReverse), visit, ready)
}

export function scanByAccess(read: AccessRead, pinned: PinnedState, ready: () => void): QueryExecution {
  const { table, keyspace, access, frame, memory, visit } = read
  const state = guardKeyspace(keyspace, pinned)
  const { index, isReverse } = access
  const ranges = read.ranges ?? keyRanges(table, access, frame)
  const lowest = keyspace.row(read.from ?? '')
  if (isPointLookup(table, access)) {
    const keys = ranges.map(({ from }) => keyspace.row(from)).filter((key) => key >= lowest)
    return lookUp({ state, ready }, isReverse ? keys.reverse() : keys, visit)
  }
  if (index === null) {
    const left = rangesFrom(lowest, storageRanges(keyspace, kinds.row, ranges, isReverse))
    return new RangeScan(state, left, visit, ready)
  }
  const indexRanges = indexed(keyspace, index.id, ranges, isReverse)
  const indexRead = { state, ready, table, keyspace, index, ranges: indexRanges, lowest, memory, visit }
  if (access.isOrdered) return new OrderedIndexScan(indexRead)
  const all = rangesFrom(lowest, [{ ...keyspace.range(kinds.row), reverse: false }])
  return new SortedKeyIndexScan(
    indexRead,
    read.tableRows / LOOKUP_COST,
    () => new RangeScan(state, all, visit, ready),
  )
}

/** Clips `ranges` to the keys from `lowest` on. */
function rangesFrom(lowest: ByteString, ranges: readonly ScanRange[]): readonly ScanRange[] {
  return ranges
    .filter(({ to }) => to === null || to > lowest)
    .map((range) => (range.from < lowest ? { ...range, from: lowest } : range))
}

function storageRanges(
  keyspace: TableKeyspace,
  kind: (typeof kinds)['row' | 'deleted'],
  ranges: readonly AccessRange[],
  reverse: boolean,
): readonly ScanRange[] {
  const all = ranges.map(({ from, to }) => ({ ...keyspace.range(kind, from, to), reverse }))
  return reverse ? all.reverse() : all
}

function indexed(
  keyspace: TableKeyspace,
  index: number,
  ranges: readonly AccessRange[],
  reverse: boolean,
): readonly ScanRange[] {
  const prefix = keyspace.index(index)
  const end = keyspace.index(index + 1)
  const all = ranges.map(({ from, to }) => ({
    from: prefix + from,
    to: to === null ? end : prefix + to,
    reverse,
  }))
  return reverse ? all.reverse() : all
}
