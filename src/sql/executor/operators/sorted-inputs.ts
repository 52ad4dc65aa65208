/** Operators on sorted inputs (O8): the segments of incremental sorts and groupings, and the merge of UNION ALL. */

import type { ColumnOrder } from '../../planner/plan.ts'
import type { Value } from '../../types/value.ts'
import { sizeOfValues } from '../pipeline/retained-values.ts'
import { rowOrder } from '../pipeline/row-order.ts'
import { type Batch, BatchBuilder, type Column } from './batch.ts'
import { Layout } from './layout.ts'
import type { CompiledNode, Input, OperatorRun, Pauses, Steps } from './operator-run.ts'
import { rowsBetween } from './streaming.ts'

function keysReader(
  keys: readonly ColumnOrder[],
  columns: readonly number[],
): (batch: Batch, index: number) => Value[] {
  const { positionOf } = new Layout(columns)
  const positions = keys.map(({ expression }) => positionOf(expression.column))
  return (batch, index) => positions.map((position) => (batch.columns[position] as Column)[index] as Value)
}

/**
 * Runs a blocking operator on one segment of a sorted input after another. A segment ends where the keys change for the
 * last time in a batch, so rows with equal keys stay together, and small groups do not need a run each.
 */
export function inSegments(
  input: CompiledNode,
  keys: readonly ColumnOrder[],
  blocking: (operator: OperatorRun, rows: Input) => Steps,
): CompiledNode['run'] {
  const keysAt = keysReader(keys, input.columns)
  const compare = rowOrder(keys)
  /** The index of the first row that has the keys of the batch's last row. */
  const startOf = (batch: Batch, last: readonly Value[]): number => {
    let [low, high] = [0, batch.count - 1]
    while (low < high) {
      const middle = (low + high) >> 1
      if (compare(keysAt(batch, middle), last) === 0) high = middle
      else low = middle + 1
    }
    return low
  }
  return function* (operator) {
    // One more row shows whether the last group is complete.
    const rows = operator.open(input, operator.wanted + 1)
    const carried: Batch[] = []
    let last: readonly Value[] | null = null
    function* segment(): Steps {
      yield* carried.splice(0)
      for (let next = rows.next(); next.done !== true; next = rows.next()) {
        const batch = next.value
        if (typeof batch !== 'string') {
          const before = last
          last = keysAt(batch, batch.count - 1)
          operator.take(sizeOfValues(last) - (before === null ? 0 : sizeOfValues(before)), 'ORDER BY')
          const start = startOf(batch, last)
          if (start > 0) yield { ...batch, count: start }
          if (start > 0 || (before !== null && compare(before, last) !== 0)) {
            carried.push(rowsBetween(batch, start, batch.count))
            return
          }
        }
        yield batch
      }
    }
    // Each segment has a run of its own, whose end releases its memory.
    const each: CompiledNode = { node: null, columns: [], run: (inner) => blocking(inner, segment()) }
    try {
      do yield* operator.open(each, operator.wanted)
      while (carried.length > 0)
    } finally {
      rows.return()
    }
  }
}

/** The next row of one input of a merge. */
interface MergeCursor {
  readonly rows: OperatorRun
  batch: Batch
  index: number
  keys: readonly Value[]
}

/** Merges sorted inputs that have the same columns. The earlier input wins a tie. */
export function merged(inputs: readonly CompiledNode[], keys: readonly ColumnOrder[]): CompiledNode['run'] {
  const { columns } = inputs[0] as CompiledNode
  const positions = columns.map((_column, position) => position)
  const keysAt = keysReader(keys, columns)
  const compare = rowOrder(keys)
  function* nextBatch(rows: OperatorRun): Pauses<readonly MergeCursor[]> {
    for (let next = rows.next(); next.done !== true; next = rows.next()) {
      const batch = next.value
      if (typeof batch !== 'string') return [{ rows, batch, index: 0, keys: keysAt(batch, 0) }]
      yield batch
    }
    return []
  }
  return function* (operator) {
    const runs = inputs.map((input) => operator.open(input, operator.wanted))
    const out = new BatchBuilder(columns.length, operator.wanted)
    const cursors: MergeCursor[] = []
    const step = (): boolean => {
      const first = cursors.reduce((best, one) => (compare(one.keys, best.keys) < 0 ? one : best))
      out.copy(0, first.batch.columns, positions, first.index)
      out.endRow()
      const hasMore = ++first.index < first.batch.count
      first.keys = hasMore ? keysAt(first.batch, first.index) : []
      return hasMore
    }
    try {
      for (const rows of runs) cursors.push(...(yield* nextBatch(rows)))
      while (cursors.length > 0) {
        yield* operator.drive(out, step)
        const at = cursors.findIndex(({ batch, index }) => index === batch.count)
        cursors.splice(at, 1, ...(yield* nextBatch((cursors[at] as MergeCursor).rows)))
      }
    } finally {
      for (const rows of runs) rows.return()
    }
  }
}
