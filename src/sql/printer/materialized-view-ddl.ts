/** DDL generation for materialized views (F12). A dump creates them like views, and fills them at its end. */

import { printName } from '../names/print-name.ts'
import type { Definitions, MaterializedView, TableDefinition } from '../schema/definition.ts'
import { queryView } from '../schema/materialized-views.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import { neededBy } from '../schema/needed-objects.ts'
import type { ViewDefinition } from '../schema/objects.ts'
import { withViewMark } from './author-marks.ts'
import { exportedQuery } from './deparse/exported-view.ts'
import { DdlPrinter } from './expression-ddl.ts'
import { TableDdl } from './table-ddl.ts'
import { tuningStatements } from './tuning-ddl.ts'

/** Like queryView(), but it also depends on what the indexes use. */
export function indexedQueryView(table: MaterializedView): ViewDefinition {
  return { ...queryView(table), dependsOn: [...neededBy(table)].map((oid) => ({ oid, column: 0 })) }
}

/** The first creates it, without rows. */
export function materializedViewStatements(
  definitions: Definitions,
  table: TableDefinition,
  view: ViewDefinition,
): string[] {
  const printer = new DdlPrinter(definitions, 'postgres', databaseOf(table.namespace))
  const ddl = new TableDdl(printer, table, [])
  const names = view.columns.map(({ name }) => printName(name)).join(', ')
  const query = withViewMark(exportedQuery(definitions, view).trimStart(), definitions, view)
  const { accessLevel } = table.options
  const options = accessLevel === 'private' ? '' : ` WITH (ACCESS_LEVEL = '${accessLevel}')`
  const create = `CREATE MATERIALIZED VIEW ${printer.qualified(table)} (${names})${options} AS ${query}\nWITH NO DATA`
  return [create, ...ddl.indexes(), ...tuningStatements(printer, table), ...ddl.comments()]
}

export function refreshStatement(printer: DdlPrinter, view: TableDefinition): string {
  return `REFRESH MATERIALIZED VIEW ${printer.qualified(view)}`
}
