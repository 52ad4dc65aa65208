/** CREATE TABLE: builds the table definition. */

import { SqlFailure } from '../errors/failure.ts'
import type { Name } from '../parser/query-syntax.ts'
import type { CreateTableSyntax } from '../parser/syntax.ts'
import { keyColumn, newColumn } from './columns.ts'
import { type TableDdlContext, withConstraint } from './constraints.ts'
import type { ColumnDefinition, NamespaceDefinition, TableDefinition, TableKind } from './definition.ts'
import { encodeTableShape } from './definition-codec.ts'
import { checkName, checkQuotedName } from './names.ts'
import { newTableOptions } from './options.ts'

/**
 * Throws SqlFailure. `id` is that of an existing table of this name, for comparison. A new table passes 0, and gets its
 * id and times when the command is applied.
 */
export function newTable(
  statement: CreateTableSyntax,
  kind: TableKind,
  namespace: NamespaceDefinition,
  ddl: TableDdlContext,
  id: number,
): TableDefinition {
  const { table, columns, constraints, at } = statement
  const check = namespace.isPlain ? checkQuotedName : checkName
  check({ text: table.name, at: table.at })
  const options = newTableOptions(statement, kind, namespace.isPlain)
  const keys = primaryKeys(statement)
  if (keys.length > 1) throw new SqlFailure('MULTIPLE_PRIMARY_KEYS', [], at)
  if (keys.length === 0 && !namespace.isPlain && kind !== 'stream') {
    throw new SqlFailure('NO_PRIMARY_KEY', [namespace.name, kind === 'user' ? 'User' : 'Shared'], at)
  }
  const made: ColumnDefinition[] = []
  for (const column of columns) made.push(newColumn(column, made, 1, ddl))
  const primaryKey = (keys[0] ?? []).map((name) => keyColumn(made, name).id)
  if (new Set(primaryKey).size < primaryKey.length) {
    throw new SqlFailure('INVALID_OPTION', ['a column is listed more than once in the PRIMARY KEY'], at)
  }
  let definition: TableDefinition = {
    id,
    namespace: namespace.name,
    name: table.name,
    kind,
    version: 1,
    columns: made.map((column) =>
      primaryKey.includes(column.id) ? { ...column, isNullable: false } : column,
    ),
    primaryKey,
    indexes: [],
    checks: [],
    options,
    floorSeq: 0,
    expiredSeq: 0,
    createdMs: 0,
    updatedMs: 0,
  }
  for (const column of columns) {
    for (const constraint of columnConstraints(column))
      definition = withConstraint(definition, constraint, ddl)
  }
  for (const constraint of constraints) {
    if (constraint.kind !== 'primary key') definition = withConstraint(definition, constraint, ddl)
  }
  return definition
}

/** The definition after TRUNCATE: no entries of dropped indexes are left to remove. */
export function emptied(table: TableDefinition): TableDefinition {
  return { ...table, indexes: table.indexes.filter(({ state }) => state !== 'dropped') }
}

/** Whether the same statement would create both tables. */
export function isSameTable(a: TableDefinition, b: TableDefinition): boolean {
  const shape = (table: TableDefinition): Buffer =>
    encodeTableShape({
      ...table,
      id: 0,
      name: a.name,
      version: 1,
      floorSeq: 0,
      expiredSeq: 0,
      createdMs: 0,
      updatedMs: 0,
    })
  return shape(a).equals(shape(b))
}

/** The UNIQUE and CHECK constraints in a column definition. */
export function columnConstraints({
  name,
  isUnique,
  checks,
  at,
}: CreateTableSyntax['columns'][number]): CreateTableSyntax['constraints'] {
  return isUnique ? [{ kind: 'unique', name: '', columns: [name], at }, ...checks] : checks
}

/** The columns of each PRIMARY KEY clause in the statement. */
function primaryKeys({ columns, constraints }: CreateTableSyntax): readonly (readonly Name[])[] {
  const ofColumns = columns.filter(({ isPrimaryKey }) => isPrimaryKey).map(({ name }) => [name])
  const ofTable = constraints.flatMap((it) => (it.kind === 'primary key' ? [it.columns] : []))
  return [...ofColumns, ...ofTable]
}
