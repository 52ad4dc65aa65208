/** Default names of indexes, constraints and sequences, as PostgreSQL chooses them, and the test for a taken name. */

import { limits } from '../../protocol/limits.ts'
import type { Dialect } from '../environment.ts'
import { NAME_BYTES, namesClash, truncateName } from '../names/name-match.ts'
import {
  type Definitions,
  foreignKeysOf,
  isPrimaryKeyName,
  primaryKeyName,
  type TableDefinition,
  triggerConstraintsOf,
} from '../schema/definition.ts'

/** table_column_key, then table_column_key1, and so on. */
export function defaultName(
  table: string,
  columns: readonly string[],
  ending: string,
  dialect: Dialect,
  isTaken: (name: string, number: number) => boolean,
  first = 0,
): string {
  for (let number = first; ; number++) {
    const end = `_${ending}${number === 0 ? '' : number}`
    const start =
      dialect === 'classic'
        ? [table, ...columns].join('_').slice(0, limits.sqlNameLength - end.length)
        : joined(table, columns.join('_'), NAME_BYTES - end.length)
    if (!isTaken(start + end, number)) return start + end
  }
}

/** The longer part is shortened first. */
function joined(first: string, second: string, bytes: number): string {
  if (second === '') return truncateName(first, bytes)
  const room = bytes - 1
  const firstBytes = Math.min(
    Buffer.byteLength(first),
    Math.max(Math.ceil(room / 2), room - Buffer.byteLength(second)),
  )
  return `${truncateName(first, firstBytes)}_${truncateName(second, room - firstBytes)}`
}

/** Whether the name belongs to an index or primary key of the table. */
export function isIndexNameOf(table: TableDefinition, name: string, dialect: Dialect): boolean {
  if (table.indexes.some((index) => namesClash(index, { name, dialect }))) return true
  return dialect === 'postgres' && isPrimaryKeyName(table, name)
}

/**
 * In `postgres`, tables, views, sequences and indexes share the names of a namespace. `changed` is a table that is
 * newer than the schema's.
 */
export function isRelationName(
  definitions: Definitions,
  namespace: string,
  name: string,
  changed?: TableDefinition,
): boolean {
  const hasName = (table: TableDefinition): boolean => isIndexNameOf(table, name, 'postgres')
  if (changed !== undefined && (changed.name === name || hasName(changed))) return true
  const member = definitions.member(namespace, name, 'postgres')
  if (member !== null && (changed?.oid === undefined || member.oid !== changed.oid)) return true
  return definitions
    .tablesWithIndex(namespace, name)
    .some((table) => table.id !== changed?.id && [table, table.pending ?? table].some(hasName))
}

/** In `postgres`, the checks and keys of a table share one set of names. */
export function isConstraintName(table: TableDefinition, name: string, dialect: Dialect): boolean {
  if ([...table.checks, ...foreignKeysOf(table)].some((each) => namesClash(each, { name, dialect })))
    return true
  if (dialect === 'classic' || name === '') return false
  const isKey = table.primaryKey.length > 0 && primaryKeyName(table) === name
  if (triggerConstraintsOf(table).some((trigger) => trigger.name === name)) return true
  return isKey || table.indexes.some((index) => index.isConstraint === true && index.name === name)
}
