/** The check of a view (P10): it must still bind, to the columns and types that it was created with. */

import { must } from '../../lib/assert.ts'
import { bindStatement } from '../../sql/binder/bind-query.ts'
import { viewEnvironment } from '../../sql/binder/views.ts'
import type { SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { inputsOf } from '../../sql/expression/inputs.ts'
import { parseViewQuery } from '../../sql/parser/parse.ts'
import { type Catalogue, liveColumns } from '../../sql/schema/definition.ts'
import { declaredType } from '../../sql/schema/dependencies.ts'
import type { ViewDefinition } from '../../sql/schema/objects.ts'
import { brokenView, type DatabaseProblem, objectName } from './problems.ts'

/** Returns null if the view works. */
export function checkView(
  view: ViewDefinition,
  catalogue: Catalogue,
  around: SqlEnvironment,
): DatabaseProblem | null {
  // A dropped column still binds, but shows stale values.
  for (const { oid, column } of view.dependsOn) {
    const table = column === 0 ? null : catalogue.tableByOid(oid)
    if (table !== null && !liveColumns(table).some(({ id }) => id === column))
      return brokenView(`it reads a column that was dropped from ${objectName(table)}`)
  }
  try {
    const { query, literals } = parseViewQuery(view.text, view.queryDialect)
    const inputs = inputsOf(literals, [], undefined, viewEnvironment(view, around), catalogue)
    const context = { catalogue, namespace: view.namespace, inputs, rowsOf: () => 0, isInView: true }
    const sources = new Map(view.sources.map((source) => [source.at, source]))
    const { columns } = bindStatement(query, context, ({ at }) =>
      must(sources.get(at), 'source of a view'),
    ).query
    const changed = view.columns.find(
      ({ type }, at) => declaredType(type) !== declaredType(must(columns[at], 'column of a view').type),
    )
    return changed === undefined ? null : brokenView(`the type of its column ${changed.name} has changed`)
  } catch (error) {
    if (error instanceof SqlFailure) return brokenView(error.message)
    throw error
  }
}
