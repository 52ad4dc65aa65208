/** The input functions of tsvector and tsquery. to_tsquery() has the same grammar, but normalizes each operand. */

import { atOnce, type LongWork } from '../../../lib/long-work.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { checkNoNul } from '../postgres/bytes-input.ts'
import { shortened } from '../value.ts'
import {
  checkDistance,
  checkTreeSize,
  type TsBinary,
  type TsNode,
  type TsQuery,
  tsQueryOf,
} from './tsquery.ts'
import {
  checkContentLength,
  MAX_CONTENT_BYTES,
  MAX_POSITION,
  type TsEntry,
  type TsVector,
  tsVectorInSteps,
  WEIGHT_LETTERS,
  WEIGHT_SHIFT,
} from './tsvector.ts'

/** The white space of a UTF-8 locale, for a character class. `\s` would depend on the runtime's Unicode tables. */
export const SPACE = '\\t-\\r \\u1680\\u2000-\\u2006\\u2008-\\u200a\\u2028\\u2029\\u205f\\u3000'

const SPACES = new RegExp(`[${SPACE}]+`, 'y')
const QUOTED_RUN = /[^'\\]+/y
const BARE_RUNS = {
  tsvector: new RegExp(`[^${SPACE}:\\\\]+`, 'y'),
  tsquery: new RegExp(`[^${SPACE}:\\\\!&|()<]+`, 'y'),
}
const DIGITS = /\d+/y
/** PostgreSQL ignores digits after a weight, and lets another weight follow the default one. */
const POSITION_WEIGHT = /[\dDd]*(?:[A-Ca-c*]\d*)?/y
const OPERAND_MARKS = /:[A-Da-d*]*/y
const PHRASE_OPERATOR = /<(?:-|\d+)>/y

/** No value prints as more. It bounds the work for COPY and parameters, which the cost meter does not see. */
const MAX_INPUT_LENGTH = 4 * MAX_CONTENT_BYTES

export class SearchScanner {
  readonly #text: string
  readonly #type: keyof typeof BARE_RUNS
  #at = 0

  constructor(text: string, type: keyof typeof BARE_RUNS) {
    checkContentLength(type, text.length, MAX_INPUT_LENGTH)
    this.#text = checkNoNul(text)
    this.#type = type
  }

  /** Consumes what a sticky pattern matches. The result is empty if it does not match. */
  take(pattern: RegExp): string {
    const from = this.#at
    pattern.lastIndex = from
    if (pattern.test(this.#text)) this.#at = pattern.lastIndex
    return this.#text.slice(from, this.#at)
  }

  /** The code point that starts `offset` code units ahead, or 0 after the end. */
  peek(offset: number): number {
    return this.#text.codePointAt(this.#at + offset) ?? 0
  }

  accept(character: string): boolean {
    if (this.#text[this.#at] !== character) return false
    this.#at++
    return true
  }

  /** Skips white space, and reports whether anything follows it. */
  hasMore(): boolean {
    this.take(SPACES)
    return this.#at < this.#text.length
  }

  lexeme(): string {
    const isQuoted = this.accept("'")
    let lexeme = this.#type === 'tsvector' && this.accept(':') ? ':' : ''
    for (;;) {
      lexeme += this.take(isQuoted ? QUOTED_RUN : BARE_RUNS[this.#type])
      if (this.accept('\\')) lexeme += this.#text[this.#at++] ?? this.fail('there is no escaped character')
      else if (isQuoted && !this.accept("'")) this.fail()
      else if (isQuoted && this.accept("'")) lexeme += "'"
      else return lexeme || this.fail()
    }
  }

  fail(reason = `syntax error in ${this.#type}`): never {
    throw new SqlFailure('SEARCH_SYNTAX', [reason, shortened(this.#text)])
  }
}

/** The weight of a letter in either case, or -1. */
export function weightOf(letter: string): number {
  return letter === '' ? -1 : `${WEIGHT_LETTERS}dcba`.indexOf(letter) % 4
}

export function readTsVector(text: string): TsVector {
  return atOnce(readTsVectorInSteps(text))
}

export function readTsVectorInSteps(text: string): LongWork<TsVector> {
  return tsVectorInSteps(readEntries(new SearchScanner(text, 'tsvector')))
}

function* readEntries(scanner: SearchScanner): Iterable<TsEntry> {
  while (scanner.hasMore())
    yield { lexeme: scanner.lexeme(), positions: scanner.accept(':') ? readPositions(scanner) : [] }
}

function readPositions(scanner: SearchScanner): number[] {
  const positions: number[] = []
  do {
    const position = Math.min(Number(scanner.take(DIGITS) || scanner.fail()), MAX_POSITION)
    if (position === 0) scanner.fail('wrong position info in tsvector')
    let weight = 0
    for (const mark of scanner.take(POSITION_WEIGHT))
      weight = Math.max(weight, weightOf(mark === '*' ? 'A' : mark))
    positions.push((weight << WEIGHT_SHIFT) | position)
  } while (scanner.accept(','))
  return scanner.take(SPACES) === '' && scanner.hasMore() ? scanner.fail() : positions
}

/** A part of a query without its stop words. A phrase that contains it must still count their positions. */
export interface QueryPart {
  /** Null if it had only stop words. Both distances are then its whole width. */
  readonly node: TsNode | null
  /** The distances that were removed at its two ends. */
  readonly before: number
  readonly after: number
}

export function partOf(node: TsNode | null): QueryPart {
  return { node, before: 0, after: 0 }
}

export function negatedPart(part: QueryPart): QueryPart {
  return part.node === null ? part : { ...part, node: { kind: 'not', operand: part.node } }
}

export function joinedParts(
  kind: TsBinary['kind'],
  left: QueryPart,
  right: QueryPart,
  distance = 0,
): QueryPart {
  if (kind !== 'phrase') {
    if (left.node === null) return right.node === null && left.before > right.before ? left : right
    return right.node === null ? left : partOf({ kind, left: left.node, right: right.node, distance })
  }
  const gap = left.after + distance + right.before
  if (left.node === null)
    return { node: right.node, before: gap, after: right.node === null ? gap : right.after }
  if (right.node === null) return { node: left.node, before: left.before, after: gap }
  const node = { kind, left: left.node, right: right.node, distance: gap }
  return { node, before: left.before, after: right.after }
}

/** Returns null for a stop word. */
type OperandReader = (text: string, weights: number, isPrefix: boolean) => TsNode | null

export function lexemeNode(text: string, weights: number, isPrefix: boolean): TsNode {
  return { kind: 'lexeme', word: Buffer.from(text), weights, isPrefix }
}

export function readTsQuery(text: string, nodeOf: OperandReader = lexemeNode): TsQuery {
  const scanner = new SearchScanner(text, 'tsquery')
  let nodes = 0

  const unary = (depth: number): QueryPart => {
    checkTreeSize(++nodes, depth)
    let negations = 0
    while (scanner.hasMore() && scanner.accept('!')) checkTreeSize(++nodes, ++negations)
    const isNested = scanner.accept('(')
    let part = isNested ? expression(depth + 1) : operand()
    if (isNested && !scanner.accept(')')) scanner.fail()
    for (; negations > 0; negations--) part = negatedPart(part)
    return part
  }

  const operand = (): QueryPart => {
    if (!scanner.hasMore()) scanner.fail('no operand in tsquery')
    const lexeme = scanner.lexeme()
    const marks = scanner.take(OPERAND_MARKS)
    let weights = 0
    for (const mark of marks) if (weightOf(mark) !== -1) weights |= 1 << weightOf(mark)
    return partOf(nodeOf(lexeme, weights, marks.includes('*')))
  }

  // One function handles all three precedences, so that nested parentheses need little stack.
  const expression = (depth: number): QueryPart => {
    let any: QueryPart | undefined
    do {
      let all: QueryPart | undefined
      do {
        let phrase = unary(depth)
        for (let distance = readDistance(scanner); distance !== null; distance = readDistance(scanner))
          phrase = joinedParts('phrase', phrase, unary(depth), distance)
        all = all === undefined ? phrase : joinedParts('and', all, phrase)
      } while (scanner.accept('&'))
      any = any === undefined ? all : joinedParts('or', any, all)
    } while (scanner.accept('|'))
    return any
  }

  const root = scanner.hasMore() ? expression(1).node : null
  return scanner.hasMore() ? scanner.fail() : tsQueryOf(root)
}

/** Skips white space, and reads a phrase operator if one follows. */
function readDistance(scanner: SearchScanner): number | null {
  const operator = scanner.hasMore() && scanner.take(PHRASE_OPERATOR)
  if (!operator) return null
  return operator === '<->' ? 1 : checkDistance(Number(operator.slice(1, -1)))
}
