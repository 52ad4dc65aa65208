/** PostgreSQL's text forms of arrays and records, such as {1,NULL,"a b"} and (1,,"a b"). */

import { escaper, withBackslashes, withoutBackslashes } from '../../../lib/escapes.ts'
import { atOnce, type LongWork } from '../../../lib/long-work.ts'
import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../errors/failure.ts'
import {
  type ArrayShape,
  checkDimensionCount,
  checkShapesAllowed,
  compareShapes,
  mapList,
  nestedText,
  type ShapeSource,
  shapeOfList,
  withShape,
} from '../array-shape.ts'
import type { ArrayType, RowType, SqlType } from '../sql-type.ts'
import { ELEMENT_EXTENT, extentOf, shortened, type Value } from '../value.ts'
import { regVariant } from './builtin-types.ts'

/** Prints a value that is not NULL. */
type PrintItem = (value: Value, type: SqlType) => string

export const MOST_ELEMENTS = limits.sqlTextLength / ELEMENT_EXTENT

export function checkElements(count: number): void {
  if (count > MOST_ELEMENTS) throw new SqlFailure('ARRAY_TOO_LONG', [`${MOST_ELEMENTS}`])
}

function checkExtent(extent: number): void {
  if (extent > limits.sqlTextLength) throw new SqlFailure('TEXT_TOO_LONG', [`${limits.sqlTextLength}`])
}

/** For the size of a row, or of a part of it, on its way out. */
export function checkOutputSize(size: number): void {
  if (size > limits.sqlOutputRowBytes)
    throw new SqlFailure('DATA_ROW_TOO_LARGE', [`${limits.sqlOutputRowBytes}`])
}

/** For elements that may become much longer. It stops as soon as the array is too long. */
export function mapElements<Item>(items: readonly Item[], convert: (item: Item) => Value): readonly Value[] {
  let extent = 0
  return mapList(items, (item) => {
    const value = convert(item)
    extent += ELEMENT_EXTENT + extentOf(value)
    checkExtent(extent)
    return value
  })
}

/** The extent of the elements between two pauses. */
const STEP_EXTENT = 32 * 1024
const STEP_ELEMENTS = STEP_EXTENT / ELEMENT_EXTENT

/** Like mapElements(). `convertLong` returns the work for an element that needs pauses itself, and null for others. */
export function* mapElementsInSteps<Item extends Value>(
  items: readonly Item[],
  convert: (item: Item) => Value,
  convertLong?: (item: Item) => LongWork<Value> | null,
): LongWork<readonly Value[]> {
  const values: Value[] = []
  let extent = 0
  let sincePause = 0
  for (const item of items) {
    const work = convertLong?.(item) ?? null
    const value = work === null ? convert(item) : yield* work
    values.push(value)
    extent += ELEMENT_EXTENT + extentOf(value)
    checkExtent(extent)
    sincePause += ELEMENT_EXTENT + extentOf(item)
    if (sincePause < STEP_EXTENT) continue
    sincePause = 0
    yield
  }
  return withShape(values, shapeOfList(items))
}

/** The elements of an array cannot be arrays themselves, as those of a domain or of int2vector would be. */
export function arrayOfArrays(at = -1): SqlFailure {
  return new SqlFailure('NOT_SUPPORTED', ['an array whose element type is an array', ''], at)
}

export function otherLowerBound(): SqlFailure {
  return new SqlFailure('NOT_SUPPORTED', ['an array whose lower bound is not 1', ''])
}

/** Whether a text is a value of an expression, or is on its way out of the node, where it may be longer. */
export type TextUse = 'value' | 'output'

/** Each level of nesting can double the length of a text, so it is checked as it grows. */
function printItems(
  items: readonly Value[],
  use: TextUse,
  print: (item: Value, at: number) => string,
): string[] {
  let length = 0
  return items.map((item, at) => {
    const text = print(item, at)
    length += text.length
    if (use === 'value') checkExtent(length)
    else checkOutputSize(length)
    return text
  })
}

const QUOTED_ELEMENT = /^$|^null$|[{},"\\ \t\n\r\v\f]/i
const QUOTED_FIELD = /^$|[(),"\\ \t\n\r\v\f]/

const QUOTE = 0x22
const BACKSLASH = 0x5c

const withDoubledQuotes = escaper({ '"': '""', '\\': '\\\\' })

export function arrayText(
  items: readonly Value[],
  { element, variant }: ArrayType,
  print: PrintItem,
  use: TextUse = 'value',
): string {
  if (variant !== undefined && variant !== 'zero-based') return items.join(' ')
  const texts = printItems(items, use, (item) => {
    if (item === null) return 'NULL'
    const text = print(item, element)
    return QUOTED_ELEMENT.test(text) ? `"${withBackslashes(text)}"` : text
  })
  const text = nestedText(texts, shapeOfList(items), (parts) => `{${parts.join(',')}}`)
  return variant === undefined ? text : `[0:${items.length - 1}]=${text}`
}

export function recordText(
  items: readonly Value[],
  { fields }: RowType,
  print: PrintItem,
  use: TextUse = 'value',
): string {
  const texts = printItems(items, use, (item, at) => {
    if (item === null) return ''
    const text = print(item, (fields[at] as RowType['fields'][number]).type)
    return QUOTED_FIELD.test(text) ? `"${withDoubledQuotes(text)}"` : text
  })
  return `(${texts.join(',')})`
}

/** The input function of composite types. `read` is that of the fields. */
export function readRecord(
  text: string,
  { fields, named }: RowType,
  read: (text: string, type: SqlType) => Value,
): readonly Value[] {
  if (named === undefined) throw anonymousInput()
  const malformed = (): SqlFailure => new SqlFailure('MALFORMED_LITERAL', ['record', shortened(text)])
  let at = 0
  while (isSpace(text.charCodeAt(at))) at++
  if (text[at++] !== '(') throw malformed()
  const values = mapElements([...fields.entries()], ([index, { type }]) => {
    if (index > 0 && text[at++] !== ',') throw malformed()
    const start = at
    for (let isQuoted = false; isQuoted || (text[at] !== ',' && text[at] !== ')'); at++) {
      if (at >= text.length) throw malformed()
      if (text[at] === '"') isQuoted = !isQuoted
      else if (text[at] === '\\') at++
    }
    if (regVariant(type) !== null && /[a-z_]/.test(text.slice(start, at)))
      throw new SqlFailure('NOT_SUPPORTED', ['the name of an object in a record literal', 'use ROW(…)'])
    return at === start ? null : read(unquotedField(text.slice(start, at)), type)
  })
  if (text.slice(at).trimEnd() !== ')') throw malformed()
  return values
}

export function anonymousInput(): SqlFailure {
  return new SqlFailure('NOT_SUPPORTED', ['input of anonymous composite types', ''])
}

function unquotedField(text: string): string {
  if (!text.includes('"') && !text.includes('\\')) return text
  const bytes = Buffer.from(text)
  let length = 0
  for (let at = 0, isQuoted = false; at < bytes.length; at++) {
    const isEscape = bytes[at] === BACKSLASH || (isQuoted && bytes[at] === QUOTE && bytes[at + 1] === QUOTE)
    if (!isEscape && bytes[at] === QUOTE) isQuoted = !isQuoted
    else bytes[length++] = bytes[isEscape ? ++at : at] as number
  }
  return bytes.toString('utf8', 0, length)
}

const BOUNDS = /^\s*\[(?:([+-]?\d{1,10}):)?([+-]?\d{1,10})\]\s*(=|(?=\[))/

/** The input function of arrays. `read` is that of the elements. */
export function readArray(
  text: string,
  type: ArrayType,
  read: (text: string, type: SqlType) => Value,
  source?: ShapeSource,
): readonly Value[] {
  return mapElements(splitArrayText(text, type, source), (item) =>
    item === null ? null : read(item, type.element),
  )
}

/** The texts of the elements, with the shape of the array. */
export function splitArrayText(
  text: string,
  type: ArrayType,
  source?: ShapeSource,
): readonly (string | null)[] {
  return atOnce(splitArrayInSteps(text, type, source))
}

export function* splitArrayInSteps(
  text: string,
  { variant }: ArrayType,
  source?: ShapeSource,
): LongWork<readonly (string | null)[]> {
  if (variant !== undefined) return text.match(/\S+/g) ?? []
  const declared: number[] = []
  let at = 0
  for (let found = BOUNDS.exec(text); found !== null;) {
    const [bounds, lower = '1', upper, after] = found
    if (after === '') checkShapesAllowed(source)
    if (Number(lower) !== 1) throw otherLowerBound()
    checkDimensionCount(declared.push(Number(upper)))
    at += bounds.length
    found = after === '' ? BOUNDS.exec(text.slice(at)) : null
  }
  const reader = new ArrayReader(text, at, source)
  const items = yield* reader.items()
  if (declared.length > 0 && compareShapes(declared, shapeOfList(items) ?? [items.length]) !== 0)
    throw reader.malformed()
  return items
}

function isSpace(unit: number): boolean {
  return unit === 0x20 || (unit >= 0x09 && unit <= 0x0d)
}

class ArrayReader {
  readonly #text: string
  readonly #source: ShapeSource | undefined
  #at: number

  constructor(text: string, at: number, source: ShapeSource | undefined) {
    this.#text = text
    this.#source = source
    this.#at = at
  }

  *items(): LongWork<(string | null)[]> {
    const items: (string | null)[] = []
    if (!this.#take('{')) throw this.malformed()
    const shape = yield* this.#list(items, 1)
    this.#skipSpace()
    if (this.#at < this.#text.length) throw this.malformed()
    return withShape(items, shape)
  }

  /** Reads what follows an opening brace, adds its elements to `items`, and returns its shape. */
  *#list(items: (string | null)[], depth: number): LongWork<ArrayShape> {
    if (depth === 1 && this.#take('}')) return [0]
    let length = 0
    let inner: ArrayShape = []
    if (this.#take('{')) {
      checkShapesAllowed(this.#source)
      checkDimensionCount(depth + 1)
      inner = yield* this.#list(items, depth + 1)
      for (length = 1; this.#take(','); checkElements(++length))
        if (!this.#take('{') || compareShapes(yield* this.#list(items, depth + 1), inner) !== 0)
          throw this.malformed()
    } else {
      do {
        checkElements(items.push(this.#take('"') ? this.#quoted() : this.#bare()))
        length++
        if (items.length % STEP_ELEMENTS === 0) yield
      } while (this.#take(','))
    }
    if (!this.#take('}')) throw this.malformed()
    return [length, ...inner]
  }

  malformed(): SqlFailure {
    return new SqlFailure('MALFORMED_LITERAL', ['array', shortened(this.#text)])
  }

  #skipSpace(): void {
    while (isSpace(this.#text.charCodeAt(this.#at))) this.#at++
  }

  #take(character: string): boolean {
    this.#skipSpace()
    if (this.#text[this.#at] !== character) return false
    this.#at++
    return true
  }

  #quoted(): string {
    const text = this.#text
    const start = this.#at
    while (text[this.#at] !== '"') {
      if (this.#at >= text.length) throw this.malformed()
      this.#at += text[this.#at] === '\\' ? 2 : 1
    }
    return withoutBackslashes(text.slice(start, this.#at++))
  }

  /** Whitespace at the end is not part of the element, unless it is escaped. */
  #bare(): string | null {
    const text = this.#text
    const start = this.#at
    let end = start
    for (let next = text[start]; next !== ',' && next !== '}'; next = text[this.#at]) {
      if (next === undefined || next === '"' || next === '{') throw this.malformed()
      this.#at += next === '\\' ? 2 : 1
      if (!isSpace(next.charCodeAt(0))) end = this.#at
    }
    if (end === start) throw this.malformed()
    const written = text.slice(start, end)
    return /^null$/i.test(written) ? null : withoutBackslashes(written)
  }
}
