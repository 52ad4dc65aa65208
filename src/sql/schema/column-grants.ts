/** The grants on the columns of tables and views (F24). */

import type { ColumnGrants } from './access.ts'
import { isLiveColumn, isTable, type TableDefinition } from './definition.ts'
import type { SchemaObject } from './objects.ts'

/** Those of a dropped column stay stored until the grants of its table next change. */
export function columnGrantsOf(object: TableDefinition | SchemaObject): readonly ColumnGrants[] {
  const stored = object.access?.columns
  if (stored === undefined || !isTable(object)) return stored ?? []
  const live = new Set(object.columns.filter(isLiveColumn).map(({ id }) => id))
  return stored.filter(({ column }) => live.has(column))
}
