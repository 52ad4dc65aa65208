/** Errors for expressions that parse but are not supported. */

import { SqlFailure } from '../errors/failure.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'

const names: Readonly<Partial<Record<ExpressionSyntax['kind'], readonly [what: string, hint: string]>>> = {
  row: ['a row as a value', 'rows can be compared: (a, b) = (1, 2)'],
  exists: ['EXISTS', ''],
  subquery: ['a subquery', ''],
  star: ['* as a value', 'COUNT(*) counts rows'],
  default: ['DEFAULT as a value', 'it stands alone in VALUES and SET'],
  ordinal: ['a position of the select list as a value', ''],
}

export function unsupportedExpression({ kind, at }: ExpressionSyntax): SqlFailure {
  return new SqlFailure('NOT_SUPPORTED', [...(names[kind] ?? [kind, ''])], at)
}

const PATTERN_HINT = 'LIKE and ILIKE know % and _'
const RANKS = 'COUNT(*) FILTER (WHERE x < $1) + 1 is the rank of a value'
/** Functions that users of KalamDB and PostgreSQL may expect, with a hint for each. */
const calls: ReadonlyMap<string, string> = new Map([
  ['file', 'a column of BYTES holds the bytes of a file, one of TEXT where it lies'],
  ...['rank', 'dense_rank', 'percent_rank', 'cume_dist'].map((name) => [name, RANKS] as const),
  ['vector_search', "ORDER BY COSINE_DISTANCE(column, '[…]') LIMIT n finds the nearest rows"],
])

/** Throws if `name` is a known but unsupported function, or a regular expression operator. */
export function refuseUnsupportedFunction(name: string, at: number): void {
  const hint = calls.get(name)
  if (hint !== undefined) throw new SqlFailure('NOT_SUPPORTED', [`${name.toUpperCase()}(…)`, hint], at)
  if (!/^(?:!?~\*?|regexp_.*)$/.test(name)) return
  throw new SqlFailure('NOT_SUPPORTED', [`${name}, a regular expression,`, PATTERN_HINT], at)
}
