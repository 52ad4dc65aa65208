/** DDL generation for views. */

import { printName } from '../names/print-name.ts'
import type { Definitions } from '../schema/definition.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import { type ViewDefinition, viewOptions } from '../schema/objects.ts'
import { tableOfView } from '../schema/view-table.ts'
import { withViewMark } from './author-marks.ts'
import { ownerOf } from './code-ddl.ts'
import { exportedQuery } from './deparse/exported-view.ts'
import { DdlPrinter } from './expression-ddl.ts'
import { commentOn } from './table-ddl.ts'

/** The first creates it. They are in the dialect of its query. */
export function viewStatements(definitions: Definitions, view: ViewDefinition): string[] {
  const { queryDialect: dialect, columns, comment } = view
  const name = new DdlPrinter(definitions, dialect).qualified(view)
  const names = columns.map((column) => printName(column.name)).join(', ')
  const set = viewOptions(view).map((pair) => pair.replace(/=true$/, ''))
  const options = set.length > 0 ? ` WITH (${set.join(', ')})` : ''
  const query = withViewMark(exportedQuery(definitions, view).trimStart(), definitions, view)
  const create = `CREATE VIEW ${name} (${names})${options} AS ${query}`
  const printer = new DdlPrinter(definitions, 'postgres', databaseOf(view.namespace))
  const defaults = columns.flatMap(({ name: column, default: stored }) =>
    stored
      ? `ALTER VIEW ${name} ALTER COLUMN ${printName(column)} SET DEFAULT ${printer.expression(stored, tableOfView(view))}`
      : [],
  )
  return [
    create,
    ...(view.access === undefined ? ownerOf(`VIEW ${name}`, view.author) : []),
    ...defaults,
    ...commentOn(`VIEW ${name}`, comment),
    ...columns.flatMap((column) => commentOn(`COLUMN ${name}.${printName(column.name)}`, column.comment)),
  ]
}
