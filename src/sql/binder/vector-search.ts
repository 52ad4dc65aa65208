/** KalamDB's vector_search() in FROM, which becomes a subquery that sorts the caller's rows by their score. */

import { assert } from '../../lib/assert.ts'
import { embeddingNamed } from '../ddl/columns.ts'
import { SqlFailure } from '../errors/failure.ts'
import { plainCall } from '../parser/calls.ts'
import { parse } from '../parser/parse.ts'
import type { ExpressionSyntax, QuerySyntax, SourceSyntax } from '../parser/query-syntax.ts'
import { isTable, liveColumns, type NamespaceMember } from '../schema/definition.ts'
import type { VectorMetric } from '../schema/definition-parts.ts'

type SearchSyntax = Extract<SourceSyntax, { readonly kind: 'vector search' }>

const DEFAULT_COUNT = '10'
/** A higher score is nearer. */
const SCORES: Readonly<Record<VectorMetric, string>> = {
  cosine: 'cosine_score',
  l2: 'l2_score',
  dot: 'inner_product',
}

/** Rows without a vector sort last, and are removed after the limit, so that the scan need not decode them. */
const NEAREST = 'SELECT a AS id, a AS score FROM t ORDER BY 2 DESC NULLS LAST'
const RESULT =
  'SELECT CAST(id AS TEXT) AS row_id, CAST(score AS FLOAT) AS score FROM t WHERE score IS NOT NULL'

/** `table` is what the name in `syntax` refers to. */
export function searchQuery(syntax: SearchSyntax, table: NamespaceMember): QuerySyntax {
  const { source, vector, count, at } = syntax
  assert(source.kind === 'table', 'The parser gives a table')
  const [key, ...others] = isTable(table) ? table.primaryKey : []
  if (!isTable(table) || key === undefined || others.length > 0) {
    const what = 'VECTOR_SEARCH(…) without a primary key of one column'
    throw new SqlFailure('NOT_SUPPORTED', [what, "use ORDER BY COSINE_DISTANCE(column, '[…]') LIMIT n"], at)
  }
  const { id, metric = 'cosine' } = embeddingNamed(table, syntax.column, 'vector_search')
  // The table and its columns get aliases, so that a name in `vector` keeps the meaning that it has for the caller.
  const columns = liveColumns(table).map((each) => ({ text: `#${each.id}`, at }))
  const column = (of: number): ExpressionSyntax => ({
    kind: 'column',
    table: '',
    name: `#${of}`,
    isQuoted: true,
    at,
  })
  const nearest = fromTemplate(NEAREST, { ...source, alias: '#table', columns }, [
    column(key),
    plainCall(SCORES[metric], [column(id), vector], at),
  ])
  const query = { ...nearest, limit: count ?? defaultCount(at) }
  return fromTemplate(RESULT, { kind: 'query', query, isLateral: false, alias: 'nearest', columns: [], at })
}

/** Not a literal, because those are numbered within the caller's text. */
function defaultCount(at: number): ExpressionSyntax {
  const type = { name: 'bigint', parameters: [], isArray: false, at }
  return { kind: 'cast', operand: { kind: 'symbol', text: DEFAULT_COUNT, at }, type, isTry: false, at }
}

/** Replaces the FROM clause of a query, and the first expressions of its select list. */
function fromTemplate(
  text: string,
  from: SourceSyntax,
  expressions: readonly ExpressionSyntax[] = [],
): QuerySyntax {
  const statement = parse(text)[0]?.statement
  assert(statement?.kind === 'select' && statement.query.body.kind === 'select', 'The template is a SELECT')
  const { body } = statement.query
  const items = body.items.map((item, i) => ({ ...item, expression: expressions[i] ?? item.expression }))
  return { ...statement.query, body: { ...body, items, from } }
}
