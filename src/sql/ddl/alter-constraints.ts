/** DROP CONSTRAINT, RENAME CONSTRAINT and the renaming of indexes. */

import { SqlFailure } from '../errors/failure.ts'
import { matchName, type Named } from '../names/name-match.ts'
import type { Name } from '../parser/query-syntax.ts'
import {
  foreignKeysOf,
  type IndexDefinition,
  isPrimaryKeyName,
  type TableDefinition,
  withForeignKeys,
} from '../schema/definition.ts'
import { droppedIndex } from '../schema/index-keys.ts'
import { renamed } from './columns.ts'
import { indexName, type TableDdlContext } from './constraints.ts'
import { isConstraintName } from './default-names.ts'

/** `classic` does not distinguish unique indexes from constraints, neither in its statements nor in what they made. */
function uniqueConstraint(
  table: TableDefinition,
  name: string,
  { inputs }: TableDdlContext,
): IndexDefinition | null {
  const { dialect } = inputs.environment
  const index = matchName(table.indexes, name, dialect)
  if (index === null || !index.isUnique || index.state === 'dropped') return null
  return index.isConstraint === true || dialect === 'classic' || index.dialect !== 'postgres' ? index : null
}

export function dropConstraint(
  table: TableDefinition,
  { name, ifExists }: { readonly name: Name; readonly ifExists: boolean },
  ddl: TableDdlContext,
): TableDefinition {
  const { dialect } = ddl.inputs.environment
  const check = matchName(table.checks, name.text, dialect)
  if (check !== null) return { ...table, checks: table.checks.filter((each) => each !== check) }
  const key = matchName(foreignKeysOf(table), name.text, dialect)
  if (key !== null)
    return withForeignKeys(
      table,
      foreignKeysOf(table).filter((each) => each !== key),
    )
  const index = uniqueConstraint(table, name.text, ddl)
  if (index !== null)
    return { ...table, indexes: table.indexes.map((each) => (each === index ? droppedIndex(each) : each)) }
  if (dialect === 'postgres' && isPrimaryKeyName(table, name.text))
    return withoutPrimaryKey(table, ddl, name.at)
  if (ifExists) return table
  throw new SqlFailure('CONSTRAINT_NOT_FOUND', [name.text], name.at)
}

export function withoutPrimaryKey(
  table: TableDefinition,
  { effects }: TableDdlContext,
  at: number,
): TableDefinition {
  effects.rewrite('dropping the primary key', at)
  const { primaryKeyName: _name, primaryKeyComment, primaryKeyIndexComment, ...rest } = table
  return { ...rest, primaryKey: [] }
}

export function renameConstraint(
  table: TableDefinition,
  { name, to }: { readonly name: Name; readonly to: Name },
  ddl: TableDdlContext,
): TableDefinition {
  const found = matchName<Named>([...table.checks, ...foreignKeysOf(table)], name.text, 'postgres')
  if (found !== null) {
    if (isConstraintName(table, to.text, 'postgres'))
      throw new SqlFailure('CONSTRAINT_EXISTS', [to.text], to.at)
    const rename = <T extends Named>(each: T): T =>
      each === found ? renamed(each, to.text, 'postgres') : each
    return withForeignKeys({ ...table, checks: table.checks.map(rename) }, foreignKeysOf(table).map(rename))
  }
  const index = uniqueConstraint(table, name.text, ddl)
  if (index !== null || isPrimaryKeyName(table, name.text)) return renameIndex(table, index, to, ddl)
  throw new SqlFailure('CONSTRAINT_NOT_FOUND', [name.text], name.at)
}

/** `index` is null for the primary key. */
export function renameIndex(
  table: TableDefinition,
  index: IndexDefinition | null,
  to: Name,
  ddl: TableDdlContext,
): TableDefinition {
  const ending = index === null || index.isConstraint === true ? 'key' : 'idx'
  const name = indexName(table, { name: to.text, at: to.at }, [], ending, ddl)
  if (index === null) return { ...table, primaryKeyName: name }
  return {
    ...table,
    indexes: table.indexes.map((each) => (each === index ? renamed(index, name, 'postgres') : each)),
  }
}
