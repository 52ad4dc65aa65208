/** Formatting functions of the `postgres` dialect: to_char, to_date, to_timestamp and to_number. */

import { dateOf } from '../../../lib/calendar.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { Evaluate } from '../../expression/expression.ts'
import { infinityOf } from '../../types/non-finite.ts'
import {
  instantOf,
  localTime,
  secondsOf,
  timestampAt,
  withTimePrecision,
} from '../../types/postgres/time-values.ts'
import { offsetText, sessionZone, type TimeZone } from '../../types/postgres/time-zone.ts'
import { HOUR, isFiniteTimestamp, MINUTE, SECOND, splitMicros, twoDigits } from '../../types/times.ts'
import type { Decimal, Integer, Interval } from '../../types/value.ts'
import { type CompileCall, define, type FunctionChoice, type SqlFunction, strict } from '../function.ts'
import { ordinal, patterns, type TemplatePiece } from '../to-char.ts'
import { byTemplate, roundedDecimal, roundedDouble } from '../to-char-number.ts'
import { readByTemplate } from './time-scan.ts'
import { templateParts } from './time-template.ts'
import { checkNumberTemplate, toNumber } from './to-number.ts'
import { defineZoned } from './zoned.ts'

/** An empty template yields NULL. */
function formatted(
  template: string,
  pieceOf: (name: string, written: string) => TemplatePiece,
): string | null {
  if (template === '') return null
  let result = ''
  for (const part of templateParts(template)) {
    if ('text' in part) result += part.text
    else if (part.name !== 'FX')
      result += shown(pieceOf(part.name, part.written), part.isFillMode, part.suffix)
  }
  return result
}

function shown(piece: TemplatePiece, isFillMode: boolean, suffix: string): string {
  if ('text' in piece) return isFillMode ? piece.text : piece.text.padEnd(piece.width)
  const size = Math.abs(piece.value)
  const ending = suffix === '' ? '' : suffix === 'TH' ? ordinal(size).toUpperCase() : ordinal(size)
  return `${piece.value < 0 ? '-' : ''}${String(size).padStart(isFillMode ? 0 : piece.digits, '0')}${ending}`
}

/** `zone` is null for a timestamp without one. */
function timestampToChar(value: Integer, template: string, zone: TimeZone | null): string | null {
  if (!isFiniteTimestamp(value)) return null
  const { days, micros } = splitMicros(zone === null ? value : localTime(value, zone))
  const { year, month, day } = dateOf(days)
  const parts = { year, month, day, days, micros }
  const offset = zone?.offsetAt(secondsOf(value)) ?? 0
  const text = (piece: string): TemplatePiece => ({ text: piece, width: 0 })
  return formatted(template, (name, written) => {
    switch (name) {
      case 'TZ': {
        const short = zone === null ? '' : (zone.abbreviationAt(secondsOf(value)) ?? refuseAbbreviation(zone))
        return text(written === name ? short : short.toLowerCase())
      }
      case 'OF':
        return text(offsetText(offset - (offset % 60)))
      case 'TZH':
        return text(offsetText(offset).split(':')[0] as string)
      case 'TZM':
        return text(twoDigits(Math.floor(Math.abs(offset) / 60) % 60))
      case 'CC':
        return { digits: 2, value: year > 0 ? Math.ceil(year / 100) : Math.trunc(year / 100) - 1 }
      default:
        return (patterns[name] as (typeof patterns)[string])(parts, written)
    }
  })
}

function refuseAbbreviation({ name }: TimeZone): never {
  throw new SqlFailure('NOT_SUPPORTED', [`the pattern TZ in the time zone ${name}`, 'use OF for the offset'])
}

/** These patterns need a calendar date or a zone. */
const NOT_FOR_INTERVALS = /^(?:A\.?D\.?|B\.?C\.?|MON|MONTH|DAY|DY|D|ID|TZ[HM]?|OF)$/

function intervalToChar(interval: Interval, template: string): string | null {
  if (infinityOf(interval) !== 0) return null
  const { months, days, micros } = interval
  const part = (unit: number, within: number): number =>
    Number((BigInt(micros) / BigInt(unit)) % BigInt(within))
  const hours = Number(BigInt(micros) / BigInt(HOUR))
  const years = Math.trunc(months / 12)
  const numbers: Readonly<Record<string, readonly [digits: number, value: number]>> = {
    HH24: [2, hours],
    HH12: [2, hours % 12 || 12],
    HH: [2, hours % 12 || 12],
    MI: [2, part(MINUTE, 60)],
    SS: [2, part(SECOND, 60)],
    SSSS: [0, part(SECOND, 2 ** 53)],
    SSSSS: [0, part(SECOND, 2 ** 53)],
    DD: [days < 0 ? 1 : 2, days],
    MM: [2, months % 12],
    YYYY: [4, years],
    YYY: [3, years % 1000],
    YY: [2, years % 100],
    Y: [0, years % 10],
  }
  return formatted(template, (name, written) => {
    const number = numbers[name]
    if (number !== undefined) return { digits: number[0], value: number[1] }
    if (NOT_FOR_INTERVALS.test(name))
      throw new SqlFailure('INVALID_TIME_FORMAT', ['invalid format specification for an interval value'])
    const ofClock = micros >= 0 && /^(?:[AP]\.?M\.?|[MU]S|FF\d)$/.test(name) ? patterns[name] : undefined
    if (ofClock === undefined)
      throw new SqlFailure('NOT_SUPPORTED', [`the pattern ${name} for this interval`, ''])
    return ofClock({ year: 1, month: 1, day: 1, days: 0, micros: splitMicros(micros).micros }, written)
  })
}

const localToChar = strict((value: Integer, template: string) => timestampToChar(value, template, null))
const instantToChar = strict((value: Integer, template: string, zone: string) =>
  timestampToChar(value, template, sessionZone(zone)),
)
const toDate = strict((text: string, template: string) => readByTemplate(text, template).days)

function timestampOf(text: string, template: string, zone: string): Integer {
  const { days, micros, offset } = readByTemplate(text, template)
  const time = timestampAt(days, micros - (offset ?? 0) * SECOND)
  return offset === null ? instantOf(time, sessionZone(zone)) : time
}

const toRoundedTimestamp = strict((text: string, template: string, zone: string) => {
  const modifiers = templateParts(template).flatMap((part) =>
    'name' in part && ROUNDING.test(part.name) ? [Number(part.name[2])] : [],
  )
  return withTimePrecision(timestampOf(text, template, zone), { kind: 'datetime', modifiers })
})

const ROUNDING = /FF[1-5]/i
const ESCAPED_QUOTE = /\\"/

/** Calls whose template may match `affected` go to the function `number`. Stored calls keep `released`. */
function corrected(released: SqlFunction, number: number, affected: RegExp): SqlFunction {
  const bindsAs: FunctionChoice = (template) =>
    template === null || affected.test(template) ? number : released.number
  return { ...released, bindsAs }
}

/** Adds the version of to_char() in which a backslash also escapes a double quote outside quoted text. */
function withEscapedQuotes(number: number, released: SqlFunction): SqlFunction[] {
  const compile: CompileCall = (call, [value, template]) =>
    released.compile(call, [
      value as Evaluate,
      (row, frame) =>
        (template?.(row, frame) as string | null)?.replace(/"(?:[^"\\]|\\.)*"?|(\\")/gs, (all, bare) =>
          bare ? `"${all}"` : all,
        ) ?? null,
    ])
  return [corrected(released, number, ESCAPED_QUOTE), { ...released, number, names: [], compile }]
}

function numberToChar<Kind>(round: Parameters<typeof byTemplate<Kind>>[0]): CompileCall {
  return byTemplate(round, checkNumberTemplate)
}

const integerToChar = numberToChar((value: Integer, fraction) =>
  roundedDecimal({ units: BigInt(value), scale: 0 }, fraction),
)

const SLOW = { steps: { call: 10_000, character: 500 } } as const

export const timeFormats: readonly SqlFunction[] = [
  ...defineZoned([1575, 1675], 'to_char', 'datetime text -> text', instantToChar, SLOW),
  define(1576, 'to_char', 'timestamp text -> text', localToChar, SLOW),
  define(1577, 'to_char', 'interval text -> text', strict(intervalToChar), SLOW),
  ...withEscapedQuotes(
    3330,
    define(1578, 'to_char', 'numeric text -> text', numberToChar<Decimal>(roundedDecimal), SLOW),
  ),
  ...withEscapedQuotes(
    3331,
    define(1579, 'to_char', 'int text -> text, bigint text -> text', integerToChar, SLOW),
  ),
  ...withEscapedQuotes(
    3332,
    define(1580, 'to_char', 'double text -> text', numberToChar(roundedDouble), {
      steps: { call: 35_000, character: 100 },
    }),
  ),
  define(1581, 'to_date', 'text text -> date', toDate, SLOW),
  ...defineZoned([1582, 1682], 'to_timestamp', 'text text -> datetime', strict(timestampOf), SLOW).map(
    (each) => corrected(each, 3333, ROUNDING),
  ),
  ...defineZoned([3333, 3334], 'to_timestamp', 'text text -> datetime', toRoundedTimestamp, {
    ...SLOW,
    isSpecialForm: true,
  }),
  define(1583, 'to_number', 'text text -> numeric', strict(toNumber), SLOW),
]
