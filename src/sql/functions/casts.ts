/** The cast functions: CAST and TRY_CAST. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CallExpression } from '../expression/expression.ts'
import { castValue } from '../types/cast.ts'
import { powerOfTen } from '../types/decimal.ts'
import { printValue, typeText } from '../types/print.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { type CompileCall, define, type SqlFunction, specialForm } from './function.ts'
import { FUNCTION } from './function-numbers.ts'

function typesOf(call: CallExpression): readonly [from: SqlType, to: SqlType] {
  return [must(call.args[0], 'operand').type, call.type]
}

const cast: CompileCall = (call, [arg]) => {
  const operand = must(arg, 'operand')
  const [from, to] = typesOf(call)
  return (row, frame) => {
    const value = operand(row, frame)
    return value === null ? null : castValue(value, from, to)
  }
}

/** The assignment cast to an integer column. It refuses a fraction, which CAST would round. */
const castWhole: CompileCall = (call, args) => {
  const round = cast(call, args)
  const operand = must(args[0], 'operand')
  const [from, to] = typesOf(call)
  return (row, frame) => {
    const value = operand(row, frame)
    if (!hasFraction(value)) return round(row, frame)
    throw new SqlFailure('HAS_FRACTION', [printValue(value, from), typeText(to)])
  }
}

function hasFraction(value: Value): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Number.isInteger(value)
  if (value === null || typeof value !== 'object' || !('units' in value)) return false
  return value.units % powerOfTen(value.scale) !== 0n
}

/** Returns NULL if the cast fails. Errors in the operand still propagate. */
const tryCast: CompileCall = (call, [arg]) => {
  const operand = must(arg, 'operand')
  const [from, to] = typesOf(call)
  return (row, frame) => {
    const value = operand(row, frame)
    if (value === null) return null
    try {
      return castValue(value, from, to)
    } catch (error) {
      if (error instanceof SqlFailure) return null
      throw error
    }
  }
}

/** The name of the argument's type, which is known at compile time. */
const typeOf: CompileCall = (call) => {
  const name = typeText(must(call.args[0], 'operand').type)
  return () => name
}

export const castFunctions: readonly SqlFunction[] = [
  define(FUNCTION.cast, 'cast', 'any -> first', cast, specialForm),
  define(FUNCTION.castWhole, 'cast', 'any -> first', castWhole, specialForm),
  define(FUNCTION.tryCast, 'try_cast', 'any -> first', tryCast, specialForm),
  define(18, 'pg_typeof,typeof', 'any -> text', typeOf),
]
