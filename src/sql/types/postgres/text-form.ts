/** PostgreSQL's text form of values: what its input functions read and its output functions print. */

import { castValue } from '../cast.ts'
import { printValue } from '../print.ts'
import type { SqlType } from '../sql-type.ts'
import type { Value } from '../value.ts'

/** `value` must not be NULL. */
export function postgresText(value: Value, type: SqlType, _timeZone: string): string {
  if (type.kind === 'boolean') return value === true ? 't' : 'f'
  return printValue(value, type)
}

/** Throws SqlFailure if `text` is not a value of the type. */
export function readPostgresText(text: string, type: SqlType, _timeZone: string): Value {
  return castValue(text, { kind: 'unknown' }, type)
}
