/** Inherited triggers (F40): each partition has a copy of every row trigger of its parent, under the same name. */

import { columnMapping } from '../binder/partition-columns.ts'
import { notSupported } from '../errors/failure.ts'
import {
  hasTransitionTables,
  type TableDefinition,
  type TriggerDefinition,
  triggersOf,
  withTriggers,
} from '../schema/definition.ts'
import { withTrigger } from './triggers.ts'

export function rowTriggersOf(table: TableDefinition): readonly TriggerDefinition[] {
  return triggersOf(table).filter(({ level }) => level === 'row')
}

/** For a table that becomes a partition. Throws SqlFailure. */
export function withParentTriggers(partition: TableDefinition, parent: TableDefinition): TableDefinition {
  if (rowTriggersOf(partition).some(hasTransitionTables))
    throw notSupported(
      'a transition table for a row trigger on a partition',
      `drop that trigger of "${partition.name}" first`,
    )
  return withTriggerChanges(partition, withTriggers(parent, []), parent)
}

export function withoutParentTriggers(partition: TableDefinition): TableDefinition {
  return withTriggers(
    partition,
    triggersOf(partition).filter(({ isInherited }) => !isInherited),
  )
}

/** Repeats what has happened to the row triggers of the parent. Returns `partition` itself if that is nothing. */
export function withTriggerChanges(
  partition: TableDefinition,
  before: TableDefinition,
  after: TableDefinition,
): TableDefinition {
  const [old, next] = [rowTriggersOf(before), rowTriggersOf(after)]
  let table = partition
  for (const was of old.filter((each) => !next.includes(each))) {
    const own = triggersOf(table).find(({ name, isInherited }) => isInherited && name === was.name)
    const now = next.find(({ oid }) => oid === was.oid)
    // A partition can have a mode of its own, until the parent's changes.
    const copy = now && {
      ...own,
      ...copyFor(partition, after, now),
      ...(own && now.mode === was.mode && { mode: own.mode }),
    }
    if (JSON.stringify(own) !== JSON.stringify(copy)) table = withTrigger(table, own, copy)
  }
  for (const added of next.filter(({ oid }) => !old.some((each) => each.oid === oid)))
    table = withTrigger(table, undefined, copyFor(partition, after, added))
  return table
}

function copyFor(
  partition: TableDefinition,
  parent: TableDefinition,
  { oid: _oid, comment: _comment, condition, ...trigger }: TriggerDefinition,
): TriggerDefinition {
  const idOf = columnMapping(parent, partition)
  return {
    ...trigger,
    isInherited: true,
    columns: trigger.columns.map(idOf),
    condition: condition && {
      ...condition,
      references: condition.references.map((each) =>
        each.column ? { ...each, column: idOf(each.column) } : each,
      ),
      dependsOn: condition.dependsOn.map((each) =>
        each.oid === parent.oid && each.column !== 0
          ? { oid: partition.oid ?? 0, column: idOf(each.column) }
          : each,
      ),
    },
  }
}
