/** Input of dates, times and timestamps, with PostgreSQL's rules for DateStyle "ISO, MDY". */

import { dateOf, daysOf } from '../../../lib/calendar.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { FIRST_DAY, isDate, LAST_DAY } from '../calendar.ts'
import { roundHalfEven } from '../double.ts'
import { smallNatural } from '../integer.ts'
import type { SqlType } from '../sql-type.ts'
import {
  DATE_INFINITY,
  DATE_MINUS_INFINITY,
  DAY,
  dateText,
  HOUR,
  MINUTE,
  SECOND,
  splitMicros,
} from '../times.ts'
import { LONGEST_SHORT_TEXT, shortened, type Value } from '../value.ts'
import { fieldsOfType } from './interval-fields.ts'
import { readPostgresInterval } from './interval-input.ts'
import type { InputSettings } from './text-settings.ts'
import {
  checkedDate,
  instantOf,
  midnightOf,
  secondsOf,
  timestampAt,
  withTimePrecision,
} from './time-values.ts'
import {
  findFixedZone,
  frozenZoneNamed,
  offsetOfLocal,
  sessionZone,
  type TimeZone,
  zoneNamed,
} from './time-zone.ts'

export const MONTH_NAMES =
  'January February March April May June July August September October November December'.split(' ')
export const DAY_NAMES = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ')
/** The Julian day of 1 January 1970. */
const JULIAN_1970 = 2_440_588

const MONTHS: ReadonlyMap<string, number> = new Map([
  ['sept', 9],
  ...MONTH_NAMES.flatMap((name, at) =>
    [name, name.slice(0, 3)].map((s) => [s.toLowerCase(), at + 1] as const),
  ),
])
const IGNORED: ReadonlySet<string> = new Set([
  ...DAY_NAMES.flatMap((name) => [name, name.slice(0, 3)].map((each) => each.toLowerCase())),
  ...'tues weds thur thurs at on'.split(' '),
])
const SPECIAL_DAYS: ReadonlyMap<string, number> = new Map([
  ['infinity', DATE_INFINITY],
  ['-infinity', DATE_MINUS_INFINITY],
  ['epoch', 0],
])
/** In days from today. */
const RELATIVE: ReadonlyMap<string, number> = new Map(
  Object.entries({ now: 0, today: 0, tomorrow: 1, yesterday: -1 }),
)
export const CLOCK_WORDS = new RegExp([...RELATIVE.keys()].join('|'), 'i')
/** PostgreSQL counts from 2000, so its timestamps end later than ours. */
const POSTGRES_LAST_YEAR = { date: 5_874_897, timestamp: 294_276 }

const ZONED_NAMES: Readonly<Record<string, string>> = {
  datetime: 'timestamp with time zone',
  timetz: 'time with time zone',
}

/** The groups are a time, a date, a number, an offset, a name with punctuation, and a word. */
const FIELD = new RegExp(
  [
    /(\d+:[\d:.]*)/,
    /(\d+-\d+(?:-[\d-]*)?|\d+\/\d+(?:\/[\d/]*)?|\d+\.\d+\.[\d.]*|\d+[-/.][a-z][a-z\d/.-]*)/,
    /(\d+(?:\.\d+)?)/,
    /([+-]\s*\d[\d:.-]*)/,
    /((?![tj]\d)[a-z]+[-/.+\d][\w+/.:-]*)/,
    /([+-]?[a-z]+)/,
    /[\t-\r -*,/:-@[-`{-~]+/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'y',
)
/** PostgreSQL 15 also reads Y2001M12D27, and a Julian day that a negative offset follows directly. */
const LABELED_FIELDS = /^(?:y\d{1,7}m\d\d?d|j\d{1,10}-)\d/i
const ISO = /^\d{4}-\d\d-\d\d(?:[ T]\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d(?::\d\d)?)?)?$/

/** Reads a value of one of TEMPORAL_KINDS. */
export function readTemporal(
  text: string,
  type: SqlType,
  timeZone: string,
  settings: InputSettings = {},
): Value {
  if (type.kind === 'interval')
    return withTimePrecision(readPostgresInterval(text, fieldsOfType(type), settings), type)
  const fields = new TimeFields(text, type, settings)
  if (type.kind === 'time') return withTimePrecision(fields.time(), type)
  const days = fields.special ?? fields.days()
  if (type.kind === 'date') return days
  if (fields.special !== undefined) return midnightOf(days)
  const { offset, zone } = fields
  const isZoned = type.kind === 'datetime'
  const given = timestampAt(days, fields.micros() - (isZoned ? (offset ?? 0) * SECOND : 0))
  const isLocal = isZoned && offset === undefined
  return withTimePrecision(isLocal ? instantOf(given, zone ?? sessionZone(timeZone)) : given, type)
}

/** The fields of a timetz. `offset` is absent if the text has no zone, and `days` if it has no date. */
export function readTimeWithOffset(
  text: string,
  settings: InputSettings = {},
): { readonly micros: number; readonly offset: number | undefined; readonly days: number | undefined } {
  const fields = new TimeFields(text, { kind: 'timetz' }, settings)
  const micros = fields.time()
  const days = fields.hasDatePart() ? fields.days() : undefined
  const { zone } = fields
  const offset = fields.offset ?? (zone && offsetOfLocal(zone, secondsOf(timestampAt(days ?? 0, micros))))
  return { micros, offset, days }
}

/** The fields of a text. Each may appear once, and the meaning of a number depends on the fields before it. */
class TimeFields {
  special: number | undefined
  offset: number | undefined
  zone: TimeZone | undefined
  readonly #text: string
  readonly #type: SqlType
  readonly #settings: InputSettings
  #year: number | undefined
  #month: number | undefined
  #day: number | undefined
  #dayOfYear: number | undefined
  #clock: number | undefined
  #half: string | undefined
  #era: string | undefined
  #isShortYear = false
  #hasMonthName = false
  /** T or J, which says that the next field is a time or a Julian day. */
  #prefix = ''

  constructor(text: string, type: SqlType, settings: InputSettings) {
    this.#text = text
    this.#type = type
    this.#settings = settings
    if (ISO.test(text)) this.#readIso(text)
    else this.#readFields()
  }

  days(): number {
    if (!isDate(1, this.#month ?? 1, 1) || !isDate(1, 1, this.#day ?? 1)) this.#overflow()
    if (this.#year === undefined) this.#fail()
    let year = this.#year
    if (this.#isShortYear && this.#era !== 'bc') year += year < 70 ? 2000 : 1900
    if (year === 0) this.#overflow()
    if (this.#era === 'bc') year = 1 - year
    if (this.#dayOfYear !== undefined) return checkedDate(daysOf(year, 1, 1) + this.#dayOfYear - 1)
    if (!isDate(year, this.#month ?? 1, this.#day ?? 1)) this.#overflow()
    if (this.#month === undefined || this.#day === undefined) this.#fail()
    return this.#checked(daysOf(year, this.#month, this.#day))
  }

  /** A date that only PostgreSQL can hold is no error of the user. */
  #checked(days: number): number {
    if ((days >= FIRST_DAY && days <= LAST_DAY) || this.#settings.isReplicated) return checkedDate(days)
    const lastYear = POSTGRES_LAST_YEAR[this.#type.kind === 'date' ? 'date' : 'timestamp']
    if (!(days >= -JULIAN_1970 && days <= daysOf(lastYear, 12, 31))) return checkedDate(days)
    const what = `a date before ${dateText(FIRST_DAY)} or after ${dateText(LAST_DAY)}`
    throw new SqlFailure('NOT_SUPPORTED', [what, "use '-infinity' or 'infinity'"])
  }

  micros(): number {
    const clock = this.#clock ?? 0
    if (this.#half === undefined) return clock
    if (clock >= 13 * HOUR) this.#overflow()
    return (clock % (12 * HOUR)) + (this.#half === 'pm' ? 12 * HOUR : 0)
  }

  time(): number {
    if (this.#clock === undefined || this.special !== undefined) this.#fail()
    if (this.hasDatePart() || this.zone?.isFixed === false) this.days()
    return this.micros()
  }

  /** Nearly all input has this form, whose fields are at fixed positions. */
  #readIso(text: string): void {
    this.#year = smallNatural(text, 0, 4)
    this.#month = smallNatural(text, 5, 7)
    this.#day = smallNatural(text, 8, 10)
    if (text.length === 10) return
    let end = 19
    if (text[end] === '.') for (end++; end < text.length && smallNatural(text, end, end + 1) >= 0;) end++
    const seconds = smallNatural(text, 17, 19)
    this.#setClock(smallNatural(text, 11, 13), smallNatural(text, 14, 16), seconds, text.slice(20, end))
    if (end === text.length) return
    const hours = text[end] === 'Z' ? 0 : smallNatural(text, end + 1, end + 3)
    const minutes = end + 3 < text.length ? smallNatural(text, end + 4) : 0
    this.#setOffset(text[end] === '-', hours, minutes, 0)
  }

  #readFields(): void {
    if (this.#text.length > LONGEST_SHORT_TEXT || !/^[\t-~]*$/.test(this.#text)) this.#fail()
    const text = this.#text.toLowerCase()
    for (let at = 0; at < text.length;) {
      FIELD.lastIndex = at
      const [all, clock, date, number, offset, name, word] = FIELD.exec(text) ?? this.#fail()
      at += all.length
      if (clock !== undefined) this.#readClock(clock)
      else if (date !== undefined) this.#readDate(date)
      else if (number !== undefined) this.#readNumber(number)
      else if (offset !== undefined) this.#readOffset(offset)
      else if (name !== undefined) at -= this.#readName(name)
      else if (word !== undefined) this.#readWord(word)
    }
    if (this.#prefix !== '') this.#fail()
  }

  /** Returns how many characters at the end belong to the next field. */
  #readName(name: string): number {
    const [word = ''] = /^[a-z]+/.exec(name) ?? []
    if (/^[\d+]/.test(name.slice(word.length)) && (MONTHS.has(word) || /^[ap]m$/.test(word))) {
      this.#readWord(word)
      return name.length - word.length
    }
    if (MONTHS.has(word)) this.#readDate(name)
    else if (this.hasDatePart() || this.#clock !== undefined) this.#setZone(this.#findZone(name))
    else this.#fail()
    return 0
  }

  #readWord(word: string): void {
    if (RELATIVE.has(word)) this.#readRelative(word)
    else if (MONTHS.has(word)) this.#readMonthName(word)
    else if (SPECIAL_DAYS.has(word)) this.special = this.#once(this.special, SPECIAL_DAYS.get(word))
    else if (word === 'am' || word === 'pm') this.#half = this.#once(this.#half, word)
    else if (word === 'ad' || word === 'bc') this.#era = this.#once(this.#era, word)
    else if (word === 't' || word === 'j') this.#prefix = word
    else if (word === 'allballs') {
      this.#setClock(0, 0, 0, '')
      if (this.#type.kind === 'timetz') this.#readOffset('+0')
    } else if (!IGNORED.has(word)) this.#setZone(findFixedZone(word) ?? this.#zoneOfWord(word))
  }

  #readRelative(word: string): void {
    const now = this.#settings.clock?.readClock()
    if (now === undefined) {
      const hint = 'use now() or CURRENT_DATE, and add an interval if needed'
      throw new SqlFailure('NOT_SUPPORTED', [`'${word}' as a date or time`, hint])
    }
    const offset = sessionZone(now.timeZone).offsetAt(secondsOf(now.micros))
    const { days, micros } = splitMicros(now.micros + offset * SECOND)
    this.#setDate(days + (RELATIVE.get(word) ?? 0))
    if (word !== 'now') return
    this.#clock = this.#once(this.#clock, micros)
    this.offset = this.#once(this.offset ?? this.zone, offset)
  }

  #findZone(name: string): TimeZone {
    return this.#settings.isReplicated ? frozenZoneNamed(name) : zoneNamed(name)
  }

  #zoneOfWord(word: string): TimeZone {
    try {
      return this.#findZone(word)
    } catch (error) {
      if (error instanceof SqlFailure && error.code === 'UNKNOWN_TIME_ZONE') this.#fail()
      throw error
    }
  }

  /** In `5 Jan 2026`, the 5 was first taken for the month. */
  #readMonthName(name: string): void {
    if (this.#month !== undefined) {
      if (this.#hasMonthName || this.#month > 31) this.#fail()
      this.#day = this.#once(this.#day, this.#month)
    }
    this.#month = MONTHS.get(name)
    this.#hasMonthName = true
  }

  #readDate(date: string): void {
    if (this.#prefix === 't' || this.#hasDate() || (this.#isTimeOfDay() && /^\d{6}-\d+$/.test(date))) {
      // A time without colons, and a negative offset.
      const [, clock = '', offset = ''] = /^(\d+)(-.*)$/.exec(date) ?? this.#fail()
      this.#readShortClock(clock, '')
      this.#readOffset(offset)
      return
    }
    const parts = date.match(/\d+|[a-z]+/g) ?? []
    for (const part of parts) {
      if (MONTHS.has(part)) this.#readMonthName(part)
      else if (!/^\d/.test(part)) this.#fail()
    }
    for (const part of parts) if (!MONTHS.has(part)) this.#readDatePart(part)
    if (!this.#hasDate()) this.#fail()
  }

  #readNumber(number: string): void {
    const [digits = '', fraction = ''] = number.split('.')
    const isClock = this.#prefix === 't' || this.#isTimeOfDay() || this.#hasDate()
    if (this.#prefix === 'j') this.#readJulian(digits, fraction)
    else if (isClock) this.#readShortClock(digits, fraction)
    else if (fraction !== '') this.#readDate(number)
    else if (digits.length >= 6 && !this.hasDatePart()) {
      this.#year = Number(digits.slice(0, -4))
      this.#month = Number(digits.slice(-4, -2))
      this.#day = Number(digits.slice(-2))
      this.#isShortYear = digits.length === 6
    } else if (digits.length === 6 && this.#clock === undefined) this.#readShortClock(digits, '')
    else this.#readDatePart(digits)
  }

  #setDate(days: number): void {
    if (this.hasDatePart()) this.#fail()
    const { year, month, day } = dateOf(this.#checked(days))
    this.#year = year > 0 ? year : 1 - year
    this.#era = year > 0 ? 'ad' : 'bc'
    this.#month = month
    this.#day = day
  }

  #readJulian(digits: string, fraction: string): void {
    this.#setDate(Number(digits) - JULIAN_1970)
    this.#prefix = ''
    if (fraction !== '') this.#clock = Math.trunc(Number(`0.${fraction}`) * DAY)
  }

  #readDatePart(digits: string): void {
    const value = Number(digits)
    if (this.#hasDate()) this.#fail()
    if (this.#year !== undefined) {
      if (this.#month !== undefined) this.#day = value
      else if (digits.length === 3 && value >= 1 && value <= 366) this.#dayOfYear = value
      else this.#month = value
      return
    }
    const mayBeYear = digits.length >= 3 && (this.#month === undefined || this.#hasMonthName)
    if (mayBeYear || this.#day !== undefined) {
      this.#year = value
      this.#isShortYear = digits.length <= 2
    } else if (this.#month === undefined) this.#month = value
    else this.#day = value
  }

  /** With a fraction, two numbers are minutes and seconds. */
  #readClock(clock: string): void {
    const [, first, second, third, fraction] =
      /^(\d+):(\d*)(?::(\d*))?(?:\.(\d*))?$/.exec(clock) ?? this.#fail()
    if (third === undefined && fraction !== undefined)
      this.#setClock(0, Number(first), Number(second), fraction)
    else this.#setClock(Number(first), Number(second), Number(third ?? 0), fraction ?? '')
  }

  #readShortClock(digits: string, fraction: string): void {
    if (digits.length !== 4 && digits.length !== 6) this.#fail()
    this.#setClock(Number(digits.slice(0, 2)), Number(digits.slice(2, 4)), Number(digits.slice(4)), fraction)
  }

  #setClock(hours: number, minutes: number, seconds: number, fraction: string): void {
    const micros = hours * HOUR + minutes * MINUTE + seconds * SECOND + fractionMicros(fraction)
    if (minutes > 59 || seconds > 60 || micros > DAY) this.#overflow()
    this.#clock = this.#once(this.#clock, micros)
    this.#prefix = ''
  }

  #readOffset(text: string): void {
    const [, first = '', second, seconds = '0'] =
      /^.\s*(\d+)(?::(\d*)(?::(\d*))?)?$/.exec(text) ?? this.#fail()
    const isJoined = second === undefined && first.length > 2
    const hours = Number(isJoined ? first.slice(0, -2) : first)
    const minutes = Number(isJoined ? first.slice(-2) : (second ?? 0))
    this.#setOffset(text.startsWith('-'), hours, minutes, Number(seconds))
  }

  #setOffset(isWest: boolean, hours: number, minutes: number, seconds: number): void {
    if (hours > 15 || minutes > 59 || seconds > 59)
      throw new SqlFailure('ZONE_OFFSET_OUT_OF_RANGE', [this.#text])
    const size = hours * 3600 + minutes * 60 + seconds
    this.offset = this.#once(this.offset ?? this.zone, isWest ? -size : size)
  }

  #setZone(zone: TimeZone): void {
    this.zone = this.#once(this.offset ?? this.zone, zone)
  }

  #isTimeOfDay(): boolean {
    return this.#type.kind === 'time' || this.#type.kind === 'timetz'
  }

  hasDatePart(): boolean {
    return (this.#year ?? this.#month ?? this.#day) !== undefined
  }

  #hasDate(): boolean {
    const hasDay = this.#dayOfYear !== undefined || (this.#month !== undefined && this.#day !== undefined)
    return hasDay && this.#year !== undefined
  }

  #once<T>(before: unknown, value: T): T {
    return before === undefined ? value : this.#fail()
  }

  #fail(): never {
    if (!this.#settings.isReplicated && LABELED_FIELDS.test(this.#text))
      throw new SqlFailure('NOT_SUPPORTED', [`the time format of '${shortened(this.#text)}'`, 'use ISO 8601'])
    const name = ZONED_NAMES[this.#type.kind] ?? this.#type.kind
    throw new SqlFailure('INVALID_TIME_TEXT', [name, shortened(this.#text)])
  }

  #overflow(): never {
    throw new SqlFailure('DATE_OUT_OF_RANGE', [this.#text])
  }
}

/** The microseconds that the last digit of a fraction counts, by the number of digits. */
const DIGIT_MICROS = [0, 100_000, 10_000, 1_000, 100, 10, 1]

function fractionMicros(digits: string): number {
  if (digits === '') return 0
  const unit = DIGIT_MICROS[digits.length]
  return unit === undefined ? roundHalfEven(Number(`0.${digits}`) * SECOND) : smallNatural(digits) * unit
}
