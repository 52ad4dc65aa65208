/** A view in the form of a table, for the code that handles the columns and triggers of both. It is never stored. */

import type { ColumnDefinition, TableDefinition } from './definition.ts'
import type { TriggerEvent } from './definition-parts.ts'
import type { ViewDefinition } from './objects.ts'
import { NO_OPTIONS } from './system-tables.ts'

const tables = new WeakMap<ViewDefinition, TableDefinition>()

/** Its id is 0, and its columns are numbered from 1. */
export function tableOfView(view: ViewDefinition): TableDefinition {
  const known = tables.get(view)
  if (known !== undefined) return known
  const { oid, namespace, name, dialect, triggers } = view
  const columns = view.columns.map(
    ({ name, type: { domain, ...type }, default: stored = null }, at): ColumnDefinition => ({
      ...{ id: at + 1, name, dialect: view.queryDialect, type, ...(domain && { domain }), default: stored },
      ...{ maxLength: 0, earlier: [], isNullable: true, isAlwaysGenerated: false },
      ...{ addedIn: 1, initial: null, droppedIn: 0 },
    }),
  )
  const table: TableDefinition = {
    ...{ id: 0, oid, namespace, name, dialect, kind: 'shared', version: 1, columns },
    ...{ primaryKey: [], indexes: [], checks: [], options: NO_OPTIONS },
    ...(triggers && { triggers }),
    ...{ floorSeq: 0, expiredSeq: 0, createdMs: 0, updatedMs: 0 },
  }
  tables.set(view, table)
  return table
}

export function isViewTable({ id, kind }: TableDefinition): boolean {
  return id === 0 && kind === 'shared'
}

export function hasInsteadTrigger({ triggers = [] }: ViewDefinition, event: TriggerEvent): boolean {
  return triggers.some(({ timing, events }) => timing === 'instead' && events.includes(event))
}

/** The view with the triggers that its form as a table has after a change. */
export function withTriggersOf(view: ViewDefinition, { triggers }: TableDefinition): ViewDefinition {
  return { ...view, triggers }
}
