/** JSON encoding of types and values in results, in the format that KalamDB's users expect. */

import type { Dialect } from '../environment.ts'
import { decimalText } from './decimal.ts'
import { integerText } from './integer.ts'
import { postgresTypeText } from './postgres/builtin-types.ts'
import { postgresText } from './postgres/text-form.ts'
import { embeddingText, printValue } from './print.ts'
import type { SqlType, TypeKind } from './sql-type.ts'
import type { Decimal, Integer, Value } from './value.ts'

const NAMES: Readonly<Partial<Record<TypeKind, string>>> = {
  boolean: 'Boolean',
  smallint: 'SmallInt',
  int: 'Int',
  bigint: 'BigInt',
  float: 'Float',
  double: 'Double',
  text: 'Text',
  json: 'Json',
  bytes: 'Bytes',
  timestamp: 'Timestamp',
  datetime: 'DateTime',
  date: 'Date',
  time: 'Time',
  uuid: 'Uuid',
  file: 'File',
  interval: 'Text',
  unknown: 'Text',
}

/**
 * The members of a result column that give its type. `data_type` says how its cells are encoded. `sql_type` is
 * PostgreSQL's name for it, which `classic` adds only where KalamDB has no such type.
 */
export function typeMembers(type: SqlType, dialect?: Dialect): string {
  const encoding = `"data_type":${kalamType(type)}`
  const isClassic = type.kind in NAMES || type.kind === 'decimal' || type.kind === 'embedding'
  if (isClassic && dialect !== 'postgres') return encoding
  return `${encoding},"sql_type":${JSON.stringify(postgresTypeText(type))}`
}

/** A column's `data_type`. */
export function kalamType(type: SqlType): string {
  if (type.kind === 'array') return `{"Array":${kalamType(type.element)}}`
  if (type.kind === 'jsonb') return '"Json"'
  if (type.kind === 'decimal') return `{"Decimal":{"precision":${type.precision},"scale":${type.scale}}}`
  return type.kind === 'embedding' ? `{"Embedding":${type.dimensions}}` : `"${NAMES[type.kind] ?? 'Text'}"`
}

/** Characters that JSON must escape, and lone surrogates. */
const UNUSUAL = /["\\\p{Cc}\p{Surrogate}]/u

/**
 * P4: an array is a JSON array of its elements' cells, and the other types of PostgreSQL are text. Replicas store these
 * texts in the messages of topics (Q20), so they can change only with a new cluster version.
 */
export function jsonCell(value: Value, type: SqlType, dialect?: Dialect): string {
  if (value === null) return 'null'
  // CHAR(n) is stored without its padding.
  if (type.kind === 'text' && type.variant === 'bpchar')
    return JSON.stringify(postgresText(value, type, 'UTC'))
  switch (type.kind) {
    case 'text':
    case 'unknown':
      return UNUSUAL.test(value as string) ? JSON.stringify(value) : `"${value}"`
    case 'smallint':
    case 'int':
    case 'timestamp':
    case 'datetime':
    case 'date':
    case 'time':
      return integerText(value as Integer)
    case 'bigint':
      return `"${integerText(value as Integer)}"`
    case 'uuid':
      return `"${value}"`
    case 'float':
    case 'double':
      if (Number.isFinite(value)) return String(value)
      return dialect === 'postgres' ? `"${value}"` : 'null'
    case 'decimal':
      return `"${decimalText(value as Decimal)}"`
    case 'json':
    case 'file':
      return JSON.stringify(value)
    case 'bytes':
      return `[${(value as Buffer).join(',')}]`
    case 'embedding':
      return embeddingText(value as Float32Array)
    case 'interval':
      return `"${printValue(value, type)}"`
    case 'boolean':
      return String(value)
    case 'array':
      return `[${(value as readonly Value[]).map((item) => jsonCell(item, type.element, 'postgres')).join(',')}]`
    default:
      return JSON.stringify(postgresText(value, type, 'UTC'))
  }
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
