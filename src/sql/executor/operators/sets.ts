/** Operators that compare whole rows: DISTINCT, UNION, INTERSECT and EXCEPT. NULLs count as equal. */

import { GrowingMap } from '../../../lib/growing-map.ts'
import type { ColumnExpression } from '../../binder/column-numbers.ts'
import type { Evaluate } from '../../expression/expression.ts'
import type { NodeOf, PlanNode, SetNode } from '../../planner/plan.ts'
import { SeenKeys, sizeOfKey } from '../pipeline/distinct.ts'
import { type HashKey, hashKeyOfRow } from '../pipeline/hash-key.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import { type BatchRow, type CompiledNode, eachRow, type OperatorRun, type Steps } from './operator-run.ts'
import { merged } from './sorted-inputs.ts'
import { picked, rowsWhere } from './streaming.ts'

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
  const keys = node.keys.map(layout.compile)
  const { columns, positions } = layout.keep(needed)
  const run = (operator: OperatorRun): Steps => {
    const seen = new SeenKeys(operator)
    return rowsWhere(operator, operator.open(input, operator.wanted), positions, (row) =>
      seen.add(rowKey(operator, keys, row)),
    )
  }
  return { node, columns, run }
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
  const keys = wanted.map(new Layout(columns).compile)
  return {
    node,
    columns,
    run: (operator) => compared(operator, node, inputs as [CompiledNode, CompiledNode], keys),
  }
}

/** Counts the rows of the right side, and then decides on each row of the left side. */
function* compared(
  operator: OperatorRun,
  { operator: kind, isAll }: SetNode,
  [left, right]: readonly [CompiledNode, CompiledNode],
  keys: readonly Evaluate[],
): Steps {
  const numbers = new GrowingMap<HashKey, number>()
  const counts: number[] = []
  const numberOf = (key: HashKey): number => {
    const known = numbers.get(key)
    if (known !== undefined) return known
    operator.take(sizeOfKey(key), kind.toUpperCase())
    numbers.add(key, counts.length)
    return counts.push(0) - 1
  }
  yield* eachRow(operator, operator.open(right), null, (row) => {
    const number = numberOf(rowKey(operator, keys, row))
    counts[number] = isAll ? (counts[number] as number) + 1 : 1
    return true
  })
  const passes = (row: BatchRow): boolean => {
    const key = rowKey(operator, keys, row)
    // EXCEPT adds each row that it returns to the right side, which then removes its duplicates.
    const isRemembered = kind === 'except' && !isAll
    const number = isRemembered ? numberOf(key) : (numbers.get(key) ?? -1)
    const count = number < 0 ? 0 : (counts[number] as number)
    if (isRemembered) counts[number] = 1
    else if (count > 0) counts[number] = count - 1
    return count > 0 === (kind === 'intersect')
  }
  yield* rowsWhere(
    operator,
    operator.open(left, operator.wanted),
    keys.map((_key, position) => position),
    passes,
  )
}
