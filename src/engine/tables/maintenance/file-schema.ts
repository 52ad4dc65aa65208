/** Schema compatibility of Parquet files: whether those written before an ALTER TABLE are still right for readers. */

import { liveColumns, type TableDefinition } from '../../../sql/schema/definition.ts'
import { isSameType } from '../../../sql/types/compatibility.ts'
import type { SqlType } from '../../../sql/types/sql-type.ts'

/**
 * A reader of old and new files matches columns by name, and reads NULL for a column that a file lacks. So a column may
 * be added if older rows have NULL in it. A dropped, renamed or retyped column would be read wrongly.
 */
export function filesStayValid(before: TableDefinition, after: TableDefinition): boolean {
  const known = new Map(liveColumns(before).map((column) => [column.id, column]))
  for (const { id, name, type, initial } of liveColumns(after)) {
    const column = known.get(id)
    if (
      column === undefined
        ? initial !== null
        : column.name !== name || !isSameType(column.type, type) || !keepsLabels(column.type, type)
    ) {
      return false
    }
    known.delete(id)
  }
  return known.size === 0
}

/** Files hold the labels of an enum, so RENAME VALUE outdates them. */
function keepsLabels(before: SqlType, after: SqlType): boolean {
  if (before.kind === 'array' && after.kind === 'array') return keepsLabels(before.element, after.element)
  if (before.kind !== 'enum' || after.kind !== 'enum') return true
  const labels = new Map(after.labels.map(({ value, label }) => [value, label]))
  return before.labels.every(({ value, label }) => labels.get(value) === label)
}
