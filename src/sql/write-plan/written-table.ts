/** Planning steps that all writes share: resolving the table, refusing system tables, and RETURNING. */

import { findRelation } from '../binder/find-table.ts'
import { type PlannedItem, planItems } from '../binder/select-list.ts'
import { tableNames } from '../binder/source-names.ts'
import type { PlanContext } from '../binder/statement.ts'
import { isPostgresCompatible } from '../binder/table-columns.ts'
import { SqlFailure } from '../errors/failure.ts'
import { tableScope } from '../expression-binder/scope.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { Name, SelectItem } from '../parser/query-syntax.ts'
import { isTable, type TableDefinition } from '../schema/definition.ts'
import type { PreparedWrite } from './prepared-write.ts'

interface Writing {
  readonly at: number
  readonly table: QualifiedName
  readonly alias: string
  readonly returning: readonly SelectItem[]
}

/** `columns` are those that the statement names. They are used in the hint if the table does not exist. */
export function writableTable(
  command: PreparedWrite['verb'],
  name: QualifiedName,
  { definitions, namespace, inputs }: PlanContext,
  columns: readonly Name[] = [],
): TableDefinition {
  const table = findRelation({ definitions, namespace, environment: inputs.environment }, name, columns)
  if (table.kind === 'view') throw new SqlFailure('READ_ONLY_VIEW', [table.name], name.at)
  if (!isTable(table)) throw new SqlFailure('WRONG_OBJECT_KIND', [table.name, 'a table', ''], name.at)
  if (table.kind !== 'system') return table
  throw new SqlFailure('SYSTEM_TABLE', [command, `${table.namespace}.${table.name}`], name.at)
}

export function planReturning(
  { table: name, returning, alias, at }: Writing,
  table: TableDefinition,
  context: PlanContext,
): readonly PlannedItem[] {
  if (returning.length === 0) return []
  const isPlain = isPostgresCompatible(table, context, name.namespace)
  const names = tableNames(table, 0, isPlain, { table: name, alias, columns: [], at })
  return planItems(
    returning,
    { names, isPlain, omitsSystemColumns: false },
    tableScope(table, alias, context.inputs),
  )
}
