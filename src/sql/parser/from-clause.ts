/** Grammar of the FROM clause: tables, subqueries, functions, their aliases, and joins. */

import { SqlFailure } from '../errors/failure.ts'
import { isFunctionWord, STANDARD_FUNCTIONS } from '../names/keywords.ts'
import { isFunctionCall, isSpecialCall, parseCallSchema, parsePlainCall } from './calls.ts'
import { skipInformationSchema } from './operands.ts'
import type { ExpressionSyntax, Name, SourceCallSyntax, SourceSyntax } from './query-syntax.ts'
import { parseTableTarget } from './table-target.ts'
import type { TokenReader } from './token-reader.ts'
import { parseType, withCollateClause } from './types.ts'

type Join = Extract<SourceSyntax, { readonly kind: 'join' }>['join']

const NO_ALIAS = { alias: '', columns: [] } as const
const AFTER_LATERAL = 'a subquery or a function call is expected after LATERAL'
const JOIN_WORDS = new Set(['join', 'inner', 'left', 'right', 'full', 'cross', 'natural'])

/** a, b JOIN c ON …: commas are cross joins. */
export function parseSources(reader: TokenReader): SourceSyntax {
  let left = parseJoinedSource(reader)
  let links = 0
  while (reader.word === ',') {
    const { at } = reader
    reader.advance()
    reader.enter()
    links++
    const right = parseJoinedSource(reader)
    left = {
      kind: 'join',
      join: 'cross',
      left,
      right,
      on: null,
      using: [],
      isNatural: false,
      ...NO_ALIAS,
      at,
    }
  }
  reader.leave(links)
  return left
}

/** a JOIN b ON …, without commas. */
export function parseJoinedSource(reader: TokenReader): SourceSyntax {
  return parseJoins(reader, parseSource(reader))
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
    if (using.length > 0 && reader.word === 'as') reader.unsupported('an alias for USING')
  }
  return { kind: 'join', join, left, right, on, using, isNatural, ...NO_ALIAS, at }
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
  const isLateral = reader.take('lateral')
  if (reader.word === '(') return parseParentheses(reader, isLateral)
  if (reader.word === 'rows' && reader.peek() === 'from') return parseRowsFrom(reader)
  skipInformationSchema(reader)
  const start = reader.at
  const schema = parseCallSchema(reader)
  if (reader.dialect === 'classic' && reader.takeAll('vector_search (')) return parseVectorSearch(reader, at)
  if (isCallNext(reader) || (schema !== '' && schema !== STANDARD_FUNCTIONS))
    return parseFunctionAlias(reader, [{ call: parsePlainCall(reader, schema), definitions: [] }], start)
  const isKeywordCall =
    isSpecialCall(reader) || (reader.peek() === '(' && (reader.is('cast') || isFunctionCall(reader)))
  // A table named "user" without its quotes is far more likely than a call, and gets the better hint below.
  if (isKeywordCall && reader.dialect === 'postgres' && !reader.is('user'))
    reader.unsupported(`${reader.word.toUpperCase()} in FROM`, 'put it in the select list of a subquery')
  if (isLateral) reader.fail(AFTER_LATERAL)
  const table = parseTableTarget(reader)
  const source: SourceSyntax = { kind: 'table', table, ...parseAlias(reader), at }
  if (reader.word === 'tablesample') reader.unsupported('TABLESAMPLE')
  return source
}

function isCallNext(reader: TokenReader): boolean {
  return reader.peek() === '(' && (reader.word === '' || isFunctionWord(reader.word))
}

/** ROWS FROM (f(…) [AS (a INT)], g(…)) */
function parseRowsFrom(reader: TokenReader): SourceSyntax {
  const { at } = reader
  if (reader.dialect === 'classic') reader.unsupported('ROWS FROM')
  reader.takeAll('rows from')
  reader.expect('(')
  const calls: SourceCallSyntax[] = []
  do {
    const call = parsePlainCall(reader, parseCallSchema(reader))
    calls.push({ call, definitions: reader.take('as') ? parseDefinitions(reader) : [] })
  } while (reader.take(','))
  reader.expect(')')
  return { ...parseFunctionAlias(reader, calls, at), isRowsFrom: true }
}

/** [WITH ORDINALITY] [AS alias [(a, b)]], or with a column definition list: AS [alias] (a INT, b TEXT). */
function parseFunctionAlias(
  reader: TokenReader,
  calls: readonly SourceCallSyntax[],
  at: number,
): Extract<SourceSyntax, { readonly kind: 'function' }> {
  const { call, definitions } = calls[0] as SourceCallSyntax
  const hasOrdinality = reader.takeAll('with ordinality')
  const hasAlias = reader.take('as') || reader.isName()
  const alias = hasAlias && !reader.is('(') ? reader.name('an alias').text : ''
  const source = { kind: 'function', name: call.name, calls, hasOrdinality, alias, columns: [], at } as const
  if (!hasAlias || !reader.is('(')) return source
  if (alias !== '' && [',', ')'].includes(reader.peek(2))) return { ...source, columns: reader.names() }
  if (calls.length > 1 || definitions.length > 0)
    reader.fail('put a separate column definition list for each function inside ROWS FROM()')
  return { ...source, calls: [{ call, definitions: parseDefinitions(reader) }] }
}

function parseDefinitions(reader: TokenReader): SourceCallSyntax['definitions'] {
  const definitions: SourceCallSyntax['definitions'][number][] = []
  reader.expect('(')
  do {
    definitions.push({
      name: reader.name('a column name'),
      type: withCollateClause(reader, parseType(reader)),
    })
    reader.targets(definitions, 'column definition lists')
  } while (reader.take(','))
  reader.expect(')')
  return definitions
}

/** The table becomes a node of the syntax tree, because privileges are checked for those (walk.ts). */
function parseVectorSearch(reader: TokenReader, at: number): SourceSyntax {
  const tableAt = reader.at
  const [namespace = '', name = '', ...rest] = reader.quoted("'namespace.table'").split('.')
  if (namespace === '' || name === '' || rest.length > 0)
    throw new SqlFailure(
      'INVALID_ARGUMENT',
      ["the table of vector_search must be given as 'namespace.table'"],
      tableAt,
    )
  const table = { namespace, name, at: tableAt }
  reader.expect(',')
  const column = { at: reader.at, text: reader.quoted('a column name in single quotes') }
  reader.expect(',')
  const vector = reader.expression()
  const count = reader.take(',') ? reader.expression() : null
  reader.expect(')')
  const source = { kind: 'table', table, ...NO_ALIAS, at } as const
  return { kind: 'vector search', source, table, column, vector, count, ...parseAlias(reader), at }
}

/** A query or a join in parentheses, and its alias. */
function parseParentheses(reader: TokenReader, isLateral: boolean): SourceSyntax {
  const { at } = reader
  reader.advance()
  reader.enter()
  const isQuery = reader.word !== '(' && reader.isQueryNext()
  // In ((SELECT …) UNION …) and ((SELECT …) a JOIN …), only what follows the inner query tells the two apart.
  const inner = isQuery ? null : parseJoins(reader, parseSource(reader))
  if (inner === null || (inner.kind === 'query' && inner.alias === '')) {
    const query =
      inner === null ? reader.grammar.query(reader) : reader.grammar.queryRest(reader, inner.query)
    reader.leave()
    reader.expect(')')
    return { kind: 'query', query, isLateral, ...parseAlias(reader), at }
  }
  if (isLateral) reader.fail(AFTER_LATERAL)
  reader.leave()
  reader.expect(')')
  return inner.kind === 'join' && inner.alias === '' ? { ...inner, ...parseAlias(reader) } : inner
}

function parseAlias(reader: TokenReader): { alias: string; columns: readonly Name[] } {
  if (!reader.take('as') && !reader.isName()) return NO_ALIAS
  const alias = reader.name('an alias').text
  return { alias, columns: reader.word === '(' ? reader.names() : [] }
}
