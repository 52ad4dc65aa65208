/** The target of a write: resolving its name, and refusing what cannot be written. */

import { transitionNamed } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { Name, WriteSyntax } from '../parser/query-syntax.ts'
import { isTable, type TableDefinition } from '../schema/definition.ts'
import { isMaterialized } from '../schema/materialized-views.ts'
import { PG_CATALOG } from '../schema/namespace-names.ts'
import { findRelation } from './find-table.ts'
import type { PlanContext } from './statement.ts'
import type { ViewInput } from './view-inputs.ts'

export function writableTable(
  command: WriteSyntax['kind'],
  name: QualifiedName,
  context: PlanContext,
): TableDefinition {
  const found = writableRelation(command, name, context)
  if (found.kind === 'view') throw new SqlFailure('READ_ONLY_VIEW', [found.name], name.at)
  return found
}

/** `columns` are those that the statement names. They are used in the hint if the table does not exist. */
export function writableRelation(
  command: WriteSyntax['kind'],
  name: QualifiedName,
  { definitions, namespace, inputs }: PlanContext,
  columns: readonly Name[] = [],
  isRefresh = false,
): ViewInput {
  if (transitionNamed(inputs.environment, name) !== null)
    throw new SqlFailure('NOT_SUPPORTED', [`writing to the transition table "${name.name}"`, ''], name.at)
  const table = findRelation({ definitions, namespace, environment: inputs.environment }, name, columns)
  if (table.kind === 'view') {
    if (command !== 'merge' && inputs.environment.dialect === 'postgres') return table
    throw new SqlFailure('READ_ONLY_VIEW', [table.name], name.at)
  }
  if (!isTable(table)) throw new SqlFailure('WRONG_OBJECT_KIND', [table.name, 'a table', ''], name.at)
  if (isMaterialized(table) && command === 'merge')
    throw new SqlFailure('NOT_SUPPORTED', ['MERGE into a materialized view', 'use REFRESH'], name.at)
  if (isMaterialized(table) && !isRefresh)
    throw new SqlFailure('MATERIALIZED_WRITE', ['change', table.name], name.at)
  if (table.kind !== 'system') return table
  if (command === 'update' && table.name === 'pg_settings')
    throw new SqlFailure('NOT_SUPPORTED', ['UPDATE of pg_settings', 'use SET or set_config()'], name.at)
  // PostgreSQL lets only a superuser write to its catalogs.
  if (table.namespace === PG_CATALOG && inputs.environment.isAdministrator)
    throw new SqlFailure(
      'NOT_SUPPORTED',
      [`writing to the catalog ${table.name}`, 'use CREATE, ALTER or DROP'],
      name.at,
    )
  throw new SqlFailure('SYSTEM_TABLE', [command, `${table.namespace}.${table.name}`], name.at)
}
