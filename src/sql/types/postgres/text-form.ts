/** PostgreSQL's text form of values: what its input functions read and its output functions print. */

import type { IntervalStyle } from '../../environment.ts'
import { descriptors } from '../descriptors.ts'
import { integerText } from '../integer.ts'
import { stringText } from '../kinds/strings.ts'
import type { SqlType } from '../sql-type.ts'
import type { Integer, Value } from '../value.ts'
import { arrayText, readArray, readRecord, recordText, type TextUse } from './array-text.ts'
import { asPostgresType } from './builtin-types.ts'
import type { InputSettings } from './text-settings.ts'

/** `value` must not be NULL. */
export function postgresText(
  value: Value,
  type: SqlType,
  timeZone: string,
  style?: IntervalStyle,
  use: TextUse = 'value',
): string {
  switch (type.kind) {
    // The most common types skip the lookup of their descriptor.
    case 'text':
      return stringText(value as string, type)
    case 'int':
    case 'bigint':
      return integerText(value as Integer)
    case 'array':
      return arrayText(
        value as readonly Value[],
        type,
        (item, of) => postgresText(item, of, timeZone, style, use),
        use,
      )
    case 'record':
      return recordText(
        value as readonly Value[],
        type,
        (item, of) => postgresText(item, of, timeZone, style, use),
        use,
      )
    default:
      return descriptors[type.kind].text(value as NonNullable<Value>, type, timeZone, style)
  }
}

/** Like postgresText(), for a value on its way out. The text of a stored value can be longer than any value. */
export function outputText(value: Value, type: SqlType, timeZone: string, style?: IntervalStyle): string {
  return postgresText(value, type, timeZone, style, 'output')
}

/**
 * Returns a value of asPostgresType(given), to which a cast still has to apply the length or scale. Throws SqlFailure
 * if `text` is not such a value.
 */
export function readPostgresText(
  text: string,
  given: SqlType,
  timeZone: string,
  settings?: InputSettings,
): Value {
  const type = asPostgresType(given)
  switch (type.kind) {
    case 'array':
      return readArray(text, type, (item, of) => readPostgresText(item, of, timeZone, settings), settings)
    case 'record':
      return readRecord(text, type, (item, of) => readPostgresText(item, of, timeZone, settings))
    default:
      return descriptors[type.kind].readText(text, type, timeZone, settings)
  }
}
