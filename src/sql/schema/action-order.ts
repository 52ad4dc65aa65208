/**
 * The order in which the actions of one ALTER TABLE run. PostgreSQL runs them in passes, whatever their written order:
 * drops, then type changes, then new columns, then the rest.
 */

import type { TableChange } from '../parser/syntax.ts'
import { findColumn } from './columns.ts'
import type { TableDefinition } from './definition.ts'

const PASS = { drop: 0, type: 1, addColumn: 2, rest: 3 } as const

/**
 * Two cases that PostgreSQL refuses keep their written order: a statement that renames something, and an action on a
 * column that an earlier action adds, as in ADD COLUMN c INT NOT NULL DEFAULT 0, ALTER COLUMN c DROP DEFAULT.
 */
export function inExecutionOrder(
  table: TableDefinition,
  actions: readonly TableChange[],
): readonly TableChange[] {
  if (actions.some(({ kind }) => kind === 'rename column' || kind === 'rename table')) return actions
  const added = new Set<string>()
  const passes = actions.map((action) => {
    if (action.kind === 'add column') {
      const { text } = action.column.name
      if (!action.ifNotExists || findColumn(table.columns, text) === null) added.add(text.toLowerCase())
      return { action, pass: PASS.addColumn }
    }
    const isOnAdded = 'column' in action && added.has(action.column.text.toLowerCase())
    return { action, pass: isOnAdded ? PASS.addColumn : passOf(action) }
  })
  return passes.sort((a, b) => a.pass - b.pass).map(({ action }) => action)
}

function passOf(action: TableChange): number {
  switch (action.kind) {
    case 'drop column':
    case 'drop constraint':
      return PASS.drop
    case 'nullable':
      return action.isNullable ? PASS.drop : PASS.rest
    case 'default':
      return action.value === null ? PASS.drop : PASS.rest
    case 'column type':
      return PASS.type
    default:
      return PASS.rest
  }
}
