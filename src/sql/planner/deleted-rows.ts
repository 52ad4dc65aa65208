/**
 * Planning of conditions on _deleted. Deleted rows are hidden unless the condition selects only them: WHERE _deleted =
 * true. Tombstones are stored apart from live rows and a query reads only one of the two, so a condition that needs
 * both is refused.
 */

import { SqlFailure } from '../errors/failure.ts'
import { compile } from '../expression/compile.ts'
import { columnsOf, conjunctsOf } from '../expression/conditions.ts'
import type { Expression, StatementContext } from '../expression/expression.ts'
import { usesStatementContext } from '../expression/hoist.ts'
import { assumeValues, type StatementInputs } from '../expression/inputs.ts'
import { STEP_COST } from '../functions/costs.ts'
import { DELETED_COLUMN } from '../schema/definition.ts'

export function selectsDeletedRows(where: Expression, inputs: StatementInputs): boolean {
  const context = planningContext(inputs)
  return conjunctsOf(where)
    .filter((condition) => columnsOf(condition).has(DELETED_COLUMN))
    .map((condition) => matchesDeleted(condition, inputs, context))
    .includes(true)
}

/** Whether a condition on _deleted selects deleted rows rather than live ones. */
function matchesDeleted(condition: Expression, inputs: StatementInputs, context: StatementContext): boolean {
  if (columnsOf(condition).size > 1 || usesStatementContext(condition)) throw both()
  assumeValues(condition, inputs)
  const holds = compile(condition)
  const [forDeleted, forOthers] = [true, false].map(
    (isDeleted) => holds({ at: () => isDeleted }, { values: inputs.values, context }) === true,
  )
  if (forDeleted === true && forOthers === true) throw both()
  return forDeleted === true
}

/** No function that reads the time or ids runs here. Calls are charged, because planning cannot yield. */
function planningContext({ meter }: StatementInputs): StatementContext {
  return {
    nowMicros: 0,
    user: '',
    version: '',
    snowflakeId: () => 0,
    uniqueBytes: () => Buffer.alloc(0),
    meter,
    spend: (steps) => meter.charge(STEP_COST * steps),
  }
}

function both(): SqlFailure {
  const hint = 'query the deleted rows separately, with … AND _deleted = true'
  return new SqlFailure('NOT_SUPPORTED', [
    'a condition on _deleted that matches both live and deleted rows',
    hint,
  ])
}
