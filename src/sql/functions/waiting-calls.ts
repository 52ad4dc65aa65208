/** Subqueries and calls of routines. Only a running query can evaluate them, so no write plan has them (F4). */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { type Waiter, type WaitingCall, waiting } from '../expression/suspension.ts'
import type { Value } from '../types/value.ts'
import { sizeOfValue } from '../types/value-codec.ts'
import { type CompileCall, define, type SqlFunction } from './function.ts'
import { FUNCTION } from './function-numbers.ts'

interface QueryWaiter extends Waiter {
  readonly subqueries: ReadonlyMap<number, WaitingCall>
}

const subquery: CompileCall = (call, args) =>
  waiting('subquery', args, (waiter, values) =>
    ((waiter as QueryWaiter).subqueries.get(call.subquery as number) as WaitingCall)(waiter, values),
  )

const routine: CompileCall = (call, args) => {
  const callee = must(call.routine, 'routine of a call')
  if (!isConstant(call)) return waiting(callee.name, args, (waiter, values) => callee.run(waiter, values))
  return waiting(callee.name, args, function* (waiter, values) {
    const { state, batchMemory } = waiter
    if (state?.has(call)) return state.get(call) as Value
    const value = yield* callee.run(waiter, values)
    if (state !== undefined) batchMemory.take(sizeOfValue(value), 'The result of a function')
    state?.set(call, value)
    return value
  })
}

/** Whether it has one value in a whole execution. Built-in calls that have one were hoisted, and are values here. */
function isConstant(expression: Expression): boolean {
  if (expression.kind === 'call')
    return expression.function === FUNCTION.routine && expression.args.every(isConstant)
  return expression.kind === 'value' ? expression.isOuter !== true : expression.kind === 'constant'
}

const placeholder: CompileCall = () => () => {
  throw new SqlFailure('NOT_SUPPORTED', ['evaluating this expression of a table here', ''])
}

const TRAITS = { isSpecialForm: true, isFrozen: false, waits: true } as const

export const waitingFunctions: readonly SqlFunction[] = [
  define(FUNCTION.subquery, 'subquery', [], subquery, { ...TRAITS, stability: 'subquery' }),
  define(FUNCTION.routine, 'routine', [], routine, { ...TRAITS, stability: 'subquery' }),
  define(FUNCTION.volatileRoutine, 'routine', [], routine, { ...TRAITS, stability: 'never' }),
  define(FUNCTION.gatewayExpression, 'expression', [], placeholder, { ...TRAITS, stability: 'never' }),
]
