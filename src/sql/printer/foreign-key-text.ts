/** The text of a foreign key, as pg_get_constraintdef() prints it. */

import { must } from '../../lib/assert.ts'
import { printName } from '../names/print-name.ts'
import { columnOf } from '../rows/layout.ts'
import type { Definitions, ForeignKeyDefinition, TableDefinition } from '../schema/definition.ts'

export const TIMINGS = {
  immediate: '',
  deferrable: ' DEFERRABLE',
  deferred: ' DEFERRABLE INITIALLY DEFERRED',
} as const

/** `qualify` prints the name of the referenced table, and `quote` that of a column. */
export function foreignKeyText(
  key: ForeignKeyDefinition,
  table: TableDefinition,
  definitions: Definitions,
  qualify: (parent: TableDefinition) => string,
  quote: (name: string) => string = printName,
): string {
  const parent = must(definitions.tableByOid(key.parent), 'referenced table')
  const list = (owner: TableDefinition, ids: readonly number[]): string =>
    `(${ids.map((id) => quote(columnOf(owner, id).name)).join(', ')})`
  return [
    `FOREIGN KEY ${list(table, key.columns)} REFERENCES ${qualify(parent)}${list(parent, key.parentColumns)}`,
    key.isMatchFull ? ' MATCH FULL' : '',
    key.onUpdate === 'no action' ? '' : ` ON UPDATE ${key.onUpdate.toUpperCase()}`,
    key.onDelete === 'no action' ? '' : ` ON DELETE ${key.onDelete.toUpperCase()}`,
    key.deleteColumns === undefined ? '' : ` ${list(table, key.deleteColumns)}`,
    TIMINGS[key.timing],
    key.state === 'not valid' ? ' NOT VALID' : '',
  ].join('')
}
