/**
 * Deleted rows are hidden, unless a condition asks for them alone: WHERE _deleted = true. They lie elsewhere than the
 * others, and a query reads one of both: what would need both is refused.
 */

import { SqlFailure } from '../errors/failure.ts'
import { compile } from '../expression/compile.ts'
import { conjunctsOf } from '../expression/conditions.ts'
import type { Expression, Moment } from '../expression/expression.ts'
import { isMoment } from '../expression/hoist.ts'
import { assume, type Inputs } from '../expression/inputs.ts'
import { STEP_COST } from '../functions/costs.ts'
import { DELETED_COLUMN } from '../schema/definition.ts'

export function wantsDeleted(where: Expression, inputs: Inputs): boolean {
  const moment = planMoment(inputs)
  return conjunctsOf(where)
    .filter((condition) => columnsOf(condition).includes(DELETED_COLUMN))
    .map((condition) => isOfDeleted(condition, inputs, moment))
    .includes(true)
}

/** What a condition that names _deleted is for: rows that are deleted, or others. */
function isOfDeleted(condition: Expression, inputs: Inputs, moment: Moment): boolean {
  if (columnsOf(condition).some((column) => column !== DELETED_COLUMN) || isMoment(condition)) throw both()
  assumeValues(condition, inputs)
  const holds = compile(condition)
  const [forDeleted, forOthers] = [true, false].map(
    (mark) => holds({ at: () => mark }, { values: inputs.values, moment }) === true,
  )
  if (forDeleted === true && forOthers === true) throw both()
  return forDeleted === true
}

/** Nothing that takes time or ids is evaluated here; what functions do is counted, for plans are made at once. */
function planMoment({ meter }: Inputs): Moment {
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
  const hint = 'ask for each with a query of its own: … AND _deleted = true'
  return new SqlFailure('NOT_SUPPORTED', ['a condition on _deleted that takes both kinds of rows', hint])
}

function columnsOf(expression: Expression): readonly number[] {
  if (expression.kind === 'column') return [expression.column]
  return expression.kind === 'call' ? expression.args.flatMap(columnsOf) : []
}

/** The plan is for these values only. */
function assumeValues(expression: Expression, inputs: Inputs): void {
  if (expression.kind === 'value') assume(inputs, expression.index)
  else if (expression.kind === 'call') for (const arg of expression.args) assumeValues(arg, inputs)
}
