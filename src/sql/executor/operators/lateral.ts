/** The lateral join, which runs its right side again for each row of its left side. */

import type { Evaluate } from '../../expression/expression.ts'
import { expressionsOf, type LateralNode } from '../../planner/plan.ts'
import { extentOf, type Value } from '../../types/value.ts'
import { BatchBuilder, type Column } from './batch.ts'
import { NO_ROW } from './hash-table.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import {
  BatchRow,
  type CompiledNode,
  eachRow,
  evaluateAll,
  type OperatorRun,
  type Steps,
} from './operator-run.ts'

const OPERATOR = 'A subquery'

export function compileLateral(node: LateralNode, needed: Needed, compile: CompileNode): CompiledNode {
  const left = compile(node.left, withColumnsOf(expressionsOf(node), needed))
  const right = compile(node.right, needed)
  const layout = new Layout(left.columns)
  const parameters: readonly Evaluate[] = expressionsOf(node).map(layout.compile)
  const kept = layout.keep(needed)
  const needsOneRow = node.type === 'semi' || node.type === 'anti'
  const shown = right.columns.map((_column, position) => position)

  function* matchesOf(operator: OperatorRun, row: BatchRow, out: BatchBuilder): Steps {
    const values = yield* evaluateAll(operator, parameters, row)
    let bytes = 0
    node.parameters.forEach(({ slot, expression }, i) => {
      operator.frame.values[slot] = values[i] as Value
      if (expression.kind === 'call') bytes += extentOf(values[i] as Value)
    })
    operator.take(bytes, OPERATOR)
    let isMatched = false
    const emit = (columns: readonly Column[], index: number): void => {
      out.copy(0, row.columns, kept.positions, row.index)
      out.copy(kept.positions.length, columns, shown, index)
      out.endRow()
    }
    try {
      yield* eachRow(operator, operator.open(right, needsOneRow ? 1 : operator.wanted), out, (match) => {
        isMatched = true
        if (node.type !== 'anti') emit(match.columns, match.index)
        return !needsOneRow
      })
    } finally {
      for (const { slot } of node.parameters) operator.frame.values[slot] = null
    }
    operator.take(-bytes, OPERATOR)
    if (isMatched || node.type === 'inner' || node.type === 'semi') return
    emit([], NO_ROW)
    yield out.take()
  }

  function* run(operator: OperatorRun): Steps {
    const row = new BatchRow(operator)
    const out = new BatchBuilder(kept.columns.length + shown.length, operator.wanted)
    for (const batch of operator.open(left, operator.wanted)) {
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      row.columns = batch.columns
      for (row.index = 0; row.index < batch.count; row.index++) yield* matchesOf(operator, row, out)
    }
  }

  return { node, columns: [...kept.columns, ...right.columns], run }
}
