/** Template-driven input of dates and times, for to_date and to_timestamp. */

import { daysOf } from '../../../lib/calendar.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { isDate } from '../../types/calendar.ts'
import { DAY_NAMES, MONTH_NAMES } from '../../types/postgres/time-input.ts'
import { checkedDate } from '../../types/postgres/time-values.ts'
import { HOUR, MINUTE, SECOND } from '../../types/times.ts'
import { shortened } from '../../types/value.ts'
import { JULIAN_1970, weekdayOf } from '../time-fields.ts'
import { type TemplatePart, templateParts } from './time-template.ts'

type Pattern = Extract<TemplatePart, { readonly name: string }>

/** For each pattern: the field that it sets, and its number of digits. */
const NUMBERS: Readonly<Record<string, readonly [field: string, digits: number]>> = {
  ...Object.fromEntries(
    ['YYYY', 'YYY', 'YY', 'Y', 'IYYY', 'IYY', 'IY', 'I'].map((y) => [y, ['year', y.length]]),
  ),
  ...Object.fromEntries([1, 2, 3, 4, 5, 6].map((digits) => [`FF${digits}`, ['micros', digits]])),
  MM: ['month', 2],
  DD: ['day', 2],
  DDD: ['dayOfYear', 3],
  IDDD: ['dayOfYear', 3],
  WW: ['week', 2],
  IW: ['week', 2],
  D: ['weekday', 1],
  ID: ['weekday', 1],
  Q: ['quarter', 1],
  J: ['julian', 1],
  HH24: ['hour', 2],
  HH12: ['hour', 2],
  HH: ['hour', 2],
  MI: ['minute', 2],
  SS: ['second', 2],
  SSSS: ['seconds', 4],
  SSSSS: ['seconds', 5],
  MS: ['millis', 3],
  US: ['micros', 6],
  TZH: ['zoneHour', 2],
  TZM: ['zoneMinute', 2],
}

const short = (names: readonly string[]): string[] => names.map((name) => name.slice(0, 3))

/** For each pattern: the field that it sets, and the words for its values from 1 on. */
const WORDS: Readonly<Record<string, readonly [field: string, words: readonly string[]]>> = {
  MONTH: ['month', MONTH_NAMES],
  MON: ['month', short(MONTH_NAMES)],
  DAY: ['weekday', [...DAY_NAMES.slice(1), 'Sunday']],
  DY: ['weekday', short([...DAY_NAMES.slice(1), 'Sunday'])],
  ...Object.fromEntries(
    [
      ['half', 'AM', 'PM'],
      ['half', 'A.M.', 'P.M.'],
      ['era', 'AD', 'BC'],
      ['era', 'A.D.', 'B.C.'],
    ].flatMap(([field, ...words]) => words.map((word) => [word, [field, words]])),
  ),
}

/** A year with fewer than four digits is the one nearest to 2020. The entries are exclusive bounds and what to add. */
const SHORT_YEARS = [
  [70, 2000],
  [100, 1900],
  [520, 2000],
  [1000, 1000],
] as const
const SEPARATOR = /[ -/:-@[-`{-~\t-\r]/
const SPACE = /[ \t-\r]/

function invalid(message: string): SqlFailure {
  return new SqlFailure('INVALID_TIME_FORMAT', [message])
}

class TemplateScanner {
  readonly fields: Record<string, number | undefined> = {}
  readonly names = new Set<string>()
  isWestOfUtc = false
  readonly #text: string
  #at = 0
  /** FX turns off the skipping of spaces. */
  #isExact = false
  /** Characters that were skipped beyond those of the template. */
  #skipped = 0

  constructor(text: string, parts: readonly TemplatePart[]) {
    this.#text = text
    for (const [index, part] of parts.entries()) {
      if (this.#at >= text.length) break
      if ('name' in part && part.name === 'FX') this.#isExact = true
      else if ('name' in part) this.#readField(part, parts[index + 1])
      else {
        if (index === 0) this.#skipSpaces()
        this.#readLiteral(!part.isQuoted && SEPARATOR.test(part.text))
      }
    }
  }

  #skipSpaces(): void {
    for (; !this.#isExact && SPACE.test(this.#text.charAt(this.#at)); this.#at++) this.#skipped++
  }

  #readLiteral(isSeparator: boolean): void {
    if (this.#isExact) this.#at++
    else if (isSeparator) {
      if (SEPARATOR.test(this.#text.charAt(this.#at))) this.#at++
      else this.#skipped--
    } else if (this.#skipped > 0) this.#skipped--
    else this.#at++
  }

  #readField(pattern: Pattern, next: TemplatePart | undefined): void {
    const { name } = pattern
    this.#skipSpaces()
    if (name === 'TZH') this.#readSign()
    const [field, form] = NUMBERS[name] ?? WORDS[name] ?? []
    if (field === undefined || form === undefined)
      throw new SqlFailure('NOT_SUPPORTED', [`the pattern ${name} in to_date and to_timestamp`, ''])
    const value = typeof form === 'number' ? this.#number(pattern, field, form, next) : this.#word(name, form)
    if ((this.fields[field] || value) !== value)
      throw invalid(`conflicting values for "${name}" field in formatting string`)
    this.fields[field] = value
    this.names.add(name)
    if (pattern.suffix !== '') this.#at += 2
    this.#skipped = 0
    this.#skipSpaces()
  }

  /** The minus sign may already have been taken for a separator. */
  #readSign(): void {
    const sign = this.#text.charAt(this.#at)
    const isSign = sign === '+' || sign === '-' || sign === ' '
    this.isWestOfUtc = isSign ? sign === '-' : this.#skipped > 0 && this.#text.charAt(this.#at - 1) === '-'
    if (isSign) this.#at++
  }

  /** A number has its full width only if another number follows it directly. */
  #number(
    { name, isFillMode, suffix }: Pattern,
    field: string,
    width: number,
    next: TemplatePart | undefined,
  ): number {
    const isDigitNext = next !== undefined && ('name' in next ? next.name in NUMBERS : /\d/.test(next.text))
    const isFixed = isDigitNext && !isFillMode && suffix === ''
    const rest = this.#text.slice(this.#at, this.#at + (isFixed ? width : 40))
    const [digits] = /^\s*[+-]?\d+/.exec(rest) ?? []
    if (digits === undefined || (isFixed && digits.length < width))
      throw invalid(`invalid value "${rest.slice(0, width)}" for "${name}"`)
    this.#at += digits.length
    const value = Number(digits)
    if (value !== (value | 0))
      throw new SqlFailure('TIME_OUT_OF_RANGE', [`value for "${name}" in source string is out of range`])
    if (field === 'year' && width < 4 && digits.length < 4)
      return value + (SHORT_YEARS.find(([bound]) => value < bound)?.[1] ?? 0)
    if (field !== 'millis' && field !== 'micros') return name === 'D' ? ((value + 5) % 7) + 1 : value
    return Number(digits.padEnd(field === 'millis' ? 3 : 6, '0'))
  }

  #word(name: string, words: readonly string[]): number {
    const rest = this.#text.slice(this.#at, this.#at + 10)
    const lower = rest.replace(/[A-Z]/g, (letter) => letter.toLowerCase())
    const index = words.findIndex((word) => lower.startsWith(word.toLowerCase()))
    if (index === -1) throw invalid(`invalid value "${rest}" for "${name}"`)
    this.#at += words[index]?.length ?? 0
    return index + 1
  }
}

/** Returns null if there is no such date. Missing fields default to those of 1 January 1 BC. */
function daysOfFields({ fields, names }: TemplateScanner): number | null {
  const { year: given = 0, era, month, day, dayOfYear, week, weekday, julian } = fields
  const isIso = [...names].some((name) => name.startsWith('I'))
  if (isIso && [...names].some((name) => /^(?:Y|M[MO]|D|WW|J)/.test(name) && !/^D(?:AY|Y)$/.test(name)))
    throw invalid('invalid combination of date conventions')
  if (julian) return julian - JULIAN_1970
  const signed = era === 2 ? -given : given
  const year = signed < 0 ? signed + 1 : signed
  const january4 = daysOf(year, 1, 4)
  const first = isIso ? january4 - weekdayOf(january4) + 1 : january4 - 3
  if (week && given === 0) throw invalid('cannot calculate day of year without year information')
  if (week) return first + (week - 1) * 7 + (isIso ? (weekday || 1) - 1 : 0)
  if (!dayOfYear || (month && day))
    return isDate(year, month || 1, day || 1) ? daysOf(year, month || 1, day || 1) : null
  if (given === 0) throw invalid('cannot calculate day of year without year information')
  return dayOfYear > 0 && (isIso || first + dayOfYear <= daysOf(year + 1, 1, 1))
    ? first + dayOfYear - 1
    : null
}

/** Returns null if a field is out of range. */
function microsOfFields({ fields, names }: TemplateScanner): number | null {
  const { seconds = 0, millis = 0, micros = 0, half } = fields
  let hour = fields.hour || Math.floor(seconds / 3600)
  const minute = fields.minute || Math.floor(seconds / 60) % 60
  const second = fields.second || seconds % 60
  if (half !== undefined || names.has('HH') || names.has('HH12')) {
    if (hour < 1 || hour > 12) throw invalid(`hour "${hour}" is invalid for the 12-hour clock`)
    hour = (hour % 12) + (half === 2 ? 12 : 0)
  }
  const fraction = millis * 1000 + micros
  const isTime = Math.min(hour, minute, second, fraction) >= 0 && hour < 24 && minute < 60 && second < 60
  return isTime && fraction < SECOND ? hour * HOUR + minute * MINUTE + second * SECOND + fraction : null
}

/** `offset` is in seconds east of UTC, or null if the template has none. */
export function readByTemplate(
  text: string,
  template: string,
): { readonly days: number; readonly micros: number; readonly offset: number | null } {
  const scanner = new TemplateScanner(text, templateParts(template))
  const [micros, days] = [microsOfFields(scanner), daysOfFields(scanner)]
  if (days === null || micros === null) throw new SqlFailure('DATE_OUT_OF_RANGE', [shortened(text)])
  const { zoneHour, zoneMinute } = scanner.fields
  if ((zoneHour ?? zoneMinute) === undefined) return { days: checkedDate(days), micros, offset: null }
  const [hours, minutes] = [zoneHour ?? 0, zoneMinute ?? 0]
  if (hours < 0 || hours > 15 || minutes < 0 || minutes > 59)
    throw new SqlFailure('ZONE_OFFSET_OUT_OF_RANGE', [shortened(text)])
  return {
    days: checkedDate(days),
    micros,
    offset: (hours * 3600 + minutes * 60) * (scanner.isWestOfUtc ? -1 : 1),
  }
}
