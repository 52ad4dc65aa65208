/** Functions of the `postgres` dialect for dates and times: the current time, constructors and time zones (P4). */

import { daysOf } from '../../../lib/calendar.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { isDate } from '../../types/calendar.ts'
import { roundHalfEven } from '../../types/double.ts'
import { infinityOf } from '../../types/non-finite.ts'
import { readTemporal } from '../../types/postgres/time-input.ts'
import {
  castTemporal,
  checkedDate,
  checkedInterval,
  dateOfTimestamp,
  instantOf,
  localTime,
  midnightOf,
  timeOutOfRange,
  timestampAt,
} from '../../types/postgres/time-values.ts'
import { offsetZoneName, sessionZone, type TimeZone, UTC, zoneNamed } from '../../types/postgres/time-zone.ts'
import type { PlainKind } from '../../types/sql-type.ts'
import { DAY, HOUR, isFiniteDate, isFiniteTimestamp, MINUTE, SECOND, splitMicros } from '../../types/times.ts'
import type { Integer, Interval } from '../../types/value.ts'
import {
  type CompileCall,
  define,
  type FunctionSignature,
  type SqlFunction,
  signature,
  strict,
} from '../function.ts'
import type { FunctionSet } from './function-set.ts'
import { localBounds } from './local-bounds.ts'
import { ageOf, timeArithmetic } from './time-arithmetic.ts'
import { timeFields } from './time-fields.ts'
import { timeFormats } from './time-format.ts'
import { defineZoned } from './zoned.ts'

const MAX_PRECISION = 6

/** The statement's time, cast to the type of the call. The session's zone is the last argument. */
const currentTime: CompileCall =
  ({ type }, args) =>
  (row, frame) => {
    const zone = type.kind === 'datetime' ? UTC : sessionZone(args.at(-1)?.(row, frame) as string)
    return castTemporal(frame.context.nowMicros, 'datetime', type, zone)
  }

/** The precision of CURRENT_TIMESTAMP(3) becomes part of the result type. */
export function withPrecision(kind: PlainKind): FunctionSignature[] {
  return [
    signature(`[int] -> ${kind}`, (_types, constant) => {
      const precision = constant(0)
      return typeof precision === 'number'
        ? { kind, modifiers: [Math.min(precision, MAX_PRECISION)] }
        : { kind }
    }),
  ]
}

/** The age at the start of today. */
const ageToday: CompileCall = (call, args) => (row, frame) => {
  const [value, name] = args.map((arg) => arg(row, frame)) as [Integer | null, string]
  if (value === null) return null
  const zone = sessionZone(name)
  const today = midnightOf(splitMicros(localTime(frame.context.nowMicros, zone)).days)
  return ageOf(today, call.args[0]?.type.kind === 'datetime' ? localTime(value, zone) : value, frame.context)
}

function fieldsOutOfRange(what: string, fields: readonly number[]): SqlFailure {
  const shown = fields.join(what === 'date' ? '-' : ':')
  return new SqlFailure('TIME_OUT_OF_RANGE', [`${what} field value out of range: ${shown}`])
}

/** A negative year is BC. */
function makeDate(year: number, month: number, day: number): number {
  const astronomical = year < 0 ? year + 1 : year
  if (year === 0 || !isDate(astronomical, month, day)) throw fieldsOutOfRange('date', [year, month, day])
  return checkedDate(daysOf(astronomical, month, day))
}

function makeTime(hour: number, minute: number, second: number): number {
  const micros = hour * HOUR + minute * MINUTE + roundHalfEven(second * SECOND)
  if (hour >= 0 && minute >= 0 && minute < 60 && second >= 0 && second <= 60 && micros <= DAY) return micros
  throw fieldsOutOfRange('time', [hour, minute, second])
}

type TimestampFields = [
  year: number,
  month: number,
  day: number,
  hour: number,
  minute: number,
  second: number,
]

function makeTimestamp(...[year, month, day, hour, minute, second]: [...TimestampFields, string?]): Integer {
  return timestampAt(makeDate(year, month, day), makeTime(hour, minute, second))
}

function makeInstant(zoneOf: (name: string) => TimeZone): CompileCall {
  return strict((...args: [...TimestampFields, string]) => instantOf(makeTimestamp(...args), zoneOf(args[6])))
}

/** Unlike in AT TIME ZONE, a positive number lies east of UTC. */
function zoneOrOffset(name: string): TimeZone {
  const [, sign, hours, minutes = 0] = /^([+-])(0?\d|1[0-5])(?::?([0-5]\d))?$/.exec(name) ?? []
  if (hours !== undefined) return zoneNamed(`${sign === '+' ? '-' : '+'}${hours}:${minutes}`)
  if (/^[\d+-]/.test(name)) throw new SqlFailure('INVALID_ARGUMENT', ['invalid numeric time zone'])
  return zoneNamed(name)
}

function makeInterval(
  years = 0,
  months = 0,
  weeks = 0,
  days = 0,
  hours = 0,
  minutes = 0,
  seconds = 0,
): Interval {
  const micros = roundHalfEven(seconds * SECOND)
  if (!Number.isFinite(micros)) throw timeOutOfRange('interval')
  const all = BigInt(hours * 60 + minutes) * BigInt(MINUTE) + BigInt(micros)
  return checkedInterval(years * 12 + months, weeks * 7 + days, all)
}

/** PostgreSQL rounds the seconds since 2000. */
const SECONDS_TO_2000 = 946_684_800

function timestampOfSeconds(seconds: number): Integer {
  if (Math.abs(seconds) === Number.POSITIVE_INFINITY)
    return midnightOf(seconds > 0 ? 2 ** 31 - 1 : -(2 ** 31))
  const micros = roundHalfEven((seconds - SECONDS_TO_2000) * SECOND)
  if (!Number.isFinite(micros)) throw timeOutOfRange('timestamp')
  return timestampAt(0, BigInt(micros) + BigInt(SECONDS_TO_2000 * SECOND))
}

export function zoneOfInterval({ months, days, micros }: Interval): TimeZone {
  if (months === 0 && days === 0) return zoneNamed(offsetZoneName(Math.trunc(Number(micros) / SECOND)))
  throw new SqlFailure('INVALID_ARGUMENT', ['an interval time zone must not include months or days'])
}

function atTimeZone<Zone>(zoneOf: (zone: Zone) => TimeZone): CompileCall {
  return (call, args) => {
    const convert = call.type.kind === 'datetime' ? instantOf : localTime
    return strict((zone: Zone, value: Integer) => convert(value, zoneOf(zone)))(call, args)
  }
}

const SLOW = { steps: { call: 2500, character: 30 } } as const
const STABLE = { ...SLOW, stability: 'statement' } as const
const FIELDS = 'int int int int int double'
export const TRANSACTION_TIMESTAMP = 1550
/** clock_timestamp() in a write plan or a default. */
export const WRITE_CLOCK = 1548
/** The same in cluster version 18, where planning may evaluate it once for all rows. */
export const WRITE_TIMESTAMP = 1549
const NOW = 'now,transaction_timestamp'
const ZONE_FIRST = { ...SLOW, argument: 0 } as const
const ZONE_LAST = { ...SLOW, argument: 6 } as const
const conversions = (zone: string): string => `${zone} datetime -> timestamp, ${zone} timestamp -> datetime`
const now: CompileCall = () => (_row, frame) => frame.context.nowMicros
const clock: CompileCall =
  () =>
  (_row, { context }) =>
    context.takeClockMicros?.() ?? context.nowMicros
const DATE = { kind: 'date' } as const
const dateIn = strict((instant: Integer, zone: string) =>
  castTemporal(instant, 'datetime', DATE, sessionZone(zone)),
)
const dateOfText: CompileCall =
  (_call, [operand]) =>
  (row, frame) => {
    const text = operand?.(row, frame) as string | null
    return text === null ? null : readTemporal(text, DATE, 'UTC', frame.context)
  }
const sameDate = strict((date: number) => date)
const isFiniteInterval = strict((interval: Interval) => infinityOf(interval) === 0)

const functions: readonly SqlFunction[] = [
  define(TRANSACTION_TIMESTAMP, NOW, '-> datetime', now, { stability: 'statement' }),
  define(1574, 'clock_timestamp', '-> datetime', clock, { stability: 'never', isFrozen: false }),
  define(WRITE_CLOCK, 'clock_timestamp', '-> datetime', clock, { stability: 'never', isSpecialForm: true }),
  define(WRITE_TIMESTAMP, 'clock_timestamp', '-> datetime', clock, {
    stability: 'statement',
    isSpecialForm: true,
  }),
  define(1551, 'current_timestamp', withPrecision('datetime'), currentTime, STABLE),
  ...defineZoned([1552, 1652], 'localtimestamp', withPrecision('timestamp'), currentTime, STABLE),
  ...defineZoned([1553, 1653], 'localtime', withPrecision('time'), currentTime, STABLE),
  ...defineZoned([1554, 1654], 'current_date,today', '-> date', currentTime, STABLE),
  ...defineZoned([1556, 1656], 'age', 'datetime -> interval, timestamp -> interval', ageToday, STABLE),
  define(1557, 'make_date', 'int int int -> date', strict(makeDate), SLOW),
  define(1558, 'make_time', 'int int double -> time', strict(makeTime), SLOW),
  define(1559, 'make_timestamp', `${FIELDS} -> timestamp`, strict(makeTimestamp), SLOW),
  ...defineZoned([1560, 1660], 'make_timestamptz', `${FIELDS} -> datetime`, makeInstant(sessionZone), SLOW),
  ...defineZoned(
    [1561, 1661],
    'make_timestamptz',
    `${FIELDS} text -> datetime`,
    makeInstant(zoneOrOffset),
    ZONE_LAST,
  ),
  define(
    1562,
    'make_interval',
    '[int] [int] [int] [int] [int] [int] [double] -> interval',
    strict(makeInterval),
    SLOW,
  ),
  define(1563, 'to_timestamp', 'double -> datetime', strict(timestampOfSeconds), SLOW),
  ...defineZoned([1564, 1664], 'timezone', conversions('text'), atTimeZone(zoneNamed), ZONE_FIRST),
  define(1565, 'timezone', conversions('interval'), atTimeZone(zoneOfInterval), { steps: { call: 5000 } }),
  define(1566, 'isfinite', 'datetime -> boolean, timestamp -> boolean', strict(isFiniteTimestamp)),
  define(1567, 'isfinite', 'date -> boolean', strict(isFiniteDate)),
  define(1568, 'isfinite', 'interval -> boolean', isFiniteInterval),
  ...defineZoned([1569, 1669], 'date', 'datetime -> date', dateIn, SLOW),
  define(1570, 'date', 'timestamp -> date', strict(dateOfTimestamp), SLOW),
  define(1571, 'date', 'text -> date', dateOfText, { steps: { call: 5000, character: 60 } }),
  define(1572, 'date', 'date -> date', sameDate),
]

/** Of the classic functions for times, only `time - time` and to_timestamp_millis remain. */
const hides = [
  60, 61, 62, 63, 64, 65, 66, 70, 71, 72, 73, 74, 76, 77, 78, 79, 80, 250, 251, 252, 253, 254, 255, 256, 257,
  258, 260, 261, 262, 263, 264, 265, 266, 267, 268, 269, 340, 341, 342,
]

export const timeSet: FunctionSet = {
  title: 'Times',
  functions: [...timeArithmetic, ...timeFields, ...functions, ...timeFormats, ...localBounds],
  hides,
}
