/** Expression parser: parses operators by precedence climbing. operands.ts parses their operands. */

import { plainCall } from './calls.ts'
import { parseGroup, parseOperand } from './operands.ts'
import { LEVEL, levelOf } from './operators.ts'
import type { ExpressionSyntax } from './query-syntax.ts'
import type { Reader } from './reader.ts'
import { SIGN } from './tokens.ts'
import { parseCollation } from './types.ts'

type Like = Extract<ExpressionSyntax, { readonly kind: 'like' }>['operator']

const LIKE_WORDS = ['between', 'in', 'like', 'ilike', 'similar']

export function parseExpression(
  reader: Reader,
  lowest: number = LEVEL.lowest,
  isPlain = false,
): ExpressionSyntax {
  reader.enter()
  let links = 1
  let left = parsePrefix(reader, isPlain)
  // The precedence of the operator just parsed, if it is non-associative: a < b < c is an error.
  let single = 0
  for (;;) {
    const level = levelOf(reader.word, reader.kind === SIGN)
    if (level === 0 || level < lowest || (isPlain && !isPlainOperator(reader, level))) break
    if (reader.word === 'not' && !LIKE_WORDS.includes(reader.peek())) break
    if (level === single) reader.fail('which comparison comes first? put it in parentheses')
    left = parseNext(reader, left, level, isPlain)
    single = isOpen(left, level) ? level : 0
    reader.enter()
    links++
  }
  reader.leave(links)
  return left
}

function isPlainOperator(reader: Reader, level: number): boolean {
  if (level === LEVEL.is) {
    return reader.word === 'is' && (reader.peek() === 'distinct' || reader.peek(2) === 'distinct')
  }
  return level === LEVEL.comparison || (level >= LEVEL.other && level <= LEVEL.power)
}

/** Whether `node` ends in a bare operand, so that another operator of the same precedence would be ambiguous. */
function isOpen(node: ExpressionSyntax, level: number): boolean {
  switch (level) {
    case LEVEL.comparison:
      return node.kind === 'binary'
    case LEVEL.is:
      return node.kind === 'distinct'
    case LEVEL.like:
      return node.kind === 'between' || node.kind === 'like'
    default:
      return false
  }
}

function parsePrefix(reader: Reader, isPlain: boolean): ExpressionSyntax {
  const { at, word } = reader
  if (word === 'not') {
    if (isPlain) reader.fail()
    reader.advance()
    return { kind: 'unary', operator: 'not', operand: parseExpression(reader, LEVEL.not), at }
  }
  if (reader.kind !== SIGN || word === '(') return parseOperand(reader)
  const isSign = word === '-' || word === '+'
  if (!isSign && (word === '?' || word === '`' || levelOf(word, true) !== LEVEL.other))
    return parseOperand(reader)
  reader.advance()
  const operand = parseExpression(reader, isSign ? LEVEL.sign : LEVEL.other + 1, isPlain)
  return { kind: 'unary', operator: word, operand, at }
}

/** Parses the operator that follows `left`. */
function parseNext(
  reader: Reader,
  left: ExpressionSyntax,
  level: number,
  isPlain: boolean,
): ExpressionSyntax {
  switch (level) {
    case LEVEL.or:
    case LEVEL.and:
      return parseChain(reader, left, level)
    case LEVEL.is:
      return parseIs(reader, left, isPlain)
    case LEVEL.like:
      return parseLike(reader, left)
    case LEVEL.zone:
      return parseZone(reader, left)
    case LEVEL.refused:
      if (reader.word !== 'collate') reader.unsupported(reader.word.toUpperCase())
      parseCollation(reader)
      return left
    default:
      return parseBinary(reader, left, level, isPlain)
  }
}

function parseBinary(
  reader: Reader,
  left: ExpressionSyntax,
  level: number,
  isPlain: boolean,
): ExpressionSyntax {
  const { at } = reader
  const operator = reader.word === '!=' ? '<>' : reader.word
  reader.advance()
  const quantified = parseQuantified(reader, left, operator, at)
  if (quantified !== null) return quantified
  const right = parseExpression(reader, level + 1, isPlain)
  return { kind: 'binary', operator, left, right, at }
}

/** Parses ANY, SOME or ALL after an operator. */
function parseQuantified(
  reader: Reader,
  left: ExpressionSyntax,
  operator: string,
  at: number,
): ExpressionSyntax | null {
  const { word } = reader
  if (word !== 'any' && word !== 'some' && word !== 'all') return null
  reader.advance()
  const group = parseGroup(reader)
  const right = 'kind' in group ? group : only(reader, group)
  return { kind: 'quantified', operator, left, quantifier: word === 'all' ? 'all' : 'any', right, at }
}

function only(reader: Reader, group: readonly ExpressionSyntax[]): ExpressionSyntax {
  const [first] = group
  if (first === undefined || group.length > 1)
    reader.fail('one array or one query is expected in the parentheses')
  return first
}

/** Parses a OR b OR c … into a balanced tree, in order, because applications generate thousands of terms. */
function parseChain(reader: Reader, first: ExpressionSyntax, level: number): ExpressionSyntax {
  const operator = reader.word
  const operands = [first]
  const places = [first.at]
  while (reader.word === operator) {
    places.push(reader.at)
    reader.advance()
    operands.push(parseExpression(reader, level + 1))
  }
  const join = (from: number, to: number): ExpressionSyntax => {
    if (to - from === 1) return operands[from] ?? first
    const middle = (from + to + 1) >> 1
    return {
      kind: 'binary',
      operator,
      left: join(from, middle),
      right: join(middle, to),
      at: places[middle] ?? 0,
    }
  }
  return join(0, operands.length)
}

function parseIs(reader: Reader, operand: ExpressionSyntax, isPlain: boolean): ExpressionSyntax {
  const { at } = reader
  if (reader.take('isnull')) return { kind: 'is', operand, what: 'null', isNegated: false, at }
  if (reader.take('notnull')) return { kind: 'is', operand, what: 'null', isNegated: true, at }
  reader.expect('is')
  const isNegated = reader.take('not')
  if (reader.take('distinct')) {
    reader.expect('from')
    const right = parseExpression(reader, LEVEL.is + 1, isPlain)
    return { kind: 'distinct', left: operand, right, isNegated, at }
  }
  const { word } = reader
  if (word === 'document' || word === 'json' || word === 'normalized')
    reader.unsupported(`IS ${word.toUpperCase()}`)
  const what = reader.expectOne(['null', 'true', 'false', 'unknown', 'distinct'])
  return { kind: 'is', operand, what: what as 'null' | 'true' | 'false' | 'unknown', isNegated, at }
}

function parseLike(reader: Reader, operand: ExpressionSyntax): ExpressionSyntax {
  const { at } = reader
  const isNegated = reader.take('not')
  const word = reader.expectOne(LIKE_WORDS)
  if (word === 'between') return parseBetween(reader, operand, isNegated, at)
  if (word === 'in') return parseIn(reader, operand, isNegated, at)
  if (word === 'similar') reader.expect('to')
  const operator = word as Like
  const quantified = parseQuantified(reader, operand, isNegated ? `not ${operator}` : operator, at)
  if (quantified !== null) return quantified
  const pattern = parseExpression(reader, LEVEL.like + 1)
  const sign = reader.take('escape') ? parseExpression(reader, LEVEL.like + 1) : null
  return { kind: 'like', operand, pattern, escape: sign, operator, isNegated, at }
}

function parseBetween(
  reader: Reader,
  operand: ExpressionSyntax,
  isNegated: boolean,
  at: number,
): ExpressionSyntax {
  const isSymmetric = reader.take('symmetric')
  if (!isSymmetric) reader.take('asymmetric')
  const low = parseExpression(reader, LEVEL.lowest, true)
  reader.expect('and')
  const high = parseExpression(reader, LEVEL.like + 1)
  return { kind: 'between', operand, low, high, isSymmetric, isNegated, at }
}

function parseIn(
  reader: Reader,
  operand: ExpressionSyntax,
  isNegated: boolean,
  at: number,
): ExpressionSyntax {
  if (reader.word !== '(') reader.fail('the values of IN stand in parentheses')
  // Applications generate empty lists. Nothing is in an empty list, not even NULL.
  if (reader.takeAll('( )')) return reader.constant({ kind: 'boolean', value: isNegated }, at)
  return { kind: 'in', operand, items: parseGroup(reader), isNegated, at }
}

function parseZone(reader: Reader, operand: ExpressionSyntax): ExpressionSyntax {
  const { at } = reader
  if (!reader.takeAll('at time zone')) reader.unsupported('AT LOCAL', "write AT TIME ZONE 'UTC'")
  const zone = parseExpression(reader, LEVEL.zone + 1)
  return plainCall('timezone', [zone, operand], at)
}
