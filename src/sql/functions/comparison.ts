/** Comparison operators: =, <, IN and others. The binder has already coerced both sides to comparable types. */

import { must } from '../../lib/assert.ts'
import type { CallExpression, EvalFrame, Evaluate, Expression } from '../expression/expression.ts'
import { compareTexts, compareValues } from '../types/compare.ts'
import { LONG_KINDS } from '../types/descriptors.ts'
import type { SqlType, TypeKind } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { type CompileCall, define, type SqlFunction, specialForm } from './function.ts'
import { FUNCTION } from './function-numbers.ts'

type Present = NonNullable<Value>
type Test = (a: Present, b: Present) => boolean
type Operator = '=' | '<>' | '<' | '<=' | '>' | '>='

/** For these types, JavaScript's equality and ordering operators agree with SQL. */
const PLAIN = new Set<TypeKind>([
  'boolean',
  'smallint',
  'int',
  'bigint',
  'date',
  'time',
  'timestamp',
  'datetime',
  'oid',
  'enum',
])
/** For these types, only === agrees with SQL. */
const TEXTS = new Set<TypeKind>(['text', 'file', 'uuid', 'json'])

const plain: Readonly<Record<Operator, Test>> = {
  '=': (a, b) => a === b,
  '<>': (a, b) => a !== b,
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
}

const texts: Readonly<Record<Operator, Test>> = {
  '=': plain['='],
  '<>': plain['<>'],
  '<': (a, b) => compareTexts(a as string, b as string) < 0,
  '<=': (a, b) => compareTexts(a as string, b as string) <= 0,
  '>': (a, b) => compareTexts(a as string, b as string) > 0,
  '>=': (a, b) => compareTexts(a as string, b as string) >= 0,
}

const others: Readonly<Record<Operator, Test>> = {
  '=': (a, b) => compareValues(a, b) === 0,
  '<>': (a, b) => compareValues(a, b) !== 0,
  '<': (a, b) => compareValues(a, b) < 0,
  '<=': (a, b) => compareValues(a, b) <= 0,
  '>': (a, b) => compareValues(a, b) > 0,
  '>=': (a, b) => compareValues(a, b) >= 0,
}

function testOf({ kind }: SqlType, operator: Operator): Test {
  if (PLAIN.has(kind)) return plain[operator]
  return (TEXTS.has(kind) ? texts : others)[operator]
}

/** Returns the equality test for a type. */
export function isEqual(type: SqlType): Test {
  return testOf(type, '=')
}

/** The most common filter, a column compared with a value, calls no closure for either operand. */
function comparison(operator: Operator): CompileCall {
  return (call, args) => {
    const [left, right] = call.args as [Expression, Expression]
    const test = testOf(left.type, operator)
    // Long values are excluded, because the closures of the arguments charge for them.
    if (left.kind === 'column' && right.kind === 'value' && !LONG_KINDS.has(left.type.kind)) {
      const { column } = left
      const { index } = right
      return (row, frame) => {
        const a = row.at(column)
        if (a === null) return null
        const b = frame.values[index] as Value
        return b === null ? null : test(a, b)
      }
    }
    if (left.kind === 'column' && right.kind === 'value' && operator === '=' && left.type.kind === 'text') {
      return isText(left.column, right.index)
    }
    const [first, second] = args as [Evaluate, Evaluate]
    return (row, frame) => {
      const a = first(row, frame)
      if (a === null) return null
      const b = second(row, frame)
      return b === null ? null : test(a, b)
    }
  }
}

/** Compiled statements are cached, so their closures must not retain a longer string. */
const MAX_CACHED_LENGTH = 512

/** A stored row compares text in its encoded form, which takes a third of the time of decoding it. */
function isText(column: number, index: number): Evaluate {
  let text = ''
  let encoded = Buffer.alloc(0)
  return (row, frame) => {
    const expected = frame.values[index] as string | null
    if (expected === null) return null
    if (row.hasText === undefined) {
      const found = row.at(column)
      return found === null ? null : found === expected
    }
    frame.context.spend?.(expected.length)
    if (expected.length > MAX_CACHED_LENGTH) return row.hasText(column, expected, Buffer.from(expected))
    if (expected !== text) {
      text = expected
      encoded = Buffer.from(text)
    }
    return row.hasText(column, text, encoded)
  }
}

const isDistinct: CompileCall = (call, args) => {
  const isSame = isEqual(must(call.args[0], 'operand').type)
  const [first, second] = args as [Evaluate, Evaluate]
  return (row, frame) => {
    const a = first(row, frame)
    const b = second(row, frame)
    return a === null || b === null ? a !== b : !isSame(a, b)
  }
}

/** From this length on, an IN list uses a hash set instead of a linear search. */
const MIN_SET_SIZE = 8

/** Whether this IN call uses a hash set. */
export function isLookup({ args }: CallExpression): boolean {
  const { kind } = must(args[0], 'operand').type
  return (
    args.length > MIN_SET_SIZE &&
    (PLAIN.has(kind) || TEXTS.has(kind)) &&
    args.every((item, at) => at === 0 || (item.kind === 'value' && item.isOuter !== true))
  )
}

const isIn: CompileCall = (call, args) => {
  const [operand, ...items] = args as [Evaluate, ...Evaluate[]]
  const { kind } = must(call.args[0], 'operand').type
  if (isLookup(call)) {
    const indexes = call.args.slice(1).flatMap((item) => (item.kind === 'value' ? [item.index] : []))
    return isInValues(operand, indexes)
  }
  const isSame = isEqual({ kind } as SqlType)
  return (row, frame) => {
    const value = operand(row, frame)
    if (value === null) return null
    let result: Value = false
    for (const item of items) {
      const other = item(row, frame)
      if (other === null) result = null
      else if (isSame(value, other)) return true
    }
    return result
  }
}

/** V8 hashes longer strings by their length alone, so a Set of them takes quadratic time to build. */
const HASHED_LENGTH = 16_383

function isUnhashed(value: Value): value is string {
  return typeof value === 'string' && value.length > HASHED_LENGTH
}

/** The set is built once per execution, whose values are immutable, and lives as long as they do. */
function isInValues(operand: Evaluate, indexes: readonly number[]): Evaluate {
  const lists = new WeakMap<readonly Value[], { readonly set: Set<Value>; readonly long: string[] }>()
  return (row, frame) => {
    const value = operand(row, frame)
    if (value === null) return null
    let list = lists.get(frame.values)
    if (list === undefined) {
      const all = indexes.map((index) => frame.values[index] as Value)
      list = { set: new Set(all.filter((one) => !isUnhashed(one))), long: all.filter(isUnhashed) }
      lists.set(frame.values, list)
    }
    const { set, long } = list
    const isFound = isUnhashed(value) ? isAmong(value, long, frame) : set.has(value)
    return isFound || (set.has(null) ? null : false)
  }
}

function isAmong(text: string, others: readonly string[], { context }: EvalFrame): boolean {
  return others.some((other) => {
    context.meter?.charge(other.length === text.length ? text.length >> 3 : 10)
    return other === text
  })
}

/** GREATEST and LEAST ignore NULLs. */
function extreme(sign: 1 | -1): CompileCall {
  return (_call, args) => (row, frame) => {
    let best: Value = null
    for (const arg of args) {
      const value = arg(row, frame)
      if (value !== null && (best === null || sign * compareValues(value, best) > 0)) best = value
    }
    return best
  }
}

const PAIR = 'same same -> boolean'

export const comparisonFunctions: readonly SqlFunction[] = [
  define(FUNCTION.equal, '=', PAIR, comparison('=')),
  define(FUNCTION.notEqual, '<>', PAIR, comparison('<>')),
  define(FUNCTION.less, '<', PAIR, comparison('<')),
  define(FUNCTION.lessOrEqual, '<=', PAIR, comparison('<=')),
  define(FUNCTION.greater, '>', PAIR, comparison('>')),
  define(FUNCTION.greaterOrEqual, '>=', PAIR, comparison('>=')),
  define(FUNCTION.isDistinct, 'is distinct from', PAIR, isDistinct, specialForm),
  define(FUNCTION.in, 'in', 'same same* -> boolean', isIn, specialForm),
  define(FUNCTION.greatest, 'greatest', 'same* -> first', extreme(1), { compares: 'order' }),
  define(FUNCTION.least, 'least', 'same* -> first', extreme(-1), { compares: 'order' }),
]
