/**
 * The names of NOT NULL constraints, which PostgreSQL has from version 18 on (P29). They are not stored: each is the
 * default name for its table and column.
 */

import { notSupported } from '../errors/failure.ts'
import type { TableChange } from '../parser/syntax.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../schema/definition.ts'
import { defaultName, isConstraintName } from './default-names.ts'

/** A partition inherits the names of its `parent`. */
export function notNullNames(
  table: TableDefinition,
  parent: TableDefinition | null = null,
): ReadonlyMap<string, ColumnDefinition> {
  const names = new Map<string, ColumnDefinition>()
  const isTaken = (name: string): boolean => names.has(name) || isConstraintName(table, name, 'postgres')
  const inherited = new Map(
    parent && Array.from(notNullNames(parent), ([name, column]) => [column.name, name]),
  )
  for (const column of liveColumns(table).filter(({ isNullable }) => !isNullable)) {
    const name = inherited.get(column.name)
    const isFree = name !== undefined && !isTaken(name)
    names.set(isFree ? name : defaultName(table.name, [column.name], 'not_null', 'postgres', isTaken), column)
  }
  return names
}

/** DROP CONSTRAINT with such a name means DROP NOT NULL. */
export function withDroppedNotNulls(
  table: TableDefinition,
  parent: TableDefinition | null,
  changes: readonly TableChange[],
): readonly TableChange[] {
  const names = notNullNames(table, parent)
  return changes.map((change): TableChange => {
    if (change.kind !== 'drop constraint' && change.kind !== 'rename constraint') return change
    const column = names.get(change.name.text)
    if (column === undefined) return change
    if (change.kind === 'rename constraint')
      throw notSupported('renaming a NOT NULL constraint', '', change.at)
    return {
      kind: 'nullable',
      column: { ...change.name, text: column.name },
      isNullable: true,
      at: change.at,
    }
  })
}
