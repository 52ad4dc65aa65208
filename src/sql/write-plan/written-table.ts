/** Planning steps that all writes share: resolving the table, refusing system tables, and RETURNING. */

import { SqlFailure } from '../errors/failure.ts'
import { tableScope } from '../expression/scope.ts'
import type { Name, QualifiedName, SelectItem } from '../parser/query-syntax.ts'
import { isPostgresCompatible, type PlanContext, tableColumns } from '../planner/relation.ts'
import { type PlannedItem, planItems } from '../planner/select-list.ts'
import type { TableDefinition } from '../schema/definition.ts'
import { findTable } from '../schema/find-table.ts'
import type { PreparedWrite } from './prepared-write.ts'

interface Writing {
  readonly at: number
  readonly alias: string
  readonly returning: readonly SelectItem[]
}

/** `columns` are those that the statement names. They are used in the hint if the table does not exist. */
export function writableTable(
  command: PreparedWrite['verb'],
  name: QualifiedName,
  { catalogue, namespace }: PlanContext,
  columns: readonly Name[] = [],
): TableDefinition {
  const table = findTable(catalogue, namespace, name, columns)
  if (table.kind !== 'system') return table
  throw new SqlFailure('SYSTEM_TABLE', [command, `${table.namespace}.${table.name}`], name.at)
}

export function planReturning(
  { returning, alias }: Writing,
  table: TableDefinition,
  context: PlanContext,
): readonly PlannedItem[] {
  if (returning.length === 0) return []
  const isPlain = isPostgresCompatible(table, context)
  const relation = { name: alias === '' ? table.name : alias, isPlain, columns: tableColumns(table, isPlain) }
  return planItems(returning, relation, tableScope(table, alias, context.inputs))
}
