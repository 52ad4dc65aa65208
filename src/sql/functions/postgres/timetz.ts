/** Operators and functions of timetz. */

import { fitTimetz, timetzAt, timetzOf, timetzOfInstant, timetzParts } from '../../types/kinds/timetz.ts'
import { secondsOf } from '../../types/postgres/time-values.ts'
import { sessionZone, type TimeZone, zoneNamed } from '../../types/postgres/time-zone.ts'
import type { PlainType } from '../../types/sql-type.ts'
import { SECOND } from '../../types/times.ts'
import type { Integer, Interval } from '../../types/value.ts'
import { type CompileCall, define, nonStrict, strict, strictInContext } from '../function.ts'
import type { FunctionSet } from './function-set.ts'
import { addTime, addToClock, overlaps, periods, withInterval } from './time-arithmetic.ts'
import { datePart, extract } from './time-fields.ts'
import { withPrecision, zoneOfInterval } from './times.ts'
import { defineZoned } from './zoned.ts'

/** The session's zone is the last argument. */
const currentTime: CompileCall =
  ({ type }, args) =>
  (row, frame) => {
    const zone = sessionZone(args.at(-1)?.(row, frame) as string)
    return fitTimetz(timetzOfInstant(frame.context.nowMicros, zone) as Integer, type as PlainType)
  }

function utcOf(value: Integer): number {
  const { micros, offset } = timetzParts(value)
  return micros - offset * SECOND
}

function later(value: Integer, interval: Interval): Integer {
  const { micros, offset } = timetzParts(value)
  return timetzOf({ micros: addToClock(micros, interval), offset })
}

/** A time has no date, so a named zone has the offset that it has at `now`. */
function inZone(value: Integer, zone: TimeZone, now: Integer = 0): Integer {
  return timetzAt(utcOf(value), zone.offsetAt(secondsOf(now)))
}

const atNamedZone = strictInContext(({ nowMicros }, name: string, value: Integer) =>
  inZone(value, zoneNamed(name), nowMicros),
)
const atOffset = strict((offset: Interval, value: Integer) => inZone(value, zoneOfInterval(offset)))
const onDate = (date: number, value: Integer): Integer => addTime(date, utcOf(value))
const plusDate = strict((value: Integer, date: number) => onDate(date, value))

/** The end of a period may be given as its length. */
const overlapping = nonStrict((values, { args }) => {
  const period = (at: number): [Integer | null, Integer | null] => {
    const [start, end] = [values[at] as Integer | null, values[at + 1] ?? null]
    if (args[at + 1]?.type.kind !== 'interval') return [start, end as Integer | null]
    return [start, start === null || end === null ? null : later(start, end as Interval)]
  }
  return overlaps(period(0), period(2))
})

const SLOW = { steps: { call: 5000, character: 30 } } as const
const STABLE = { ...SLOW, stability: 'statement' } as const

export const timetzSet: FunctionSet = {
  title: 'Times with a zone',
  hides: [],
  functions: [
    ...defineZoned([8060, 8061], 'current_time', withPrecision('timetz'), currentTime, STABLE),
    ...defineZoned([8062, 8063], 'timezone', 'text timetz -> timetz', atNamedZone, {
      ...STABLE,
      argument: 0,
    }),
    define(8064, 'timezone', 'interval timetz -> timetz', atOffset, SLOW),
    ...withInterval(8065, ['timetz', 'timetz'], later),
    define(8068, '+', 'date timetz -> datetime', strict(onDate), SLOW),
    define(8069, '+', 'timetz date -> datetime', plusDate, SLOW),
    define(8070, 'extract', 'text timetz -> numeric', extract, SLOW),
    define(8071, 'date_part', 'text timetz -> double', datePart, SLOW),
    define(8072, 'overlaps', periods('timetz'), overlapping, SLOW),
  ],
}
