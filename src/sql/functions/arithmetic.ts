/** Arithmetic and bitwise operators. Integer and decimal results are exact, and overflow is an error (Q4). */

import { SqlFailure } from '../errors/failure.ts'
import type { CallExpression } from '../expression/expression.ts'
import { checkPrecision, MAX_PRECISION, powerOfTen, rescale } from '../types/decimal.ts'
import {
  addIntegers,
  checkRange,
  divideIntegers,
  type IntegerKind,
  integerOf,
  multiplyIntegers,
  remainderOfIntegers,
  subtractIntegers,
} from '../types/integer.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Decimal, Integer, Value } from '../types/value.ts'
import { type CompileCall, define, type SqlFunction, signature, strict } from './function.ts'
import { FUNCTION } from './function-numbers.ts'

/**
 * A quotient has at least QUOTIENT_SCALE. A product's scale is capped at PRODUCT_SCALE, or at an operand's if larger.
 */
const QUOTIENT_SCALE = 16
const PRODUCT_SCALE = 20

interface Arithmetic {
  readonly whole: (a: Integer, b: Integer) => Integer
  readonly decimal: (a: Decimal, b: Decimal, scale: number) => Decimal
  readonly double: (a: number, b: number) => number
  /** The scale of the result, given the scales of the operands. */
  readonly scale: (a: number, b: number) => number
}

const widest = (a: number, b: number): number => Math.max(a, b)

const operations = {
  plus: {
    whole: addIntegers,
    decimal: (a, b, scale) => ({ units: rescale(a, scale).units + rescale(b, scale).units, scale }),
    double: (a, b) => a + b,
    scale: widest,
  },
  minus: {
    whole: subtractIntegers,
    decimal: (a, b, scale) => ({ units: rescale(a, scale).units - rescale(b, scale).units, scale }),
    double: (a, b) => a - b,
    scale: widest,
  },
  times: {
    whole: multiplyIntegers,
    decimal: (a, b, scale) => rescale({ units: a.units * b.units, scale: a.scale + b.scale }, scale),
    double: (a, b) => a * b,
    scale: (a, b) => Math.min(a + b, Math.max(a, b, PRODUCT_SCALE)),
  },
  divide: {
    whole: divideIntegers,
    decimal: divideDecimals,
    double: (a, b) => a / nonZero(b),
    scale: (a, b) => Math.max(a, b, QUOTIENT_SCALE),
  },
  remainder: {
    whole: remainderOfIntegers,
    decimal: (a, b, scale) => {
      const divisor = rescale(b, scale).units
      if (divisor === 0n) throw new SqlFailure('DIVISION_BY_ZERO')
      return { units: rescale(a, scale).units % divisor, scale }
    },
    double: (a, b) => a % nonZero(b),
    scale: widest,
  },
} as const satisfies Readonly<Record<string, Arithmetic>>

function nonZero(value: number): number {
  if (value === 0) throw new SqlFailure('DIVISION_BY_ZERO')
  return value
}

/** Halves are rounded away from zero. */
function divideDecimals(a: Decimal, b: Decimal, scale: number): Decimal {
  if (b.units === 0n) throw new SqlFailure('DIVISION_BY_ZERO')
  const shift = scale + 1 + b.scale - a.scale
  // One extra digit is enough: if it is 5, the quotient rounds away from zero whatever follows.
  return rescale({ units: (a.units * powerOfTen(shift)) / b.units, scale: scale + 1 }, scale)
}

/** Overflow of finite numbers is an error, as in PostgreSQL. */
function finite(result: number, a: number, b: number): number {
  if (Number.isFinite(result) || !Number.isFinite(a) || !Number.isFinite(b)) return result
  throw new SqlFailure('OUT_OF_RANGE', ['double precision'])
}

function arithmetic(operation: Arithmetic): CompileCall {
  return (call, args) => strict(operationOf(operation, call))(call, args)
}

function operationOf(
  { whole, decimal, double }: Arithmetic,
  { type }: CallExpression,
): (a: never, b: never) => Value {
  switch (type.kind) {
    case 'bigint':
      return whole
    case 'decimal': {
      const { precision, scale } = type
      return (a: Decimal, b: Decimal) => checkPrecision(decimal(a, b, scale), precision)
    }
    case 'double':
      return (a: number, b: number) => finite(double(a, b), a, b)
    default: {
      const kind = type.kind as IntegerKind
      return (a: Integer, b: Integer) => checkRange(whole(a, b), kind)
    }
  }
}

const CHEAP: ReadonlyMap<number, Arithmetic> = new Map<number, Arithmetic>([
  [FUNCTION.plus, operations.plus],
  [FUNCTION.minus, operations.minus],
  [FUNCTION.times, operations.times],
])

/** The function that a call of +, - or * on numbers applies to operands that are not NULL; otherwise null. */
export function cheapOperationOf(call: CallExpression): ((a: Value, b: Value) => Value) | null {
  const operation = CHEAP.get(call.function)
  return operation === undefined ? null : (operationOf(operation, call) as (a: Value, b: Value) => Value)
}

function signaturesOf({ scale }: Arithmetic): ReturnType<typeof signature>[] {
  return [
    signature('whole whole -> widest'),
    signature('decimal decimal -> decimal', (types) => {
      const [a, b] = types.map((type) => (type.kind === 'decimal' ? type.scale : 0))
      return { kind: 'decimal', precision: MAX_PRECISION, scale: scale(a ?? 0, b ?? 0) }
    }),
    signature('double double -> double'),
  ]
}

function operator(number: number, name: string, operation: Arithmetic): SqlFunction {
  return define(number, name, signaturesOf(operation), arithmetic(operation))
}

const negate: CompileCall = (call, args) => strict(negation(call.type))(call, args)

function negation({ kind }: SqlType): (...values: never[]) => Value {
  if (kind === 'decimal') return ({ units, scale }: Decimal) => ({ units: -units, scale })
  if (kind === 'float' || kind === 'double') return (value: number) => -value
  return (value: Integer) => checkRange(subtractIntegers(0, value), kind as IntegerKind)
}

/** `wrap` masks a shift count, as PostgreSQL does. */
type Bits = (a: bigint, b: bigint, wrap: bigint) => bigint

/** Operates on integers of 16, 32 or 64 bits, according to their type. */
function bitwise(evaluate: Bits): CompileCall {
  return (call, args) => {
    const width = WIDTHS[call.type.kind as IntegerKind]
    return strict((a: Integer, b: Integer = 0) =>
      integerOf(BigInt.asIntN(width, evaluate(BigInt(a), BigInt(b), width === 64 ? 63n : 31n))),
    )(call, args)
  }
}

const WIDTHS: Readonly<Record<IntegerKind, number>> = { smallint: 16, int: 32, bigint: 64 }

const WIDEST = 'whole whole -> widest'
const FIRST = 'whole whole -> first'

const bitFunctions: readonly SqlFunction[] = [
  define(
    40,
    '&',
    WIDEST,
    bitwise((a, b) => a & b),
  ),
  define(
    41,
    '|',
    WIDEST,
    bitwise((a, b) => a | b),
  ),
  define(
    42,
    '#',
    WIDEST,
    bitwise((a, b) => a ^ b),
  ),
  define(
    43,
    '<<',
    FIRST,
    bitwise((a, b, wrap) => a << (b & wrap)),
    { dependsOnWidth: true },
  ),
  define(
    44,
    '>>',
    FIRST,
    bitwise((a, b, wrap) => a >> (b & wrap)),
    { dependsOnWidth: true },
  ),
  define(
    45,
    '~',
    'whole -> first',
    bitwise((a) => ~a),
  ),
]

export const arithmeticFunctions: readonly SqlFunction[] = [
  operator(FUNCTION.plus, '+', operations.plus),
  operator(FUNCTION.minus, '-', operations.minus),
  operator(FUNCTION.times, '*', operations.times),
  operator(FUNCTION.divide, '/', operations.divide),
  operator(FUNCTION.remainder, '%,mod', operations.remainder),
  define(FUNCTION.negate, '-', 'whole -> first, decimal -> first, double -> first', negate),
  define(
    39,
    '+',
    'whole -> first, decimal -> first, double -> first',
    strict((value: Value) => value),
  ),
  ...bitFunctions,
]
