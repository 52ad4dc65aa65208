/** Grammar of CREATE INDEX, and of the index clauses that constraints and ON CONFLICT share. */

import { INDEX_METHODS, type IndexMethod } from '../schema/index-keys.ts'
import { parseOperator } from './expressions.ts'
import { parseOptions, takeTablespace } from './options.ts'
import { parseOrderItem } from './queries.ts'
import type { ExpressionSyntax, Name } from './query-syntax.ts'
import type {
  ConstraintSyntax,
  IndexKeySyntax,
  OptionSyntax,
  StatementSyntax,
  WrittenExpression,
} from './syntax.ts'
import { parseTableTarget } from './table-target.ts'
import type { TokenReader } from './token-reader.ts'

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
  const table = parseTableTarget(reader)
  const method = reader.take('using') ? parseMethod(reader) : 'btree'
  const columns = parseIndexKeys(reader, method)
  const isPostgres = reader.dialect === 'postgres'
  const { included, parameters, isNullUnique } = parseIndexOptions(reader)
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
    ...(parameters.length > 0 && { parameters }),
    isUnique,
    ...(isNullUnique && { isNullUnique }),
    ifNotExists,
    ...concurrency,
    at,
  }
}

function parseMethod(reader: TokenReader): IndexMethod {
  if (reader.take('btree')) return 'btree'
  const { at } = reader
  const isPostgres = reader.dialect === 'postgres'
  const method = isPostgres ? reader.name('an index method').text : reader.word
  const known = INDEX_METHODS.find((each) => each === method)
  if (isPostgres && known !== undefined) return known
  const hint = known ? 'use the dialect postgres' : ''
  return reader.unsupported(`index method ${method.toUpperCase()}`, hint, at)
}

export function parseIndexKeys(
  reader: TokenReader,
  method: IndexMethod = 'btree',
  afterKey?: (reader: TokenReader) => void,
): readonly IndexKeySyntax[] {
  const keys: IndexKeySyntax[] = []
  reader.expect('(')
  do {
    const { expression, text, collation } = withOuterCollation(parseWritten(reader))
    const hasClass = reader.dialect === 'postgres' && reader.isName() && !reader.is('nulls')
    const named = hasClass && { operatorClass: reader.qualified() }
    if (hasClass && reader.is('(')) {
      // F21: they tune structures that are never built.
      if (method === 'gist' || method === 'brin') parseOptions(reader)
      else reader.unsupported('an operator class with parameters')
    }
    reader.targets(keys, 'lists of keys')
    keys.push({ ...parseOrderItem(reader, expression), text, ...named, ...(collation && { collation }) })
    afterKey?.(reader)
  } while (reader.take(','))
  reader.expect(')')
  return keys
}

/** The last COLLATE, and the parentheses that close after it. */
const LAST_COLLATE = /\bcollate\s*(?:"(?:[^"]|"")*"|[^\s"()]|(?<=\.)\s|\s(?=\.))+([\s)]*)$/i

/** As in PostgreSQL, an outer COLLATE belongs to the key, and not to its expression. */
function withOuterCollation({
  expression,
  text,
}: WrittenExpression): WrittenExpression & Pick<IndexKeySyntax, 'collation'> {
  if (expression.kind !== 'collate') return { expression, text }
  const { operand, collation } = expression
  return {
    ...withOuterCollation({ expression: operand, text: text.replace(LAST_COLLATE, '$1').trim() }),
    collation,
  }
}

/** Called at EXCLUDE. */
export function parseExclusion(reader: TokenReader, name: string, at: number): ConstraintSyntax {
  if (reader.dialect === 'classic') reader.unsupported('EXCLUDE', 'use the dialect postgres')
  reader.expect('exclude')
  const method = reader.take('using') ? parseMethod(reader) : 'btree'
  const operators: string[] = []
  const columns = parseIndexKeys(reader, method, () => operators.push(parseExclusionOperator(reader)))
  const { included, parameters, isNullUnique } = parseIndexOptions(reader)
  if (isNullUnique) reader.fail('NULLS NOT DISTINCT must follow UNIQUE')
  const exclusion = { kind: 'exclusion', name, method, columns, operators, included, parameters, at } as const
  if (!reader.take('where')) return { ...exclusion, where: null }
  reader.expect('(')
  const where = parseWritten(reader)
  reader.expect(')')
  return { ...exclusion, where }
}

/** WITH symbol, WITH schema.symbol or WITH OPERATOR(schema.symbol) */
function parseExclusionOperator(reader: TokenReader): string {
  reader.expect('with')
  const isWrapped = reader.takeAll('operator (')
  if (reader.peek() === '.') {
    reader.name('a schema name')
    reader.advance()
  }
  const symbol = parseOperator(reader)
  if (isWrapped) reader.expect(')')
  return symbol
}

/** Parses what may follow the keys in `postgres`. */
export function parseIndexOptions(reader: TokenReader): {
  readonly included: readonly Name[]
  readonly parameters: readonly OptionSyntax[]
  readonly isNullUnique?: boolean
} {
  if (reader.dialect !== 'postgres') return { included: [], parameters: [] }
  const included = reader.take('include') ? reader.names() : []
  const nulls = parseNulls(reader)
  const parameters = reader.take('with') ? parseOptions(reader) : []
  takeTablespace(reader, reader.is('using') ? 'using index tablespace' : 'tablespace')
  return { included, parameters, ...nulls }
}

/** [NULLS [NOT] DISTINCT] */
export function parseNulls(reader: TokenReader): { readonly isNullUnique?: boolean } {
  if (reader.takeAll('nulls distinct') || !reader.takeAll('nulls not distinct')) return {}
  if (reader.dialect === 'classic') reader.unsupported('NULLS NOT DISTINCT', 'use the dialect postgres')
  return { isNullUnique: true }
}
