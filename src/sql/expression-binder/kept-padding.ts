/**
 * The padding of a `character` whose type has no length, as in COALESCE(code, 'x') or the parameter of a routine. Such
 * a value is computed without trailing spaces, so that equal values are identical. Where it is printed, or passed to or
 * from a routine, its expression is replaced by one of the type PADDED, which has them. No operator sees that type.
 */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import type { SqlEnvironment } from '../environment.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { paddedLength } from '../types/postgres/text-growth.ts'
import { declaredCollation, type SqlType, TEXT, withCollation } from '../types/sql-type.ts'
import { withPadding } from './padding.ts'

export const BARE_CHARACTER: SqlType = { kind: 'text', variant: 'bpchar' }
const PADDED: SqlType = { kind: 'text', variant: 'bpchar', modifiers: [0] }

export function isBareCharacter(type: SqlType): boolean {
  return type.kind === 'text' && type.variant === 'bpchar' && type.modifiers === undefined && !type.domain
}

export function keepsPadding(type: SqlType): boolean {
  return type.kind === 'text' && type.variant === 'bpchar' && type.modifiers?.[0] === 0
}

/** The expressions from which a bare `character` was made. A cast that changes no value leaves no other trace. */
const origins = new WeakMap<Expression, Expression>()

export function madeFrom(origin: Expression, bare: Expression): Expression {
  if (bare !== origin) origins.set(bare, origin)
  return bare
}

/** Makes a value of the type PADDED fit for operators. Any other is returned as it is. */
export function withoutKeptPadding(value: Expression): Expression {
  if (!keepsPadding(value.type)) return value
  const type = withCollation(BARE_CHARACTER, declaredCollation(value.type))
  return madeFrom(value, { kind: 'call', type, function: FUNCTION.assignmentCast, args: [value] })
}

/** A bare `character` with the type PADDED. */
export function asPadded(bare: Expression): Expression {
  return paddedForm(bare) ?? relabeled(bare, PADDED)
}

/** Like asPadded(), but returns any other expression, and one that has lost no padding, as it is. */
export function withKeptPadding(value: Expression, { clusterVersion }: SqlEnvironment): Expression {
  return (isBareCharacter(value.type) && clusterVersion >= RELEASE_19_LEVEL && paddedForm(value)) || value
}

/** The same as a text, for the operand of a function that prints it or matches it against a pattern. */
export function asPrinted(value: Expression, environment: SqlEnvironment): Expression {
  const padded = withKeptPadding(value, environment)
  return padded === value ? value : relabeled(padded, TEXT)
}

/** Null if nothing shows that it has lost any spaces. */
function paddedForm(value: Expression): Expression | null {
  const { type } = value
  if (keepsPadding(type)) return value
  if (paddedLength(type) > 0) return relabeled(withPadding(value), PADDED)
  if (!isBareCharacter(type))
    return type.kind === 'text' || type.kind === 'unknown' ? relabeled(value, PADDED) : null
  const origin = origins.get(value)
  if (origin !== undefined) return paddedForm(origin)
  if (value.kind !== 'call') return null
  const { routine, args } = value
  const padded = routine?.withResult?.(PADDED)
  if (padded !== undefined) return { ...value, type: PADDED, routine: padded }
  const forms = args.map((arg, at) => (isResult(value, at) ? paddedForm(arg) : null))
  if (forms.every((form) => form === null)) return null
  return { ...value, type: PADDED, args: args.map((arg, at) => forms[at] ?? arg) }
}

/** Whether the call can return this argument, and does not compare it. */
function isResult({ function: number, args }: CallExpression, at: number): boolean {
  if (number === FUNCTION.coalesce) return true
  if (number !== FUNCTION.case && number !== FUNCTION.switch) return false
  return at === args.length - 1 || (at > 0 && at % 2 === Number(number === FUNCTION.case))
}

/** Unlike a cast, it never changes the value. */
function relabeled(value: Expression, type: SqlType): Expression {
  return { kind: 'call', type, function: FUNCTION.coalesce, args: [value] }
}
