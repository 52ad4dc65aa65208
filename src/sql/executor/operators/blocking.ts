/**
 * Grouping and sorting, which need their whole input, or a segment of a sorted one, before they can yield a row. They
 * feed it to the row operators that write plans use too, so that a query gives the same result inside a transaction.
 */

import { columnNumber } from '../../binder/column-numbers.ts'
import { type Evaluate, nodesOf } from '../../expression/expression.ts'
import { type AggregateNode, expressionsOf, type SortNode } from '../../planner/plan.ts'
import type { Tuple, Value } from '../../types/value.ts'
import { compileGrouping, HashAggregate, isPlainAggregate } from '../pipeline/hash-aggregate.ts'
import type { ComputedRow, Operator } from '../pipeline/operator.ts'
import { rowOrder } from '../pipeline/row-order.ts'
import { FullSort } from '../pipeline/sort.ts'
import { TopN } from '../pipeline/top-n.ts'
import { type Batch, BatchBuilder, type Column } from './batch.ts'
import { DistanceFilter, distanceKeyOf } from './distance-filter.ts'
import { GroupingSetsRun } from './grouping-sets.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import {
  type CompiledNode,
  eachRow,
  type Input,
  type OperatorRun,
  type Pauses,
  type Steps,
} from './operator-run.ts'
import { batchesOf } from './scan.ts'
import { inSegments } from './sorted-inputs.ts'
import { compileCounts } from './streaming.ts'
import { compileVector, type EvaluateBatch } from './vectors.ts'

export function compileAggregate(node: AggregateNode, compile: CompileNode): CompiledNode {
  const { keys, aggregates, isFirst } = node
  const input = compile(node.input, withColumnsOf(expressionsOf(node)))
  const layout = new Layout(input.columns)
  const grouped = compileGrouping(
    keys.map(({ expression }) => expression),
    aggregates,
    layout.compile,
    isFirst,
  )
  const columns = [
    ...keys.map(({ column }) => column),
    ...aggregates.map((_one, i) => columnNumber(node.relation, i)),
  ]
  const { sets } = node
  if (sets !== null) {
    const run = (operator: OperatorRun): Steps => {
      const state = new GroupingSetsRun(grouped, sets, operator)
      return throughSink(operator, state.repeated(operator.open(input)), columns.length, (next) =>
        state.sink(next),
      )
    }
    return { node, columns, run }
  }
  const wanted = isFirst ? 1 : Number.POSITIVE_INFINITY
  const vectors = isFirst ? null : compileVectors(node, layout)
  const group = (operator: OperatorRun, all: Input): Steps =>
    throughSink(
      operator,
      all,
      columns.length,
      (next) => new HashAggregate(grouped, operator, next),
      vectors === null ? addRows : (_operator, sink, rows) => addBatches(operator, sink, rows, vectors),
    )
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

function compileVectors(node: AggregateNode, layout: Layout): GroupingVectors | null {
  const nodes = expressionsOf(node).reduce((sum, expression) => sum + nodesOf(expression), 0)
  if (nodes > MAX_VECTOR_NODES || !node.aggregates.every(isPlainAggregate)) return null
  const keys = node.keys.map(({ expression }) => compileVector(expression, layout))
  const args = node.aggregates.map(({ args: [arg] }) => arg && compileVector(arg, layout))
  if (keys.includes(null) || args.includes(null)) return null
  return { keys: keys as EvaluateBatch[], args: args.map((arg) => arg ?? null) }
}

function* addBatches(
  operator: OperatorRun,
  sink: HashAggregate,
  input: Input,
  vectors: GroupingVectors,
): Pauses {
  for (const batch of input) {
    if (typeof batch === 'string') yield batch
    else yield* addBatch(operator, sink, batch, vectors)
  }
}

/** A function of its own, so that the columns are unreachable while the next batch is made. */
function* addBatch(
  operator: OperatorRun,
  sink: HashAggregate,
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
    return yield* addRows(operator, sink, [batch])
  }
  let at = 0
  yield* operator.drive(null, () => {
    execution.slice.weigh?.(STEP_BYTES)
    at = sink.addColumns(keys, args, at, Math.min(batch.count, at + stepRows))
    return at < batch.count
  })
}

export function compileSort(node: SortNode, needed: Needed, compile: CompileNode): CompiledNode {
  const keys = node.keys.map(({ expression }) => expression)
  const input = compile(node.input, withColumnsOf(keys, needed))
  const layout = new Layout(input.columns)
  const { columns, positions } = layout.keep(needed)
  const values = positions.map(
    (position): Evaluate =>
      (row) =>
        row.at(position),
  )
  const spec = { keys: keys.map(layout.compile), directions: node.keys, order: rowOrder(node.keys), values }
  const counts = node.top && compileCounts(node.top)
  const [first] = node.keys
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
    const addTop = first && topRows(layout.positionOf(first.expression.column), first.isDescending, onBound)
    yield* limit === Number.POSITIVE_INFINITY
      ? throughSink(operator, rows, columns.length, (next) => new FullSort(spec, operator, next))
      : throughSink(
          operator,
          rows,
          columns.length,
          (next) => new TopN(offset + limit, spec, operator, next),
          addTop,
        )
  }
  return { node, columns, run: node.presorted.length > 0 ? inSegments(input, node.presorted, sort) : sort }
}

type OnBound = (bound: number, row: Tuple) => void

/** Feeds a top-N sort, but skips the rows whose first key is a number beyond its bound. */
function topRows(position: number, isDescending: boolean, onBound: OnBound): Feed<TopN> {
  return (operator, sink, input) =>
    eachRow(operator, input, null, (row) => {
      const { bound } = sink
      if (typeof bound === 'number') {
        onBound(bound, row)
        const values = row.columns[position] as Column
        let { index } = row
        for (; index < row.count - 1; index++) {
          const value = values[index]
          if (typeof value !== 'number' || !(isDescending ? value < bound : value > bound)) break
        }
        row.index = index
      }
      return sink.add(row)
    })
}

/** Passes all of an input to a row operator. */
type Feed<Sink> = (operator: OperatorRun, sink: Sink, input: Input) => Pauses

const addRows: Feed<Operator> = (operator, sink, input) =>
  eachRow(operator, input, null, (row) => sink.add(row))

/** Feeds `input` to the row operator that `open` creates, and yields what that emits at the end. */
function* throughSink<Sink extends Operator>(
  operator: OperatorRun,
  input: Input,
  width: number,
  open: (next: Operator<ComputedRow>) => Sink,
  feed: Feed<Sink> = addRows,
): Steps {
  const out = new BatchBuilder(width, operator.wanted)
  const sink = open({
    add: ({ values }) => {
      for (let i = 0; i < width; i++) out.set(i, values[i] as Value)
      out.endRow()
      return true
    },
    finish: () => true,
  })
  yield* feed(operator, sink, input)
  yield* batchesOf(operator, out, { step: (slice) => (sink.finish(slice) ? 'done' : 'again') })
}
