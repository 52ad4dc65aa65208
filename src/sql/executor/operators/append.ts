/** The operator that reads a partitioned table (F23). Each run opens only the partitions that its values allow. */

import { columnNumber, indexOf, relationOf } from '../../binder/column-numbers.ts'
import { columnMapping } from '../../binder/partition-columns.ts'
import { TABLE_OID_COLUMN } from '../../binder/table-columns.ts'
import { slotsOfRun } from '../../planner/partition-pruning.ts'
import type { AppendNode, ScanNode } from '../../planner/plan.ts'
import type { Column } from './batch.ts'
import { FIRST_JSON_COLUMN, type JsonColumn } from './json-columns.ts'
import { type CompileNode, Layout, type Needed, withColumnsOf } from './layout.ts'
import type { CompiledNode, OperatorRun, Steps } from './operator-run.ts'
import { merged } from './sorted-inputs.ts'

export function compileAppend(
  node: AppendNode,
  needed: Needed,
  compile: CompileNode,
  json: readonly JsonColumn[],
): CompiledNode {
  const { relation, table, map, constraint, mergeKeys } = node
  const used = withColumnsOf(
    mergeKeys.map(({ expression }) => expression),
    needed,
  )
  const columns = [...used].filter((column) => relationOf(column) === relation)
  const inputs = node.inputs.map((scan) => compilePartition(node, scan, columns, compile, json))
  const positions = new Map(node.inputs.map((scan, position) => [scan.table, position]))
  function* run(operator: OperatorRun): Steps {
    const { execution, frame, wanted, filters } = operator
    // P17: a serializable transaction logs this as a read of the parent, which a new partition then outdates.
    void execution.sources(table).rowCount
    const allowed = map
      .select(slotsOfRun(map, constraint, frame.values))
      .flatMap((partition) => positions.get(partition) ?? [])
      .sort((a, b) => a - b)
      .map((position) => inputs[position] as CompiledNode)
    if (mergeKeys.length > 0 && allowed.length > 1) return yield* merged(allowed, mergeKeys)(operator)
    for (const input of allowed) yield* operator.open(input, wanted, { filters })
  }
  return { node, columns, run }
}

/** The result has `columns`, which are those of the parent. */
function compilePartition(
  { relation, table }: AppendNode,
  scan: ScanNode,
  columns: readonly number[],
  compile: CompileNode,
  json: readonly JsonColumn[],
): CompiledNode {
  const idOf = columnMapping(table, scan.table)
  const isStored = (column: number): boolean =>
    relationOf(column) === relation && indexOf(column) !== TABLE_OID_COLUMN.column
  const own = (column: number): number =>
    indexOf(column) >= FIRST_JSON_COLUMN ? column : columnNumber(relation, idOf(indexOf(column)))
  const ownJson = json.map((one) => ({ ...one, column: idOf(one.column) }))
  const input = compile(scan, new Set(columns.filter(isStored).map(own)), ownJson)
  const { positionOf } = new Layout(input.columns)
  const positions = columns.map((column) => (isStored(column) ? positionOf(own(column)) : null))
  function* run(operator: OperatorRun): Steps {
    const filters = operator.filters
      .filter(({ column }) => isStored(column))
      .map((filter) => ({ ...filter, column: own(filter.column) }))
    for (const batch of operator.open(input, operator.wanted, { filters })) {
      if (typeof batch === 'string') {
        yield batch
        continue
      }
      const valuesAt = (position: number | null): Column =>
        position === null ? new Array(batch.count).fill(scan.table.oid) : (batch.columns[position] as Column)
      yield { ...batch, columns: positions.map(valuesAt) }
    }
  }
  return { node: null, columns, run }
}
