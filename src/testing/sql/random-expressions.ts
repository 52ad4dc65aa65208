/** Generator of random typed expressions over all functions, and of rows for them. */

import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Expression } from '../../sql/expression/expression.ts'
import {
  type FunctionSignature,
  isIntegerType,
  type ParameterType,
  parameterAt,
  type SqlFunction,
} from '../../sql/functions/function.ts'
import { FUNCTION } from '../../sql/functions/function-numbers.ts'
import { allFunctions } from '../../sql/functions/function-table.ts'
import { isCastable } from '../../sql/types/cast.ts'
import { isBinaryCoercible } from '../../sql/types/compatibility.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import { COLUMN_TYPES, pick, randomValue } from './random-values.ts'

/** The column types, by column index. */
export const TYPES: readonly SqlType[] = [...COLUMN_TYPES, { kind: 'interval' }]
const ARGUMENTS_MAX = 4

export function randomRow(random: Random): Tuple {
  const values = TYPES.map((type): Value => (random.below(8) === 0 ? null : randomValue(random, type)))
  return { at: (column) => values[column] as Value }
}

/** Generates `count` calls whose arguments are columns or earlier calls. */
export function randomExpressions(random: Random, count: number): readonly Expression[] {
  const pool: Expression[] = TYPES.map((type, column) => ({ kind: 'column', type, column }))
  const calls: Expression[] = []
  while (calls.length < count) {
    const callee = pick(random, allFunctions)
    const call = callOf(random, callee, pick(random, callee.signatures), pool)
    if (call === null) continue
    calls.push(call)
    pool.push(call)
  }
  return calls
}

/** Returns null if the pool has no value for a parameter, or the function does not accept these types. */
function callOf(
  random: Random,
  callee: SqlFunction,
  signature: FunctionSignature,
  pool: readonly Expression[],
): Expression | null {
  const { required, isVariadic, parameters } = signature
  const most = isVariadic ? Math.max(ARGUMENTS_MAX, required) : parameters.length
  const argumentCount = required + random.below(most - required + 1)
  const same = pick(random, pool).type
  const args: Expression[] = []
  for (let at = 0; at < argumentCount; at++) {
    const fitting = pool.filter(({ type }) => fits(type, parameterAt(signature, at), same))
    if (fitting.length === 0) return null
    args.push(pick(random, fitting))
  }
  // This argument must be a constant field name.
  if (callee.number === FUNCTION.extract) {
    args[0] = {
      kind: 'constant',
      type: { kind: 'text' },
      value: pick(random, ['year', 'second', 'hour', 'epoch']),
    }
  }
  const type = typeOf(random, callee, signature, args)
  return type === null ? null : { kind: 'call', type, function: callee.number, args }
}

function typeOf(
  random: Random,
  { number }: SqlFunction,
  signature: FunctionSignature,
  args: readonly Expression[],
): SqlType | null {
  const types = args.map(({ type }) => type)
  if (number === FUNCTION.cast || number === FUNCTION.tryCast) {
    const to = pick(random, TYPES)
    const from = must(types[0], 'operand')
    return isCastable(from, to, 'explicit') && !isBinaryCoercible(from, to) ? to : null
  }
  // Their signatures do not say which arguments are conditions.
  if (number === FUNCTION.case || number === FUNCTION.switch) return null
  try {
    return signature.result(types, (at) => (args[at]?.kind === 'constant' ? args[at].value : undefined))
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

function fits(type: SqlType, parameter: ParameterType, same: SqlType): boolean {
  if (parameter === 'any') return true
  if (parameter === 'same') return JSON.stringify(type) === JSON.stringify(same)
  if (parameter === 'whole') return isIntegerType(type)
  return type.kind === (parameter === 'shown' ? 'text' : parameter)
}
