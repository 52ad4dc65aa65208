/** Weekdays and ISO 8601 week numbers. */

import { dateOf, daysOf } from '../../lib/calendar.ts'

/** The Julian day of 1 January 1970. */
export const JULIAN_1970 = 2_440_588

/** Monday is 1. 1970 began on a Thursday. */
export function weekdayOf(days: number): number {
  return ((((days + 3) % 7) + 7) % 7) + 1
}

/** A week belongs to the year of its Thursday. */
export function isoWeekOf(days: number): { readonly year: number; readonly week: number } {
  const thursday = days - weekdayOf(days) + 4
  const { year } = dateOf(thursday)
  return { year, week: Math.floor((thursday - daysOf(year, 1, 1)) / 7) + 1 }
}

/** There is no year 0: `year` 0 is 1 BC. */
export function shownYear(year: number): number {
  return year > 0 ? year : year - 1
}
