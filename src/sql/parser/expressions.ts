/** Expression parser: parses operators by precedence climbing. operands.ts parses their operands. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { extensionFunctionsNamed, isNameOfExtensionType } from '../functions/function-table.ts'
import { isBareAlias, STANDARD_FUNCTIONS } from '../names/keywords.ts'
import { checkNoNul } from '../types/postgres/bytes-input.ts'
import { parseNormalForm, plainCall } from './calls.ts'
import { LIST, SYMBOL } from './lexer.ts'
import { arrayOfList, endOfLongList } from './long-lists.ts'
import { parseGroup, parseOperand } from './operands.ts'
import type { ExpressionSyntax } from './query-syntax.ts'
import { parseJsonPredicate } from './sql-json.ts'
import { checkList } from './statement-size.ts'
import type { TokenReader } from './token-reader.ts'
import { parseCollation } from './types.ts'

/** The precedence of infix operators, as in PostgreSQL. */
const PRECEDENCE = {
  lowest: 0,
  or: 1,
  and: 2,
  not: 3,
  is: 4,
  comparison: 5,
  like: 6,
  other: 7,
  sum: 8,
  product: 9,
  power: 10,
  zone: 11,
  /** COLLATE, and OVERLAPS, whose operands are rows. */
  postfix: 12,
  sign: 13,
} as const

/** Symbols that are not listed here are operators too, with precedence `other`. */
const precedences: ReadonlyMap<string, number> = new Map([
  ['or', PRECEDENCE.or],
  ['and', PRECEDENCE.and],
  ['is', PRECEDENCE.is],
  ['isnull', PRECEDENCE.is],
  ['notnull', PRECEDENCE.is],
  ...['=', '<>', '!=', '<', '<=', '>', '>='].map((sign) => [sign, PRECEDENCE.comparison] as const),
  ...['between', 'in', 'like', 'ilike', 'similar', 'not'].map((word) => [word, PRECEDENCE.like] as const),
  ['+', PRECEDENCE.sum],
  ['-', PRECEDENCE.sum],
  ...['*', '/', '%'].map((sign) => [sign, PRECEDENCE.product] as const),
  ['^', PRECEDENCE.power],
  ['at', PRECEDENCE.zone],
  ['collate', PRECEDENCE.postfix],
  ['overlaps', PRECEDENCE.postfix],
])
/** Symbols that are not operators. */
const punctuation = new Set(['(', ')', '[', ']', ',', ';', '.', ':', '::', ':=', '=>', '..'])

/** Returns 0 if the token is not an infix operator. */
function precedenceOf(word: string, isSymbol: boolean): number {
  const level = precedences.get(word)
  if (level !== undefined) return level
  return isSymbol && !punctuation.has(word) ? PRECEDENCE.other : 0
}

type Like = Extract<ExpressionSyntax, { readonly kind: 'like' }>['operator']

const LIKE_SYMBOLS: ReadonlyMap<string, Like> = new Map([
  ['~~', 'like'],
  ['!~~', 'like'],
  ['~~*', 'ilike'],
  ['!~~*', 'ilike'],
])
/** What can follow an item of a select list, but not an operator. */
const AFTER_ITEM: ReadonlySet<string> = new Set([',', 'from'])
const LIKE_WORDS = ['between', 'in', 'like', 'ilike', 'similar']

export function parseExpression(
  reader: TokenReader,
  lowest: number = PRECEDENCE.lowest,
  isRestricted = false,
): ExpressionSyntax {
  reader.enter()
  let links = 1
  let left = parsePrefix(reader, isRestricted)
  // The precedence of the operator just parsed, if it is non-associative: a < b < c is an error.
  let nonAssociative = 0
  for (;;) {
    const level = isQualifiedOperator(reader)
      ? PRECEDENCE.other
      : precedenceOf(reader.word, reader.kind === SYMBOL)
    if (level === 0 || level < lowest || (isRestricted && !isRestrictedOperator(reader, level))) break
    if (reader.word === 'not' && !LIKE_WORDS.includes(reader.peek())) break
    if (reader.dialect === 'postgres' && isPlainWord(reader)) break
    if (level === nonAssociative) reader.fail('comparisons cannot be chained; add parentheses')
    left = parseNext(reader, left, level, isRestricted)
    nonAssociative = isOpen(left, level) ? level : 0
    reader.enter()
    links++
  }
  reader.leave(links)
  return left
}

/** Whether a word that could begin an operator does not, as in SELECT now() at FROM t. */
function isPlainWord(reader: TokenReader): boolean {
  if (reader.kind !== SYMBOL && isBareAlias(reader.word) && AFTER_ITEM.has(reader.peek())) return true
  if (reader.word === 'similar') return reader.peek() !== 'to'
  return reader.word === 'at' && reader.peek() !== 'time' && reader.peek() !== 'local'
}

function isQualifiedOperator(reader: TokenReader): boolean {
  return reader.word === 'operator' && reader.dialect === 'postgres' && reader.peek() === '('
}

/** The schema in OPERATOR(schema.symbol). It consumes nothing. */
function operatorSchema(reader: TokenReader): { readonly schema: string } | null {
  if (!isQualifiedOperator(reader) || reader.peek(3) !== '.') return null
  const { at } = reader
  reader.moveTo(at + 2)
  const schema = reader.anyName().text
  reader.moveTo(at)
  return { schema }
}

/** Parses a symbol, or OPERATOR(pg_catalog.symbol). */
export function parseOperator(reader: TokenReader): string {
  const isQualified = reader.takeAll('operator (')
  if (isQualified && reader.kind !== SYMBOL) {
    const isStandard = reader.anyName().text === STANDARD_FUNCTIONS
    const symbol = reader.peek()
    if (!isStandard && !isNameOfExtensionType(symbol) && extensionFunctionsNamed(symbol).length === 0)
      reader.unsupported('an operator outside pg_catalog')
    reader.expect('.')
  }
  const { word } = reader
  if (reader.kind !== SYMBOL || punctuation.has(word)) reader.fail('an operator is expected')
  reader.advance()
  if (isQualified) reader.expect(')')
  return word === '!=' ? '<>' : word
}

function isRestrictedOperator(reader: TokenReader, level: number): boolean {
  if (level === PRECEDENCE.is) {
    return reader.word === 'is' && (reader.peek() === 'distinct' || reader.peek(2) === 'distinct')
  }
  return level === PRECEDENCE.comparison || (level >= PRECEDENCE.other && level <= PRECEDENCE.power)
}

/** Whether `node` ends in a bare operand, so that another operator of the same precedence would be ambiguous. */
function isOpen(node: ExpressionSyntax, level: number): boolean {
  switch (level) {
    case PRECEDENCE.comparison:
      return node.kind === 'binary'
    case PRECEDENCE.is:
      return node.kind === 'distinct'
    case PRECEDENCE.like:
      return node.kind === 'between' || node.kind === 'like'
    default:
      return false
  }
}

function parsePrefix(reader: TokenReader, isRestricted: boolean): ExpressionSyntax {
  const { at, word } = reader
  if (word === 'not') {
    if (isRestricted) reader.fail()
    reader.advance()
    return { kind: 'unary', operator: 'not', operand: parseExpression(reader, PRECEDENCE.not), at }
  }
  if (isQualifiedOperator(reader)) {
    const operator = parseOperator(reader)
    return {
      kind: 'unary',
      operator,
      operand: parseExpression(reader, PRECEDENCE.other + 1, isRestricted),
      at,
    }
  }
  if (reader.kind !== SYMBOL || word === '(') return parseOperand(reader)
  const isSign = word === '-' || word === '+'
  if (!isSign && (word === '?' || word === '`' || precedenceOf(word, true) !== PRECEDENCE.other))
    return parseOperand(reader)
  reader.advance()
  const operand = parseExpression(reader, isSign ? PRECEDENCE.sign : PRECEDENCE.other + 1, isRestricted)
  return { kind: 'unary', operator: word, operand, at }
}

/** Parses the operator that follows `left`. */
function parseNext(
  reader: TokenReader,
  left: ExpressionSyntax,
  level: number,
  isRestricted: boolean,
): ExpressionSyntax {
  switch (level) {
    case PRECEDENCE.or:
    case PRECEDENCE.and:
      return parseChain(reader, left, level)
    case PRECEDENCE.is:
      return parseIs(reader, left, isRestricted)
    case PRECEDENCE.like:
      return parseLike(reader, left)
    case PRECEDENCE.zone:
      return parseZone(reader, left)
    case PRECEDENCE.postfix: {
      if (reader.word === 'overlaps') return parseOverlaps(reader, left)
      const collation = parseCollation(reader)
      return collation === null ? left : { kind: 'collate', operand: left, collation, at: collation.at - 1 }
    }
    default:
      return parseBinary(reader, left, level, isRestricted)
  }
}

function parseBinary(
  reader: TokenReader,
  left: ExpressionSyntax,
  level: number,
  isRestricted: boolean,
): ExpressionSyntax {
  const { at } = reader
  const schema = operatorSchema(reader)
  const operator = parseOperator(reader)
  const like = LIKE_SYMBOLS.get(operator)
  const isNegated = operator.startsWith('!')
  const spelled = like === undefined ? operator : isNegated ? `not ${like}` : like
  const quantified = parseQuantified(reader, left, spelled, at)
  if (quantified !== null) return { ...quantified, ...schema }
  const right = parseExpression(reader, level + 1, isRestricted)
  if (like === undefined) return { kind: 'binary', operator, left, right, at, ...schema }
  return { kind: 'like', operand: left, pattern: right, escape: null, operator: like, isNegated, at }
}

/** (start, end) OVERLAPS (start, end) */
function parseOverlaps(reader: TokenReader, left: ExpressionSyntax): ExpressionSyntax {
  const { at } = reader
  if (reader.dialect === 'classic') reader.unsupported('OVERLAPS')
  reader.advance()
  const bounds = [left, parseOperand(reader)].flatMap((period) =>
    period.kind === 'row' && period.items.length === 2
      ? period.items
      : reader.fail('each side of OVERLAPS must be a pair'),
  )
  return plainCall('overlaps', bounds, at)
}

/** Parses ANY, SOME or ALL after an operator. */
function parseQuantified(
  reader: TokenReader,
  left: ExpressionSyntax,
  operator: string,
  at: number,
): ExpressionSyntax | null {
  const { word } = reader
  if (word !== 'any' && word !== 'some' && word !== 'all') return null
  reader.advance()
  const group = parseGroup(reader)
  const list = 'kind' in group ? group : only(reader, group)
  const right = list.kind === 'array query' ? list.query : list
  return { kind: 'quantified', operator, left, quantifier: word === 'all' ? 'all' : 'any', right, at }
}

function only(reader: TokenReader, group: readonly ExpressionSyntax[]): ExpressionSyntax {
  const [first] = group
  if (first === undefined || group.length > 1)
    reader.fail('one array or one query is expected in the parentheses')
  return first
}

/** Parses a OR b OR c … into a balanced tree, in order, because applications generate thousands of terms. */
function parseChain(reader: TokenReader, first: ExpressionSyntax, level: number): ExpressionSyntax {
  const operator = reader.word
  const operands = [first]
  const positions = [first.at]
  while (reader.word === operator) {
    positions.push(reader.at)
    reader.advance()
    checkList(reader, 'chain', operands.push(parseExpression(reader, level + 1)))
  }
  const join = (from: number, to: number): ExpressionSyntax => {
    if (to - from === 1) return operands[from] ?? first
    const middle = (from + to + 1) >> 1
    return {
      kind: 'binary',
      operator,
      left: join(from, middle),
      right: join(middle, to),
      at: positions[middle] ?? 0,
    }
  }
  return join(0, operands.length)
}

function parseIs(reader: TokenReader, operand: ExpressionSyntax, isRestricted: boolean): ExpressionSyntax {
  const { at } = reader
  if (reader.take('isnull')) return { kind: 'is', operand, what: 'null', isNegated: false, at }
  if (reader.take('notnull')) return { kind: 'is', operand, what: 'null', isNegated: true, at }
  reader.expect('is')
  const isNegated = reader.take('not')
  if (reader.take('distinct')) {
    reader.expect('from')
    const right = parseExpression(reader, PRECEDENCE.is + 1, isRestricted)
    return { kind: 'distinct', left: operand, right, isNegated, at }
  }
  const { word } = reader
  if (/^(?:normalized|nfk?[cd])$/.test(word)) {
    const test = plainCall(
      'is_normalized',
      word === 'normalized' ? [operand] : [operand, parseNormalForm(reader)],
      at,
    )
    reader.expect('normalized')
    return isNegated ? { kind: 'unary', operator: 'not', operand: test, at } : test
  }
  if (reader.dialect === 'postgres' && reader.take('json')) {
    const test = { ...plainCall('is json', [operand], at), json: parseJsonPredicate(reader) }
    return isNegated ? { kind: 'unary', operator: 'not', operand: test, at } : test
  }
  if (reader.dialect === 'postgres' && reader.take('document')) {
    const test = plainCall('is document', [operand], at)
    return isNegated ? { kind: 'unary', operator: 'not', operand: test, at } : test
  }
  if (word === 'document' || word === 'json') reader.unsupported(`IS ${word.toUpperCase()}`)
  const what = reader.expectOne(['null', 'true', 'false', 'unknown', 'distinct'])
  return { kind: 'is', operand, what: what as 'null' | 'true' | 'false' | 'unknown', isNegated, at }
}

function parseLike(reader: TokenReader, operand: ExpressionSyntax): ExpressionSyntax {
  const { at } = reader
  const isNegated = reader.take('not')
  const word = reader.expectOne(LIKE_WORDS)
  if (word === 'between') return parseBetween(reader, operand, isNegated, at)
  if (word === 'in') return parseIn(reader, operand, isNegated, at)
  if (word === 'similar') reader.expect('to')
  const operator = word as Like
  const quantified = parseQuantified(reader, operand, isNegated ? `not ${operator}` : operator, at)
  if (quantified !== null) return quantified
  const pattern = parseExpression(reader, PRECEDENCE.like + 1)
  const sign = reader.take('escape') ? parseExpression(reader, PRECEDENCE.like + 1) : null
  return { kind: 'like', operand, pattern, escape: sign, operator, isNegated, at }
}

function parseBetween(
  reader: TokenReader,
  operand: ExpressionSyntax,
  isNegated: boolean,
  at: number,
): ExpressionSyntax {
  const isSymmetric = reader.take('symmetric')
  if (!isSymmetric) reader.take('asymmetric')
  const low = parseExpression(reader, PRECEDENCE.lowest, true)
  reader.expect('and')
  const high = parseExpression(reader, PRECEDENCE.like + 1)
  return { kind: 'between', operand, low, high, isSymmetric, isNegated, at }
}

function parseIn(
  reader: TokenReader,
  operand: ExpressionSyntax,
  isNegated: boolean,
  at: number,
): ExpressionSyntax {
  if (reader.word !== '(') reader.fail('the values after IN must be in parentheses')
  // Applications generate empty lists. Nothing is in an empty list, not even NULL.
  if (reader.takeAll('( )')) return reader.constant({ kind: 'boolean', value: isNegated }, at)
  const last = lastOfLongList(reader)
  if (last >= 0) return parseLongList(reader, last, operand, isNegated, at)
  return { kind: 'in', operand, items: parseGroup(reader), isNegated, at }
}

/** The last token of the list that opens at the cursor, or -1 if its values are parsed one by one. */
function lastOfLongList({ tokens, at, joinsLists }: TokenReader): number {
  if (tokens.kinds[at + 1] === LIST) return at + 1
  const end = joinsLists ? endOfLongList(tokens.text, tokens.ends[at] as number) : -1
  return end < 0 ? -1 : tokens.ends.indexOf(end, at)
}

/** It becomes = ANY ('{…}'), or <> ALL. */
function parseLongList(
  reader: TokenReader,
  last: number,
  left: ExpressionSyntax,
  isNegated: boolean,
  at: number,
): ExpressionSyntax {
  if (reader.dialect === 'classic') throw new SqlFailure('TOO_MANY_TOKENS', [`${limits.sqlTokens}`], at)
  reader.advance()
  const { text, type: name } = arrayOfList(checkNoNul(reader.between(reader.at, last)))
  let right = reader.constant({ kind: 'text', text }, reader.at)
  if (name !== undefined)
    right = {
      kind: 'cast',
      operand: right,
      type: { name, parameters: [], isArray: true, at },
      isTry: false,
      at,
    }
  reader.moveTo(last + 1)
  reader.expect(')')
  return {
    kind: 'quantified',
    operator: isNegated ? '<>' : '=',
    left,
    quantifier: isNegated ? 'all' : 'any',
    right,
    isList: true,
    at,
  }
}

function parseZone(reader: TokenReader, operand: ExpressionSyntax): ExpressionSyntax {
  const { at } = reader
  if (!reader.takeAll('at time zone')) reader.unsupported('AT LOCAL', "write AT TIME ZONE 'UTC'")
  const zone = parseExpression(reader, PRECEDENCE.zone + 1)
  return plainCall('timezone', [zone, operand], at)
}
