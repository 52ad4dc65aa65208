/** JSON encoding of types and values in results, in the format that KalamDB's users expect. */

import type { Dialect } from '../environment.ts'
import { nestedText, shapeOfList } from './array-shape.ts'
import { descriptors } from './descriptors.ts'
import { integerText } from './integer.ts'
import { jsonString, stringText } from './kinds/strings.ts'
import type { TextUse } from './postgres/array-text.ts'
import { postgresTypeText } from './postgres/builtin-types.ts'
import { postgresText } from './postgres/text-form.ts'
import type { SqlType } from './sql-type.ts'
import type { Integer, Value } from './value.ts'

/**
 * The members of a result column that give its type. `data_type` says how its cells are encoded. `sql_type` is
 * PostgreSQL's name for it, which `classic` adds only where KalamDB has no such type.
 */
export function typeMembers(type: SqlType, dialect?: Dialect): string {
  const encoding = `"data_type":${kalamType(type)}`
  if (descriptors[type.kind].classic !== undefined && dialect !== 'postgres') return encoding
  return `${encoding},"sql_type":${JSON.stringify(postgresTypeText(type))}`
}

/** A column's `data_type`. */
export function kalamType(type: SqlType): string {
  if (type.kind === 'array') return `{"Array":${kalamType(type.element)}}`
  if (type.kind === 'jsonb') return '"Json"'
  if (type.kind === 'decimal') return `{"Decimal":{"precision":${type.precision},"scale":${type.scale}}}`
  return type.kind === 'embedding'
    ? `{"Embedding":${type.dimensions}}`
    : `"${descriptors[type.kind].classic?.dataType ?? 'Text'}"`
}

/**
 * P4: an array is a JSON array of its elements' cells, and the other types of PostgreSQL are text. Replicas store these
 * texts in the messages of topics (Q20), so they can change only with a new cluster version.
 */
export function jsonCell(value: Value, type: SqlType, dialect?: Dialect, use: TextUse = 'output'): string {
  if (value === null) return 'null'
  switch (type.kind) {
    // The most common types skip the lookup of their descriptor.
    case 'text':
      return jsonString(stringText(value as string, type))
    case 'int':
      return integerText(value as Integer)
    case 'array': {
      const items = value as readonly Value[]
      const cells = items.map((item) => jsonCell(item, type.element, 'postgres', use))
      return nestedText(cells, shapeOfList(items), (parts) => `[${parts.join(',')}]`)
    }
    default:
      return (
        descriptors[type.kind].json?.(value, type, dialect) ??
        JSON.stringify(postgresText(value, type, 'UTC', undefined, use))
      )
  }
}

/** Like jsonCell(), for the many values of one column. */
export function jsonCellWriter(type: SqlType, dialect?: Dialect): (value: Value) => string {
  const { json = jsonCell } = descriptors[type.kind]
  return (value) => (value === null ? 'null' : json(value, type, dialect))
}

const [NEWLINE, SPACE, QUOTE, BACKSLASH] = [0x0a, 0x20, 0x22, 0x5c] as const

/** An upper bound on the bytes that JSON escapes add to `text`. */
export function escapeBytes(text: string): number {
  let bytes = 0
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === QUOTE || code === BACKSLASH || code === NEWLINE) bytes += 1
    else if (code < SPACE) bytes += 5
  }
  return bytes
}
