/**
 * The partitions (F23) of a table, from cluster version 17 on. A partition is an ordinary table that names its
 * parent. Replicas know only its hidden check, and that of the parent, which no row passes.
 */

import { type Definitions, isTable, type TableDefinition, type TriggerDefinition } from './definition.ts'
import { precedesByName, reverseIndex } from './reverse-index.ts'

const byParent = reverseIndex(
  isTable,
  ({ partitionOf }) => (partitionOf === undefined ? [] : [partitionOf.parent]),
  precedesByName,
)

/** Sorted by namespace and name. */
export function partitionsOf(definitions: Definitions, table: TableDefinition): readonly TableDefinition[] {
  return table.partitioning === undefined ? [] : byParent(definitions, table.oid ?? 0)
}

export function withPartitions(definitions: Definitions, table: TableDefinition): readonly TableDefinition[] {
  return [table, ...partitionsOf(definitions, table)]
}

export function parentOf(definitions: Definitions, { partitionOf }: TableDefinition): TableDefinition | null {
  return partitionOf === undefined ? null : definitions.tableByOid(partitionOf.parent)
}

/** F40: the trigger of the parent that a trigger of a partition is a copy of. */
export function inheritedFrom(
  definitions: Definitions,
  table: TableDefinition,
  trigger: TriggerDefinition,
): TriggerDefinition | undefined {
  return trigger.isInherited
    ? parentOf(definitions, table)?.triggers?.find(({ name }) => name === trigger.name)
    : undefined
}
