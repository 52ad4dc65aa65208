/**
 * Span filters: conjuncts of a scan's filter that run as loops over stored bytes, without decoding a value (P8). They
 * compare a column or a JSON read with values, or two columns. They cannot fail, so they may run in any order.
 */

import { SPAN_ROWS } from '../../../lib/row-span.ts'
import type { Expression } from '../../expression/expression.ts'
import { type ComparisonOperator, comparisonOf } from '../../expression-binder/conditions.ts'
import { FUNCTION } from '../../functions/function-numbers.ts'
import { storedScale } from '../../rows/layout.ts'
import { powerOfTen } from '../../types/decimal.ts'
import type { SqlType, TypeKind } from '../../types/sql-type.ts'
import { DAY } from '../../types/times.ts'
import type { Decimal, Integer, Value } from '../../types/value.ts'
import { isWidening } from '../../types/widening.ts'
import type { SpanReader, TextTest } from '../span-reader.ts'
import { hasBytesAt } from '../stored-json.ts'
import { type JsonRead, jsonReaderOf, jsonReadOf } from './json-reads.ts'

/** Narrows the selection to the rows that satisfy a conjunct. Returns false if others may remain in it. */
export type SpanFilter = (rows: SpanReader) => boolean

/** The outcomes of a comparison that an operator accepts, one bit each. */
const LESS = 1
const EQUAL = 2
const GREATER = 4
const OUTCOMES: Readonly<Partial<Record<ComparisonOperator, number>>> = {
  '<': LESS,
  '<=': LESS | EQUAL,
  '=': EQUAL,
  '<>': LESS | GREATER,
  '>=': EQUAL | GREATER,
  '>': GREATER,
}

/** Types whose values a double holds exactly. */
const NARROW: readonly TypeKind[] = ['smallint', 'int', 'date', 'time']
const EXACT: readonly TypeKind[] = [...NARROW, 'bigint', 'timestamp', 'datetime', 'decimal', 'numeric']
/** Below this, a double also holds the middle between two integers. */
const MAX_BOUND = 2n ** 52n
/** A subquery builds its filters again for each outer row. */
const MAX_ARGUMENTS = 256
/** Limits on the texts that a column is compared with, which bound the work for each row. */
const MAX_TEXTS = 16
const MAX_TEXT_LENGTH = 64

const left = new Float64Array(SPAN_ROWS)
const right = new Float64Array(SPAN_ROWS)

/** Returns null if the conjunct has no such loop. `values` are those of the execution. */
export function spanFilterOf(
  conjunct: Expression,
  values: readonly Value[],
  isTrue = true,
): SpanFilter | null {
  if (conjunct.kind !== 'call' || conjunct.args.length > MAX_ARGUMENTS) return null
  const [first, ...others] = conjunct.args
  if (first === undefined) return null
  if (conjunct.function === FUNCTION.not) return spanFilterOf(first, values, !isTrue)
  const condition = jsonReadOf(conjunct)
  if (condition !== null) return keepJson(condition, values, null, isTrue)
  const operator = conjunct.function === FUNCTION.like ? 'like' : comparisonOf(conjunct)?.operator
  const [second] = others
  if (operator === undefined || second === undefined) return null
  const accepted = operator === 'like' ? undefined : OUTCOMES[operator]
  const outcomes = accepted === undefined || isTrue ? accepted : accepted ^ (LESS | EQUAL | GREATER)
  if (outcomes !== undefined && first.kind === 'column' && second.kind === 'column') {
    const isNarrow = NARROW.includes(first.type.kind) && NARROW.includes(second.type.kind)
    return isNarrow ? compareColumns(first.column, second.column, outcomes) : null
  }
  const operands = others.map((operand) =>
    operand.kind === 'value' ? (values[operand.index] ?? null) : null,
  )
  if (operands.includes(null)) return null
  const text = first.type.kind !== 'text' ? null : first.kind === 'column' ? first : jsonReadOf(first)
  if (text !== null) {
    const isEquality = outcomes === EQUAL || outcomes === (LESS | GREATER)
    if (outcomes !== undefined && !isEquality) return null
    const test = textTestOf(operands as string[], operator === 'like')
    const expected = isEquality ? outcomes === EQUAL : isTrue
    if (test === null) return null
    return 'calls' in text
      ? keepJson(text, values, test, expected)
      : (rows) => rows.keepTexts(text.column, test, expected)
  }
  const isCast = first.kind === 'call' && first.function === FUNCTION.cast
  const source = isCast ? first.args[0] : first
  if (source?.kind !== 'column' || !isWidening(source.type, first.type)) return null
  const bounds = operands.map((operand) => boundOf(operand, source.type, first.type))
  if (bounds.some(Number.isNaN)) return null
  if (outcomes !== undefined) return compareWith(source.column, bounds[0] as number, outcomes)
  const set = new Set(bounds)
  return keepNumbers(source.column, (value) => set.has(value) === isTrue)
}

/**
 * The number that compares with the stored numbers of a column of type `from` as `value` compares with that column
 * after a cast to `to`. It is NaN if there is none.
 */
function boundOf(value: Value, from: SqlType, to: SqlType): number {
  if (to.kind === 'double' || to.kind === 'float')
    return Number.isFinite(value) ? (value as number) : Number.NaN
  if (!EXACT.includes(from.kind) || !EXACT.includes(to.kind)) return Number.NaN
  const isDecimal = to.kind === 'decimal' || to.kind === 'numeric'
  const units = isDecimal
    ? (value as Decimal).units * powerOfTen(storedScale(from) ?? 0)
    : BigInt(value as Integer)
  const isDays = from.kind === 'date' && to.kind !== 'date'
  const divisor = isDecimal ? powerOfTen((value as Decimal).scale) : BigInt(isDays ? DAY : 1)
  const quotient = units / divisor
  if (quotient >= MAX_BOUND || quotient <= -MAX_BOUND) return Number.NaN
  // No stored number lies between two integers, so any point between them will do.
  return Number(quotient) + Math.sign(Number(units % divisor)) / 2
}

function compareWith(column: number, bound: number, outcomes: number): SpanFilter {
  return (rows) => {
    if (!rows.numbers(column, left)) return false
    const { selected, count } = rows
    let kept = 0
    for (let i = 0; i < count; i++) {
      selected[kept] = selected[i] as number
      kept += isAccepted(left[i] as number, bound, outcomes)
    }
    rows.count = kept
    return true
  }
}

function compareColumns(first: number, second: number, outcomes: number): SpanFilter {
  return (rows) => {
    if (!rows.numbers(first, left) || !rows.numbers(second, right)) return false
    const { selected, count } = rows
    let kept = 0
    for (let i = 0; i < count; i++) {
      selected[kept] = selected[i] as number
      kept += isAccepted(left[i] as number, right[i] as number, outcomes)
    }
    rows.count = kept
    return true
  }
}

/** Returns 1 or 0, without branches, which the CPU could not predict. NaN stands for NULL and is never accepted. */
function isAccepted(a: number, b: number, outcomes: number): number {
  return (+(a < b) & outcomes) | (+(a === b) & (outcomes >> 1)) | (+(a > b) & (outcomes >> 2))
}

function keepNumbers(column: number, holds: (value: number) => boolean): SpanFilter {
  return (rows) => {
    if (!rows.numbers(column, left)) return false
    const { selected, count } = rows
    let kept = 0
    for (let i = 0; i < count; i++) {
      const value = left[i] as number
      if (!Number.isNaN(value) && holds(value)) selected[kept++] = selected[i] as number
    }
    rows.count = kept
    return true
  }
}

function keepJson(
  read: JsonRead,
  values: readonly Value[],
  test: TextTest | null,
  expected: boolean,
): SpanFilter | null {
  const reader = jsonReaderOf(read, values)
  return reader === null ? null : (rows) => reader.keep(rows, test, expected)
}

/** Tests for equality with any of `texts`, or for a match of a LIKE pattern whose only special character is %. */
function textTestOf(texts: readonly string[], isPattern: boolean): TextTest | null {
  // A lone surrogate has no encoding of its own.
  const isPlain = (text: string): boolean =>
    text.length <= MAX_TEXT_LENGTH && Buffer.from(text).toString() === text
  if (texts.length > MAX_TEXTS || !texts.every(isPlain)) return null
  if (isPattern && (texts.length > 1 || /[_\\]/.test(texts[0] as string))) return null
  const pieces = (isPattern ? (texts[0] as string).split('%') : texts).map((text) => Buffer.from(text))
  if (isPattern && pieces.length > 1) return likeTest(pieces)
  const lengths = pieces.map(({ length }) => length)
  const matches: TextTest['matches'] = (bytes, begin, end) => {
    for (const text of pieces) if (text.length === end - begin && hasBytesAt(bytes, begin, text)) return true
    return false
  }
  return { shortest: Math.min(...lengths), longest: Math.max(...lengths), matches }
}

function likeTest(pieces: readonly Buffer[]): TextTest {
  const first = pieces[0] as Buffer
  const last = pieces.at(-1) as Buffer
  const middle = pieces.slice(1, -1).filter(({ length }) => length > 0)
  const matches: TextTest['matches'] = (bytes, begin, end) => {
    let at = begin + first.length
    const to = end - last.length
    if (!hasBytesAt(bytes, begin, first) || !hasBytesAt(bytes, to, last)) return false
    for (const piece of middle) {
      const lastStart = to - piece.length
      const firstByte = piece[0]
      while (at <= lastStart && (bytes[at] !== firstByte || !hasBytesAt(bytes, at, piece))) at++
      if (at > lastStart) return false
      at += piece.length
    }
    return true
  }
  return { shortest: first.length + last.length, longest: Number.POSITIVE_INFINITY, matches }
}
