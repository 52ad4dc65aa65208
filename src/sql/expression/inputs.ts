/** The values that a statement is given: its literals, and behind them its parameters. */

import { JsonNumber } from '../../lib/exact-json.ts'
import { isByteValue } from '../../lib/well-formed.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Literal } from '../parser/query-syntax.ts'
import { readDecimal } from '../types/decimal.ts'
import { readDouble } from '../types/double.ts'
import { integerOf } from '../types/integer.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Decimal, Value } from '../types/value.ts'
import { BOOLEAN, type DecimalType, isSameType, UNKNOWN } from './coerce.ts'
import { QueryMeter } from './query-meter.ts'

export interface Inputs {
  readonly types: readonly SqlType[]
  readonly values: readonly Value[]
  /** How many of them are literals: $1 stands behind them. */
  readonly literals: number
  /** What was taken from single values when the statement was bound. */
  readonly assumptions: Assumption[]
  /** Where names without one are looked for: a plan holds for it alone. Undefined where nobody may ask. */
  readonly namespace?: string
  /** Is charged for planning where that can take more than the length of the text suggests. */
  readonly meter: Meter
}

interface Assumption {
  readonly index: number
  readonly look: Look
  readonly found: Value
}

/** Something about a value that is no object, so that it can be compared. */
type Look = (value: Value) => Value

/** What a bound statement rests on, beside the schema. Inputs that fit it may use the same plan. */
export interface InputsKey extends Pick<Inputs, 'types' | 'assumptions'> {
  /** False when the plan holds a long value, which it should not keep in memory. */
  readonly isKept: boolean
}

/** As a door gets it from a client; a JsonNumber is one that no double holds. */
export type Parameter = null | boolean | number | string | JsonNumber | readonly number[]

interface Input {
  readonly type: SqlType
  readonly value: Value
}

/** Of a text that a plan may hold. */
const KEPT_LENGTH = 1_024
const INT_MAX = 0x7fff_ffff
const BIGINT_MAX = 2n ** 63n - 1n
/** Numbers of other sizes are doubles: a decimal has no digits for them. */
const DECIMAL_MAX = 1e38
const DECIMAL_MIN = 1e-20

export function inputsOf(
  literals: readonly Literal[],
  parameters: readonly Parameter[],
  meter: Meter = new QueryMeter(),
): Inputs {
  const all = [...literals.map(literalInput), ...parameters.map(parameterInput)]
  return {
    types: all.map(({ type }) => type),
    values: all.map(({ value }) => value),
    literals: literals.length,
    assumptions: [],
    meter,
  }
}

/** What `look` finds in a value; from now on the statement is bound for inputs where it finds the same. */
export function assume(inputs: Inputs, index: number, look: Look = (value) => value): Value {
  const found = look(inputs.values[index] as Value)
  inputs.assumptions.push({ index, look, found })
  return found
}

/** To be taken when the statement is bound. */
export function keyOfInputs({ types, assumptions }: Inputs): InputsKey {
  const isLong = ({ found }: Assumption): boolean => typeof found === 'string' && found.length > KEPT_LENGTH
  return { types, assumptions, isKept: !assumptions.some(isLong) }
}

export function fitsInputs({ types, assumptions }: InputsKey, inputs: Inputs): boolean {
  return (
    types.length === inputs.types.length &&
    types.every((type, at) => isSameType(type, inputs.types[at] as SqlType)) &&
    assumptions.every(({ index, look, found }) => look(inputs.values[index] as Value) === found)
  )
}

function literalInput(literal: Literal): Input {
  switch (literal.kind) {
    case 'null':
      return { type: UNKNOWN, value: null }
    case 'boolean':
      return { type: BOOLEAN, value: literal.value }
    case 'text':
      return { type: UNKNOWN, value: literal.text }
    case 'bytes':
      return { type: { kind: 'bytes' }, value: literal.value }
    default:
      return numberInput(literal.text)
  }
}

/** Text fits every type, as a literal in quotes does; a list is the text that embeddings and JSON are read from. */
function parameterInput(value: Parameter): Input {
  if (typeof value === 'boolean') return { type: BOOLEAN, value }
  if (typeof value === 'number') return numberInput(String(value))
  if (value instanceof JsonNumber) return numberInput(value.text)
  if (typeof value === 'string' && !isByteValue(value)) {
    throw new SqlFailure('MALFORMED', ['half a character in a parameter', '', ''])
  }
  return { type: UNKNOWN, value: value === null || typeof value === 'string' ? value : JSON.stringify(value) }
}

/** INT, else BIGINT, else DECIMAL with just the digits that it has, else DOUBLE. */
function numberInput(text: string): Input {
  const size = Math.abs(Number(text))
  if (/^-?\d{1,19}$/.test(text)) {
    // Most are small; the sum takes the sign of -0 away.
    if (size <= INT_MAX) return { type: { kind: 'int' }, value: Number(text) + 0 }
    const value = BigInt(text)
    if (value <= BIGINT_MAX && value >= -BIGINT_MAX) {
      return { type: { kind: 'bigint' }, value: integerOf(value) }
    }
  }
  const decimal = size !== 0 && (size >= DECIMAL_MAX || size < DECIMAL_MIN) ? null : readDecimal(text)
  if (decimal === null) return { type: { kind: 'double' }, value: readDouble(text) }
  return { type: typeOfDecimal(decimal), value: decimal }
}

/** The narrowest type that holds `value`. */
export function typeOfDecimal({ units, scale }: Decimal): DecimalType {
  const digits = (units < 0n ? -units : units).toString().length
  return { kind: 'decimal', precision: Math.max(digits, scale, 1), scale }
}
