/** Operations of SQL/JSON paths on single items: comparisons, arithmetic and numeric methods. */

import { SqlFailure } from '../../../errors/failure.ts'
import { compareTexts } from '../../../types/compare.ts'
import { compareDecimals, decimalText, powerOfTen } from '../../../types/decimal.ts'
import { type JsonTree, unquote } from '../../../types/json-tree.ts'
import { checkNumeric, readNumeric } from '../../../types/numeric.ts'
import {
  exactProduct,
  exactSum,
  negatedNumeric,
  numericQuotient,
  numericRemainder,
} from '../../../types/numeric-arithmetic.ts'
import { postgresCast } from '../../../types/postgres/cast-value.ts'
import { isJsonNumber } from '../../../types/postgres/jsonpath/syntax.ts'
import type { Decimal } from '../../../types/value.ts'

/** An error that a predicate or the argument `silent` suppresses. It is returned, because throwing is slow. */
export class PathFault {
  readonly #code: SqlFailure['code']
  readonly #detail: string

  constructor(code: SqlFailure['code'], detail = '') {
    this.#code = code
    this.#detail = detail
  }

  get failure(): SqlFailure {
    return new SqlFailure(this.#code, [this.#detail])
  }
}

const SCALAR_TYPES: Readonly<Record<string, string>> = {
  '"': 'string',
  t: 'boolean',
  f: 'boolean',
  n: 'null',
}

export function itemType(item: JsonTree): string {
  if (typeof item === 'string') return SCALAR_TYPES[item.charAt(0)] ?? 'number'
  return Array.isArray(item) ? 'array' : 'object'
}

export function stringOf(item: JsonTree): string | null {
  return itemType(item) === 'string' ? unquote(item as string) : null
}

/** A double distinguishes all numbers of this length. */
const SHORT_NUMBER = 15

function orderOf(a: string, b: string, type: string): number {
  if (type !== 'number') return type === 'string' ? compareTexts(unquote(a), unquote(b)) : compareTexts(a, b)
  if (Math.max(a.length, b.length) <= SHORT_NUMBER) return Number(a) - Number(b)
  return compareDecimals(readNumeric(a), readNumeric(b))
}

/** Null means unknown. */
export function compareItems(operator: string, a: JsonTree, b: JsonTree): boolean | null {
  if (operator === 'starts with') {
    const [text, start] = [stringOf(a), stringOf(b)]
    return text === null || start === null ? null : text.startsWith(start)
  }
  const type = itemType(a)
  if (type !== itemType(b)) return a === 'null' || b === 'null' ? operator === '!=' : null
  if (typeof a !== 'string') return null
  const order = orderOf(a, b as string, type)
  return operator === '!=' ? order !== 0 : operator.includes(order < 0 ? '<' : order > 0 ? '>' : '=')
}

const OPERATIONS: Readonly<Record<string, (a: Decimal, b: Decimal) => Decimal>> = {
  '+': exactSum,
  '-': (a, b) => exactSum(a, negatedNumeric(b)),
  '*': exactProduct,
  '/': numericQuotient,
  '%': numericRemainder,
}

export function calculate(operator: string, left: string, right: string): string | PathFault {
  const [a, b] = [readNumeric(left), readNumeric(right)]
  if (b.units === 0n && '/%'.includes(operator)) return new PathFault('DIVISION_BY_ZERO')
  return decimalText(checkNumeric((OPERATIONS[operator] as typeof exactSum)(a, b)))
}

const DOUBLE = /^[ \t-\r]*[+-]?(\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?[ \t-\r]*$/

/** A number is only checked, and a string is converted. */
function doubleOf(item: JsonTree): string | null {
  const text = isJsonNumber(item) ? item : (stringOf(item) ?? '')
  const digits = DOUBLE.exec(text)?.[1]
  const value = Number(text)
  if (digits === undefined || !Number.isFinite(value) || (value === 0 && /[1-9]/.test(digits))) return null
  if (text === item) return text
  return decimalText(
    postgresCast(
      value,
      { kind: 'double' },
      { kind: 'numeric' },
      { timeZone: 'UTC', isExplicit: true },
    ) as Decimal,
  )
}

/** `name` is abs, floor, ceiling or double. */
export function numericMethod(name: string, item: JsonTree): string | PathFault {
  const number = name === 'double' ? doubleOf(item) : item
  if (!isJsonNumber(number)) return new PathFault('JSON_PATH_NOT_NUMERIC', name)
  if (name === 'double') return number
  if (name === 'abs') return number.replace('-', '')
  const { units, scale } = readNumeric(number)
  const step = name === 'floor' ? -1n : 1n
  return `${units / powerOfTen(scale) + ((units % powerOfTen(scale)) * step > 0n ? step : 0n)}`
}
