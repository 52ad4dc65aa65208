/** Grammar of CREATE INDEX, and of the index clauses that constraints and ON CONFLICT share. */

import { parseOptions } from './options.ts'
import { parseOrderItem } from './queries.ts'
import type { ExpressionSyntax, Name } from './query-syntax.ts'
import type { IndexKeySyntax, StatementSyntax, WrittenExpression } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

export const EXACT_SEARCH = 'leave the index out: vector searches are exact, and need none'

/** Parses an expression that a definition keeps, together with its text. */
export function parseWritten(
  reader: TokenReader,
  parse: (reader: TokenReader) => ExpressionSyntax = () => reader.expression(),
): WrittenExpression {
  const first = reader.at
  const expression = parse(reader)
  return { expression, text: reader.between(first, reader.at - 1) }
}

/** Called after CREATE. */
export function parseCreateIndex(reader: TokenReader, at: number): StatementSyntax {
  const isUnique = reader.take('unique')
  reader.expect('index')
  const concurrency = reader.take('concurrently') && { isConcurrent: true }
  const ifNotExists = reader.takeAll('if not exists')
  const name = reader.word === 'on' ? '' : reader.name('an index name').text
  reader.expect('on')
  reader.take('only')
  const table = reader.qualified()
  const method = reader.take('using') ? parseMethod(reader) : 'btree'
  const columns = parseIndexKeys(reader)
  const isPostgres = reader.dialect === 'postgres'
  const included = parseIndexOptions(reader)
  const where = isPostgres && reader.take('where') ? parseWritten(reader) : null
  for (const word of ['include', 'nulls', 'with', 'tablespace', 'where']) {
    if (reader.word === word) reader.unsupported(`${word.toUpperCase()} in CREATE INDEX`)
  }
  return {
    kind: 'create index',
    name,
    table,
    columns,
    included,
    where,
    method,
    isUnique,
    ifNotExists,
    ...concurrency,
    at,
  }
}

function parseMethod(reader: TokenReader): 'btree' | 'hash' {
  if (reader.take('btree')) return 'btree'
  const { at } = reader
  const isPostgres = reader.dialect === 'postgres'
  const method = isPostgres ? reader.name('an index method').text : reader.word
  if (isPostgres && (method === 'btree' || method === 'hash')) return method
  const hint = method === 'hnsw' || method === 'ivfflat' ? EXACT_SEARCH : ''
  return reader.unsupported(`index method ${method.toUpperCase()}`, hint, at)
}

export function parseIndexKeys(reader: TokenReader): readonly IndexKeySyntax[] {
  const keys: IndexKeySyntax[] = []
  reader.expect('(')
  do {
    const { expression, text } = parseWritten(reader)
    // P26: an operator class has no effect, because the only collation is C.
    const hasClass = reader.dialect === 'postgres' && reader.isName() && !reader.is('nulls')
    const named = hasClass && { operatorClass: reader.qualified().name }
    if (hasClass && reader.is('(')) reader.unsupported('an operator class with parameters')
    keys.push({ ...parseOrderItem(reader, expression), text, ...named })
  } while (reader.take(','))
  reader.expect(')')
  return keys
}

/** Parses what may follow the keys in `postgres`, and returns the columns of INCLUDE. */
export function parseIndexOptions(reader: TokenReader): readonly Name[] {
  if (reader.dialect !== 'postgres') return []
  const included = reader.take('include') ? reader.names() : []
  parseNulls(reader)
  if (reader.take('with')) parseOptions(reader)
  if (reader.takeAll('using index tablespace')) reader.unsupported('a tablespace')
  return included
}

export function parseNulls(reader: TokenReader): void {
  if (reader.takeAll('nulls not distinct')) reader.unsupported('NULLS NOT DISTINCT')
  reader.takeAll('nulls distinct')
}
