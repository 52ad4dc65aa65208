/** The check of a value against the length limit of its column. */

import { SqlFailure } from '../errors/failure.ts'
import { characterCount } from '../functions/characters.ts'
import type { ColumnDefinition } from '../schema/definition.ts'
import type { Value } from '../types/value.ts'

/** Throws SqlFailure if `value` exceeds the column's maximum length. */
export function checkTextLength(value: Value, { name, maxLength }: ColumnDefinition): void {
  // A string never has more characters than code units.
  if (maxLength === 0 || typeof value !== 'string' || value.length <= maxLength) return
  const length = characterCount(value)
  if (length > maxLength) throw new SqlFailure('VALUE_TOO_LONG', [name, `${maxLength}`, `${length}`])
}
