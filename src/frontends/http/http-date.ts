/** Parser of HTTP-date (RFC 9110, 5.6.7): the current format and the two obsolete ones. */

const MONTHS = 'JanFebMarAprMayJunJulAugSepOctNovDec'
const TIME = String.raw`(?<hour>\d\d):(?<minute>\d\d):(?<second>\d\d)`
const MONTH = '(?<month>[A-Z][a-z]{2})'
const FORMS = [
  new RegExp(String.raw`^[A-Z][a-z]{2}, (?<day>\d\d) ${MONTH} (?<year>\d{4}) ${TIME} GMT$`),
  new RegExp(String.raw`^[A-Z][a-z]{5,8}, (?<day>\d\d)-${MONTH}-(?<year>\d\d) ${TIME} GMT$`),
  new RegExp(String.raw`^[A-Z][a-z]{2} ${MONTH} (?<day>[ \d]\d) ${TIME} (?<year>\d{4})$`),
]
/** A two-digit year further ahead than this is in the past century. */
const YEARS_AHEAD = 50

/** Returns milliseconds, or null for an invalid date, which is ignored. `nowMs` resolves two-digit years. */
export function parseHttpDate(text: string, nowMs: number): number | null {
  const parts = FORMS.map((form) => form.exec(text)?.groups).find((groups) => groups !== undefined)
  if (parts === undefined) return null
  const { day = '', month = '', year = '', hour = '', minute = '', second = '' } = parts
  const monthIndex = MONTHS.indexOf(month) / 3
  const fullYear =
    year.length === 4 ? Number(year) : withCentury(Number(year), new Date(nowMs).getUTCFullYear())
  const date = new Date(0)
  date.setUTCFullYear(fullYear, monthIndex, Number(day))
  // Reject February 31 and hour 25. A leap second counts as the next second.
  const isDate = Number.isInteger(monthIndex) && date.getUTCDate() === Number(day)
  if (!isDate || Number(hour) > 23 || Number(minute) > 59 || Number(second) > 60) return null
  return date.setUTCHours(Number(hour), Number(minute), Number(second))
}

function withCentury(year: number, now: number): number {
  const full = now - (now % 100) + year
  return full > now + YEARS_AHEAD ? full - 100 : full
}
