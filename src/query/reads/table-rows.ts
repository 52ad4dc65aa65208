/** Table scans: read the rows that a plan's access path selects from a pinned state. */

import type { ByteString } from '../../lib/bytes.ts'
import { areKeys, type KeyRange, keyRanges } from '../../sql/executor/key-ranges.ts'
import type { Memory } from '../../sql/executor/operator.ts'
import type { Frame } from '../../sql/expression/expression.ts'
import { LOOKUP_COST } from '../../sql/planner/access.ts'
import type { TableSource } from '../../sql/planner/plan.ts'
import { kinds, type TablePlaces } from '../../sql/rows/places.ts'
import type { PinnedState, ScanRange, VisitPlaced } from '../../storage/store/types.ts'
import { GatheredIndexRows, lookUp, OrderedIndexRows } from './index-rows.ts'
import type { QueryExecution } from './query-task.ts'
import { RangeRows } from './range-rows.ts'
import { within } from './within.ts'

export interface AccessRead extends Pick<TableSource, 'table' | 'access'> {
  readonly places: TablePlaces
  /** If given, rows with lower primary keys are skipped. The scan must then be ascending. */
  readonly from?: ByteString
  readonly tableRows: number
  readonly frame: Frame
  readonly memory: Memory
  readonly visit: VisitPlaced
}

/** Scans the tombstones of deleted rows. */
export function deletedRows(
  { table, places, access, frame, visit }: AccessRead,
  state: PinnedState,
  ready: () => void,
): QueryExecution {
  const ranges = keyRanges(table, access, frame)
  return new RangeRows(state, placed(places, kinds.deleted, ranges, access.isReverse), visit, ready)
}

export function accessRows(read: AccessRead, pinned: PinnedState, ready: () => void): QueryExecution {
  const { table, places, access, frame, memory, visit } = read
  const state = within(places, pinned)
  const { index, isReverse } = access
  const ranges = keyRanges(table, access, frame)
  const lowest = places.row(read.from ?? '')
  if (areKeys(table, access)) {
    const keys = ranges.map(({ from }) => places.row(from)).filter((key) => key >= lowest)
    return lookUp({ state, ready }, isReverse ? keys.reverse() : keys, visit)
  }
  if (index === null) {
    const left = rangesFrom(lowest, placed(places, kinds.row, ranges, isReverse))
    return new RangeRows(state, left, visit, ready)
  }
  const indexRanges = indexed(places, index.id, ranges, isReverse)
  const indexRead = { state, ready, table, places, index, ranges: indexRanges, lowest, memory, visit }
  if (access.isOrdered) return new OrderedIndexRows(indexRead)
  const all = rangesFrom(lowest, [{ ...places.range(kinds.row), reverse: false }])
  return new GatheredIndexRows(
    indexRead,
    read.tableRows / LOOKUP_COST,
    () => new RangeRows(state, all, visit, ready),
  )
}

/** Clips `ranges` to the keys from `lowest` on. */
function rangesFrom(lowest: ByteString, ranges: readonly ScanRange[]): readonly ScanRange[] {
  return ranges
    .filter(({ to }) => to === null || to > lowest)
    .map((range) => (range.from < lowest ? { ...range, from: lowest } : range))
}

function placed(
  places: TablePlaces,
  kind: (typeof kinds)['row' | 'deleted'],
  ranges: readonly KeyRange[],
  reverse: boolean,
): readonly ScanRange[] {
  const all = ranges.map(({ from, to }) => ({ ...places.range(kind, from, to), reverse }))
  return reverse ? all.reverse() : all
}

function indexed(
  places: TablePlaces,
  index: number,
  ranges: readonly KeyRange[],
  reverse: boolean,
): readonly ScanRange[] {
  const place = places.index(index)
  const end = places.index(index + 1)
  const all = ranges.map(({ from, to }) => ({
    from: place + from,
    to: to === null ? end : place + to,
    reverse,
  }))
  return reverse ? all.reverse() : all
}
