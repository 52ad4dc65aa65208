/** PostgreSQL's text form of values: what its input functions read and its output functions print. */

import type { IntervalStyle } from '../../environment.ts'
import { decimalText } from '../decimal.ts'
import { doubleText, realText } from '../double.ts'
import { inetText } from '../inet.ts'
import { integerText } from '../integer.ts'
import { checkJson, readJsonb } from '../jsonb.ts'
import { readNumeric } from '../numeric.ts'
import type { SqlType } from '../sql-type.ts'
import type { Decimal, Integer, Interval, Value } from '../value.ts'
import { arrayText, readArray, readRecord, recordText } from './array-text.ts'
import { asPostgresType } from './builtin-types.ts'
import { checkNoNul, readBytea, readPostgresUuid } from './bytes-input.ts'
import { styledIntervalText } from './interval-output.ts'
import {
  labelOf,
  padded,
  readAddress,
  readBoolean,
  readFloat,
  readLabel,
  readOid,
  readString,
  readWhole,
} from './scalar-text.ts'
import type { InputSettings } from './text-settings.ts'
import { readTemporal } from './time-input.ts'
import { temporalText } from './time-output.ts'
import { readVector, vectorText } from './vector.ts'

/** `value` must not be NULL. */
export function postgresText(value: Value, type: SqlType, timeZone: string, style?: IntervalStyle): string {
  switch (type.kind) {
    case 'text':
      return type.variant === 'bpchar' ? padded(value as string, type.modifiers?.[0] ?? 0) : (value as string)
    case 'smallint':
    case 'int':
    case 'bigint':
      return integerText(value as Integer)
    case 'boolean':
      return value === true ? 't' : 'f'
    case 'real':
      return realText(value as number)
    case 'float':
    case 'double':
      return doubleText(value as number)
    case 'numeric':
    case 'decimal':
      return decimalText(value as Decimal)
    case 'bytes':
      return `\\x${(value as Buffer).toString('hex')}`
    case 'date':
    case 'time':
    case 'timestamp':
    case 'datetime':
      return temporalText(value, type.kind, timeZone)
    case 'interval':
      return styledIntervalText(value as Interval, style)
    case 'inet':
      return inetText(value as Buffer)
    case 'enum':
      return labelOf(value as number, type)
    case 'embedding':
      return `{${Array.from(value as Float32Array, realText).join(',')}}`
    case 'vector':
      return vectorText(value as Float32Array)
    case 'array':
      return arrayText(value as readonly Value[], type, (item, of) => postgresText(item, of, timeZone, style))
    case 'record':
      return recordText(value as readonly Value[], type, (item, of) =>
        postgresText(item, of, timeZone, style),
      )
    default:
      return String(value)
  }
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
    case 'text':
      if (type.variant === 'char' && !settings?.isReplicated && /^\\[0-3][0-7]{2}$/.test(text))
        return readString(String.fromCharCode(Number.parseInt(text.slice(1), 8)).replace('\0', ''), 'char')
      return readString(checkNoNul(text), type.variant)
    case 'smallint':
    case 'int':
    case 'bigint':
      return readWhole(text, type.kind)
    case 'boolean':
      return readBoolean(text)
    case 'real':
    case 'double':
      return readFloat(text, type.kind)
    case 'numeric':
      return readNumeric(text)
    case 'oid':
      return readOid(text)
    case 'bytes':
      return readBytea(text)
    case 'uuid':
      return readPostgresUuid(text)
    case 'date':
    case 'time':
    case 'timestamp':
    case 'datetime':
    case 'interval':
      return readTemporal(text, type, timeZone, settings)
    case 'json':
      return checkJson(text)
    case 'jsonb':
      return readJsonb(text)
    case 'inet':
      return readAddress(text)
    case 'enum':
      return readLabel(text, type)
    case 'vector':
      return readVector(text)
    case 'array':
      return readArray(text, type, (item, of) => readPostgresText(item, of, timeZone, settings))
    case 'record':
      return readRecord(text, type, (item, of) => readPostgresText(item, of, timeZone, settings))
    default:
      return type.kind === 'void' ? '' : text
  }
}
