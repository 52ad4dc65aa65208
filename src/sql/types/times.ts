/** Parsing and printing of dates, times and timestamps. A timestamp is microseconds since 1970 in UTC. */

import { byteStringAt, writeByteString } from '../../lib/bytes.ts'
import { dateOf, daysOf } from '../../lib/calendar.ts'
import { SqlFailure } from '../errors/failure.ts'
import { checkDays, checkYear, isDate } from './calendar.ts'
import { integerOf } from './integer.ts'
import { type Integer, LONGEST_SHORT_TEXT } from './value.ts'

export const SECOND = 1_000_000
export const MINUTE = 60 * SECOND
export const HOUR = 60 * MINUTE
export const DAY = 24 * HOUR

/**
 * The infinities are the extremes of the stored integers, as in PostgreSQL's binary format, so they sort correctly.
 * Only `postgres` creates them.
 */
export const TIMESTAMP_INFINITY = 2n ** 63n - 1n
export const TIMESTAMP_MINUS_INFINITY = -(2n ** 63n)
export const DATE_INFINITY = 0x7fff_ffff
export const DATE_MINUS_INFINITY = -0x8000_0000

export function isFiniteTimestamp(value: Integer): boolean {
  return typeof value === 'number' || (value !== TIMESTAMP_INFINITY && value !== TIMESTAMP_MINUS_INFINITY)
}

export function isFiniteDate(days: number): boolean {
  return days !== DATE_INFINITY && days !== DATE_MINUS_INFINITY
}

const DATE = /^\s*(\d{4,6})([-/.])(\d{1,2})\2(\d{1,2})/
/** A date without separators. */
const SHORT_DATE = /^\s*(\d{4})(\d{2})(\d{2})(?=[Tt\s]|$)/
const TIME = /^(\d{1,2}):(\d{1,2})(?::(\d{1,2})(?:\.(\d*))?)?(?:\s*([ap]m)\b)?/i
const ZONE = /^\s*(?:(Z|UTC|GMT)|([+-])(\d{1,2})(?::?(\d{2})(?::?(\d{2}))?)?)/i

interface DateAndTime {
  readonly days: number
  readonly micros: number
  /** East of UTC. */
  readonly zoneMicros: number
}

/** A time after the date is validated and ignored. Returns null if `text` is not a date. */
export function readDate(text: string): number | null {
  return readDateAndTime(text)?.days ?? null
}

/** Converts to UTC if there is a zone, and otherwise assumes UTC. Returns null if `text` is not a timestamp. */
export function readTimestamp(text: string): Integer | null {
  const found = readDateAndTime(text)
  return found === null ? null : joinMicros(found.days, found.micros - found.zoneMicros)
}

function readDateAndTime(given: string): DateAndTime | null {
  if (given.length > LONGEST_SHORT_TEXT) return null
  const text = given.replace(SHORT_DATE, '$1-$2-$3')
  const [head = '', year, , month, day] = DATE.exec(text) ?? []
  if (year === undefined) return null
  const [gap = ''] = /^(?:[Tt]|\s+)(?=\d)/.exec(text.slice(head.length)) ?? []
  const clock = gap === '' ? MIDNIGHT : takeTime(text.slice(head.length + gap.length), given)
  if (clock === null) return null
  const zone = takeZone(gap === '' ? text.slice(head.length) : clock.rest)
  const [end, era] = /^\s*(BC|AD)?\s*$/i.exec(zone.rest) ?? []
  if (end === undefined) return null
  const fullYear = /^bc/i.test(era ?? '') ? 1 - Number(year) : Number(year)
  if (!isDate(fullYear, Number(month), Number(day)) || Number(year) === 0) {
    throw new SqlFailure('DATE_OUT_OF_RANGE', [given])
  }
  checkYear(fullYear)
  const days = daysOf(fullYear, Number(month), Number(day))
  return { days, micros: clock.micros, zoneMicros: zone.micros }
}

/** Returns microseconds since midnight, or null. As in PostgreSQL, a date and a zone are ignored. */
export function readTime(text: string): number | null {
  const clock = text.length > LONGEST_SHORT_TEXT ? null : takeTime(text.trimStart(), text)
  if (clock === null) return readDateAndTime(text)?.micros ?? null
  return takeZone(clock.rest).rest.trim() === '' ? clock.micros : null
}

interface Clock {
  readonly micros: number
  /** The remaining text. */
  readonly rest: string
}

const MIDNIGHT: Clock = { micros: 0, rest: '' }

function takeTime(text: string, whole: string): Clock | null {
  const [found, hours, minutes, seconds = '0', fraction = '', half] = TIME.exec(text) ?? []
  if (found === undefined) return null
  const hour = half === undefined ? Number(hours) : (Number(hours) % 12) + (/^p/i.test(half) ? 12 : 0)
  const micros = hour * HOUR + Number(minutes) * MINUTE + Number(seconds) * SECOND + readFraction(fraction)
  const isTime = Number(minutes) <= 59 && Number(seconds) <= 60 && micros <= DAY
  if (!isTime || (half !== undefined && Number(hours) > 12))
    throw new SqlFailure('DATE_OUT_OF_RANGE', [whole])
  return { micros, rest: text.slice(found.length) }
}

function takeZone(text: string): { readonly micros: number; readonly rest: string } {
  const [found, name, sign, hours = '0', minutes = '0', seconds = '0'] = ZONE.exec(text) ?? []
  if (found === undefined) return { micros: 0, rest: text }
  const micros = Number(hours) * HOUR + Number(minutes) * MINUTE + Number(seconds) * SECOND
  if (name === undefined && (Number(hours) > 15 || Number(minutes) > 59 || Number(seconds) > 59)) {
    throw new SqlFailure('DATE_OUT_OF_RANGE', [text.trim()])
  }
  return { micros: sign === '-' ? -micros : micros, rest: text.slice(found.length) }
}

/** Converts the fraction digits of a second to microseconds. */
export function readFraction(digits: string): number {
  return Math.round(Number(`0.${digits.slice(0, 9)}0`) * SECOND)
}

/** Combines days since 1970 and microseconds since midnight into a timestamp. */
export function joinMicros(days: number, micros: number): Integer {
  const sum = days * DAY + micros
  return Number.isSafeInteger(sum) ? sum : integerOf(BigInt(days) * BigInt(DAY) + BigInt(micros))
}

export function splitMicros(value: Integer): { readonly days: number; readonly micros: number } {
  if (typeof value === 'number') {
    const days = Math.floor(value / DAY)
    return { days, micros: value - days * DAY }
  }
  const day = BigInt(DAY)
  const micros = ((value % day) + day) % day
  return { days: Number((value - micros) / day), micros: Number(micros) }
}

/** Returns `value` if it lies in the supported years, and throws otherwise. */
export function checkTimestamp(value: Integer): Integer {
  checkDays(splitMicros(value).days)
  return value
}

function infinityText(value: Integer): string {
  return value > 0 ? 'infinity' : '-infinity'
}

export function dateText(days: number): string {
  return isFiniteDate(days) ? printed(putEra(putDate(0, days), days)) : infinityText(days)
}

export function timeText(micros: number): string {
  return printed(putTime(0, micros))
}

/** `.5`, or nothing. */
export function fractionText(micros: number): string {
  return printed(putFraction(0, micros))
}

/** `zone` is appended to the time: '+00' for a DATETIME. */
export function timestampText(value: Integer, zone: string): string {
  if (!isFiniteTimestamp(value)) return infinityText(value)
  const { days, micros } = splitMicros(value)
  const timeAt = putText(putDate(0, days), ' ')
  return printed(putEra(putText(putTime(timeAt, micros), zone), days))
}

/** Printing into this is faster than joining strings. The functions that put something there return its end. */
const scratch = Buffer.alloc(64)
const [ZERO, DASH, COLON] = [0x30, 0x2d, 0x3a]
const FIRST_DAY_AD = daysOf(1, 1, 1)

function printed(end: number): string {
  return byteStringAt(scratch, 0, end)
}

function putDate(at: number, days: number): number {
  const { year, month, day } = dateOf(days)
  const shown = year > 0 ? year : 1 - year
  return putFields(putDigits(at, shown, shown < 10_000 ? 4 : `${shown}`.length), DASH, month, day)
}

function putEra(at: number, days: number): number {
  return days < FIRST_DAY_AD ? putText(at, ' BC') : at
}

function putTime(at: number, micros: number): number {
  const seconds = (micros / SECOND) | 0
  const minutes = (seconds / 60) | 0
  const end = putFields(putDigits(at, (minutes / 60) | 0, 2), COLON, minutes % 60, seconds % 60)
  return putFraction(end, micros - seconds * SECOND)
}

function putFraction(at: number, micros: number): number {
  if (micros === 0) return at
  let end = putDigits(putText(at, '.'), micros, 6)
  while (scratch[end - 1] === ZERO) end--
  return end
}

/** Two numbers below 100, each after the separator. */
function putFields(at: number, separator: number, a: number, b: number): number {
  scratch[at] = separator
  scratch[putDigits(at + 1, a, 2)] = separator
  return putDigits(at + 4, b, 2)
}

function putDigits(at: number, value: number, width: number): number {
  for (let to = at + width - 1, rest = value | 0; to >= at; to--, rest = (rest / 10) | 0)
    scratch[to] = ZERO + (rest % 10)
  return at + width
}

function putText(at: number, text: string): number {
  writeByteString(scratch, at, text)
  return at + text.length
}

export function twoDigits(value: number): string {
  return value < 10 ? `0${value}` : String(value)
}
