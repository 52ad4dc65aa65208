/** Calendar helpers: the supported range of dates, and month arithmetic. */

import { dateOf, daysOf } from '../../lib/calendar.ts'
import { SqlFailure } from '../errors/failure.ts'

/** The whole years that a timestamp in microseconds can represent. */
const FIRST_YEAR = -4712
const LAST_YEAR = 294_246
const MONTH_DAYS = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31] as const

export function daysInMonth(year: number, month: number): number {
  const isLeap = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0)
  return month === 2 && isLeap ? 29 : (MONTH_DAYS[month - 1] as number)
}

/** Returns the same day of the target month, or its last day if the month is shorter. */
export function addMonths(days: number, months: number): number {
  const { year, month, day } = dateOf(days)
  const all = year * 12 + month - 1 + months
  const toYear = Math.floor(all / 12)
  const toMonth = all - toYear * 12 + 1
  checkYear(toYear)
  return daysOf(toYear, toMonth, Math.min(day, daysInMonth(toYear, toMonth)))
}

export function isDate(year: number, month: number, day: number): boolean {
  return month >= 1 && month <= 12 && day >= 1 && day <= daysInMonth(year, month)
}

export function checkYear(year: number): void {
  if (!(year >= FIRST_YEAR && year <= LAST_YEAR)) throw new SqlFailure('OUT_OF_RANGE', ['date'])
}

export const FIRST_DAY = daysOf(FIRST_YEAR, 1, 1)
export const LAST_DAY = daysOf(LAST_YEAR, 12, 31)

export function checkDays(days: number): number {
  if (!(days >= FIRST_DAY && days <= LAST_DAY)) throw new SqlFailure('OUT_OF_RANGE', ['date'])
  return days
}
