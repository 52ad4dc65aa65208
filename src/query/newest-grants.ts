/** Reauthorization (F2) of a statement that continues after privileges have changed. Until then it cannot read. */

import { isUnchanged } from '../api/actor.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import { authorizeDatabase } from './authorization.ts'
import type { StatementCall } from './call.ts'
import { hasOutdatedGrants, isService } from './privileges/holders.ts'

/** The caller must also authorize what its plan uses, or plan again. Throws SqlFailure. */
export function withNewestGrants<Call extends StatementCall>(call: Call): Call {
  const { executor, definitions, environment, options } = call
  if (!hasOutdatedGrants(call.actor, executor.newestDefinitions)) return call
  const actor = executor.currentActor()
  if (actor === null || !isUnchanged(call.actor, options.principal))
    throw new SqlFailure('PRIVILEGES_CHANGED')
  if (!isService(actor.role) && executor.routine === null)
    authorizeDatabase(actor, definitions, environment.database)
  const current = { ...call, actor }
  executor.authorizeCall(current, current)
  return current
}
