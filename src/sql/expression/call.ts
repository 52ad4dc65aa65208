/** Typed calls of functions and operators, with the implicit casts that their arguments need. */

import { SqlFailure } from '../errors/failure.ts'
import { isWhole, type Parameter, type Signature, type SqlFunction } from '../functions/function.ts'
import { FUNCTION } from '../functions/numbers.ts'
import { isExactly, parameterAt, resolve } from '../functions/resolve.ts'
import { functionOf, functionsNamed } from '../functions/table.ts'
import { readDecimal } from '../types/decimal.ts'
import { typeText } from '../types/print.ts'
import type { SqlType, TypeKind } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { isSameForm } from '../types/widening.ts'
import { castTo, coerce, commonType, decimalType, settle, TEXT } from './coerce.ts'
import type { Expression } from './expression.ts'
import { assume, type Inputs, typeOfDecimal } from './inputs.ts'
import { refuseKnown } from './refusals.ts'

const REAL: readonly TypeKind[] = ['decimal', 'float', 'double']
const MOMENTS: readonly TypeKind[] = ['date', 'time', 'timestamp', 'datetime']

export function callNumber(
  number: number,
  args: readonly Expression[],
  at: number,
  inputs: Inputs,
): Expression {
  const callee = functionOf(number)
  return callOf([callee], args, at, inputs) ?? refuseOperator(callee.name, args, at)
}

/** As in PostgreSQL, a string literal is first assumed to have the type of the other operand. */
export function callOperator(
  name: string,
  args: readonly Expression[],
  at: number,
  inputs: Inputs,
): Expression {
  const callees = functionsNamed(name)
  const known = args.find(({ type }) => type.kind !== 'unknown')
  if (known !== undefined && args.length === 2 && args.some(({ type }) => type.kind === 'unknown')) {
    const assumed = args.map(() => known.type)
    const found = resolve(callees, assumed)
    if (found !== null && isExactly(found.signature, assumed)) {
      const typed = args.map((arg) =>
        arg.type.kind === 'unknown' ? literalAs(arg, known.type, inputs) : arg,
      )
      return callOf([found.callee], typed, at, inputs) ?? refuseOperator(name, args, at)
    }
  }
  return callOf(callees, args, at, inputs) ?? refuseOperator(name, args, at)
}

function refuseOperator(name: string, args: readonly Expression[], at: number): never {
  refuseKnown(name, at)
  const [left = '', right] = args.map(({ type }) => typeText(type))
  const shown = right === undefined ? `${name} ${left}` : `${left} ${name} ${right}`
  throw new SqlFailure('NO_OPERATOR', [shown], at)
}

/** Null when no signature fits. */
export function callOf(
  callees: readonly SqlFunction[],
  args: readonly Expression[],
  at: number,
  inputs: Inputs,
): Expression | null {
  const found = resolve(
    callees,
    args.map(({ type }) => type),
  )
  if (found === null) return null
  const { callee, signature } = found
  const cast = castArguments(signature, args, callee.name, at, inputs)
  return { kind: 'call', type: resultOf(signature, cast, inputs), function: callee.number, args: cast, at }
}

export function resultOf(signature: Signature, args: readonly Expression[], inputs: Inputs): SqlType {
  return signature.result(
    args.map(({ type }) => type),
    (argument) => constantOf(args[argument], inputs),
  )
}

/** Returns the value of an argument if it is known at bind time. */
function constantOf(arg: Expression | undefined, inputs: Inputs): Value | undefined {
  if (arg?.kind === 'constant') return arg.value
  if (arg?.kind === 'value') return assume(inputs, arg.index)
  if (arg?.kind !== 'call' || arg.function !== FUNCTION.negate) return undefined
  const size = constantOf(arg.args[0], inputs)
  return typeof size === 'number' ? -size : undefined
}

export function castArguments(
  signature: Signature,
  args: readonly Expression[],
  name: string,
  at: number,
  inputs: Inputs,
): readonly Expression[] {
  const isSame = args.map((_arg, i) => parameterAt(signature, i) === 'same')
  const same = unified(
    args.filter((_arg, i) => isSame[i]),
    name.toUpperCase(),
    at,
  )
  return args.map((arg, i) =>
    isSame[i] ? (same.shift() as Expression) : castArgument(arg, parameterAt(signature, i), at, inputs),
  )
}

function castArgument(arg: Expression, parameter: Parameter, at: number, inputs: Inputs): Expression {
  const { kind } = arg.type
  switch (parameter) {
    case 'any':
      return settle(arg)
    case 'shown':
      return coerce(arg, TEXT, 'explicit', at)
    case 'whole':
      return isWhole(arg.type) ? arg : coerce(arg, { kind: 'bigint' }, 'implicit', at)
    case 'text':
      return coerce(arg, TEXT, kind === 'uuid' ? 'explicit' : 'implicit', at)
    case 'decimal':
      if (kind === 'unknown') return literalAs(arg, decimalType(arg.type), inputs)
      return kind === 'decimal' ? arg : coerce(arg, decimalType(arg.type), 'implicit', at)
    default:
      return parameter === 'double' && kind === 'float'
        ? arg
        : coerce(arg, { kind: parameter } as SqlType, 'implicit', at)
  }
}

/** Coerces a string literal to `type`. A decimal keeps all the digits of the literal. */
function literalAs(arg: Expression, type: SqlType, inputs: Inputs): Expression {
  if (type.kind !== 'decimal' || arg.kind !== 'value') return coerce(arg, type, 'implicit')
  const digits = assume(inputs, arg.index, digitsOfText)
  if (typeof digits !== 'number') return coerce(arg, type, 'implicit')
  const scale = digits % DIGITS
  return coerce(arg, { kind: 'decimal', precision: (digits - scale) / DIGITS, scale }, 'implicit')
}

const DIGITS = 100

/** Returns the precision and scale of a decimal string, packed into one number. */
function digitsOfText(value: Value): number | null {
  const decimal = typeof value === 'string' ? readDecimal(value) : null
  if (decimal === null) return null
  const type = typeOfDecimal(decimal)
  return type.precision * DIGITS + type.scale
}

/** Coerces the arguments to a common type, for calls that return one of them. `what` names the construct. */
export function unified(args: readonly Expression[], what: string, at: number): Expression[] {
  const type = commonType(args.map((arg) => arg.type))
  if (type === null) throw mismatch(args, what, at)
  return args.map((arg) => coerce(arg, type, 'implicit', at))
}

/**
 * Coerces the arguments to comparable types. A column gets no needless cast, so that keys and indexes stay usable. A
 * number compared with text is taken as the text that it is written as: `id = 3` where id is TEXT. An integer compared
 * with a date or time is taken as a result cell of that type shows it: days or microseconds.
 */
export function compared(
  args: readonly Expression[],
  what: string,
  at: number,
  inputs: Inputs,
): Expression[] {
  const isTexts = args.some((arg) => arg.type.kind === 'text')
  const moment = args.find((arg) => MOMENTS.includes(arg.type.kind))?.type
  const shown = args.map((arg) => {
    if (isTexts && arg.kind === 'value' && isNumber(arg.type)) return castTo(arg, TEXT)
    if (moment === undefined || !isWhole(arg.type) || !isGiven(arg)) return arg
    return coerce(arg, moment, 'assignment', at)
  })
  const type = commonType(shown.map((arg) => arg.type))
  if (type === null) throw mismatch(args, what, at)
  return shown.map((arg) => {
    if (arg.type.kind === 'unknown') return literalAs(arg, type, inputs)
    return isSameForm(arg.type.kind, type.kind) ? arg : coerce(arg, type, 'implicit', at)
  })
}

/** Whether the expression refers to no column. */
export function isGiven(expression: Expression): boolean {
  return expression.kind === 'call' ? expression.args.every(isGiven) : expression.kind !== 'column'
}

function isNumber(type: SqlType): boolean {
  return isWhole(type) || REAL.includes(type.kind)
}

function mismatch(args: readonly Expression[], what: string, at: number): SqlFailure {
  const names = [
    ...new Set(args.filter(({ type }) => type.kind !== 'unknown').map(({ type }) => typeText(type))),
  ]
  if (/^[a-z]/i.test(what)) return new SqlFailure('TYPES_DIFFER', [what, names.join(', ')], at)
  return new SqlFailure('NO_OPERATOR', [`${names[0]} ${what} ${names[1]}`], at)
}
