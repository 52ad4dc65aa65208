/**
 * Grouping and sorting, which need their whole input, or a segment of a sorted one, before they can yield a row. They
 * share their hash tables and comparisons with write plans, so that a query gives the same result inside a transaction.
 */

import { aggregateArguments } from '../../binder/bound-query.ts'
import { columnNumber } from '../../binder/column-numbers.ts'
import { type Evaluate, type Expression, nodesOf } from '../../expression/expression.ts'
import { Suspension } from '../../expression/suspension.ts'
import { type AggregateNode, expressionsOf, type SortNode } from '../../planner/plan.ts'
import type { Tuple } from '../../types/value.ts'
import { compileGrouping, isPlainAggregate } from '../pipeline/hash-aggregate.ts'
import { rowOrder } from '../pipeline/row-order.ts'
import type { SortSpec } from '../pipeline/sort.ts'
import { TopN } from '../pipeline/top-n.ts'
import { ExternalSort, NO_VALUES, positionsFrom, sortedBatches } from '../spill/external-sort.ts'
import { SHARES, WorkMemory } from '../spill/work-memory.ts'
import type { Batch, Column } from './batch.ts'
import { BatchSink } from './batch-sink.ts'
import { DistanceFilter, distanceKeyOf } from './distance-filter.ts'
import { type GroupingSpec, GroupTables } from './group-tables.ts'
import { type CompileNode, compileInput, Layout, type Needed, withColumnsOf } from './layout.ts'
import {
  type BatchRow,
  type CompiledNode,
  eachRow,
  type Input,
  type OperatorRun,
  type Pauses,
  type Steps,
} from './operator-run.ts'
import { inSegments } from './sorted-inputs.ts'
import { compileCounts, picked, rowsBetween } from './streaming.ts'
import { compileVector, type EvaluateBatch } from './vectors.ts'

export function compileAggregate(node: AggregateNode, compile: CompileNode): CompiledNode {
  const { keys, aggregates, isFirst } = node
  const { input, rewrite } = compileInput(node.input, expressionsOf(node), new Set(), compile)
  const layout = new Layout(input.columns)
  const grouped = compileGrouping(
    keys.map(({ expression }) => expression),
    aggregates,
    (expression) => layout.compile(rewrite(expression)),
    isFirst,
  )
  const columns = [
    ...keys.map(({ column }) => column),
    ...aggregates.map((_one, i) => columnNumber(node.relation, i)),
  ]
  const read = withColumnsOf(aggregates.flatMap(aggregateArguments).map(rewrite))
  const spec: GroupingSpec = {
    node,
    grouped,
    aggregated: layout.keep(read).positions,
    presorted: node.presorted.map(({ expression }) => layout.positionOf(expression.column)),
  }
  const wanted = isFirst ? 1 : Number.POSITIVE_INFINITY
  const vectors =
    isFirst || node.sets !== null
      ? null
      : compileVectors(node, (expression) => compileVector(rewrite(expression), layout))
  function* group(operator: OperatorRun, rows: Input): Steps {
    const groups = new GroupTables(operator, spec)
    if (vectors !== null) yield* addBatches(operator, groups, rows, vectors)
    else yield* addRows(operator, groups, node.sets === null ? rows : groups.forEachSet(rows))
    yield* groups.rows()
  }
  if (node.presorted.length > 0) return { node, columns, run: inSegments(input, node.presorted, group) }
  return { node, columns, run: (operator) => group(operator, operator.open(input, wanted)) }
}

/** The keys and the arguments of a grouping that can take whole columns. */
interface GroupingVectors {
  readonly keys: readonly EvaluateBatch[]
  readonly args: readonly (EvaluateBatch | null)[]
}

/** These limit the work between two looks at the time slice: for the expressions of a batch, and for its rows. */
const MAX_VECTOR_NODES = 64
const STEP_CELLS = 2_048
/** What a step reports to the time slice, so that it reads the clock. */
const STEP_BYTES = 16 * 1024

function compileVectors(
  node: AggregateNode,
  compile: (expression: Expression) => EvaluateBatch | null,
): GroupingVectors | null {
  const nodes = expressionsOf(node).reduce((sum, expression) => sum + nodesOf(expression), 0)
  if (nodes > MAX_VECTOR_NODES || !node.aggregates.every(isPlainAggregate)) return null
  const keys = node.keys.map(({ expression }) => compile(expression))
  const args = node.aggregates.map(({ args: [arg] }) => arg && compile(arg))
  if (keys.includes(null) || args.includes(null)) return null
  return { keys: keys as EvaluateBatch[], args: args.map((arg) => arg ?? null) }
}

function addRows(operator: OperatorRun, groups: GroupTables, input: Input): Pauses {
  return eachRow(operator, input, null, (row) => groups.add(row))
}

function* addBatches(
  operator: OperatorRun,
  groups: GroupTables,
  input: Input,
  vectors: GroupingVectors,
): Pauses {
  for (const batch of input) {
    if (typeof batch === 'string') yield batch
    else if (groups.isFull) yield* addRows(operator, groups, [batch])
    else yield* addBatch(operator, groups, batch, vectors)
  }
}

/** A function of its own, so that the columns are unreachable while the next batch is made. */
function* addBatch(
  operator: OperatorRun,
  groups: GroupTables,
  batch: Batch,
  vectors: GroupingVectors,
): Pauses {
  const { frame, execution } = operator
  const stepRows = Math.ceil(STEP_CELLS / (1 + vectors.keys.length + vectors.args.length))
  let keys: Column[]
  let args: (Column | null)[]
  try {
    keys = vectors.keys.map((key) => key(batch, frame))
    args = vectors.args.map((arg) => arg?.(batch, frame) ?? null)
  } catch {
    // The closures decide whether this is an error, and where.
    return yield* addRows(operator, groups, [batch])
  }
  let at = 0
  yield* operator.drive(null, () => {
    execution.slice.weigh?.(STEP_BYTES)
    at = groups.table.addColumns(keys, args, at, Math.min(batch.count, at + stepRows))
    return at < batch.count && !groups.isFull
  })
  if (at < batch.count) yield* addRows(operator, groups, [rowsBetween(batch, at, batch.count)])
}

export function compileSort(node: SortNode, needed: Needed, compile: CompileNode): CompiledNode {
  const keys = node.keys.map(({ expression }) => expression)
  const input = compile(node.input, withColumnsOf(keys, needed))
  const layout = new Layout(input.columns)
  const { columns, positions } = layout.keep(needed)
  // A sorted row has the keys, and then the other columns.
  const sortedBy = keys.map(({ column }) => layout.positionOf(column))
  const isKey = new Set(sortedBy)
  const stored = [...sortedBy, ...positions.filter((position) => !isKey.has(position))]
  const shown = positions.map(new Layout(stored).positionOf)
  const values = stored.map(
    (position): Evaluate =>
      (row) =>
        row.at(position),
  )
  const spec: SortedColumns = {
    node,
    stored,
    shown,
    keys: keys.map(layout.compile),
    directions: node.keys,
    order: rowOrder(node.keys),
    values,
  }
  const counts = node.top && compileCounts(node.top)
  const distance = node.top === null || node.presorted.length > 0 ? null : distanceKeyOf(node)
  const query = distance && layout.compile(distance.query)
  const minuend = distance?.minuend && layout.compile(distance.minuend)
  function* sort(operator: OperatorRun, segment?: Input): Steps {
    const { limit = Number.POSITIVE_INFINITY, offset = 0 } = counts === null ? {} : yield* counts(operator)
    const nearest = distance && limit < Number.POSITIVE_INFINITY ? new DistanceFilter(distance) : undefined
    // A small first batch gives the filter its bound early.
    const rows = nearest
      ? operator.open(input, offset + limit + 1, { nearest })
      : (segment ?? operator.open(input))
    // A bound that is a number has been computed from these expressions, so they are not NULL and do not fail.
    const onBound: OnBound = (bound, row) => {
      if (nearest === undefined || !query) return
      if (!nearest.isStarted)
        nearest.start(query(row, operator.frame) as Float32Array, minuend?.(row, operator.frame) ?? null)
      nearest.bound = bound
    }
    yield* limit === Number.POSITIVE_INFINITY
      ? allRows(operator, spec, rows)
      : topRows(operator, spec, rows, offset + limit, onBound)
  }
  return { node, columns, run: node.presorted.length > 0 ? inSegments(input, node.presorted, sort) : sort }
}

type OnBound = (bound: number, row: Tuple) => void

interface SortedColumns extends SortSpec {
  readonly node: SortNode
  /** The input positions of the values of a sorted row, and the positions of the result's columns among those. */
  readonly stored: readonly number[]
  readonly shown: readonly number[]
}

function* allRows(operator: OperatorRun, { node, stored, shown }: SortedColumns, input: Input): Steps {
  const sort = new ExternalSort({ operator, node, name: 'ORDER BY' }, node.keys, SHARES.whole)
  yield* sort.addAll(input, stored)
  yield* sortedBatches(operator, yield* sort.finish(), shown)
}

/** Keeps the first `count` rows in a heap. If they do not fit, it sorts all rows, and the limit drops the rest. */
function* topRows(
  operator: OperatorRun,
  spec: SortedColumns,
  input: Input,
  count: number,
  onBound: OnBound,
): Steps {
  const { node, stored, shown } = spec
  const memory = new WorkMemory(operator, SHARES.whole)
  const sink = new BatchSink(operator, stored.length)
  const top = new TopN(count, spec, { frame: operator.frame, memory }, sink)
  const drainHeap = (): Steps => sink.batches((slice) => top.finish(slice))
  let sort = null as ExternalSort | null
  function* overflow(): Pauses {
    sort = new ExternalSort({ operator, node, name: 'ORDER BY' }, node.keys)
    yield* sort.addAll(drainHeap(), positionsFrom(0, stored.length))
    memory.release()
  }
  yield* eachRow(operator, input, null, (row) => {
    if (memory.isFull) throw new Suspension(overflow())
    if (sort !== null) {
      sort.makeRoom()
      sort.addColumns(NO_VALUES, row, stored)
      return true
    }
    const { bound } = top
    if (typeof bound === 'number') {
      onBound(bound, row)
      skipBeyond(bound, row, spec)
    }
    return top.add(row)
  })
  yield* sort === null ? picked(drainHeap(), shown) : sortedBatches(operator, yield* sort.finish(), shown)
}

/** Moves past the rows whose first key is a number beyond `bound`, but not past the last row of the batch. */
function skipBeyond(bound: number, row: BatchRow, { stored, directions }: SortedColumns): void {
  const values = row.columns[stored[0] as number] as Column
  const isDescending = directions[0]?.isDescending
  let { index } = row
  for (; index < row.count - 1; index++) {
    const value = values[index]
    if (typeof value !== 'number' || !(isDescending ? value < bound : value > bound)) break
  }
  row.index = index
}
