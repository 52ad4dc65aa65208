/** Table scans: read the rows that a plan's access path selects from a pinned state. */

import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { type AccessRange, isPointLookup, keyRanges } from '../../sql/executor/key-ranges.ts'
import type { MemoryAccount } from '../../sql/executor/pipeline/operator.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import { LOOKUP_COST } from '../../sql/planner/access-path.ts'
import type { ScanNode } from '../../sql/planner/plan.ts'
import { kinds, type StorageKeyRange, type TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { ScanRange, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { lookUp, OrderedIndexScan, SortedKeyIndexScan } from './index-scan.ts'
import { guardKeyspace, type ReadableState } from './keyspace-guard.ts'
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
  state: ReadableState,
  ready: () => void,
): QueryExecution {
  return new RangeScan(
    state,
    storageRanges(keyspace.range(kinds.deleted), ranges, access.isReverse),
    visit,
    ready,
  )
}

/** A tentative index scan gives up at this share of the usual limits. */
const TENTATIVE_SHARE = 0.2

export function scanByAccess(read: AccessRead, pinned: ReadableState, ready: () => void): QueryExecution {
  const { table, keyspace, access, frame, memory, visit } = read
  const state = guardKeyspace(keyspace, pinned)
  const { index, isReverse } = access
  const ranges = read.ranges ?? keyRanges(table, access, frame)
  const lowest = keyspace.row(read.from ?? '')
  const rows = keyspace.range(kinds.row)
  const rowRanges = (within: readonly AccessRange[], reverse: boolean): Iterable<ScanRange> => {
    const all = storageRanges(rows, within, reverse)
    return read.from === undefined ? all : rangesFrom(lowest, all)
  }
  if (isPointLookup(table, access)) {
    return lookUp(
      { state, ready },
      rowKeys(rows.from, isReverse ? ranges.toReversed() : ranges, read.from ?? ''),
      visit,
    )
  }
  if (index === null) return new RangeScan(state, rowRanges(ranges, isReverse), visit, ready)
  const entries = { from: keyspace.index(index.id), to: keyspace.index(index.id + 1) }
  const indexRanges = storageRanges(entries, ranges, isReverse)
  const indexRead = { state, ready, table, keyspace, index, ranges: indexRanges, lowest, memory, visit }
  if (access.isOrdered) return new OrderedIndexScan(indexRead)
  const share = access.isTentative ? TENTATIVE_SHARE : 1
  return new SortedKeyIndexScan(
    indexRead,
    // The keys must leave memory for the rest of the query.
    { keys: (share * read.tableRows) / LOOKUP_COST, bytes: (share * limits.queryBytes) / 2 },
    () => new RangeScan(state, rowRanges([{ from: '', to: null }], false), visit, ready),
  )
}

/** The keys and ranges are made as the scan reaches them, because a lookup join passes tens of thousands. */
function* rowKeys(
  prefix: ByteString,
  ranges: readonly AccessRange[],
  lowest: ByteString,
): Iterable<ByteString> {
  for (const { from } of ranges) if (lowest === '' || from >= lowest) yield prefix + from
}

/** `all` holds the records of one kind, and starts at their common prefix. */
function* storageRanges(
  all: StorageKeyRange,
  ranges: readonly AccessRange[],
  reverse: boolean,
): Iterable<ScanRange> {
  for (const { from, to } of reverse ? ranges.toReversed() : ranges) {
    yield { from: all.from + from, to: to === null ? all.to : all.from + to, reverse }
  }
}

/** Clips `ranges` to the keys from `lowest` on. */
function* rangesFrom(lowest: ByteString, ranges: Iterable<ScanRange>): Iterable<ScanRange> {
  for (const range of ranges) {
    if (range.to === null || range.to > lowest) yield range.from < lowest ? { ...range, from: lowest } : range
  }
}
