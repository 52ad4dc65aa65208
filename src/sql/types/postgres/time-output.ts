/** Output of dates and times, with DateStyle ISO. */

import type { TypeKind } from '../sql-type.ts'
import {
  dateText,
  isFiniteTimestamp,
  joinMicros,
  SECOND,
  splitMicros,
  timestampText,
  timeText,
} from '../times.ts'
import type { Integer, Value } from '../value.ts'
import { secondsOf } from './time-values.ts'
import { offsetText, sessionZone } from './time-zone.ts'

export function temporalText(value: Value, kind: TypeKind, timeZone: string): string {
  if (kind === 'time') return timeText(value as number)
  const time = value as Integer
  if (kind === 'date') return dateText(time as number)
  if (kind === 'timestamp') return timestampText(time, '')
  if (timeZone === 'UTC' || !isFiniteTimestamp(time)) return timestampText(time, '+00')
  const offset = sessionZone(timeZone).offsetAt(secondsOf(time))
  const { days, micros } = splitMicros(time)
  return timestampText(joinMicros(days, micros + offset * SECOND), offsetText(offset))
}

/** A date or timestamp as JSON functions print it: with a T, and with the minutes of the offset. */
export function temporalJsonText(value: Value, kind: TypeKind, timeZone: string): string {
  const text = temporalText(value, kind, timeZone)
  if (kind !== 'timestamp' && kind !== 'datetime') return text
  return text.replace(' ', 'T').replace(/(T[\d:.]+[+-]\d+)(?= |$)/, '$1:00')
}
