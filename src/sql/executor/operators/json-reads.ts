/**
 * JSON reads: operators on a jsonb column, such as meta->'a'->>'b', that a scan evaluates on the stored bytes (Q19).
 * They skip to the member that they need and decode only that. Whatever they do not cover is left to the closures.
 */

import type { CallExpression, Expression } from '../../expression/expression.ts'
import { FUNCTION } from '../../functions/function-numbers.ts'
import { indexOfStep } from '../../functions/json-text.ts'
import { CONTAINER } from '../../functions/postgres/container-numbers.ts'
import { StoredRow } from '../../rows/row-codec.ts'
import { readText } from '../../rows/short-texts.ts'
import { type JsonTree, parseTree, unquote } from '../../types/json-tree.ts'
import { Jsonb } from '../../types/jsonb.ts'
import type { Value } from '../../types/value.ts'
import type { SpanReader, TextTest } from '../span-reader.ts'
import {
  endOfValue,
  followPath,
  hasElement,
  hasEscape,
  hasName,
  isJsonNull,
  isScalar,
  isString,
  type StoredJsonStep,
  scalarBytes,
} from '../stored-json.ts'

/** What the arguments after the document mean, by the number of the function. */
const OPERANDS: ReadonlyMap<number, 'step' | 'path' | 'name' | 'contained' | 'equal'> = new Map([
  [1320, 'step'], // ->
  [1321, 'step'], // ->>
  [1322, 'path'], // #>
  [1323, 'path'], // #>>
  [1324, 'path'], // jsonb_extract_path
  [1325, 'path'], // jsonb_extract_path_text
  [CONTAINER.jsonbSubscript, 'path'],
  [1340, 'name'], // ?
  [1343, 'contained'], // @>
  [FUNCTION.equal, 'equal'],
])

/** Each step may pass over the whole document, and a span is read without a look at the time slice. */
const MAX_STEPS = 12
/** Units of the cost meter for each step and byte of the document. */
const STEP_BYTE_COST = 5
/** A subquery encodes the operands again for each outer row. */
const MAX_OPERAND_LENGTH = 256
/** The tag and the length that precede the text of a stored value. */
const TEXT_OFFSET = 5

export interface JsonRead {
  readonly column: number
  /** The first is applied to the column, and each other one to the result of the previous one. */
  readonly calls: readonly CallExpression[]
}

/** Returns null unless the expression is a chain of such operators, whose operands are the same for all rows. */
export function jsonReadOf(expression: Expression): JsonRead | null {
  const calls: CallExpression[] = []
  let part: Expression | undefined = expression
  for (; part?.kind === 'call' && calls.length < MAX_STEPS; part = part.args[0]) {
    if (!OPERANDS.has(part.function) || part.args[0]?.type.kind !== 'jsonb') return null
    if (!part.args.slice(1).every(isOperand)) return null
    calls.unshift(part)
  }
  if (part?.kind !== 'column' || calls.length === 0) return null
  return { column: part.column, calls }
}

/** Many operands of such a read are left to a closure that parses the document, which is slow and may fail. */
export function comparesValues({ calls }: JsonRead): boolean {
  return calls.at(-1)?.args[1]?.type.kind === 'jsonb'
}

function isOperand({ kind }: Expression): boolean {
  return kind === 'value' || kind === 'constant'
}

/** Tests the value at an offset of a document that ends at `end`. */
type JsonTest = (bytes: Buffer, at: number, end: number) => boolean

/** Prepares a read for the values of one run. Returns null if an operand is NULL, too long or too complex. */
export function jsonReaderOf({ column, calls }: JsonRead, values: readonly Value[]): JsonReader | null {
  const path: StoredJsonStep[] = []
  let test: JsonTest | null = null
  for (const call of calls) {
    const meaning = OPERANDS.get(call.function)
    for (const arg of call.args.slice(1)) {
      const value = arg.kind === 'value' ? values[arg.index] : arg.kind === 'constant' ? arg.value : null
      for (const operand of Array.isArray(value) ? value : [value]) {
        if (meaning === 'contained' || meaning === 'equal') {
          if (!(operand instanceof Jsonb) || operand.text.length > MAX_OPERAND_LENGTH) return null
          test = meaning === 'equal' ? equalityTest(operand.text) : containmentTest(operand.text)
          if (test === null) return null
        } else if (meaning === 'step' && typeof operand === 'number') {
          path.push({ key: null, index: operand, takesScalar: operand === 0 || operand === -1 })
        } else if (typeof operand !== 'string' || operand.length > MAX_OPERAND_LENGTH) return null
        else if (meaning === 'name') test = nameTest(operand)
        else path.push(keyStep(operand, meaning === 'path' ? indexOfStep(operand) : Number.NaN))
        if (path.length > MAX_STEPS) return null
      }
    }
  }
  return new JsonReader(column, path, test, calls.at(-1)?.type.kind === 'text')
}

function keyStep(key: string, index = Number.NaN): StoredJsonStep {
  return { key: Buffer.from(JSON.stringify(key)), index, takesScalar: false }
}

function nameTest(name: string): JsonTest {
  const quoted = Buffer.from(JSON.stringify(name))
  return (bytes, at, end) => hasName(bytes, at, end, quoted)
}

function isContainer(json: string): boolean {
  return json.startsWith('{') || json.startsWith('[')
}

/** Covers scalars. */
function equalityTest(other: string): JsonTest | null {
  if (isContainer(other)) return null
  const scalar = scalarBytes(other)
  return (bytes, at, end) => isScalar(bytes, at, end, scalar)
}

/** Covers objects and arrays that are not empty, if the arrays have only scalars. It looks for each scalar in turn. */
function containmentTest(contained: string): JsonTest | null {
  if (!isContainer(contained)) return null
  const tests: JsonTest[] = []
  let steps = 0
  const add = (tree: JsonTree, path: readonly StoredJsonStep[], matches = isScalar): boolean => {
    if (tree instanceof Map)
      return tree.size > 0 && [...tree].every(([key, value]) => add(value, [...path, keyStep(key)]))
    if (typeof tree !== 'string')
      return tree.length > 0 && tree.every((item) => typeof item === 'string' && add(item, path, hasElement))
    const scalar = scalarBytes(tree)
    tests.push((bytes, from, end) => {
      const at = followPath(bytes, from, end, path)
      return at >= 0 && matches(bytes, at, end, scalar)
    })
    steps += path.length + 1
    return steps <= MAX_STEPS
  }
  if (!add(parseTree(contained), [])) return null
  return (bytes, at, end) => {
    for (const test of tests) if (!test(bytes, at, end)) return false
    return true
  }
}

/** The results of JsonReader.#find() that are not offsets. */
const NULL = -1
const NOT_STORED = -2

export class JsonReader {
  /** What a read costs at most for each byte of the document. */
  readonly byteCost: number
  readonly #column: number
  readonly #path: readonly StoredJsonStep[]
  /** If there is one, its result is that of the read. */
  readonly #test: JsonTest | null
  readonly #isText: boolean
  /** The end of the document that #find() has searched last. */
  #end = 0

  constructor(column: number, path: readonly StoredJsonStep[], test: JsonTest | null, isText: boolean) {
    this.byteCost = STEP_BYTE_COST * (1 + path.length + (test === null ? 0 : MAX_STEPS))
    this.#column = column
    this.#path = path
    this.#test = test
    this.#isText = isText
  }

  /** Returns undefined if the row is older than the column or its type, or if the result is an error. */
  read(row: StoredRow): Value | undefined {
    const at = this.#find(row)
    if (at < 0) return at === NULL ? null : undefined
    const { bytes } = row
    if (this.#test !== null) return this.#test(bytes, at, this.#end)
    const end = endOfValue(bytes, at, this.#end)
    if (!this.#isText) return new Jsonb(readText(bytes, at, end))
    if (!isString(bytes, at)) return readText(bytes, at, end)
    if (!hasEscape(bytes, at, end)) return readText(bytes, at + 1, end - 1)
    const text = unquote(readText(bytes, at, end))
    return text.includes('\0') ? undefined : text
  }

  /**
   * A span filter: keeps the rows for which the result, or with `text` that test of it, is `expected`. Returns false if
   * it has also kept rows that it could not decide.
   */
  keep(rows: SpanReader, text: TextTest | null, expected: boolean): boolean {
    const { selected, count } = rows
    const row = new StoredRow()
    let isDecided = true
    let kept = 0
    for (let i = 0; i < count; i++) {
      const at = this.#find(rows.read(i, row))
      if (at === NULL) continue
      const result = at === NOT_STORED ? undefined : this.#matches(row.bytes, at, text)
      if (result === undefined) isDecided = false
      if (result !== !expected) selected[kept++] = selected[i] as number
    }
    rows.count = kept
    return isDecided
  }

  /** Returns undefined for a string that would have to be decoded. */
  #matches(bytes: Buffer, at: number, text: TextTest | null): boolean | undefined {
    if (text === null) return this.#test?.(bytes, at, this.#end)
    const quotes = isString(bytes, at) ? 1 : 0
    const begin = at + quotes
    const end = endOfValue(bytes, at, this.#end) - quotes
    if (quotes > 0 && hasEscape(bytes, begin, end)) return undefined
    return end - begin >= text.shortest && end - begin <= text.longest && text.matches(bytes, begin, end)
  }

  /** The offset of the value at the end of the path. */
  #find(row: StoredRow): number {
    const begin = row.taggedAt(this.#column)
    if (begin < 0) return row.at(this.#column) === null ? NULL : NOT_STORED
    const { bytes } = row
    const end = begin + row.storedBytesOf(this.#column)
    if (end === begin) return NULL
    this.#end = end
    const at = followPath(bytes, begin + TEXT_OFFSET, end, this.#path)
    return at < 0 || (this.#isText && isJsonNull(bytes, at)) ? NULL : at
  }
}
