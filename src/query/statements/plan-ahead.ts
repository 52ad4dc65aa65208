/**
 * Planning ahead (F22). An attempt plans without a pause, because its plan must match the schema that it was authorized
 * against. A long statement is therefore planned before, with pauses, and the attempt finds that plan in the cache.
 */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ExecutableStatement, StatementCall } from '../call.ts'
import type { RunControl } from '../runtime/run-control.ts'
import type { StatementServices } from './services.ts'
import { specOf } from './table.ts'

interface PlanningExecutor {
  readonly services: StatementServices
  readonly control: RunControl
  callOf(parsed: ExecutableStatement): StatementCall
}

/** Any statement gets a pause, which separates its parsing from its execution. */
export function* planAhead(executor: PlanningExecutor, given: ExecutableStatement): Pauses {
  yield 'again'
  try {
    const call = executor.callOf(given)
    const { statement } = call.parsed
    const isExplain = statement.kind === 'explain'
    const parsed = isExplain ? { ...call.parsed, statement: statement.statement } : call.parsed
    if (specOf(parsed.statement).fitsCommand)
      yield* executor.services.dispatcher.planAhead({ ...call, parsed })
  } catch (error) {
    // The attempt reports the error, unless this node's schema was outdated.
    if (!(error instanceof SqlFailure)) throw error
    yield 'again'
  }
  // The attempt of a canceled statement would plan it after all, and without pauses.
  if (executor.control.failure !== null) throw executor.control.failure
}
