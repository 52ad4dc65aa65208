/** The query of a view in the statements that `kvorum export` and `restore --missing` create it with. */

import { limits } from '../../../protocol/limits.ts'
import { isUnchanged, viewText } from '../../binder/view-inputs.ts'
import { viewEnvironment } from '../../binder/views.ts'
import { POSTGRES } from '../../environment.ts'
import { QueryMeter } from '../../expression-binder/query-meter.ts'
import { quoteIdentifier } from '../../functions/postgres/strings.ts'
import { printName } from '../../names/print-name.ts'
import type { Definitions } from '../../schema/definition.ts'
import { EXTENSIONS, installedExtension } from '../../schema/extensions.ts'
import { databaseOf, schemaName } from '../../schema/namespace-names.ts'
import type { ViewDefinition } from '../../schema/objects.ts'
import { pathNamespaces } from '../../schema/resolver.ts'
import { qualifyCallsInStatements } from '../built-in-calls.ts'
import { DdlPrinter } from '../expression-ddl.ts'
import { unprintable } from './bound-text.ts'
import { printView, type ViewStyle } from './view-text.ts'

export function exportedQuery(definitions: Definitions, view: ViewDefinition): string {
  const printed = needsPrinting(definitions, view) ? printedQuery(definitions, view) : null
  const text =
    printed !== null && (view.references !== undefined || printed.length <= limits.sqlViewLength)
      ? printed
      : viewText(definitions, view)
  return view.queryDialect === 'postgres' ? qualifyCallsInStatements(text, definitions, view.namespace) : text
}

/**
 * The author's text depends on the time zone and the search path of its session. Also, viewText() replaces a changed
 * table with a subquery, which has neither the table's primary key nor its current row.
 */
function needsPrinting(definitions: Definitions, view: ViewDefinition): boolean {
  const { queryDialect, timeZone = 'UTC', sources, functionRows = [], references = [] } = view
  if (queryDialect !== 'postgres') return false
  return (
    timeZone !== 'UTC' ||
    functionRows.length > 0 ||
    view.dependsOn.some(({ oid }) => oid === EXTENSIONS.pg_trgm.oid) ||
    references.some(({ kind }) => kind !== 'constant') ||
    pathNamespaces({ definitions, environment: viewEnvironment(view, POSTGRES) }).length > 1 ||
    sources.some((source) => !isUnchanged(definitions, source))
  )
}

function printedQuery(definitions: Definitions, view: ViewDefinition): string {
  const reader = { definitions, environment: POSTGRES }
  return printView(view, reader, new QueryMeter(), exportStyle(definitions, view.namespace))
}

/** It qualifies every name. `namespace` is that of the printed object. */
export function exportStyle(definitions: Definitions, namespace: string): ViewStyle {
  const printer = new DdlPrinter(definitions, 'postgres', databaseOf(namespace))
  return {
    isPretty: false,
    type: (type) => printer.type(type),
    relation: (oid) => printer.qualified(definitions.objectByOid(oid) ?? unprintable()),
    collation: (oid) => printer.collation(oid),
    object: (name) => name,
    input: (input) => printer.qualified(input),
    function: (name) => quoteIdentifier(name),
    routine: (routine) => printer.qualified(routine),
    operator: (symbol, name) => {
      const extension = installedExtension(definitions, databaseOf(namespace), name)
      return extension === null
        ? symbol
        : `OPERATOR(${printName(schemaName(definitions, extension.namespace))}.${symbol})`
    },
  }
}
