/**
 * Grouping and sorting, which need their whole input before they can yield a row. They feed it to the row operators
 * that write plans use too, so that a query gives the same result inside a transaction.
 */

import { columnNumber } from '../../binder/column-numbers.ts'
import type { Evaluate } from '../../expression/expression.ts'
import { type AggregateNode, expressionsOf, type SortNode } from '../../planner/plan.ts'
import type { Value } from '../../types/value.ts'
import { compileGrouping, HashAggregate } from '../hash-aggregate.ts'
import type { ComputedRow, Operator } from '../operator.ts'
import { rowOrder } from '../row-order.ts'
import { FullSort } from '../sort.ts'
import { TopN } from '../top-n.ts'
import { BatchBuilder } from './batch.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import { type CompiledNode, eachRow, type Input, type OperatorRun, type Steps } from './operator-run.ts'
import { batchesOf } from './scan.ts'
import { compileCounts } from './streaming.ts'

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
  const wanted = isFirst ? 1 : Number.POSITIVE_INFINITY
  return {
    node,
    columns,
    run: (operator) =>
      throughSink(
        operator,
        operator.open(input, wanted),
        columns.length,
        (next) => new HashAggregate(grouped, operator, next),
      ),
  }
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
  const spec = { keys: keys.map(layout.compile), order: rowOrder(node.keys), values }
  const counts = node.top && compileCounts(node.top)
  return {
    node,
    columns,
    *run(operator) {
      const { limit = Number.POSITIVE_INFINITY, offset = 0 } = counts === null ? {} : yield* counts(operator)
      yield* throughSink(operator, operator.open(input), columns.length, (next) =>
        limit === Number.POSITIVE_INFINITY
          ? new FullSort(spec, operator, next)
          : new TopN(offset + limit, spec, operator, next),
      )
    },
  }
}

/** Feeds `input` to the row operator that `open` creates, and yields what that emits at the end. */
export function* throughSink(
  operator: OperatorRun,
  input: Input,
  width: number,
  open: (next: Operator<ComputedRow>) => Operator,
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
  yield* eachRow(operator, input, null, (row) => sink.add(row))
  yield* batchesOf(operator, out, { step: (slice) => (sink.finish(slice) ? 'done' : 'again') })
}
