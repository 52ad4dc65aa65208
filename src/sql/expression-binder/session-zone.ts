/** Binding of calls that depend on a time zone (functions/postgres/zoned.ts). */

import { SqlFailure } from '../errors/failure.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import type { ConstantArgument } from '../functions/function.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { ZONELESS_OPERATORS } from '../functions/postgres/time-arithmetic.ts'
import { zoneRuleOf } from '../functions/postgres/zoned.ts'
import { usesTimeZone } from '../types/postgres/cast-value.ts'
import { readPostgresInterval } from '../types/postgres/interval-input.ts'
import { findFixedZone, sessionZone } from '../types/postgres/time-zone.ts'
import { TEXT } from '../types/sql-type.ts'
import type { Interval, Value } from '../types/value.ts'
import { castInZone } from './coerce.ts'
import { assume, type StatementInputs } from './inputs.ts'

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
  const value = needsZone(call) ? timeZone : 'UTC'
  const zone: Expression = { kind: 'constant', type: TEXT, value }
  const number = sessionZone(value).isFixed ? rule.fixed : rule.named
  return { ...call, function: number, args: [...call.args, zone] }
}

/** A function that only prints its arguments needs the zone only for some types. */
function needsZone({ function: number, args }: CallExpression): boolean {
  return (
    zoneRuleOf(functionOf(number))?.printsArguments !== true ||
    args.some(({ type }) => usesTimeZone(type, TEXT))
  )
}

/** Adding hours, minutes and seconds gives the same instant in every zone. Returns null for any other call. */
export function asElapsedTime(call: CallExpression, inputs: StatementInputs): CallExpression | null {
  const zoneless = ZONELESS_OPERATORS.get(call.function)
  if (zoneless === undefined) return null
  const interval = call.args.find(({ type }) => type.kind === 'interval')
  const given = interval?.kind === 'call' && CASTS.has(interval.function) ? interval.args[0] : interval
  if (given?.kind !== 'value' || given.isOuter === true) return null
  return assume(inputs, given.index, isElapsedTime) === true ? { ...call, function: zoneless } : null
}

function isElapsedTime(value: Value): boolean {
  try {
    const interval = typeof value === 'string' ? readPostgresInterval(value) : (value as Interval | null)
    return interval === null || (interval.months === 0 && interval.days === 0)
  } catch (error) {
    // The cast reports the error if it is reached.
    if (error instanceof SqlFailure) return false
    throw error
  }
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
  if (expression.function === CONTAINER.jsonInZone) return true
  const isUsed = takesSessionZone(expression) && needsZone(expression)
  return isUsed || isZonedCast(expression) || expression.args.some(usesSessionZone)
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
