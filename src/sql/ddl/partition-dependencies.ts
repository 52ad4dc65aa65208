/**
 * Dependencies between a partitioned table and its partitions (F23). Any statement can reach them through CASCADE, so
 * every schema change is completed and checked here.
 */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import {
  type Definitions,
  foreignKeysOf,
  listedIndexes,
  liveColumns,
  ownChecks,
  primaryKeyName,
  type TableDefinition,
  withForeignKeys,
} from '../schema/definition.ts'
import { parentOf, partitionsOf } from '../schema/partitions.ts'
import { busyFailure } from '../schema/pending-change.ts'
import type { TableReplacement } from '../schema/schema-change.ts'
import { withoutIndex } from './alter-table.ts'
import { withTriggerChanges } from './inherited-triggers.ts'
import { invalidChange, withBound } from './partition-bounds.ts'
import { checkPartitioned, hasSameType } from './partition-inheritance.ts'

/** The parent after a partition was attached, detached or dropped. */
export function withNextRevision(parent: TableDefinition): TableDefinition {
  const partitioning = must(parent.partitioning, 'partition key')
  return { ...parent, partitioning: { ...partitioning, revision: partitioning.revision + 1 } }
}

/**
 * Drops the partitions of a dropped table, and the indexes and keys that belong to those which a parent loses. If a
 * partition is dropped or detached, the default partition takes over its values. Row triggers follow the parent's.
 */
export function withPartitionDependents(
  definitions: Definitions,
  tables: readonly TableReplacement[],
): readonly TableReplacement[] {
  const changes = new Map(tables.map((change) => [change.id, change]))
  const latest = (table: TableDefinition): TableDefinition | null =>
    changes.has(table.id) ? (changes.get(table.id)?.after ?? null) : table
  const replace = (
    table: TableDefinition,
    change: (current: TableDefinition) => TableDefinition | null,
  ): void => {
    const { id, version } = table
    const current = latest(table)
    // A column that is dropped records this version as the first whose rows lack it.
    const next = current && { ...current, version: version + 1 }
    const after = next && change(next)
    if (after === next) return
    if (after?.pending !== undefined) throw busyFailure(table)
    const common = { id, before: version, isEmptied: false, isEmpty: false, ...changes.get(id) }
    changes.set(id, { ...common, after })
  }
  const shrunk = new Set<TableDefinition | null>()
  for (const { id, after } of tables) {
    const table = definitions.tableById(id)
    if (table === null) continue
    const mayLeaveOrphans = after?.indexes !== table.indexes || after.foreignKeys !== table.foreignKeys
    for (const partition of mayLeaveOrphans ? partitionsOf(definitions, table) : [])
      replace(partition, (current) => after && withoutOrphans(current, after))
    if (after !== null && after.triggers !== table.triggers)
      for (const partition of partitionsOf(definitions, table))
        replace(partition, (current) =>
          current.partitionOf ? withTriggerChanges(current, table, after) : current,
        )
    if (after?.partitionOf === undefined) shrunk.add(parentOf(definitions, table))
  }
  for (const parent of shrunk) {
    if (parent === null || latest(parent) === null) continue
    replace(parent, withNextRevision)
    const left = partitionsOf(definitions, parent).filter((partition) => latest(partition)?.partitionOf)
    const fallback = left.find(({ partitionOf }) => partitionOf?.bound.kind === 'default')
    if (fallback !== undefined) replace(fallback, (current) => withBound(current, parent, left, false))
  }
  changes.delete(0)
  // A change waits for its tables in this order, and writers lock a parent before its partitions.
  const rank = ({ after }: TableReplacement): number => Number(after?.partitioning === undefined)
  return [...tables.filter(({ id }) => id === 0), ...[...changes.values()].sort((a, b) => rank(a) - rank(b))]
}

/** Returns `partition` itself if its parent still has all that it has inherited. */
function withoutOrphans(partition: TableDefinition, parent: TableDefinition): TableDefinition {
  const indexes = new Set<number | undefined>([undefined, ...listedIndexes(parent).map(({ id }) => id)])
  const keys = new Set([undefined, ...foreignKeysOf(parent).map(({ oid }) => oid)])
  const table = partition.indexes
    .filter(({ parentIndex }) => !indexes.has(parentIndex))
    .reduce(withoutIndex, partition)
  const kept = foreignKeysOf(table).filter(({ inheritedFrom }) => keys.has(inheritedFrom))
  return kept.length === foreignKeysOf(table).length ? table : withForeignKeys(table, kept)
}

/** Throws SqlFailure if a change breaks the rules of a partitioned table, or makes a partition differ from it. */
export function checkPartitionChanges(definitions: Definitions, tables: readonly TableReplacement[]): void {
  const changes = new Map(tables.map(({ id, after }) => [id, after]))
  for (const { id, after } of tables) {
    const before = definitions.tableById(id)
    if (before === null || after === null) continue
    if (after.partitioning !== undefined) checkPartitioned(after, before)
    const parent = after.partitionOf && parentOf(definitions, before)
    if (!parent) continue
    checkInheritedColumns(before, after, changes.get(parent.id) ?? parent)
    checkInheritedConstraints(before, after, changes.get(parent.id) ?? parent)
  }
}

/** The parent changes first, so a partition may only move toward it. */
function checkInheritedColumns(
  before: TableDefinition,
  after: TableDefinition,
  parent: TableDefinition,
): void {
  const inherited = new Map(liveColumns(parent).map((column) => [column.name, column]))
  const known = new Map(liveColumns(before).map((column) => [column.id, column]))
  for (const column of liveColumns(after)) {
    const { name, isNullable, generated } = column
    const [old, wanted] = [known.get(column.id), inherited.get(name)]
    if (old === undefined && wanted === undefined)
      throw new SqlFailure('WRONG_PARTITION_OBJECT', ['cannot add column to a partition'])
    if (old !== undefined && old.name !== name && inherited.has(old.name))
      throw invalidChange(`cannot rename inherited column "${old.name}"`)
    if (wanted === undefined) continue
    if (!hasSameType(column, wanted) && !(old && hasSameType(column, old)))
      throw invalidChange(`cannot alter inherited column "${name}"`)
    if (isNullable && old?.isNullable === false && !wanted.isNullable)
      throw invalidChange(`column "${name}" is marked NOT NULL in parent table`)
    if (old?.generated && !generated && wanted.generated)
      throw invalidChange('cannot drop generation expression from inherited column')
  }
  const names = new Set(liveColumns(after).map(({ name }) => name))
  const lost = liveColumns(before).find(({ name }) => inherited.has(name) && !names.has(name))
  if (lost !== undefined) throw invalidChange(`cannot drop inherited column "${lost.name}"`)
}

function checkInheritedConstraints(
  before: TableDefinition,
  after: TableDefinition,
  parent: TableDefinition,
): void {
  const refuse = (name: string): never => {
    throw invalidChange(`cannot drop or rename inherited constraint "${name}" of relation "${before.name}"`)
  }
  for (const { name } of ownChecks(parent)) {
    const has = (table: TableDefinition): boolean => table.checks.some((check) => check.name === name)
    if (has(before) && !has(after)) refuse(name)
  }
  for (const { oid } of foreignKeysOf(parent)) {
    const [old, own] = [before, after].map((table) =>
      foreignKeysOf(table).find((key) => key.inheritedFrom === oid),
    )
    if (oid !== undefined && old !== undefined && own === undefined) refuse(old.name)
  }
  const keepsKey =
    `${after.primaryKey}` === `${before.primaryKey}` || after.partitionOf !== before.partitionOf
  if (before.partitionOf?.inheritsKey && parent.primaryKey.length > 0 && !keepsKey)
    refuse(primaryKeyName(before))
  for (const { id, name } of listedIndexes(parent)) {
    const [old, own] = [before, after].map(({ indexes }) =>
      indexes.find(({ parentIndex }) => parentIndex === id),
    )
    if (old === undefined || own !== undefined) continue
    if (old.isConstraint) refuse(old.name)
    throw new SqlFailure('OBJECT_REQUIRED', [`index ${old.name}`, `index ${name}`])
  }
}
