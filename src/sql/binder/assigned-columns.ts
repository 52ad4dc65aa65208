/** The columns that a write assigns: resolving their names, and refusing those that accept no value. */

import { findColumn } from '../ddl/columns.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { ofRelation } from '../names/qualifiers.ts'
import type { Assignment, Name } from '../parser/query-syntax.ts'
import type { ColumnDefinition, TableDefinition } from '../schema/definition.ts'

/** Resolves a SET list. If a column is assigned twice in `classic`, the last value wins, as in SQLite. */
export function assignedColumns(
  table: TableDefinition,
  assignments: readonly Assignment[],
  dialect: Dialect,
): ReadonlyMap<ColumnDefinition, Assignment> {
  const last = new Map<ColumnDefinition, Assignment>()
  for (const assignment of assignments) {
    const { column } = assignment
    for (const found of namedColumns(table, [column], dialect)) {
      if (dialect === 'postgres' && last.has(found))
        throw new SqlFailure(
          'CONFLICTING_CLAUSES',
          [`multiple assignments to same column "${found.name}"`],
          column.at,
        )
      last.set(found, assignment)
    }
  }
  for (const [column, { value }] of last) if (value.kind !== 'default') refuseGenerated(column, value.at)
  return last
}

/** Throws SqlFailure if the column is GENERATED ALWAYS, and so accepts no explicit value. */
export function refuseGenerated(
  { name, isAlwaysGenerated, generated }: ColumnDefinition,
  at: number,
  isOverriding = false,
): void {
  if (generated !== undefined) throw new SqlFailure('NOT_DEFAULT', [name], at)
  if (isAlwaysGenerated && !isOverriding) throw new SqlFailure('ALWAYS_GENERATED', [name], at)
}

/** Resolves the columns that a statement assigns, and refuses duplicates. */
export function namedColumns(
  table: TableDefinition,
  names: readonly Name[],
  dialect: Dialect,
  qualifier = ofRelation(table),
): readonly ColumnDefinition[] {
  const found = new Set<ColumnDefinition>()
  for (const { text, at } of names) {
    const column = findColumn(table.columns, text, dialect)
    if (column === null) {
      const isOfSystem = ['_seq', '_deleted'].includes(text.toLowerCase())
      throw new SqlFailure(isOfSystem ? 'SYSTEM_COLUMN' : 'UNKNOWN_COLUMN', [text, '', qualifier], at)
    }
    if (found.has(column)) throw new SqlFailure('SAME_COLUMN', [text], at)
    found.add(column)
  }
  return [...found]
}
