/** The query of a view in the statements that `kvorum export` and `restore --missing` create it with. */

import { viewText } from '../../binder/view-inputs.ts'
import { POSTGRES, VIEW_ROWS_LEVEL } from '../../environment.ts'
import { QueryMeter } from '../../expression-binder/query-meter.ts'
import { quoteIdentifier } from '../../functions/postgres/strings.ts'
import type { Definitions } from '../../schema/definition.ts'
import { databaseOf } from '../../schema/namespace-names.ts'
import type { ViewDefinition } from '../../schema/objects.ts'
import { DdlPrinter } from '../expression-ddl.ts'
import { unprintable } from './bound-text.ts'
import { printView } from './view-text.ts'

/** viewText() keeps the author's text, but it hides the changes of a table from whole rows too. */
export function exportedQuery(definitions: Definitions, view: ViewDefinition): string {
  if (!view.sources.some(({ hasCurrentRow }) => hasCurrentRow)) return viewText(definitions, view)
  const printer = new DdlPrinter(definitions, 'postgres', databaseOf(view.namespace))
  const environment = { ...POSTGRES, clusterVersion: VIEW_ROWS_LEVEL }
  return printView(view, { definitions, environment }, new QueryMeter(), {
    isPretty: false,
    type: (type) => printer.type(type),
    relation: (oid) => printer.qualified(definitions.objectByOid(oid) ?? unprintable()),
    object: (name) => name,
    input: (input) => printer.qualified(input),
    function: (name) => quoteIdentifier(name),
    operator: (symbol) => symbol,
  })
}
