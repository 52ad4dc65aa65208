/** The writes and row locks that the syntax of a statement shows. */

import type { WriteSyntax } from '../sql/parser/query-syntax.ts'
import type { ParsedStatement, StatementSyntax } from '../sql/parser/syntax.ts'
import { effectsOf, type QueryEffects, queryOf, writesInWith } from '../sql/parser/walk.ts'

/** EXECUTE AS USER counts as the statement that it contains. */
export function effectiveSyntax({ statement }: ParsedStatement): StatementSyntax {
  return statement.kind === 'execute as' ? statement.statement : statement
}

/** Returns null unless the statement is an INSERT, UPDATE, DELETE or MERGE. */
export function writeOf(parsed: ParsedStatement): WriteSyntax | null {
  const own = effectiveSyntax(parsed)
  const { kind } = own
  return kind === 'insert' || kind === 'update' || kind === 'delete' || kind === 'merge' ? own : null
}

/**
 * Returns null unless the statement is a SELECT that locks rows or has a write among its WITH queries, or EXPLAIN
 * ANALYZE of a statement that locks or writes rows.
 */
export function queryEffectsOf(parsed: ParsedStatement): QueryEffects | null {
  const own = effectiveSyntax(parsed)
  if (own.kind === 'select') return effectsOf(own.query)
  if (own.kind !== 'explain' || !own.isAnalyze) return null
  const query = queryOf(own.statement)
  return query.kind === 'query' ? effectsOf(query) : { writes: [query], locking: null }
}

/** The result of such a statement does not tell whether it has changed rows. */
export function hasUncountedWrites(parsed: ParsedStatement): boolean {
  const write = writeOf(parsed)
  return (write === null ? (queryEffectsOf(parsed)?.writes ?? []) : writesInWith(write)).length > 0
}
