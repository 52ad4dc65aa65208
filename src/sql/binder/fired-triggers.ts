/** Trigger matching (F3): which triggers a write fires, on its own table and through foreign key actions. */

import { SqlFailure } from '../errors/failure.ts'
import { columnsOf } from '../expression/expression.ts'
import type { ExpressionUses } from '../expression-binder/inputs.ts'
import {
  type Definitions,
  type ForeignKeyDefinition,
  foreignKeysOf,
  isTriggerEnabled,
  type TableDefinition,
  type TriggerDefinition,
  triggersOf,
} from '../schema/definition.ts'
import { ROOT_AUTHOR, type RoutineDefinition } from '../schema/objects.ts'
import { parentOf, partitionsOf } from '../schema/partitions.ts'
import { routineOf } from '../schema/routines.ts'
import type { BoundWrite } from './bound-write.ts'
import { dueExpressions, type TableEvent } from './due-expressions.ts'
import { columnMapping } from './partition-columns.ts'
import type { RowOperation } from './write-operation.ts'

export type { TableEvent }

type Cells = readonly { readonly column: number; readonly value?: unknown; readonly index?: number | null }[]

export function eventsOfWrite(write: BoundWrite): readonly TableEvent[] {
  if (write.verb !== 'insert') return eventsOf(write, write.assignments)
  const { source, conflict } = write
  const isComplete =
    source.kind === 'query' || source.rows.every(({ cells }) => cells.length === source.columns.length)
  return eventsOf(write, conflict?.update?.assignments, isComplete ? source.columns.map(({ id }) => id) : [])
}

export function eventsOfOperation(write: RowOperation): readonly TableEvent[] {
  return eventsOf(write, write.verb === 'insert' ? write.conflict?.update?.forms[0] : write.forms[0])
}

function eventsOf(
  { table, verb }: Pick<RowOperation, 'table' | 'verb'>,
  cells: Cells | undefined,
  inserted: readonly number[] = [],
): readonly TableEvent[] {
  const given =
    cells?.filter(({ value, index }) => value !== null && index !== null).map(({ column }) => column) ?? []
  const own = { table, event: verb, assigned: cells?.map(({ column }) => column) ?? [], given }
  if (verb !== 'insert') return [own]
  const insert = { ...own, given: inserted }
  return cells === undefined ? [insert] : [insert, { ...own, event: 'update' }]
}

/** In the order in which they fire. Their WHEN conditions are not considered. */
export function firedTriggers(change: TableEvent): readonly TriggerDefinition[] {
  const { table, event } = change
  return triggersOf(table).filter(
    (trigger) =>
      isTriggerEnabled(trigger) &&
      trigger.events.includes(event) &&
      (event !== 'update' || trigger.columns.length === 0 || updatesAny(change, trigger.columns)),
  )
}

/** F15: a gateway expression needs the same route as a BEFORE trigger. */
function runsCode(change: TableEvent): boolean {
  return firedTriggers(change).length > 0 || dueExpressions(change).size > 0
}

/** F23: routing needs that route too. */
export function insertRunsCode(table: TableDefinition): boolean {
  return table.partitioning !== undefined || runsCode({ table, event: 'insert', assigned: [] })
}

export function isBeforeRow({ timing, level }: TriggerDefinition): boolean {
  return timing === 'before' && level === 'row'
}

/** As in PostgreSQL, a generated column counts as updated if an input is, or if a trigger could change one. */
function updatesAny({ table, assigned }: TableEvent, columns: readonly number[]): boolean {
  return columns.some((id) => {
    if (assigned.includes(id)) return true
    const generated = table.columns.find((column) => column.id === id)?.generated
    if (generated === undefined) return false
    if (triggersOf(table).some((trigger) => isBeforeRow(trigger) && trigger.events.includes('update')))
      return true
    return [...columnsOf(generated.expression)].some((input) => assigned.includes(input))
  })
}

/** Records the triggers that the changes of a write can fire. */
export function noteTriggers(
  definitions: Definitions,
  events: readonly TableEvent[],
  uses: ExpressionUses,
): void {
  const changes = events.flatMap((change) => [change, ...inPartitions(definitions, change)])
  const reaches = (holds: (change: TableEvent) => boolean): boolean =>
    changes.some(holds) || actionsRunCode(definitions, changes, holds)
  if (events.every(({ table }) => table.partitioning === undefined) && !reaches(runsCode)) return
  uses.triggers = true
  const isStable = ({ oid }: { readonly oid: number }): boolean =>
    (routineOf(definitions, oid)?.volatility ?? 'volatile') !== 'volatile'
  const callsStable = (change: TableEvent): boolean =>
    firedTriggers(change).some(
      ({ routine, condition }) => isStable({ oid: routine }) || condition?.dependsOn.some(isStable),
    ) ||
    [...dueExpressions(withTriggerAssignments(change))].some(({ dependsOn }) => dependsOn?.some(isStable))
  if (reaches(callsStable)) uses.stableTriggers = true
}

/** F23: the changes that one of a partitioned table can cause. They count as assigning every column. */
function inPartitions(definitions: Definitions, { table, event }: TableEvent): readonly TableEvent[] {
  // An update can move a row.
  const events = event === 'update' ? ([event, 'delete', 'insert'] as const) : [event]
  return partitionsOf(definitions, table).flatMap((partition) =>
    events.map((each) => ({
      table: partition,
      event: each,
      assigned: partition.columns.map(({ id }) => id),
    })),
  )
}

/** F40: the action of an inherited foreign key fires the statement triggers of the partitioned table. */
export function asEventOfParent(change: TableEvent, parent: TableDefinition): TableEvent {
  if (change.table === parent) return change
  const idOf = columnMapping(change.table, parent)
  return {
    table: parent,
    event: change.event,
    assigned: change.assigned.map(idOf),
    given: change.given?.map(idOf) ?? [],
  }
}

/** Follows the foreign key actions that the changes can cause, including those of pending keys. */
export function actionsRunCode(
  definitions: Definitions,
  changes: readonly TableEvent[],
  holds = runsCode,
): boolean {
  const reached = changes.filter(({ event }) => event !== 'insert')
  const followed = new Set<string>()
  // The loop visits what it adds.
  for (const parent of reached) {
    for (const table of definitions.tablesReferencing(parent.table.oid ?? 0)) {
      for (const key of [...foreignKeysOf(table), ...(table.pending?.foreignKeys ?? [])]) {
        const change = key.parent === parent.table.oid ? actionOf(parent, table, key) : null
        if (change === null || followed.has(`${key.oid} ${parent.event}`)) continue
        const whole = key.inheritedFrom === undefined ? null : parentOf(definitions, table)
        if (holds(change) || (whole?.triggers && holds(asEventOfParent(change, whole)))) return true
        followed.add(`${key.oid} ${parent.event}`)
        reached.push(change)
      }
    }
  }
  return false
}

/** The OIDs of the tables in which foreign keys make the changes lock rows: parents, and the targets of actions. */
export function tablesLockedByKeys(
  definitions: Definitions,
  changes: readonly TableEvent[],
): readonly number[] {
  const oids = new Set<number>()
  // A row whose primary key changes is checked like a new one.
  for (const change of changes)
    for (const { parent, columns } of foreignKeysOf(change.table))
      if (
        change.event === 'insert' ||
        (change.event === 'update' && updatesAny(change, [...columns, ...change.table.primaryKey]))
      )
        oids.add(parent)
  actionsRunCode(definitions, changes, (change) => {
    oids.add(change.table.oid ?? 0)
    return false
  })
  return [...oids]
}

/** PostgreSQL runs the actions of foreign keys as triggers with this prefix, and all triggers in the order of names. */
const ACTION_TRIGGERS = 'RI_ConstraintTrigger_a'

/** Whether an AFTER row trigger must fire while the rows that reference the changed one are still untouched. */
export function precedesActions(
  definitions: Definitions,
  change: TableEvent,
  trigger: TriggerDefinition,
): boolean {
  const { name, timing, level } = trigger
  if (name >= ACTION_TRIGGERS || timing !== 'after' || level !== 'row' || change.event === 'insert')
    return false
  const { oid = 0 } = change.table
  const acts = (table: TableDefinition): boolean =>
    foreignKeysOf(table).some((key) => key.parent === oid && actionOf(change, table, key) !== null)
  return definitions.tablesReferencing(oid).some(acts)
}

function actionOf(parent: TableEvent, table: TableDefinition, key: ForeignKeyDefinition): TableEvent | null {
  const isDelete = parent.event === 'delete'
  const action = isDelete ? key.onDelete : key.onUpdate
  if (action === 'no action' || action === 'restrict') return null
  if (!isDelete && !updatesAny(parent, key.parentColumns)) return null
  const event = isDelete && action === 'cascade' ? 'delete' : 'update'
  const assigned = (isDelete && key.deleteColumns) || key.columns
  return { table, event, assigned, given: action === 'set default' ? [] : assigned }
}

/** A BEFORE trigger can assign any column, and so cause actions that the statement does not show. */
export function withTriggerAssignments(change: TableEvent): TableEvent {
  if (change.event !== 'update' || !firedTriggers(change).some(isBeforeRow)) return change
  return { ...change, assigned: change.table.columns.map(({ id }) => id) }
}

/** F26: a trigger sees the rows of its table, whose access level can change later. Throws SqlFailure. */
export function checkTriggerAuthors(
  table: TableDefinition,
  trigger: TriggerDefinition,
  routine: RoutineDefinition | null,
): void {
  if (
    table.options.accessLevel === 'dba' &&
    [trigger.author, routine?.author ?? ROOT_AUTHOR].some((author) => author !== ROOT_AUTHOR)
  )
    throw new SqlFailure('TRIGGER_OF_SERVICE', [trigger.name, table.name])
}
