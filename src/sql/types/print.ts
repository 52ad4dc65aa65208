/** Text output of types and values, as in PostgreSQL. */

import { descriptors } from './descriptors.ts'
import type { TextUse } from './postgres/array-text.ts'
import { postgresText } from './postgres/text-form.ts'
import type { SqlType } from './sql-type.ts'
import type { Value } from './value.ts'

/** The type as it is written in CREATE TABLE. */
export function typeText(type: SqlType): string {
  if (type.kind === 'decimal') return `DECIMAL(${type.precision}, ${type.scale})`
  if (type.kind === 'array') return `${typeText(type.element)}[]`
  if (type.kind === 'enum') return type.name
  if (type.kind === 'unknown') return type.kind
  return type.kind === 'embedding' ? `EMBEDDING(${type.dimensions})` : type.kind.toUpperCase()
}

/** The result of a cast to TEXT. `value` must not be NULL. */
export function printValue(value: Value, type: SqlType, use?: TextUse): string {
  return (
    descriptors[type.kind].classicText?.(value as NonNullable<Value>) ??
    postgresText(value, type, 'UTC', undefined, use)
  )
}
