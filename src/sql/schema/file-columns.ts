/** The FILE columns of a table. */

import { type ColumnDefinition, liveColumns, type TableDefinition } from './definition.ts'

const cache = new WeakMap<TableDefinition, readonly ColumnDefinition[]>()

export function fileColumnsOf(table: TableDefinition): readonly ColumnDefinition[] {
  let columns = cache.get(table)
  if (columns === undefined) {
    columns = liveColumns(table).filter(({ type }) => type.kind === 'file')
    cache.set(table, columns)
  }
  return columns
}
