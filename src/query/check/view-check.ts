/** The check of a view (P10): it must still bind, to the columns and types that it was created with. */

import { must } from '../../lib/assert.ts'
import { bindStoredView } from '../../sql/binder/stored-view.ts'
import { declaredType } from '../../sql/ddl/declared-type.ts'
import type { SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type Definitions, liveColumns } from '../../sql/schema/definition.ts'
import type { ViewDefinition } from '../../sql/schema/objects.ts'
import { brokenView, type DatabaseProblem, objectName } from './problems.ts'

/** Returns null if the view works. */
export function checkView(
  view: ViewDefinition,
  definitions: Definitions,
  around: SqlEnvironment,
): DatabaseProblem | null {
  // A dropped column still binds, but shows stale values.
  for (const { oid, column } of view.dependsOn) {
    const table = column === 0 ? null : definitions.tableByOid(oid)
    if (table !== null && !liveColumns(table).some(({ id }) => id === column))
      return brokenView(`it reads a column that was dropped from ${objectName(table)}`)
  }
  const bound = bindStoredView(view, definitions, around)
  if (bound instanceof SqlFailure) return brokenView(bound.message)
  const { columns } = bound
  const changed = view.columns.find(
    ({ type }, at) => declaredType(type) !== declaredType(must(columns[at], 'column of a view').type),
  )
  return changed === undefined ? null : brokenView(`the type of its column ${changed.name} has changed`)
}
