/**
 * Planning of a partitioned table (F23): one scan for each partition that the conditions allow. The scans have the
 * relation of the parent, but the column ids of their own tables.
 */

import type { TableSource } from '../binder/bound-query.ts'
import { columnNumber, indexOf, relationOf, renumbered } from '../binder/column-numbers.ts'
import { columnMapping } from '../binder/partition-columns.ts'
import { partitionMapOf } from '../binder/partition-map.ts'
import { TABLE_OID_COLUMN } from '../binder/table-columns.ts'
import { type Expression, nodesOf, type SortKey } from '../expression/expression.ts'
import { rewriteExpression } from '../expression-binder/hoist.ts'
import { chargeCopies } from '../expression-binder/plan-size.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { AccessRequest } from './access-path.ts'
import { withCollatedColumns } from './companion-matching.ts'
import { constraintsOf } from './constraints.ts'
import { testOfInputs, type ValueTest } from './index-matching.ts'
import type { OrderedPlan, OrderGoal } from './order-goal.ts'
import { orderedScan, type PlannedScan } from './ordered-sources.ts'
import { leading } from './ordering.ts'
import { plannedSlots } from './partition-pruning.ts'
import type { AppendNode, ColumnOrder, ScanNode } from './plan.ts'
import { planScan } from './plan-scan.ts'
import type { Planning } from './planning.ts'

/** Units of the cost meter for each index of a partition, and for its rows. */
const PATH_COST = 2_000
/** A merge compares the next rows of all its inputs, so without a limit a sort is faster for more of them. */
const MAX_MERGED_PARTITIONS = 32

interface PartitionScan extends PlannedScan {
  readonly own: (keys: readonly SortKey[]) => SortKey[]
}

export function planPartitions(
  source: TableSource,
  conjuncts: readonly Expression[],
  request: Pick<AccessRequest, 'order' | 'take' | 'requiresOrder'>,
  planning: Planning,
): AppendNode {
  const { relation, table } = source
  const { definitions, inputs } = planning.statement.context
  const map = partitionMapOf(definitions, table)
  const holds = testOfInputs(inputs, planning.taken)
  const { stated, withImplied } = constraintsOf(
    conjuncts.map((one) => inOrderOfBounds(renumbered(one, indexOf), table, holds)),
    { allows: () => true, extremeOf: () => null },
  )
  const constraint = (withImplied ?? stated).get(table.partitioning?.columns[0] ?? 0)
  const partitions = source.isOnly ? [] : map.select(plannedSlots(map, constraint, holds))
  chargeCopies(inputs, Math.max(0, partitions.length - 1) * sum(conjuncts, nodesOf))
  const planned = partitions.map((partition): PartitionScan => {
    planning.charge(PATH_COST * (1 + partition.indexes.length))
    planning.partitions.add(partition)
    const translate = translation(source, partition)
    const own: PartitionScan['own'] = (keys) =>
      keys.map((key) => ({ ...key, expression: translate(key.expression) }))
    const part = { source: { ...source, table: partition }, conjuncts: conjuncts.map(translate) }
    const order = request.order && own(request.order)
    return {
      ...part,
      order,
      own,
      scan: planScan(part.source, part.conjuncts, { ...request, order }, planning),
    }
  })
  const scans = planned.map(({ scan }) => scan)
  planning.sizes.set(relation, { rows: sum(scans, ({ access }) => access.tableRows), table })
  const node: AppendNode = {
    kind: 'append',
    relation,
    table,
    conjuncts,
    map,
    constraint,
    mergeKeys: [],
    ...over(scans),
  }
  planning.reorders.set(node, (goal) => orderedPartitions(node, planned, goal, planning))
  return node
}

/** D18: only an inequality in the order of the bounds can exclude partitions, just as it limits a companion. */
function inOrderOfBounds(
  condition: Expression,
  { partitioning }: TableDefinition,
  holds: ValueTest,
): Expression {
  const order = partitioning?.orders?.[0]
  if (!order) return condition
  const keys = [{ isDescending: false, isNullsFirst: false, order }]
  return withCollatedColumns(condition, { columns: partitioning.columns.slice(0, 1), keys }, holds)
}

function sum<Item>(items: readonly Item[], amountOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + amountOf(item), 0)
}

function over(inputs: readonly ScanNode[]): Pick<AppendNode, 'inputs' | 'rows' | 'cost'> {
  return {
    inputs,
    rows: Math.max(
      1,
      sum(inputs, ({ rows }) => rows),
    ),
    cost: sum(inputs, ({ cost }) => cost),
  }
}

function translation(
  { relation, table }: TableSource,
  partition: TableDefinition,
): (expression: Expression) => Expression {
  const idOf = columnMapping(table, partition)
  return (expression) =>
    rewriteExpression(expression, (part) => {
      if (part.kind !== 'column' || relationOf(part.column) !== relation) return null
      const id = indexOf(part.column)
      if (id === TABLE_OID_COLUMN.column)
        return { kind: 'constant', type: part.type, value: partition.oid ?? 0 }
      return { ...part, column: columnNumber(relation, idOf(id)) }
    })
}

/** Range partitions are read one after another if their key comes first in the order. Others are merged. */
function orderedPartitions(
  node: AppendNode,
  planned: readonly PartitionScan[],
  goal: OrderGoal,
  planning: Planning,
): OrderedPlan | null {
  const [first] = goal.keys
  const isMerged = first !== undefined && planned.length > 1 && !followsBounds(node, first)
  if (isMerged && !goal.isLimited && planned.length > MAX_MERGED_PARTITIONS) return null
  const keys = isMerged ? leading(goal.keys, ({ expression }) => expression.kind === 'column') : goal.keys
  if (isMerged && keys.length === 0) return null
  const scans: ScanNode[] = []
  let sorted = keys.length
  for (const each of planned) {
    const found = orderedScan(each, { ...goal, keys: each.own(keys) }, planning)
    if (found === null) return null
    scans.push(found.node as ScanNode)
    sorted = Math.min(sorted, found.sorted)
  }
  if (!isMerged && first?.isDescending) scans.reverse()
  const mergeKeys = isMerged ? (keys.slice(0, sorted) as readonly ColumnOrder[]) : []
  return { node: { ...node, ...over(scans), mergeKeys }, sorted }
}

function followsBounds({ relation, table, map, inputs }: AppendNode, { expression }: SortKey): boolean {
  const [column = 0, other] = table.partitioning?.strategy === 'range' ? table.partitioning.columns : []
  return (
    other === undefined &&
    !table.partitioning?.orders?.[0] &&
    expression.kind === 'column' &&
    expression.column === columnNumber(relation, column) &&
    inputs.every((scan) => scan.table !== map.defaultPartition)
  )
}
