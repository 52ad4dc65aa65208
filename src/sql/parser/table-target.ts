/** Grammar of the table that a statement reads or changes. */

import type { QualifiedName } from '../names/object-name.ts'
import type { TokenReader } from './token-reader.ts'

/** [ONLY] table, ONLY (table) or table *. */
export function parseTableTarget(reader: TokenReader): QualifiedName {
  const isOnly = reader.take('only')
  const isEnclosed = isOnly && reader.take('(')
  const table = reader.qualified()
  if (isEnclosed) reader.expect(')')
  if (!isEnclosed) reader.take('*')
  return isOnly ? { ...table, isOnly } : table
}
