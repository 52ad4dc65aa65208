/** Typed calls of functions and operators, with the implicit casts that their arguments need. */

import { must } from '../../lib/assert.ts'
import { nearestWord } from '../../lib/suggest.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import {
  checkFunctionVersion,
  type FunctionSignature,
  isIntegerType,
  type ParameterType,
  parameterAt,
  type SqlFunction,
} from '../functions/function.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import {
  aggregatesNamed,
  callableNames,
  functionOf,
  functionsNamed,
  windowFunctionsNamed,
} from '../functions/function-table.ts'
import { targetTypes } from '../functions/postgres/resolve.ts'
import { setFunctions, setFunctionsNamed } from '../functions/set-returning.ts'
import { readDecimal } from '../types/decimal.ts'
import { descriptors } from '../types/descriptors.ts'
import { asPostgresType, postgresTypeText } from '../types/postgres/builtin-types.ts'
import { canCast, withoutModifiers } from '../types/postgres/cast-rules.ts'
import { typeText } from '../types/print.ts'
import { isJsonPath, type SqlType, TEXT, type TypeKind, withoutDomain } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { isSameRepresentation } from '../types/widening.ts'
import {
  castTo,
  coerce,
  commonType,
  type DecimalType,
  decimalType,
  dialectFor,
  resolveUnknown,
  withObjectNames,
} from './coerce.ts'
import { collatedOperands, underCollation } from './collated-operands.ts'
import { refuseUnseenFunction, visibleFunctions } from './extension-calls.ts'
import { numberFor } from './function-choice.ts'
import { assume, type StatementInputs, typeOfDecimal } from './inputs.ts'
import { PRINTING, styledArguments } from './interval-style.ts'
import { comparable } from './json-operands.ts'
import { asPrinted } from './kept-padding.ts'
import { withLocalePattern } from './locale-patterns.ts'
import { isMissingOverload } from './missing-functions.ts'
import { isExactly, resolve } from './overloads.ts'
import { comparedOperands } from './postgres-comparison.ts'
import { asElapsedTime, withZone } from './session-zone.ts'
import { refuseUnsupportedFunction } from './unsupported.ts'

const REAL: readonly TypeKind[] = ['decimal', 'float', 'double']
const TEMPORAL: readonly TypeKind[] = ['date', 'time', 'timestamp', 'datetime']

export function callNumber(
  number: number,
  args: readonly Expression[],
  at: number,
  inputs: StatementInputs,
): Expression {
  const callee = functionOf(number === FUNCTION.like && ignoresCase(args) ? FUNCTION.ilike : number)
  return callOf([callee], args, at, inputs) ?? refuseOperator(callee.name, args, at, inputs)
}

/** Whether a pattern is matched against a citext. A literal takes that type from its pattern. */
export function ignoresCase([text, pattern]: readonly { readonly type: SqlType }[]): boolean {
  return (text?.type.kind === 'unknown' ? pattern : text)?.type.kind === 'citext' && pattern !== undefined
}

/** As in PostgreSQL, a string literal is first assumed to have the type of the other operand. */
export function callOperator(
  name: string,
  args: readonly Expression[],
  at: number,
  inputs: StatementInputs,
  schema = '',
): Expression {
  if ((name === '~' || name === '!~') && ignoresCase(args)) return callOperator(`${name}*`, args, at, inputs)
  const dialect = dialectOf(args, inputs)
  const callees = visibleFunctions(inputs, name, schema, dialect)
  const known = args.find(({ type }) => type.kind !== 'unknown')
  // An operator with an overload for `character` must not take its operands for text.
  const isPadded = (): boolean =>
    callees.some(({ signatures }) => signatures.some(({ parameters }) => parameters[1] === 'bpchar'))
  if (
    known !== undefined &&
    !isJsonPath(known.type) &&
    args.length === 2 &&
    args.some(({ type }) => type.kind === 'unknown') &&
    !isPadded()
  ) {
    const declared = dialect === 'postgres' ? withoutModifiers(asPostgresType(known.type)) : known.type
    const type = declared.kind === 'text' ? TEXT : declared
    const assumed = args.map(() => type)
    const hasExact = callees.some(({ signatures }) => signatures.some((one) => isExactly(one, assumed)))
    const found = hasExact ? resolve(callees, assumed, inputs) : null
    if (found !== null && isExactly(found.signature, assumed)) {
      const typed = args.map((arg) => (arg.type.kind === 'unknown' ? literalAs(arg, type, inputs) : arg))
      return callOf([found.callee], typed, at, inputs) ?? refuseOperator(name, args, at, inputs)
    }
  }
  return callOf(callees, args, at, inputs) ?? refuseOperator(name, args, at, inputs)
}

export function dialectOf(args: readonly Expression[], inputs?: StatementInputs): Dialect {
  return dialectFor(
    args.map(({ type }) => type),
    inputs,
  )
}

/** The types of the arguments, for messages. */
function typeNames(args: readonly Expression[], inputs?: StatementInputs): string[] {
  const isPostgres = inputs?.environment.dialect === 'postgres'
  return args.map(({ type }) =>
    isPostgres ? postgresTypeText(withoutModifiers(asPostgresType(type))) : typeText(type),
  )
}

function refuseOperator(
  name: string,
  args: readonly Expression[],
  at: number,
  inputs: StatementInputs,
): never {
  if (inputs.environment.dialect === 'classic') refuseUnsupportedFunction(name, at)
  const [left = '', right] = typeNames(args, inputs)
  const shown = right === undefined ? `${name} ${left}` : `${left} ${name} ${right}`
  refuseMissingOverload(name, args, `the operator ${shown}`, at, inputs)
  throw new SqlFailure('NO_OPERATOR', [shown], at)
}

function refuseMissingOverload(
  name: string,
  args: readonly Expression[],
  shown: string,
  at: number,
  inputs?: StatementInputs,
): void {
  const types = args.map(({ type }) => type)
  if (inputs?.environment.dialect === 'postgres' && isMissingOverload(name, types))
    throw new SqlFailure('NOT_SUPPORTED', [shown, ''], at)
}

/** Throws an error with the argument types, and the valid signatures or a similar name as a hint. */
export function refuseCall(
  name: string,
  args: readonly Expression[],
  at: number,
  inputs?: StatementInputs,
): never {
  const shown = `${name}(${typeNames(args, inputs).join(', ')})`
  refuseMissingOverload(name, args, shown, at, inputs)
  if (inputs !== undefined) refuseUnseenFunction(inputs, name, shown, at)
  const dialect = dialectOf(args, inputs)
  const named = [
    ...(inputs ? visibleFunctions(inputs, name, '', dialect) : functionsNamed(name, dialect)),
    ...aggregatesNamed(name, dialect),
    ...windowFunctionsNamed(name),
    ...setFunctionsNamed(name),
  ]
  const forms = named.flatMap(({ signatures }) =>
    signatures.map(({ text }) => `${name}(${text.replace(/ ?->.*/, '').replaceAll(' ', ', ')})`),
  )
  const known = [...callableNames(dialect), ...setFunctions.flatMap(({ names }) => names)]
  const near = named.length > 0 ? null : nearestWord(name, known)
  const hint = near === null ? [...new Set(forms)].join(', ') : `did you mean ${near}?`
  throw new SqlFailure('UNKNOWN_FUNCTION', [shown, hint], at)
}

/** Null when no signature fits. */
export function callOf(
  callees: readonly SqlFunction[],
  args: readonly Expression[],
  at: number,
  inputs: StatementInputs,
): Expression | null {
  const found = resolve(
    callees,
    args.map(({ type }) => type),
    inputs,
  )
  if (found === null) return null
  const { callee, signature } = found
  const cast = castArguments(signature, args, callee.name, at, inputs)
  const type = resultOf(signature, cast, inputs)
  checkFunctionVersion(callee, inputs.environment.clusterVersion, at)
  const call = {
    kind: 'call',
    type,
    function: numberFor(callee, cast, inputs),
    args: withLocalePattern(callee.name, cast, inputs),
    at,
  } as const
  const collated = underCollation(call, inputs)
  if (collated !== call) return collated
  return (
    asElapsedTime(call, inputs) ??
    withZone(call, inputs.environment.timeZone, (argument) => constantOf(cast[argument], inputs))
  )
}

const PASSED_ON: readonly ParameterType[] = ['same', 'record', 'anyelement', 'anynonarray', 'anycompatible']

export function resultOf(
  signature: FunctionSignature,
  args: readonly Expression[],
  inputs: StatementInputs,
): SqlType {
  const result = signature.result(
    args.map(({ type }) => type),
    (argument) => constantOf(args[argument], inputs),
  )
  // A computed value need not satisfy the domain of its operand.
  const isComputed =
    result.domain !== undefined &&
    args.some(({ type }, at) => type.domain !== undefined && !PASSED_ON.includes(parameterAt(signature, at)))
  return isComputed ? withoutDomain(result) : result
}

/** Returns the value of an argument if it is known at bind time. */
export function constantOf(arg: Expression | undefined, inputs: StatementInputs): Value | undefined {
  if (arg?.kind === 'constant') return arg.value
  if (arg?.kind === 'value') return assume(inputs, arg.index)
  if (arg?.kind !== 'call' || arg.function !== FUNCTION.negate) return undefined
  const size = constantOf(arg.args[0], inputs)
  return typeof size === 'number' ? -size : undefined
}

export function castArguments(
  signature: FunctionSignature,
  args: readonly Expression[],
  name: string,
  at: number,
  inputs: StatementInputs,
  unify: typeof unifyColumn = unifyTypes,
): readonly Expression[] {
  const isSame = args.map((_arg, i) => parameterAt(signature, i) === 'same')
  const same = unify(
    args.filter((_arg, i) => isSame[i]),
    name.toUpperCase(),
    at,
    inputs,
  )
  const targets =
    dialectOf(args, inputs) === 'postgres'
      ? must(
          targetTypes(
            signature,
            args.map(({ type }) => type),
          ),
          'types of a resolved call',
        )
      : null
  let next = 0
  const cast = args.map((arg, i) => {
    if (isSame[i]) return same[next++] as Expression
    const parameter = parameterAt(signature, i)
    const target = targets?.[i]
    const named = withObjectNames(arg, at, inputs)
    if (named !== arg && (parameter === 'anynonarray' || PRINTING.test(name))) return named
    // An aggregate may have DISTINCT, which compares its arguments.
    const isPrinted = name === 'octet_length' || (PRINTING.test(name) && !name.includes('agg'))
    const padded = isPrinted ? asPrinted(arg, inputs.environment) : arg
    if (padded !== arg && (parameter === 'any' || parameter === 'bpchar' || parameter === 'anyelement'))
      return padded
    if (target === undefined || parameter === 'any') return castArgument(arg, parameter, at, inputs)
    if (target.kind === 'unknown') throw new SqlFailure('UNKNOWN_POLYMORPHIC_TYPE', [], at)
    return coerce(arg, target, parameter === 'shown' ? 'explicit' : 'implicit', at, inputs)
  })
  return targets === null ? cast : styledArguments(name, cast, inputs.environment.intervalStyle)
}

function castArgument(
  arg: Expression,
  parameter: ParameterType,
  at: number,
  inputs: StatementInputs,
): Expression {
  const { kind } = arg.type
  switch (parameter) {
    case 'any':
      return resolveUnknown(arg)
    case 'shown':
      return coerce(arg, TEXT, 'explicit', at)
    case 'whole':
      return isIntegerType(arg.type) ? arg : coerce(arg, { kind: 'bigint' }, 'implicit', at)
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
function literalAs(arg: Expression, type: SqlType, inputs: StatementInputs): Expression {
  if (type.kind !== 'decimal' || arg.kind !== 'value') return coerce(arg, type, 'implicit', -1, inputs)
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
export function unifyTypes(
  args: readonly Expression[],
  what: string,
  at: number,
  inputs: StatementInputs,
): Expression[] {
  const type = commonType(
    args.map((arg) => arg.type),
    inputs,
  )
  if (type === null) throw mismatch(args, what, at, inputs)
  const odd =
    dialectOf(args, inputs) === 'postgres' && args.find((arg) => !canCast(arg.type, type, 'implicit'))
  if (odd) throw new SqlFailure('CANNOT_CONVERT', [what, ...typeNames([odd, { ...odd, type }], inputs)], at)
  return args.map((arg) => coerce(arg, type, 'implicit', at, inputs))
}

/**
 * Like unifyTypes(), for the values of one column. Decimals are never rounded: they keep the largest scale, including
 * that of a string literal, even if that leaves too few digits before the point.
 */
export function unifyColumn(
  args: readonly Expression[],
  what: string,
  at: number,
  inputs: StatementInputs,
): Expression[] {
  const type = commonType(args.map((arg) => arg.type))
  if (type?.kind !== 'decimal' || dialectOf(args, inputs) === 'postgres')
    return unifyTypes(args, what, at, inputs)
  const typed = args.map((arg) => (arg.type.kind === 'unknown' ? literalAs(arg, type, inputs) : arg))
  const types = typed.map((arg) => decimalType(arg.type))
  const { precision } = commonType(types) as DecimalType
  const scale = types.reduce((most, one) => Math.max(most, one.scale), 0)
  return typed.map((arg) => coerce(arg, { kind: 'decimal', precision, scale }, 'implicit', at))
}

/**
 * Coerces the arguments to comparable types. A column gets no needless cast, so that keys and indexes stay usable. A
 * number compared with text is taken as the text that it is written as: `id = 3` where id is TEXT. An integer compared
 * with a date or time is taken as a result cell of that type shows it: days or microseconds.
 */
export function coerceForComparison(
  args: readonly Expression[],
  what: string,
  at: number,
  inputs: StatementInputs,
): Expression[] {
  if (dialectOf(args, inputs) === 'postgres') {
    const use = /^[<>]=?$/.test(what) ? 'order' : 'equality'
    const isUnordered =
      use === 'order' && args.some(({ type }) => descriptors[type.kind].lacks === 'ordering operators')
    const operands =
      (isUnordered ? null : comparedOperands(args, at, inputs)) ??
      refuseOperator(/^[a-z]/i.test(what) ? '=' : what, args.slice(0, 2), at, inputs)
    return collatedOperands(operands, use, inputs, at)
  }
  const isTexts = args.some((arg) => arg.type.kind === 'text')
  const temporal = args.find((arg) => TEMPORAL.includes(arg.type.kind))?.type
  const shown = args.map((arg) => {
    if (isTexts && arg.kind === 'value' && isNumber(arg.type)) return castTo(arg, TEXT)
    if (temporal === undefined || !isIntegerType(arg.type) || !isRowIndependent(arg)) return arg
    return coerce(arg, temporal, 'assignment', at)
  })
  const type = commonType(shown.map((arg) => arg.type))
  if (type === null) throw mismatch(args, what, at, inputs)
  if (type.kind === 'json') return shown.map((arg) => comparable(coerce(arg, type, 'implicit', at), inputs))
  return shown.map((arg) => {
    if (arg.type.kind === 'unknown') return literalAs(arg, type, inputs)
    return isSameRepresentation(arg.type.kind, type.kind) ? arg : coerce(arg, type, 'implicit', at)
  })
}

/** Whether the expression refers to no column. */
export function isRowIndependent(expression: Expression): boolean {
  return expression.kind === 'call' ? expression.args.every(isRowIndependent) : expression.kind !== 'column'
}

function isNumber(type: SqlType): boolean {
  return isIntegerType(type) || REAL.includes(type.kind)
}

function mismatch(
  args: readonly Expression[],
  what: string,
  at: number,
  inputs: StatementInputs,
): SqlFailure {
  const names = [
    ...new Set(
      typeNames(
        args.filter(({ type }) => type.kind !== 'unknown'),
        inputs,
      ),
    ),
  ]
  if (/^[a-z]/i.test(what)) return new SqlFailure('TYPES_DIFFER', [what, names.join(', ')], at)
  return new SqlFailure('NO_OPERATOR', [`${names[0]} ${what} ${names[1]}`], at)
}
