/** Grammar of queries: SELECT, VALUES, set operations, WITH, ORDER BY and LIMIT. */

import { SqlFailure } from '../errors/failure.ts'
import { isBareAlias } from '../names/keywords.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { parseCallSchema, parsePlainCall, parseWindow } from './calls.ts'
import { parseOperator } from './expressions.ts'
import { parseSources } from './from-clause.ts'
import { ordinalOf, parseGroupBy } from './group-by.ts'
import { END, QUOTED_NAME, WORD } from './lexer.ts'
import {
  type CommonTableSyntax,
  type ExpressionSyntax,
  LOCK_STRENGTHS,
  type LockingSyntax,
  type Name,
  type OrderSyntax,
  type QueryBody,
  type QuerySyntax,
  type SelectItem,
  type SelectSyntax,
  type WindowSyntax,
  type WithClause,
} from './query-syntax.ts'
import { checkList } from './statement-size.ts'
import { parseTableTarget } from './table-target.ts'
import { takeTemporary, temporaryName } from './temporary.ts'
import type { TokenReader } from './token-reader.ts'

export const NO_TABLES: WithClause = { with: [], isRecursive: false }
const NO_GROUPS = { group: [], groupingSets: null } as const
const CHANGE_WORDS = new Set(['insert', 'update', 'delete', 'merge'])
const AFTER_ITEMS = new Set(
  'from where group having window order limit offset fetch for union intersect except )'.split(' '),
)
const SET_WORDS = new Set(['union', 'intersect', 'except'])

export function parseQuery(reader: TokenReader): QuerySyntax {
  const { at } = reader
  return parseQueryAfter(reader, parseWith(reader), at)
}

/** Continues after the WITH of a query that starts at `at`. */
export function parseQueryAfter(reader: TokenReader, tables: WithClause, at: number): QuerySyntax {
  reader.enter()
  let query: QuerySyntax
  if (reader.take('(')) {
    const inner = parseQuery(reader)
    reader.expect(')')
    query = parseQueryRest(reader, inner, tables)
  } else query = parseEnd(reader, queryOf(tables, parseUnion(reader, null), at))
  reader.leave()
  return query
}

/** Continues after a parenthesized query: ((SELECT 1) UNION …). `tables` is the WITH before the parentheses. */
export function parseQueryRest(reader: TokenReader, first: QuerySyntax, tables = NO_TABLES): QuerySyntax {
  if (SET_WORDS.has(reader.word))
    return parseEnd(reader, queryOf(tables, parseUnion(reader, first), first.at))
  if (tables === NO_TABLES) return parseEnd(reader, first)
  if (first.with.length > 0) reader.unsupported('WITH before another WITH', '', first.at)
  return parseEnd(reader, { ...first, ...tables })
}

export function queryOf(tables: WithClause, body: QueryBody, at: number): QuerySyntax {
  const { with: names, isRecursive } = tables
  return {
    kind: 'query',
    with: names,
    isRecursive,
    body,
    order: [],
    limit: null,
    withTies: false,
    offset: null,
    at,
  }
}

export function isWriteNext(reader: TokenReader): boolean {
  return CHANGE_WORDS.has(reader.word)
}

/** Parses WITH, if it comes next. */
export function parseWith(reader: TokenReader): WithClause {
  if (!reader.take('with')) return NO_TABLES
  reader.enter()
  const isRecursive = reader.take('recursive')
  const tables: CommonTableSyntax[] = []
  do {
    const name = reader.name('a query name')
    const columns = reader.word === '(' ? reader.names() : []
    reader.expect('as')
    const isMaterialized = reader.take('materialized') || (reader.takeAll('not materialized') ? false : null)
    reader.expect('(')
    const { at } = reader
    const own = parseWith(reader)
    const query = isWriteNext(reader) ? reader.grammar.write(reader, own) : parseQueryAfter(reader, own, at)
    checkList(reader, 'with', tables.push({ name, columns, query, isMaterialized }))
    reader.expect(')')
    if (reader.word === 'search' || reader.word === 'cycle')
      reader.unsupported(`${reader.word.toUpperCase()} in WITH`, 'keep the depth or the path in a column')
  } while (reader.take(','))
  reader.leave()
  return { with: tables, isRecursive }
}

function parseUnion(reader: TokenReader, first: QuerySyntax | null): QueryBody {
  let left = parseIntersect(reader, first)
  let links = 0
  while (reader.word === 'union' || reader.word === 'except') {
    const { at, word } = reader
    reader.advance()
    reader.enter()
    links++
    const isAll = parseIsAll(reader)
    left = {
      kind: 'set',
      operator: word as 'union' | 'except',
      isAll,
      left,
      right: parseIntersect(reader, null),
      at,
    }
  }
  reader.leave(links)
  return left
}

function parseIntersect(reader: TokenReader, first: QuerySyntax | null): QueryBody {
  let left = first === null ? parseBody(reader) : bodyOf(reader, first)
  let links = 0
  while (reader.word === 'intersect') {
    const { at } = reader
    reader.advance()
    reader.enter()
    links++
    const isAll = parseIsAll(reader)
    left = { kind: 'set', operator: 'intersect', isAll, left, right: parseBody(reader), at }
  }
  reader.leave(links)
  return left
}

function parseIsAll(reader: TokenReader): boolean {
  return reader.take('all') || (reader.take('distinct') && false)
}

function parseBody(reader: TokenReader): QueryBody {
  const { at } = reader
  switch (reader.word) {
    case 'select':
      return parseSelect(reader)
    case 'values':
      return parseValues(reader)
    case 'table': {
      reader.advance()
      const from = { kind: 'table', table: parseTableTarget(reader), alias: '', columns: [], at } as const
      return selectAll(from, at)
    }
    case '(': {
      reader.advance()
      const query = parseQuery(reader)
      reader.expect(')')
      return bodyOf(reader, query)
    }
    default:
      return reader.fail('a query must start with SELECT')
  }
}

/** A nested query with its own WITH, ORDER BY or LIMIT is wrapped as SELECT * FROM (query). */
function bodyOf(reader: TokenReader, query: QuerySyntax): QueryBody {
  if (query.locking !== undefined)
    reader.unsupported('a locking clause with UNION, INTERSECT or EXCEPT', '', query.at)
  const isBody =
    query.with.length === 0 && query.order.length === 0 && query.limit === null && query.offset === null
  return isBody
    ? query.body
    : selectAll({ kind: 'query', query, isLateral: false, alias: '', columns: [], at: query.at }, query.at)
}

function selectAll(from: SelectSyntax['from'], at: number): SelectSyntax {
  return plainSelect([{ kind: 'star', table: '', at }], from, at)
}

/** Builds a SELECT without other clauses. */
export function plainSelect(
  list: readonly ExpressionSyntax[],
  from: SelectSyntax['from'],
  at: number,
): SelectSyntax {
  const items = list.map((expression) => ({ expression, alias: '' }))
  return {
    kind: 'select',
    distinct: 'all',
    items,
    from,
    where: null,
    ...NO_GROUPS,
    having: null,
    windows: [],
    at,
  }
}

function parseValues(reader: TokenReader): QueryBody {
  const { at } = reader
  reader.advance()
  const rows: ExpressionSyntax[][] = []
  do {
    if (reader.word !== '(') reader.fail('each row of VALUES must be in parentheses')
    reader.advance()
    rows.push(reader.targets(reader.expressions(), 'rows of VALUES'))
    reader.expect(')')
  } while (reader.take(','))
  return { kind: 'values', rows, at }
}

function parseSelect(reader: TokenReader): SelectSyntax {
  const { at } = reader
  reader.advance()
  const distinct = parseDistinct(reader)
  const isEmpty =
    reader.dialect === 'postgres' &&
    distinct === 'all' &&
    (reader.isEnd() || reader.is('into') || AFTER_ITEMS.has(reader.word))
  const items = isEmpty ? [] : parseItems(reader)
  const into = reader.take('into') ? parseInto(reader) : undefined
  const from = reader.take('from') ? parseSources(reader) : null
  const where = reader.take('where') ? reader.expression() : null
  const group = reader.take('group') ? parseGroupBy(reader) : NO_GROUPS
  const having = reader.take('having') ? reader.expression() : null
  const windows: { name: string; window: WindowSyntax }[] = []
  if (reader.take('window')) {
    do {
      const { text } = reader.name('a window name')
      reader.expect('as')
      windows.push({ name: text, window: parseWindow(reader) })
    } while (reader.take(','))
  }
  return {
    kind: 'select',
    distinct,
    items,
    into,
    from,
    where,
    ...group,
    having,
    windows: reader.targets(windows, 'WINDOW clauses'),
    at,
  }
}

function parseInto(reader: TokenReader): QualifiedName {
  const isModifier = /^(temp|temporary|unlogged|local|global)$/.test(reader.word)
  const hasModifier =
    isModifier && !AFTER_ITEMS.has(reader.peek()) && reader.peek() !== '.' && reader.kindAt() !== END
  if (hasModifier && !takeTemporary(reader))
    reader.unsupported(`SELECT INTO ${reader.word.toUpperCase()}`, 'use an ordinary table')
  reader.take('table')
  return hasModifier ? temporaryName(reader.qualified()) : reader.qualified()
}

function parseDistinct(reader: TokenReader): SelectSyntax['distinct'] {
  if (!reader.take('distinct')) {
    reader.take('all')
    return 'all'
  }
  if (!reader.take('on')) return 'distinct'
  reader.expect('(')
  const found = reader.targets(reader.expressions()).map((key) => ordinalOf(reader, key))
  reader.expect(')')
  return found
}

/** Parses a select list or a RETURNING list. */
export function parseItems(reader: TokenReader): SelectItem[] {
  const items: SelectItem[] = []
  if (reader.isEnd() || reader.word === 'from')
    reader.fail('the select list is missing; use SELECT * FROM … to select all columns')
  do {
    const { at } = reader
    if (reader.take('*')) items.push({ expression: { kind: 'star', table: '', at }, alias: '' })
    else items.push({ expression: reader.expression(), alias: parseAlias(reader) })
    reader.targets(items)
  } while (reader.take(','))
  return items
}

function parseAlias(reader: TokenReader): string {
  if (reader.take('as')) return reader.anyName('an alias').text
  const isBare =
    isBareAlias(reader.word) || (reader.dialect === 'postgres' && /^(ignore|respect)$/.test(reader.word))
  if (reader.kind === QUOTED_NAME || (reader.kind === WORD && isBare)) {
    return reader.anyName().text
  }
  return ''
}

/** Parses ORDER BY …, which must come next. */
export function parseOrder(reader: TokenReader, hasPositions = true): OrderSyntax[] {
  reader.expect('order')
  reader.expect('by')
  const found: OrderSyntax[] = []
  do {
    const key = hasPositions ? ordinalOf(reader, reader.expression()) : reader.expression()
    found.push(reader.is('using') ? parseOrderUsing(reader, key) : parseOrderItem(reader, key))
  } while (reader.take(','))
  return reader.targets(found)
}

/** [ASC | DESC] [NULLS FIRST | LAST] */
export function parseOrderItem(reader: TokenReader, expression: ExpressionSyntax): OrderSyntax {
  const isDescending = reader.take('desc')
  if (!isDescending) reader.take('asc')
  return { expression, isDescending, nullsFirst: parseNullsFirst(reader) }
}

/** USING operator [NULLS FIRST | LAST] */
function parseOrderUsing(reader: TokenReader, expression: ExpressionSyntax): OrderSyntax {
  if (reader.dialect === 'classic') reader.unsupported('ORDER BY … USING', 'write ASC or DESC')
  reader.advance()
  const { at } = reader
  const operator = parseOperator(reader)
  if (operator === '*<' || operator === '*>') reader.unsupported(`the operator ${operator}`, '', at)
  const isPattern = operator === '~<~' || operator === '~>~'
  if (!isPattern && operator !== '<' && operator !== '>')
    throw new SqlFailure('WRONG_OBJECT_KIND', [operator, 'an ordering operator', 'use <, >, ~<~ or ~>~'], at)
  const key = { expression, isDescending: operator.includes('>'), nullsFirst: parseNullsFirst(reader) }
  return isPattern ? { ...key, patternOperator: operator } : key
}

function parseNullsFirst(reader: TokenReader): boolean | null {
  return reader.take('nulls') ? reader.expectOne(['first', 'last']) === 'first' : null
}

/**
 * Parses ORDER BY, LIMIT, OFFSET and locking clauses after `query`. As in PostgreSQL, they join the clauses inside the
 * parentheses of `query`, so (SELECT … LIMIT 1) ORDER BY a sorts first.
 */
function parseEnd(reader: TokenReader, query: QuerySyntax): QuerySyntax {
  let { limit, withTies, offset } = query
  const locking: LockingSyntax[] = []
  const order = reader.word === 'order' && query.order.length === 0 ? parseOrder(reader) : query.order
  for (;;) {
    const { word } = reader
    if (word === 'limit' && limit === null) limit = parseLimit(reader)
    else if (word === 'fetch' && limit === null) {
      limit = parseFetch(reader)
      withTies = parseWithTies(reader, order)
    } else if (word === 'offset' && offset === null) {
      reader.advance()
      offset = reader.expression()
      if (!reader.take('rows')) reader.take('row')
    } else if (word === 'for' && reader.kindAt() !== END) {
      if (!reader.takeAll('for read only')) locking.push(parseLocking(reader))
    } else break
  }
  const ended = locking.length === 0 ? query : withLocking(reader, { ...query, withTies }, locking)
  if (order === query.order && limit === query.limit && offset === query.offset) return ended
  return { ...ended, order, limit, withTies, offset }
}

function withLocking(reader: TokenReader, query: QuerySyntax, added: readonly LockingSyntax[]): QuerySyntax {
  const locking = [...(query.locking ?? []), ...added]
  if (query.body.kind === 'values') reader.unsupported('a locking clause after VALUES', '', query.at)
  if (query.withTies && locking.some(({ wait }) => wait === 'skip locked'))
    reader.fail('SKIP LOCKED and WITH TIES options cannot be used together')
  return { ...query, locking }
}

/** FOR UPDATE [OF a, b] [NOWAIT | SKIP LOCKED] */
function parseLocking(reader: TokenReader): LockingSyntax {
  const { at } = reader
  reader.advance()
  const strength =
    LOCK_STRENGTHS.find((words) => reader.takeAll(words)) ??
    reader.fail('UPDATE, NO KEY UPDATE, SHARE or KEY SHARE is expected')
  const tables: Name[] = []
  if (reader.take('of')) {
    do reader.targets(tables, 'lists of names').push(reader.name('a table name'))
    while (reader.take(','))
    if (reader.is('.')) reader.fail(`FOR ${strength.toUpperCase()} must specify unqualified relation names`)
  }
  const wait = reader.take('nowait') ? 'nowait' : reader.takeAll('skip locked') ? 'skip locked' : 'wait'
  return { kind: 'locking', strength, tables, wait, at }
}

/** LIMIT ALL and LIMIT NULL mean no limit. */
function parseLimit(reader: TokenReader): ExpressionSyntax | null {
  reader.advance()
  if (reader.take('all')) return null
  const limit = reader.expression()
  if (reader.word === ',') reader.fail('write LIMIT n OFFSET m')
  return limit
}

/** FETCH FIRST [n] ROWS */
function parseFetch(reader: TokenReader): ExpressionSyntax {
  const { at } = reader
  reader.advance()
  reader.expectOne(['first', 'next'])
  const isOne = reader.word === 'row' || reader.word === 'rows'
  const limit = isOne ? reader.constant({ kind: 'integer', text: '1' }, at) : reader.expression()
  reader.expectOne(['row', 'rows'])
  return limit
}

/** ONLY | WITH TIES */
function parseWithTies(reader: TokenReader, order: readonly OrderSyntax[]): boolean {
  if (reader.expectOne(['only', 'with']) === 'only') return false
  if (order.length === 0) reader.fail('WITH TIES requires ORDER BY')
  reader.expect('ties')
  return true
}

/** Parses what follows CALL. It is bound as SELECT * FROM name(…), whose columns are the procedure's outputs. */
export function parseProcedureCall(reader: TokenReader): QuerySyntax {
  const { at } = reader
  const call = { ...parsePlainCall(reader, parseCallSchema(reader), false), isProcedure: true }
  const calls = [{ call, definitions: [] }]
  const from = {
    kind: 'function',
    name: call.name,
    calls,
    hasOrdinality: false,
    alias: '',
    columns: [],
    at,
  } as const
  const body = plainSelect([{ kind: 'star', table: '', at }], from, at)
  return queryOf({ with: [], isRecursive: false }, body, at)
}
