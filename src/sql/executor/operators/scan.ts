/** The scan operator. It filters stored rows, and decodes the needed columns of those that match. */

import type { Slice } from '../../../lib/slice.ts'
import { indexOf, relationOf } from '../../binder/column-numbers.ts'
import { compileOutput } from '../../expression/compile.ts'
import type { Evaluate } from '../../expression/expression.ts'
import type { NodeOf, ScanNode } from '../../planner/plan.ts'
import type { Tuple } from '../../types/value.ts'
import { retainValue } from '../retained-values.ts'
import { BatchBuilder } from './batch.ts'
import type { Needed } from './layout.ts'
import type { CompiledNode, OperatorRun, Steps } from './operator-run.ts'
import type { RowReader } from './row-source.ts'

export function compileScan(node: ScanNode, needed: Needed): CompiledNode {
  const columns = [...needed].filter((column) => relationOf(column) === node.relation)
  const ids = columns.map(indexOf)
  const filter = node.filter && compileOutput(node.filter)
  return { node, columns, run: (operator) => scan(operator, node, ids, filter) }
}

function scan(operator: OperatorRun, node: ScanNode, ids: readonly number[], filter: Evaluate | null): Steps {
  const { frame, memory, ranges, counts } = operator
  const { context } = frame
  const out = new BatchBuilder(ids.length, operator.wanted)
  const visit = (row: Tuple): void => {
    if (counts !== null) counts.read++
    context.beginRow?.()
    if (filter !== null && filter(row, frame) !== true) return
    for (let i = 0; i < ids.length; i++) out.set(i, retainValue(row.at(ids[i] as number)))
    out.endRow()
  }
  const { table, access, isDeleted } = node
  context.beginRow?.()
  return batchesOf(
    operator,
    out,
    operator.execution.sources(table).read({ access, ranges, isDeleted, frame, memory }, visit),
  )
}

/** Runs a reader that adds rows to `out`. Its slice also ends whenever a batch is full. */
export function* batchesOf({ execution }: OperatorRun, out: BatchBuilder, reader: RowReader): Steps {
  const slice: Slice = {
    shouldContinue: () => !out.isFull && execution.slice.shouldContinue(),
    weigh: (bytes) => execution.slice.weigh?.(bytes),
  }
  for (;;) {
    let outcome: ReturnType<RowReader['step']>
    try {
      outcome = reader.step(slice)
    } catch (error) {
      outcome = error as Error
    }
    if (outcome !== 'waiting' && out.count > 0) yield out.take()
    else if (outcome === 'again' || outcome === 'waiting') yield outcome
    if (outcome === 'done') return
    if (typeof outcome !== 'string') throw outcome
  }
}

export function compileCount(node: NodeOf<'count'>): CompiledNode {
  const { columns } = node
  return {
    node,
    columns,
    *run({ execution }) {
      const column = [execution.sources(node.table).rowCount]
      yield { count: 1, columns: columns.map(() => column), bytes: 0 }
    },
  }
}
