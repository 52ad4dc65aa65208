/** Text output of types and values, as in PostgreSQL. */

import { decimalText } from './decimal.ts'
import { doubleText, singleText } from './double.ts'
import { integerText } from './integer.ts'
import { intervalText } from './interval.ts'
import { isPostgresOnly } from './postgres/cast-rules.ts'
import { postgresText } from './postgres/text-form.ts'
import type { PlainKind, SqlType } from './sql-type.ts'
import { dateText, timestampText, timeText } from './times.ts'
import type { Decimal, Integer, Interval, Value } from './value.ts'

const NAMES: Readonly<Record<PlainKind, string>> = {
  boolean: 'BOOLEAN',
  smallint: 'SMALLINT',
  int: 'INT',
  bigint: 'BIGINT',
  float: 'FLOAT',
  double: 'DOUBLE',
  text: 'TEXT',
  json: 'JSON',
  bytes: 'BYTES',
  timestamp: 'TIMESTAMP',
  datetime: 'DATETIME',
  date: 'DATE',
  time: 'TIME',
  uuid: 'UUID',
  file: 'FILE',
  interval: 'INTERVAL',
  unknown: 'unknown',
  real: 'REAL',
  numeric: 'NUMERIC',
  jsonb: 'JSONB',
  inet: 'INET',
  oid: 'OID',
  void: 'VOID',
  vector: 'VECTOR',
}

/** The type as it is written in CREATE TABLE. */
export function typeText(type: SqlType): string {
  if (type.kind === 'decimal') return `DECIMAL(${type.precision}, ${type.scale})`
  if (type.kind === 'array') return `${typeText(type.element)}[]`
  if (type.kind === 'enum') return type.name
  if (type.kind === 'record') return 'RECORD'
  return type.kind === 'embedding' ? `EMBEDDING(${type.dimensions})` : NAMES[type.kind]
}

/** The result of a cast to TEXT. `value` must not be NULL. */
export function printValue(value: Value, type: SqlType): string {
  switch (type.kind) {
    case 'smallint':
    case 'int':
    case 'bigint':
      return integerText(value as Integer)
    case 'float':
    case 'double':
      return doubleText(value as number)
    case 'decimal':
      return decimalText(value as Decimal)
    case 'bytes':
      return `\\x${(value as Buffer).toString('hex')}`
    case 'timestamp':
      return timestampText(value as Integer, '')
    case 'datetime':
      return timestampText(value as Integer, '+00')
    case 'date':
      return dateText(value as number)
    case 'time':
      return timeText(value as number)
    case 'interval':
      return intervalText(value as Interval)
    case 'embedding':
      return embeddingText(value as Float32Array)
    default:
      return isPostgresOnly(type) ? postgresText(value, type, 'UTC') : String(value)
  }
}

/** A JSON array of numbers. */
export function embeddingText(value: Float32Array): string {
  return `[${Array.from(value, singleText).join(',')}]`
}
