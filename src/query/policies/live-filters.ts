/** LiveFilters (D26): binds the policies of a live query in its subscriber's session, and has them evaluated. */

import type { ExecuteOptions } from '../../api/execute.ts'
import { assert, must } from '../../lib/assert.ts'
import type { Expression } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { QuerySyntax, SelectSyntax } from '../../sql/parser/query-syntax.ts'
import { queryOf } from '../../sql/parser/walk.ts'
import type { SessionExecutor } from '../call.ts'
import type { PlannedRequest, PolicyResolver } from '../live/policy-view.ts'
import type { SetLease } from '../live/set-watches.ts'
import { boundCodeCache } from './bound-code.ts'
import { PolicyFolder } from './policy-folder.ts'

/** An executor in a new session of the subscriber, with the role and the settings that its requests have. */
export type OpenExecutor = (request: PlannedRequest, options: ExecuteOptions) => SessionExecutor

export class LiveFilters implements PolicyResolver {
  readonly #openExecutor: OpenExecutor
  readonly #tables = boundCodeCache(({ parsed }) => onlyTable(queryOf(parsed.statement) as QuerySyntax))
  readonly #bodies = boundCodeCache(({ parsed }) => queryOf(parsed.statement))

  constructor(openExecutor: OpenExecutor) {
    this.#openExecutor = openExecutor
  }

  *resolve(request: PlannedRequest, options: ExecuteOptions, lease: SetLease): Pauses<Expression> {
    const parsed = must(parse(request.sql, request.dialect)[0], 'statement of a live query')
    const values = request.parameters?.values ?? []
    const call = this.#openExecutor(request, options).callOf({ ...parsed, values })
    // The session's default path starts with "$user", so it could find another table than the plan has found.
    const { searchPath } = request
    const bound = this.#tables.get({ ...call, environment: { ...call.environment, searchPath } })
    const { from } = bound.plan.query
    const id = from.kind === 'table' || from.kind === 'secured table' ? from.table.id : null
    assert(id === request.table.id, 'the policies are those of another table')
    return yield* new PolicyFolder(call, this.#bodies, lease).filterOf(bound)
  }
}

/** The subscriber's own expressions belong to its LivePlan. */
function onlyTable(query: QuerySyntax): QuerySyntax {
  return { ...query, order: [], body: { ...(query.body as SelectSyntax), items: [], where: null } }
}
