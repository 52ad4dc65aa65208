/** The StatementContext of expressions that depend on nothing but their row and values, such as index keys. */

import type { Meter } from '../../protocol/cost-meter.ts'
import { SqlFailure } from '../errors/failure.ts'
import { STEP_COST } from '../functions/costs.ts'
import type { StatementContext } from './expression.ts'

function unavailable(): never {
  throw new SqlFailure('INTERNAL')
}

export function immutableContext(meter: Meter): StatementContext {
  return {
    nowMicros: 0,
    user: '',
    version: '',
    isReplicated: true,
    snowflakeId: unavailable,
    uniqueBytes: unavailable,
    spend: (steps) => meter.charge(STEP_COST * steps),
    meter,
  }
}
