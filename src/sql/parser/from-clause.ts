/** Grammar of the FROM clause: tables, subqueries, functions, their aliases, and joins. */

import { isFunctionWord } from './keywords.ts'
import { parseGroup } from './operands.ts'
import type { ExpressionSyntax, Name, SourceSyntax } from './query-syntax.ts'
import type { TokenReader } from './token-reader.ts'

type Join = Extract<SourceSyntax, { readonly kind: 'join' }>['join']

const JOIN_WORDS = new Set(['join', 'inner', 'left', 'right', 'full', 'cross', 'natural'])

/** a, b JOIN c ON …: commas are cross joins. */
export function parseSources(reader: TokenReader): SourceSyntax {
  let left = parseJoins(reader, parseSource(reader))
  let links = 0
  while (reader.word === ',') {
    const { at } = reader
    reader.advance()
    reader.enter()
    links++
    const right = parseJoins(reader, parseSource(reader))
    left = { kind: 'join', join: 'cross', left, right, on: null, using: [], isNatural: false, at }
  }
  reader.leave(links)
  return left
}

function parseJoins(reader: TokenReader, first: SourceSyntax): SourceSyntax {
  let left = first
  let links = 0
  while (JOIN_WORDS.has(reader.word)) {
    reader.enter()
    links++
    left = parseJoin(reader, left)
  }
  reader.leave(links)
  return left
}

function parseJoin(reader: TokenReader, left: SourceSyntax): SourceSyntax {
  const { at } = reader
  const isNatural = reader.take('natural')
  const join = parseKind(reader)
  let right = parseSource(reader)
  let on: ExpressionSyntax | null = null
  let using: readonly Name[] = []
  if (join !== 'cross' && !isNatural) {
    // a JOIN b JOIN c ON … ON …: the inner pair comes first.
    if (JOIN_WORDS.has(reader.word)) right = parseJoins(reader, right)
    if (reader.take('on')) on = reader.expression()
    else if (reader.take('using')) using = reader.names()
    else reader.fail('a join needs ON or USING')
  }
  return { kind: 'join', join, left, right, on, using, isNatural, at }
}

function parseKind(reader: TokenReader): Join {
  const word = reader.expectOne(['join', 'inner', 'left', 'right', 'full', 'cross'])
  if (word === 'join') return 'inner'
  if (word === 'left' || word === 'right' || word === 'full') reader.take('outer')
  reader.expect('join')
  return word as Join
}

function parseSource(reader: TokenReader): SourceSyntax {
  const { at } = reader
  if (reader.word === 'lateral') reader.unsupported('LATERAL')
  if (reader.word === '(') return parseParentheses(reader)
  if (isCallNext(reader)) {
    const name = reader.anyName().text
    reader.expect('(')
    const args = reader.word === ')' ? [] : reader.expressions()
    reader.expect(')')
    if (reader.takeAll('with ordinality')) reader.unsupported('WITH ORDINALITY')
    return { kind: 'function', name, args, ...parseAlias(reader), at }
  }
  reader.take('only')
  const table = reader.qualified()
  if (reader.word === '*') reader.advance()
  const source: SourceSyntax = { kind: 'table', table, ...parseAlias(reader), at }
  if (reader.word === 'tablesample') reader.unsupported('TABLESAMPLE')
  return source
}

function isCallNext(reader: TokenReader): boolean {
  return reader.peek() === '(' && (reader.word === '' || isFunctionWord(reader.word))
}

/** (SELECT …) AS alias, or a join in parentheses. */
function parseParentheses(reader: TokenReader): SourceSyntax {
  const { at } = reader
  if (reader.isQueryNext()) {
    const group = parseGroup(reader)
    if (!('kind' in group)) reader.fail('a query or a join is expected in the parentheses')
    return { kind: 'query', query: group, ...parseAlias(reader), at }
  }
  reader.advance()
  reader.enter()
  const source = parseJoins(reader, parseSource(reader))
  reader.leave()
  reader.expect(')')
  if (parseAlias(reader).alias !== '') reader.unsupported('an alias for a join')
  return source
}

function parseAlias(reader: TokenReader): { alias: string; columns: readonly Name[] } {
  if (!reader.take('as') && !reader.isName()) return { alias: '', columns: [] }
  const alias = reader.name('an alias').text
  return { alias, columns: reader.word === '(' ? reader.names() : [] }
}
