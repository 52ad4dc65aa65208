/** Type coercion: which types are compatible, and the casts that convert expressions to a common type. */

import { CLASSIC, type Dialect, type SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CallExpression, Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { Definitions } from '../schema/definition.ts'
import type { RoutineDefinition } from '../schema/objects.ts'
import { isCastable } from '../types/cast.ts'
import {
  isBinaryCoercible,
  isDeclared,
  isIdenticalType,
  isSameType,
  NUMERIC,
} from '../types/compatibility.ts'
import { MAX_PRECISION } from '../types/decimal.ts'
import type { CastContext } from '../types/descriptor.ts'
import {
  asPostgresType,
  namedVariant,
  postgresTypeText,
  regVariant,
} from '../types/postgres/builtin-types.ts'
import {
  canCast,
  isAnyRecord,
  isPostgresOnly,
  postgresCommonType,
  withoutModifiers,
} from '../types/postgres/cast-rules.ts'
import { usesTimeZone } from '../types/postgres/cast-value.ts'
import { sessionZone } from '../types/postgres/time-zone.ts'
import { typeText } from '../types/print.ts'
import {
  BOOLEAN,
  declaredCollation,
  elementOf,
  hasDomain,
  isComposite,
  isJsonPath,
  type RowType,
  type SqlType,
  TEXT,
  type TypeKind,
  UNKNOWN,
  withCollation,
  withoutDomain,
} from '../types/sql-type.ts'
import { INTEGER_DIGITS } from '../types/widening.ts'
import { needsConfigLookup, printedType, storedConfigIn } from './config-names.ts'
import { domainRoutines } from './domain-check.ts'
import { literalStyle, styledCast } from './interval-style.ts'
import {
  asPadded,
  BARE_CHARACTER,
  isBareCharacter,
  keepsPadding,
  madeFrom,
  withoutKeptPadding,
} from './kept-padding.ts'
import { OpenType } from './open-type.ts'

/** The type of an array or object parameter. It is `unknown`, but a plan for strings is not reused for it. */
export const STRUCTURED: SqlType = { kind: 'unknown' }
/** The type of a parameter that may be a time in milliseconds. It is a `bigint` that cannot become a timestamp. */
export const MILLISECONDS: SqlType = { kind: 'bigint' }

/** What coercion needs of a statement's inputs. */
export interface CoercionInputs {
  readonly environment: SqlEnvironment
  readonly definitions?: Definitions | null
  readonly uses?: { routines?: Set<RoutineDefinition>; volatileRoutines?: true }
  /** Is told the type that each string literal or parameter gets. */
  readonly onLiteral?: (literal: Extract<Expression, { readonly kind: 'value' }>, type: SqlType) => void
}

export type DecimalType = Extract<SqlType, { readonly kind: 'decimal' }>

const FRACTIONAL: readonly TypeKind[] = ['decimal', 'float', 'double']

/** The dialect whose rules apply to values of these types. */
export function dialectFor(types: readonly SqlType[], inputs?: CoercionInputs): Dialect {
  return inputs?.environment.dialect === 'postgres' || types.some(isPostgresOnly) ? 'postgres' : 'classic'
}

function withoutDeclaration(type: SqlType): SqlType {
  return isDeclared(type) ? ({ kind: type.kind } as SqlType) : type
}

/**
 * Throws SqlFailure when `how` allows no such cast. Text literals and NULL fit every type. Without `inputs`, the
 * dialect is classic.
 */
export function coerce(
  expression: Expression,
  type: SqlType,
  how: CastContext,
  at = -1,
  inputs?: CoercionInputs,
): Expression {
  const from = expression.type
  if (from === type) return expression
  if (keepsPadding(from)) return coerce(withoutKeptPadding(expression), type, how, at, inputs)
  if (keepsPadding(type)) return asPadded(coerce(expression, BARE_CHARACTER, how, at, inputs))
  // `classic` knows only the base types of domains.
  if (type.domain !== undefined && inputs?.environment.dialect !== 'postgres')
    return coerce(expression, withoutDomain(type), how, at, inputs)
  if (type.kind === 'record' || type.kind === 'array' || type.domain !== undefined) {
    if (isIdenticalType(from, type)) return expression
    if (isComposite(elementOf(type)) || (type.domain ?? elementOf(type).domain) !== undefined)
      return coerceToUserType(expression, type, how, at, inputs)
    if (from.kind === type.kind && elementOf(from).kind === 'record' && isAnyRecord(elementOf(type)))
      return expression
  }
  if (isSameType(from, type))
    return (from.domain ?? elementOf(from).domain) === undefined
      ? expression
      : relabeled(expression, type, at)
  if (dialectFor([from, type], inputs) === 'postgres') {
    const cast = coerceInPostgres(expression, type, how, at, inputs)
    return isBareCharacter(type) ? madeFrom(expression, cast) : cast
  }
  if (isDeclared(type))
    return coerceInPostgres(coerce(expression, withoutDeclaration(type), how, at), type, how, at)
  if (from instanceof OpenType) from.determine(type)
  if ((type.kind === 'timestamp' || type.kind === 'datetime') && isMilliseconds(expression))
    throw new SqlFailure('MILLISECONDS_AS_TIMESTAMP', [], at)
  if (isBinaryCoercible(from, type) || isText(from, type)) return relabeled(expression, type, at)
  if (from.kind !== 'unknown' && !isCastable(from, type, how)) {
    throw new SqlFailure('CANNOT_CAST', [typeText(from), typeText(type)], at)
  }
  const isStrict = how === 'assignment' && INTEGER_DIGITS[type.kind] !== undefined
  const isWhole = isStrict && FRACTIONAL.includes(from.kind)
  return castTo(expression, type, at, isWhole ? FUNCTION.castWhole : FUNCTION.cast)
}

/** A sum or difference is still in milliseconds, whereas a product has probably converted them. */
function isMilliseconds(expression: Expression): boolean {
  if (expression.kind !== 'call') return expression.type === MILLISECONDS
  return ['+', '-'].includes(functionOf(expression.function).name) && expression.args.some(isMilliseconds)
}

/** Returns the function that checks the domains of a type, and records the routines that it calls. */
function domainCheckOf(type: SqlType, { definitions, uses }: Partial<CoercionInputs> = {}): number {
  const routines = definitions?.hasRoutines ? domainRoutines(type, definitions) : []
  if (uses === undefined || routines.length === 0) return FUNCTION.domainCheck
  uses.routines = new Set([...(uses.routines ?? []), ...routines])
  if (routines.some(({ volatility }) => volatility === 'volatile')) uses.volatileRoutines = true
  return FUNCTION.waitingDomainCheck
}

/** F10: a cast to a domain or a composite type, or to an array of one. */
function coerceToUserType(
  expression: Expression,
  type: SqlType,
  how: CastContext,
  at: number,
  inputs?: CoercionInputs,
): Expression {
  const checked = (value: Expression): Expression =>
    hasDomain(type) ? castTo(value, type, at, domainCheckOf(type, inputs)) : value
  if (type.domain !== undefined) return checked(coerce(expression, withoutDomain(type), how, at, inputs))
  const [from, to] = [elementOf(expression.type), elementOf(type)]
  if (from.kind !== 'record' || to.kind !== 'record' || !canCast(expression.type, type, how))
    return checked(coerceInPostgres(expression, type, how, at, inputs))
  if (expression.kind === 'call' && expression.function === CONTAINER.array)
    return { ...expression, type, args: expression.args.map((arg) => coerce(arg, to, how, at, inputs)) }
  if (from.named?.parent !== undefined && from.fields.some(({ name }, i) => name !== to.fields[i]?.name))
    return asParentRow(expression, from, to, at)
  const row = nullableRows.get(expression) ?? expression
  if (row.kind === 'call' && row.function === CONTAINER.row)
    return { ...row, type, args: coerceFields(row.args, to, how, at, inputs) }
  // This only verifies that each field has a cast.
  coerceFields(
    from.fields.map((field) => ({ kind: 'constant', type: field.type, value: null })),
    to,
    how,
    at,
    inputs,
  )
  const cast = castTo(
    expression,
    type,
    at,
    how === 'explicit' ? FUNCTION.explicitCast : FUNCTION.assignmentCast,
  )
  return checked(castInZone(cast, inputs?.environment.timeZone ?? 'UTC'))
}

/** F23: the row of a partition whose columns are in another order than its parent's. Each field reads the row again. */
function asParentRow(row: Expression, from: RowType, to: RowType, at: number): Expression {
  if (!isOnlyRead(row) || row.type.kind !== 'record') {
    const what =
      "casting a computed row or an array of a partition whose columns are not in its parent's order"
    throw new SqlFailure('NOT_SUPPORTED', [what, 'list the fields in ROW(…)'], at)
  }
  const args = to.fields.map(({ name, type }): Expression => {
    const value = from.fields.findIndex((field) => field.name === name)
    const position = { kind: 'constant', type: { kind: 'int' }, value } as const
    return { kind: 'call', type, function: CONTAINER.field, args: [row, position] }
  })
  const cases: Expression[] = [
    condition(FUNCTION.isNull, [row]),
    { kind: 'constant', type: to, value: null },
    { kind: 'call', type: to, function: CONTAINER.row, args, at },
  ]
  return { kind: 'call', type: to, function: FUNCTION.case, args: cases }
}

/** Whether it only collects columns and variables, as a whole row does, also that of an outer join. */
function isOnlyRead(part: Expression): boolean {
  const collects: readonly number[] = [CONTAINER.row, CONTAINER.field, FUNCTION.case, FUNCTION.isNull]
  return part.kind !== 'call' || (collects.includes(part.function) && part.args.every(isOnlyRead))
}

function coerceFields(
  values: readonly Expression[],
  to: RowType,
  how: CastContext,
  at: number,
  inputs?: CoercionInputs,
): Expression[] {
  const failure = (detail: string): SqlFailure =>
    new SqlFailure('CANNOT_CAST_RECORD', [postgresTypeText(to), detail], at)
  if (values.length !== to.fields.length)
    throw failure(`Input has too ${values.length < to.fields.length ? 'few' : 'many'} columns.`)
  return to.fields.map(({ type }, index) => {
    const given = values[index] as Expression
    const value = untypedFields.get(given) ?? given
    if (canCast(value.type, type, how)) return coerce(value, type, how, at, inputs)
    throw failure(
      `Cannot cast type ${postgresTypeText(value.type)} to ${postgresTypeText(type)} in column ${index + 1}.`,
    )
  })
}

/** The rows of subqueries in outer joins. As in PostgreSQL, a cast takes their fields even where there is no row. */
export const nullableRows = new WeakMap<Expression, Expression>()

const untypedFields = new WeakMap<Expression, Expression>()

/** A literal in ROW(…) is text, unless the row is cast to a composite type, which then decides. */
export function asField(expression: Expression): Expression {
  const field = resolveUnknown(expression)
  if (field !== expression) untypedFields.set(field, expression)
  return field
}

function relabeled(expression: Expression, type: SqlType, at: number): Expression {
  if (expression.kind === 'call') return castTo(expression, type, at)
  return { ...expression, type: withCollation(type, declaredCollation(expression.type)) }
}

function coerceInPostgres(
  expression: Expression,
  type: SqlType,
  how: CastContext,
  at: number,
  inputs?: CoercionInputs,
): Expression {
  const from = expression.type
  if (isSameType(from, type)) return expression
  if (expression.kind === 'call' && expression.function === FUNCTION.array && type.kind === 'array') {
    // The classic ARRAY[…] has cast its items for an embedding, which would round them.
    const items = expression.args.map((arg) =>
      arg.kind === 'call' && arg.function === FUNCTION.cast ? arg.args[0] : arg,
    )
    const args = items.map((item) => coerceInPostgres(item as Expression, type.element, how, at, inputs))
    return { ...expression, type, function: CONTAINER.array, args }
  }
  // HTTP returns bytes as an array of numbers, which only the classic cast reads.
  if (from === STRUCTURED && type.kind === 'bytes') return castTo(expression, type, at)
  if (from === STRUCTURED && type.kind === 'array') {
    const keepsJson: Expression = {
      kind: 'constant',
      type: BOOLEAN,
      value: type.element.kind.startsWith('json'),
    }
    // An element of these types may be written as a JSON array itself.
    const hasDimensions =
      !['json', 'jsonb', 'vector', 'halfvec'].includes(type.element.kind) && inputs !== undefined
    const flags = hasDimensions ? [keepsJson, { ...keepsJson, value: true }] : [keepsJson]
    const texts = castTo(expression, { kind: 'array', element: UNKNOWN }, at, CONTAINER.arrayOfJson)
    return coerceInPostgres(
      { ...texts, args: [{ ...expression, type: TEXT }, ...flags] },
      type,
      how,
      at,
      inputs,
    )
  }
  const text = textBetween(from, type)
  if (text !== null && canCast(from, type, how))
    return coerceInPostgres(coerceInPostgres(expression, text, how, at, inputs), type, how, at, inputs)
  const named = castOfName(expression, type, how, at, inputs)
  if (from.kind === 'unknown' && expression.kind === 'value') inputs?.onLiteral?.(expression, type)
  if (named !== null) return named
  if (from instanceof OpenType) from.determine(withoutModifiers(asPostgresType(type)))
  if (!canCast(from, type, how)) {
    const names = [from, type].map((each) => postgresTypeText(withoutModifiers(each)))
    throw new SqlFailure(how === 'assignment' ? 'CANNOT_ASSIGN' : 'CANNOT_CAST', names, at)
  }
  const environment = inputs?.environment ?? CLASSIC
  const cast = styledCast(
    castTo(expression, type, at, how === 'explicit' ? FUNCTION.explicitCast : FUNCTION.assignmentCast),
    from.kind === 'unknown' ? literalStyle(environment) : environment.intervalStyle,
  )
  // Only the gateway node reads paths.
  if (isJsonPath(type)) return { ...cast, function: FUNCTION.zonedCast }
  const { timeZone: session, literalZone = session } = environment
  const timeZone = from.kind === 'unknown' ? literalZone : session
  // Even in UTC, a call keeps its cast, which a default must repeat in the zone of each session.
  if (usesTimeZone(from, type) && (timeZone !== 'UTC' || expression.kind === 'call'))
    return castInZone(cast, timeZone)
  const isRelabeled = isBinaryCoercible(from, type) || (isText(from, type) && isBinaryCoercible(TEXT, type))
  return isRelabeled ? relabeled(expression, type, at) : cast
}

/** A cast between citext and a type that is no string goes through text, whose casts know the session's settings. */
function textBetween(from: SqlType, to: SqlType): SqlType | null {
  if (from.kind === 'array' && to.kind === 'array') {
    const element = textBetween(from.element, to.element)
    return element && { kind: 'array', element }
  }
  if ((from.kind === 'citext') === (to.kind === 'citext')) return null
  return from.kind === 'text' || from.kind === 'unknown' || to.kind === 'text' ? null : TEXT
}

/** A cast between a reg type and text looks the object up on the gateway node (P5). Null for other casts. */
function castOfName(
  expression: Expression,
  type: SqlType,
  how: CastContext,
  at: number,
  inputs?: CoercionInputs,
): Expression | null {
  const from = expression.type
  if (elementOf(from).kind === 'record' && elementOf(type).kind === 'text') {
    const named = withObjectNames(expression, at, inputs)
    if (named !== expression) return coerceInPostgres(named, type, how, at, inputs)
  }
  const config = storedConfigIn(expression, type, inputs)
  if (config !== null) return config
  // No function takes text in place of a regconfig, so such an argument must not be described as text.
  const isOpenArgument = from instanceof OpenType && how === 'implicit'
  const variantOf = !isOpenArgument && needsConfigLookup(expression, type, inputs) ? namedVariant : regVariant
  const toReg = variantOf(type) !== null
  // A parameter for a reg type is described as text, so it must be assignable from that.
  const context = toReg && how === 'assignment' && expression.kind === 'value' ? 'explicit' : how
  if (toReg === (variantOf(from) !== null) || !canCast(from, type, context)) return null
  const other = toReg ? from : type
  const { kind } = other.kind === 'array' ? other.element : other
  if (kind !== 'text' && kind !== 'unknown') return null
  const texts: SqlType = (toReg ? type : from).kind === 'array' ? { kind: 'array', element: TEXT } : TEXT
  return toReg
    ? castTo(coerceInPostgres(expression, texts, 'explicit', at, inputs), type, at, FUNCTION.nameToOid)
    : coerceInPostgres(castTo(expression, texts, at, FUNCTION.oidToName), type, how, at, inputs)
}

/** Prepares a value for being printed. The text form of a reg type is a name, which only its cast knows. */
export function withObjectNames(expression: Expression, at: number, inputs?: CoercionInputs): Expression {
  const type = printedType(expression.type, inputs)
  return type === expression.type ? expression : castTo(expression, type, at, FUNCTION.oidToName)
}

/** Gives an explicit or assignment cast the session's zone. It is frozen unless the zone is a named one (P5). */
export function castInZone(cast: CallExpression, timeZone: string): CallExpression {
  const isExplicit = cast.function === FUNCTION.explicitCast || cast.function === FUNCTION.zonedCast
  const [fixed, named] = isExplicit
    ? [FUNCTION.explicitCast, FUNCTION.zonedCast]
    : [FUNCTION.assignmentCast, FUNCTION.zonedAssignmentCast]
  const zone: Expression[] = timeZone === 'UTC' ? [] : [{ kind: 'constant', type: TEXT, value: timeZone }]
  const args = [...cast.args.slice(0, 1), ...zone]
  return { ...cast, function: sessionZone(timeZone).isFixed ? fixed : named, args }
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
): CallExpression {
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
export function commonType(types: readonly SqlType[], inputs?: CoercionInputs): SqlType | null {
  if (dialectFor(types, inputs) === 'postgres') return postgresCommonType(types, isSameType)
  let found = UNKNOWN
  for (const type of types) {
    const joined = join(found, withoutDeclaration(type))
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
