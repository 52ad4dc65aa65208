/** JSON operands: how values are prepared for JSON functions, and for being compared, sorted and grouped. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import type { CollationUse } from '../functions/function.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { withTextParts } from '../functions/postgres/printed-parts.ts'
import { isSameType } from '../types/compatibility.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import { isComparable } from '../types/postgres/cast-rules.ts'
import { hasKind, type SqlType, TEXT } from '../types/sql-type.ts'
import { castTo, coerce } from './coerce.ts'
import { collatedKey, textOfCollated } from './collated-operands.ts'
import type { StatementInputs } from './inputs.ts'

export const JSON_TYPE: SqlType = { kind: 'json' }
export const JSONB_TYPE: SqlType = { kind: 'jsonb' }

/** The expression to compare, sort or group by. Text becomes `collated` if its collation matters for that use. */
export function comparable(
  expression: Expression,
  inputs: StatementInputs,
  use: CollationUse = 'equality',
): Expression {
  checkComparable(expression, inputs)
  return withJsonKeys(collatedKey(expression, use, inputs), inputs)
}

/** In `postgres`, json cannot be compared at all. Throws SqlFailure. */
export function checkComparable({ type }: Expression, { environment }: StatementInputs): void {
  if (environment.dialect === 'postgres' && !isComparable(type))
    throw new SqlFailure('NOT_COMPARABLE', [postgresTypeText(type)])
}

/**
 * In `classic`, JSON becomes a value that compares like jsonb but keeps its text, which withText() returns. The keys
 * of jsonb values are computed here, where the work is charged to their row, because a sort would compute many without
 * a pause.
 */
export function withJsonKeys(expression: Expression, inputs: StatementInputs): Expression {
  const { type } = expression
  if (hasKind(type, 'jsonb')) return { kind: 'call', type, function: CONTAINER.withKeys, args: [expression] }
  if (type.kind !== 'json' || inputs.environment.dialect !== 'classic') return expression
  return { kind: 'call', type: JSONB_TYPE, function: CONTAINER.jsonByValue, args: [expression] }
}

/** Undoes comparable() for a result, where `original` is the type that went in. */
export function withText(result: Expression, original: SqlType): Expression {
  if (hasKind(result.type, 'collated') && !hasKind(original, 'collated'))
    return textOfCollated(result, original)
  const isWrapped = original.kind === 'json' && result.type.kind === 'jsonb'
  return isWrapped ? castTo(result, JSON_TYPE, -1, FUNCTION.explicitCast) : result
}

const PRINTING = /^(?:\w*to_jsonb?|jsonb?_build_\w+|jsonb?_(?:object_)?agg.*|array_to_string)$/

/** The functions that turn their arguments into JSON or text write UTC, so other zones are applied before. */
export function withSessionTimes(name: string, arg: Expression, inputs: StatementInputs): Expression {
  const { timeZone } = inputs.environment
  const type = timeZone === 'UTC' || !PRINTING.test(name) ? arg.type : withTextParts(arg.type, 'datetime')
  if (isSameType(type, arg.type)) return arg
  if (name === 'array_to_string') return coerce(arg, { kind: 'array', element: TEXT }, 'explicit', -1, inputs)
  const zone: Expression = { kind: 'constant', type: TEXT, value: timeZone }
  return { kind: 'call', type, function: CONTAINER.jsonInZone, args: [arg, zone] }
}
