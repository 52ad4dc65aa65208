/** Operand types of comparisons in the `postgres` dialect, as PostgreSQL's operators would take them. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { isSameType } from '../types/compatibility.ts'
import { decimalText } from '../types/decimal.ts'
import { asPostgresType, postgresTypeText } from '../types/postgres/builtin-types.ts'
import {
  canCast,
  hasSameFields,
  isComparable,
  postgresCommonType,
  withoutModifiers,
} from '../types/postgres/cast-rules.ts'
import { type SqlType, TEXT } from '../types/sql-type.ts'
import type { Decimal, Value } from '../types/value.ts'
import { castTo, coerce, type DecimalType } from './coerce.ts'
import { assume, type StatementInputs } from './inputs.ts'

/** Null if no operator takes the arguments. A column gets no needless cast, so that its indexes stay usable. */
export function comparedOperands(
  args: readonly Expression[],
  at: number,
  inputs: StatementInputs,
): Expression[] | null {
  // The longest lists compare integers, which need no search for a common type.
  if (args.every(({ type }) => INTEGERS.includes(type.kind) && !('variant' in type))) return [...args]
  // PostgreSQL can compare an xid with an integer, although it has no cast between them.
  if (args[0]?.type.kind === 'xid' && args.slice(1).every(({ type }) => XID_OPERANDS.includes(type.kind)))
    return args.map((arg, i) => (i === 0 ? arg : castTo(arg, { kind: 'xid' }, at, FUNCTION.explicitCast)))
  const type = operandType(args.map((arg) => arg.type))
  if (type === null && args.some((arg) => arg.type.kind === 'array' && arg.type.variant === 'zero-based'))
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ['comparing TG_ARGV with an array that starts at 1', 'compare a slice, such as TG_ARGV[0:]'],
      at,
    )
  if (type === null) return null
  const fixed = args.find((arg) => arg.kind === 'column' && arg.type.kind === 'decimal')?.type as
    | DecimalType
    | undefined
  return args.map((arg) => {
    if (type.kind === 'numeric' && fixed !== undefined && fitsDecimal(arg, fixed, inputs))
      return coerce(arg, fixed, 'assignment', at, inputs)
    return isComparedAsIs(arg.type, type, inputs) ? arg : coerce(arg, type, 'implicit', at, inputs)
  })
}

/** The kinds whose values can be equal as one type and differ as another. */
const INEXACT: ReadonlySet<string> = new Set(['real', 'float', 'double', 'text'])

/**
 * Splits the items of IN by the type as which each is compared with `value`. As in PostgreSQL, several items that read
 * no column are first cast to the type that they have in common with it.
 */
export function comparedLists(
  value: Expression,
  items: readonly Expression[],
  isFixed: (item: Expression) => boolean,
  at: number,
  inputs: StatementInputs,
): (readonly Expression[])[] {
  if (![value, ...items].some(({ type }) => INEXACT.has(type.kind))) return [items]
  const types = [value, ...items.filter(isFixed)].map(({ type }) => type)
  const common = types.length > 2 ? postgresCommonType(types, isSameType) : null
  const isCast = common !== null && types.every((type) => canCast(type, common, 'implicit'))
  const lists = new Map<string, Expression[]>()
  for (const given of items) {
    const item =
      isCast && isFixed(given) ? coerce(given, withoutModifiers(common), 'implicit', at, inputs) : given
    const type = operandType([value.type, item.type])
    const key = type === null ? '' : postgresTypeText(type)
    if (lists.get(key)?.push(item) === undefined) lists.set(key, [item])
  }
  return lists.size === 0 ? [items] : [...lists.values()]
}

export function operandType(types: readonly SqlType[]): SqlType | null {
  const common = postgresCommonType(types, isSameType)
  if (common === null || !isComparable(common) || !types.every((type) => canCast(type, common, 'implicit'))) {
    // "char" and time are cast implicitly to a type of another category.
    return [TEXT, INTERVAL].find((target) => types.every((type) => canCast(type, target, 'implicit'))) ?? null
  }
  const type = withoutModifiers(common.kind === 'embedding' ? common : asPostgresType(common))
  const known = types
    .filter(({ kind }) => kind !== 'unknown')
    .map((each) => withoutModifiers(asPostgresType(each)))
  const isUniform = known.every((each) => isSameType(each, type))
  if (type.kind === 'array')
    return isUniform || (type.element.kind === 'record' && known.every((each) => hasSameFields(each, type)))
      ? type
      : null
  // A cidr has only the operators of inet.
  if (type.kind === 'cidr') return { kind: 'inet' }
  if (type.kind === 'real') return isUniform ? type : { kind: 'double' }
  if (type.kind !== 'text') return type
  const variants = known.map((each) => ('variant' in each ? each.variant : 'text'))
  if (
    variants.includes('bpchar') &&
    variants.every((variant) => variant === 'bpchar' || variant === 'varchar')
  )
    return { kind: 'text', variant: 'bpchar' }
  return isUniform && type.variant !== 'varchar' ? type : TEXT
}

const XID_OPERANDS = ['smallint', 'int']
const INTERVAL: SqlType = { kind: 'interval' }
const INTEGERS = ['smallint', 'int', 'bigint']

function isComparedAsIs(from: SqlType, to: SqlType, { environment }: StatementInputs): boolean {
  if (from.kind === 'text' && to.kind === 'text') return to.variant !== 'bpchar' || from.variant === 'bpchar'
  if (from.kind === 'record') return hasSameFields(from, to)
  if (from.kind === 'cidr') return to.kind === 'inet'
  if (from.kind === 'timestamp' && to.kind === 'datetime') return environment.timeZone === 'UTC'
  if (from.kind === 'float' || from.kind === 'decimal') return asPostgresType(from).kind === to.kind
  return from.kind === to.kind || (INTEGERS.includes(from.kind) && INTEGERS.includes(to.kind))
}

const PLAIN_NUMBER = /^-?0*(\d{0,38}?)(?:\.(\d{0,38}?)0{0,38})?$/

/** Whether the argument is a value that a classic DECIMAL column can hold, and so can be looked up in its keys. */
function fitsDecimal(arg: Expression, { precision, scale }: DecimalType, inputs: StatementInputs): boolean {
  if (arg.kind !== 'value' || arg.isOuter === true || inputs.listParameters !== undefined) return false
  const fits = (value: Value): boolean => {
    if (value === null) return false
    const text = typeof value === 'object' ? decimalText(value as Decimal) : String(value)
    const [, whole, fraction = ''] = text.length > 80 ? [] : (PLAIN_NUMBER.exec(text) ?? [])
    return whole !== undefined && whole.length <= precision - scale && fraction.length <= scale
  }
  return assume(inputs, arg.index, fits) === true
}

/** NULLIF returns its first argument, as the operator = has received it. */
export function nullIfType(given: SqlType, compared: SqlType): SqlType {
  // PostgreSQL has operators that compare these with wider types.
  if (given.kind === 'real' || given.kind === 'date' || given.kind === 'timestamp') return given
  if (compared.kind === 'text' && compared.variant === 'varchar') return TEXT
  return compared.kind === 'embedding' ? compared : asPostgresType(compared)
}
