/**
 * Virtual generated columns (P30). They are stored like any other generated column, so replicas need no new rule. They
 * keep PostgreSQL's restrictions, because a dump must restore there.
 */

import { notSupported } from '../errors/failure.ts'
import {
  type ColumnDefinition,
  foreignKeysOf,
  liveColumns,
  type TableDefinition,
} from '../schema/definition.ts'
import { declaredIndex } from '../schema/gateway-expressions.ts'
import { indexedColumns } from '../schema/index-keys.ts'
import { typeDependency } from '../schema/needed-objects.ts'

/** Returns `table`, unless a virtual column has something that only a stored one can have. Throws SqlFailure. */
export function checkVirtualColumns(table: TableDefinition): TableDefinition {
  const columns = liveColumns(table).filter(({ isVirtual }) => isVirtual)
  if (columns.length === 0) return table
  const indexed = new Set(table.primaryKey)
  for (const stored of table.indexes) {
    if (stored.state === 'dropped') continue
    for (const id of indexedColumns(declaredIndex(table, stored))) indexed.add(id)
  }
  for (const key of foreignKeysOf(table)) for (const id of key.columns) indexed.add(id)
  const hint = 'declare the column STORED'
  if (columns.some(({ id }) => indexed.has(id)))
    throw notSupported('an index or key on a virtual generated column', hint)
  if (columns.some(usesOwnObjects))
    throw notSupported('a user-defined type or function in a virtual generated column', hint)
  return table
}

function usesOwnObjects({ type, domain, generated }: ColumnDefinition): boolean {
  return domain !== undefined || typeDependency(type) !== 0 || (generated?.dependsOn?.length ?? 0) > 0
}
