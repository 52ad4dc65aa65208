/** VARCHAR(n), CHAR(n) and other names of TEXT with a length: what a column may hold, and where CAST cuts. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { TypeSyntax } from '../parser/query-syntax.ts'
import { namedType } from './named-type.ts'

/** In characters; 0: any. CHAR alone is TEXT, not one character. Throws SqlFailure. */
export function textLength(syntax: TypeSyntax): number {
  const { name, parameters, at } = syntax
  const [length] = parameters
  if (length === undefined || namedType(syntax).kind !== 'text') return 0
  if (length >= 1 && length <= limits.sqlTextLength) return length
  const what = `${name.toUpperCase()} length`
  throw new SqlFailure('INVALID_TYPE_PARAMETER', [what, `${length}`, '1', `${limits.sqlTextLength}`], at)
}
