/** Length limits of VARCHAR(n), CHAR(n) and similar types: what a column accepts, and where CAST truncates. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'
import { namedType } from './named-type.ts'

/** The limit in characters, or 0 for none. A bare CHAR is TEXT, not one character. Throws SqlFailure. */
export function textLength(syntax: TypeSyntax): number {
  const { name, parameters, at } = syntax
  const [length] = parameters
  if (length === undefined || namedType(syntax).kind !== 'text') return 0
  if (length >= 1 && length <= limits.sqlTextLength) return length
  const what = `${name.toUpperCase()} length`
  throw new SqlFailure('INVALID_TYPE_PARAMETER', [what, `${length}`, '1', `${limits.sqlTextLength}`], at)
}
