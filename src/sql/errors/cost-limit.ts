/** The SQL error for a statement that the cost meter aborted. */

import { CostLimitExceeded } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from './failure.ts'

/** Returns every other error unchanged. */
export function asSqlFailure(error: unknown): unknown {
  if (!(error instanceof CostLimitExceeded)) return error
  return error.resource === 'cpu'
    ? new SqlFailure('CPU_LIMIT', [`${limits.commandCost / 1e9}`])
    : new SqlFailure('MEMORY_LIMIT', [`${limits.commandMemoryBytes / 2 ** 20}`])
}
