/**
 * The partitions (F23) of a table, from cluster version 17 on. A partition is an ordinary table that names its
 * parent. Replicas know only its hidden check, and that of the parent, which no row passes.
 */

import type { Definitions, TableDefinition } from './definition.ts'
import { reverseIndex } from './object-users.ts'

const byParent = reverseIndex(
  ({ tables }) => tables,
  ({ partitionOf }) => (partitionOf === undefined ? [] : [partitionOf.parent]),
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
