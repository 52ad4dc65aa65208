/** Errors for query features that are not supported yet, each with a hint about what to use instead. */

import { SqlFailure } from '../errors/failure.ts'
import type { QuerySyntax, SelectSyntax, SourceSyntax } from '../parser/query-syntax.ts'

type ValuesSyntax = Extract<QuerySyntax['body'], { readonly kind: 'values' }>

const ONE_TABLE = 'a query can read only one table; query each table separately'

const TOPICS = 'use Redis pub/sub channels'
const LOG = 'every node writes its log to standard output'
/** KalamDB system tables that do not exist here, with a hint for each. */
const ABSENT: ReadonlyMap<string, string> = new Map([
  ['topics', TOPICS],
  ['topic_offsets', TOPICS],
  ['server_logs', LOG],
  ['transactions', 'a transaction lasts for only one request'],
])

/** The body of a query that reads one table at most; throws SqlFailure for all others. */
export function checkedBody(query: QuerySyntax): SelectSyntax | ValuesSyntax {
  const { body } = query
  if (query.with.length > 0) throw unsupported('WITH', ONE_TABLE, query.at)
  if (body.kind === 'select' && body.windows.length > 0) throw unsupported('WINDOW', '', body.at)
  if (query.withTies) throw unsupported('WITH TIES', '', query.at)
  if (body.kind === 'select' && body.groupingSets !== null)
    throw unsupported('GROUP BY with ROLLUP, CUBE, GROUPING SETS or ()', '', body.groupingSets.at)
  if (body.kind !== 'set') return body
  throw unsupported(body.operator.toUpperCase(), 'send each SELECT as a separate statement', body.at)
}

/** Returns the table in FROM, and throws SqlFailure for any other kind of source. */
export function checkedTable(from: SourceSyntax): Extract<SourceSyntax, { readonly kind: 'table' }> {
  if (from.kind === 'table') {
    const { namespace, name } = from.table
    const hint = namespace.toLowerCase() === 'system' ? ABSENT.get(name.toLowerCase()) : undefined
    if (hint !== undefined) throw unsupported(`system.${name.toLowerCase()}`, hint, from.at)
    return from
  }
  if (from.kind === 'join') throw unsupported('JOIN', ONE_TABLE, from.at)
  if (from.kind === 'query') throw unsupported('A subquery in FROM', ONE_TABLE, from.at)
  throw unsupported(`${from.name}() in FROM`, ONE_TABLE, from.at)
}

function unsupported(what: string, hint: string, at: number): SqlFailure {
  return new SqlFailure('NOT_SUPPORTED', [what, hint], at)
}
