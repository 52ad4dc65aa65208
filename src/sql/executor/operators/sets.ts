/** Operators that compare whole rows: DISTINCT, UNION, INTERSECT and EXCEPT. NULLs count as equal. */

import type { ColumnExpression } from '../../binder/column-numbers.ts'
import type { Evaluate } from '../../expression/expression.ts'
import type { NodeOf, PlanNode, SetNode } from '../../planner/plan.ts'
import { type HashKey, hashKeyOfRow } from '../pipeline/hash-key.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import type { BatchRow, CompiledNode, OperatorRun } from './operator-run.ts'
import { RowTally, type TallySpec } from './row-tally.ts'
import { merged } from './sorted-inputs.ts'
import { picked } from './streaming.ts'

/** Compiles a node so that its batches have exactly these columns, in this order. */
export function compileExactly(
  node: PlanNode,
  wanted: readonly ColumnExpression[],
  compile: CompileNode,
): CompiledNode {
  const input = compile(node, withColumnsOf(wanted))
  const columns = wanted.map(({ column }) => column)
  if (columns.length === input.columns.length && columns.every((column, i) => column === input.columns[i]))
    return input
  const positions = columns.map(new Layout(input.columns).positionOf)
  return { node: null, columns, run: (operator) => picked(operator.open(input, operator.wanted), positions) }
}

export function rowKey({ frame }: OperatorRun, keys: readonly Evaluate[], row: BatchRow): HashKey {
  return hashKeyOfRow(keys.map((key) => key(row, frame)))
}

export function compileDistinct(
  node: NodeOf<'distinct'>,
  needed: Needed,
  compile: CompileNode,
): CompiledNode {
  const input = compile(node.input, withColumnsOf(node.keys, needed))
  const layout = new Layout(input.columns)
  const keys = node.keys.map(({ column }) => layout.positionOf(column))
  const { columns, positions: shown } = layout.keep(needed)
  return tallied(columns, {
    node,
    name: 'DISTINCT',
    isAll: false,
    left: input,
    right: null,
    keys,
    shown,
    readers: node.keys.map(layout.compile),
  })
}

export function compileSet(node: SetNode, needed: Needed, compile: CompileNode): CompiledNode {
  const used = withColumnsOf(
    node.mergeKeys.map(({ expression }) => expression),
    needed,
  )
  const wanted =
    node.operator === 'union' ? node.columns.filter(({ column }) => used.has(column)) : node.columns
  const columns = wanted.map(({ column }) => column)
  const inputs = node.inputs.map((input) => compileExactly(input, wanted, compile))
  if (node.mergeKeys.length > 0) return { node, columns, run: merged(inputs, node.mergeKeys) }
  if (node.operator === 'union') {
    return {
      node,
      columns,
      *run(operator) {
        for (const input of inputs) yield* operator.open(input, operator.wanted)
      },
    }
  }
  const [left, right] = inputs as [CompiledNode, CompiledNode]
  const keys = columns.map((_column, position) => position)
  const name = node.operator === 'except' ? 'EXCEPT' : 'INTERSECT'
  return tallied(columns, {
    node,
    name,
    isAll: node.isAll,
    left,
    right,
    keys,
    shown: keys,
    readers: wanted.map(new Layout(columns).compile),
  })
}

function tallied(columns: readonly number[], spec: TallySpec): CompiledNode {
  return { node: spec.node, columns, run: (operator) => new RowTally(operator, spec).rows() }
}
