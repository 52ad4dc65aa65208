/**
 * The type `timetz` (F47): a time of day with an offset from UTC. A value is one integer that sorts as PostgreSQL sorts
 * the type: its high bits are the time in UTC, which may lie outside the day, and its low bits fall with the offset.
 */

import { SCALAR_TYPES_LEVEL as level } from '../../../engine/history/versions.ts'
import { notSupported } from '../../errors/failure.ts'
import type { TypeDescriptor } from '../descriptor.ts'
import { integerOf } from '../integer.ts'
import { int32, int64, sized } from '../postgres/binary-fields.ts'
import type { InputSettings } from '../postgres/text-settings.ts'
import { readTimeWithOffset } from '../postgres/time-input.ts'
import { localTime, secondsOf, timestampAt, withTimePrecision } from '../postgres/time-values.ts'
import { offsetOfLocal, offsetText, sessionZone, type TimeZone } from '../postgres/time-zone.ts'
import type { PlainType } from '../sql-type.ts'
import { DAY, isFiniteTimestamp, SECOND, splitMicros, timeText } from '../times.ts'
import type { Integer } from '../value.ts'
import { precisionOf } from './times.ts'

export interface TimetzParts {
  /** The local time of day. */
  readonly micros: number
  /** Seconds east of UTC. */
  readonly offset: number
}

/** They hold the offset of any session's zone, which is less than a week. */
const OFFSET_BITS = 21n
const OFFSET_BIAS = 2 ** 20
/** The input functions accept less than 16 hours. */
const OFFSET_END = 16 * 3600

export function timetzOf({ micros, offset }: TimetzParts): Integer {
  return integerOf((BigInt(micros - offset * SECOND) << OFFSET_BITS) + BigInt(OFFSET_BIAS - offset))
}

export function timetzParts(value: Integer): TimetzParts {
  const offset = OFFSET_BIAS - Number(BigInt.asUintN(Number(OFFSET_BITS), BigInt(value)))
  return { micros: Number(BigInt(value) >> OFFSET_BITS) + offset * SECOND, offset }
}

/** What a clock at `offset` shows at a time in UTC, which is a timestamp or a time of any day. */
export function timetzAt(utc: Integer, offset: number): Integer {
  return timetzOf({ micros: splitMicros(splitMicros(utc).micros + offset * SECOND).micros, offset })
}

export function timetzOfInstant(instant: Integer, zone: TimeZone): Integer | null {
  return isFiniteTimestamp(instant) ? timetzAt(instant, zone.offsetAt(secondsOf(instant))) : null
}

export function fitTimetz(value: Integer, type: PlainType): Integer {
  const { micros, offset } = timetzParts(value)
  return timetzOf({ micros: withTimePrecision(micros, { ...type, kind: 'time' }) as number, offset })
}

/** A time without a zone gets the offset that it has today in the session's zone. */
function inSessionZone(
  micros: number,
  timeZone: string,
  { clock }: InputSettings = {},
  days?: number,
): Integer {
  const zone = sessionZone(timeZone)
  const today = (): number => {
    if (clock === undefined) throw notSupported('a time without an offset here', 'write the offset')
    return splitMicros(localTime(clock.readClock().micros, zone)).days
  }
  const local = zone.isFixed ? 0 : secondsOf(timestampAt(days ?? today(), micros))
  return timetzOf({ micros, offset: offsetOfLocal(zone, local) })
}

export const timetz: TypeDescriptor<Integer, PlainType> = {
  number: 64,
  catalog: [
    {
      name: 'timetz',
      sqlName: 'time with time zone',
      oid: 1266,
      arrayOid: 1270,
      length: 12,
      category: 'D',
      level,
    },
  ],
  row: 'integer',
  key: 'integer',
  alignment: 'd',
  operatorClass: 'timetz_ops',
  castsTo: { time: 'assignment' },
  castsFrom: { time: 'implicit', datetime: 'assignment' },
  cast(value, from, to, settings) {
    if (from.kind === 'timetz') return withTimePrecision(timetzParts(value as Integer).micros, to)
    if (from.kind === 'time') return inSessionZone(value as number, settings.timeZone, settings)
    return timetzOfInstant(value as Integer, sessionZone(settings.timeZone))
  },
  text(value) {
    const { micros, offset } = timetzParts(value)
    return timeText(micros) + offsetText(offset)
  },
  readText(text, _type, timeZone, settings) {
    const { micros, offset, days } = readTimeWithOffset(text, settings)
    return offset === undefined
      ? inSessionZone(micros, timeZone, settings, days)
      : timetzOf({ micros, offset })
  },
  binary(value) {
    const { micros, offset } = timetzParts(value)
    return Buffer.concat([int64(micros), int32(-offset)])
  },
  readBinary: sized(12, (bytes) => {
    const [micros, offset] = [Number(bytes.readBigInt64BE()), -bytes.readInt32BE(8)]
    return micros >= 0 && micros <= DAY && Math.abs(offset) < OFFSET_END ? timetzOf({ micros, offset }) : null
  }),
  modifiers: precisionOf,
  fit: fitTimetz,
}
