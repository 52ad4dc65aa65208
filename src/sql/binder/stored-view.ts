/** Stored views (P10), bound by themselves to learn what their definitions do not record. */

import type { Meter } from '../../protocol/cost-meter.ts'
import type { SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { inputsOf } from '../expression-binder/inputs.ts'
import type { Definitions, TableDefinition } from '../schema/definition.ts'
import type { ViewDefinition } from '../schema/objects.ts'
import { bindStatement } from './bind-query.ts'
import type { BoundQuery } from './bound-query.ts'
import { parseStoredView } from './view-stars.ts'
import { CHARACTER_COST, viewEnvironment } from './views.ts'

export interface StoredViewBinding extends Pick<BoundQuery, 'columns'> {
  /** The OIDs of the tables without whose primary keys its GROUP BY clauses would be incomplete. */
  readonly groupingKeys: ReadonlySet<number>
}

/** Returns the failure if the view no longer binds. Throws SqlFailure only if `meter` runs out. */
export function bindStoredView(
  view: ViewDefinition,
  definitions: Definitions,
  around: SqlEnvironment,
  meter?: Meter,
): StoredViewBinding | SqlFailure {
  const { text, namespace } = view
  const groupingKeys = new Set<number>()
  const onGroupedByKey = ({ oid = 0 }: TableDefinition): void => void groupingKeys.add(oid)
  meter?.charge(CHARACTER_COST * text.length)
  try {
    const { query, literals } = parseStoredView(view, definitions, meter)
    const inputs = inputsOf(literals, [], meter, viewEnvironment(view, around), definitions)
    const context = { definitions, namespace, inputs, rowsOf: () => 0, isInView: true, onGroupedByKey }
    const bound = bindStatement(query, context)
    return { columns: bound.query.columns, groupingKeys }
  } catch (error) {
    if (!(error instanceof SqlFailure) || (meter && ['CPU_LIMIT', 'MEMORY_LIMIT'].includes(error.code)))
      throw error
    return error
  }
}

/** False if the view certainly has no GROUP BY of its own. */
export function mayGroup({ text }: ViewDefinition): boolean {
  return /group/i.test(text)
}
