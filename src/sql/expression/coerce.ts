/** Type coercion: which types are compatible, and the casts that convert expressions to a common type. */

import { SqlFailure } from '../errors/failure.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { isCastable } from '../types/cast.ts'
import { MAX_PRECISION } from '../types/decimal.ts'
import { typeText } from '../types/print.ts'
import type { SqlType, TypeKind } from '../types/sql-type.ts'
import { INTEGER_DIGITS, isSameRepresentation } from '../types/widening.ts'
import type { Expression } from './expression.ts'
import { OpenType } from './open-type.ts'

export const TEXT: SqlType = { kind: 'text' }
export const BOOLEAN: SqlType = { kind: 'boolean' }
export const UNKNOWN: SqlType = { kind: 'unknown' }

export type DecimalType = Extract<SqlType, { readonly kind: 'decimal' }>

/** From narrow to wide. */
const NUMERIC: readonly TypeKind[] = ['smallint', 'int', 'bigint', 'decimal', 'float', 'double']
const FRACTIONAL: readonly TypeKind[] = ['decimal', 'float', 'double']

export function isSameType(a: SqlType, b: SqlType): boolean {
  if (a.kind !== b.kind) return false
  if (a.kind === 'decimal') {
    return b.kind === 'decimal' && a.precision === b.precision && a.scale === b.scale
  }
  return a.kind !== 'embedding' || (b.kind === 'embedding' && a.dimensions === b.dimensions)
}

/** Whether every value of `from` is already a valid value of `to`, so that a cast is a no-op. */
export function isBinaryCoercible(from: SqlType, to: SqlType): boolean {
  if (from.kind === 'decimal' && to.kind === 'decimal') {
    return from.scale === to.scale && from.precision <= to.precision
  }
  if (isSameType(from, to)) return true
  if (!isSameRepresentation(from.kind, to.kind)) return false
  // These types are all stored as text, but not every string is a valid value of them.
  if (isSameRepresentation(to.kind, 'text')) return to.kind === 'text'
  return from.kind !== 'double' && NUMERIC.indexOf(from.kind) <= NUMERIC.indexOf(to.kind)
}

/** Throws SqlFailure when `how` allows no such cast. Text literals and NULL fit every type. */
export function coerce(
  expression: Expression,
  type: SqlType,
  how: 'implicit' | 'assignment' | 'explicit',
  at = -1,
): Expression {
  const from = expression.type
  if (isSameType(from, type)) return expression
  if (from instanceof OpenType) from.determine(type)
  if (isBinaryCoercible(from, type) || isText(from, type)) {
    return expression.kind === 'call' ? castTo(expression, type, at) : { ...expression, type }
  }
  if (from.kind !== 'unknown' && !isCastable(from, type, how)) {
    throw new SqlFailure('CANNOT_CAST', [typeText(from), typeText(type)], at)
  }
  const isStrict = how === 'assignment' && INTEGER_DIGITS[type.kind] !== undefined
  const isWhole = isStrict && FRACTIONAL.includes(from.kind)
  return castTo(expression, type, at, isWhole ? FUNCTION.castWhole : FUNCTION.cast)
}

/** A text literal needs no cast to be text. */
function isText(from: SqlType, to: SqlType): boolean {
  return from.kind === 'unknown' && to.kind === 'text'
}

/** An error in casting a literal points at the literal, not at the construct that needs the cast. */
export function castTo(
  expression: Expression,
  type: SqlType,
  at = -1,
  number: number = FUNCTION.cast,
): Expression {
  const position = expression.kind === 'value' ? (expression.at ?? at) : at
  return { kind: 'call', type, function: number, args: [expression], at: position }
}

/** Builds a call with a boolean result. */
export function condition(number: number, args: readonly Expression[]): Expression {
  return { kind: 'call', type: BOOLEAN, function: number, args }
}

/** Resolves the type `unknown` to text, as a select list requires. It leaves a parameter's type open for other uses. */
export function resolveUnknown(expression: Expression): Expression {
  return expression.type.kind === 'unknown'
    ? coerce({ ...expression, type: UNKNOWN }, TEXT, 'implicit')
    : expression
}

/** The type that can hold all of `types`, or null if there is none. It is text if all are unknown. */
export function commonType(types: readonly SqlType[]): SqlType | null {
  let found = UNKNOWN
  for (const type of types) {
    const joined = join(found, type)
    if (joined === null) return null
    found = joined
  }
  return found.kind === 'unknown' ? TEXT : found
}

function join(a: SqlType, b: SqlType): SqlType | null {
  if (a.kind === 'unknown' || isSameType(a, b)) return b
  if (b.kind === 'unknown') return a
  const widest = Math.max(NUMERIC.indexOf(a.kind), NUMERIC.indexOf(b.kind))
  if (NUMERIC.includes(a.kind) && NUMERIC.includes(b.kind)) {
    const kind = NUMERIC[widest] as TypeKind
    if (kind === 'decimal') return joinDecimals(decimalType(a), decimalType(b))
    return { kind: kind === 'float' ? 'double' : kind } as SqlType
  }
  if (isBinaryCoercible(a, b) || isCastable(a, b, 'implicit')) return b
  return isBinaryCoercible(b, a) || isCastable(b, a, 'implicit') ? a : null
}

function joinDecimals(a: DecimalType, b: DecimalType): SqlType {
  const whole = Math.max(a.precision - a.scale, b.precision - b.scale)
  const scale = Math.min(Math.max(a.scale, b.scale), MAX_PRECISION - whole)
  return { kind: 'decimal', precision: whole + scale, scale }
}

/** The decimal type that holds all values of `type`. Other than for integers, that is the widest one with scale 0. */
export function decimalType(type: SqlType): DecimalType {
  if (type.kind === 'decimal') return type
  return { kind: 'decimal', precision: INTEGER_DIGITS[type.kind] ?? MAX_PRECISION, scale: 0 }
}
