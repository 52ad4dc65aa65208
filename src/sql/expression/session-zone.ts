/** Binding of calls that depend on a time zone (functions/postgres/zoned.ts). */

import type { ConstantArgument } from '../functions/function.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { zoneRuleOf } from '../functions/postgres/zoned.ts'
import { usesTimeZone } from '../types/postgres/cast-value.ts'
import { findFixedZone, sessionZone } from '../types/postgres/time-zone.ts'
import { castInZone, TEXT } from './coerce.ts'
import type { CallExpression, Expression } from './expression.ts'

/** Completes a resolved call: it gets the session's zone if it needs it, and the number for its kind of zone. */
export function withZone(
  call: CallExpression,
  timeZone: string,
  constant?: ConstantArgument,
): CallExpression {
  const rule = zoneRuleOf(functionOf(call.function))
  if (rule === undefined) return call
  if (rule.argument !== undefined) {
    const name = constant?.(rule.argument)
    const isFixed = typeof name === 'string' && findFixedZone(name) !== null
    return { ...call, function: isFixed ? rule.fixed : rule.named }
  }
  const isNeeded = !rule.printsArguments || call.args.some(({ type }) => usesTimeZone(type, TEXT))
  const value = isNeeded ? timeZone : 'UTC'
  const zone: Expression = { kind: 'constant', type: TEXT, value }
  const number = sessionZone(value).isFixed ? rule.fixed : rule.named
  return { ...call, function: number, args: [...call.args, zone] }
}

function takesSessionZone(call: CallExpression): boolean {
  const rule = zoneRuleOf(functionOf(call.function))
  return rule !== undefined && rule.argument === undefined
}

/** The arguments without the session's zone, for printing. */
export function writtenArguments(call: CallExpression): readonly Expression[] {
  return takesSessionZone(call) ? call.args.slice(0, -1) : call.args
}

/** The cast of the `classic` dialect always means UTC. */
function isZonedCast({ function: number, args: [operand], type }: CallExpression): boolean {
  return (
    CASTS.has(number) && number !== FUNCTION.cast && operand !== undefined && usesTimeZone(operand.type, type)
  )
}

export function usesSessionZone(expression: Expression): boolean {
  if (expression.kind !== 'call') return false
  return takesSessionZone(expression) || isZonedCast(expression) || expression.args.some(usesSessionZone)
}

/** The expression as a session in another zone would have bound it. */
export function inSessionZone(expression: Expression, timeZone: string): Expression {
  if (expression.kind !== 'call') return expression
  const call = {
    ...expression,
    args: writtenArguments(expression).map((arg) => inSessionZone(arg, timeZone)),
  }
  if (isZonedCast(call)) return castInZone(call, timeZone)
  return takesSessionZone(call) ? withZone(call, timeZone) : call
}
