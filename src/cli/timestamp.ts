/** Parsing and formatting of command-line timestamps, absolute or relative ('20 minutes ago'). */

const UNITS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }
const AGO = /^(\d{1,6}) ?(?:(s)(?:ec(?:ond)?s?)?|(m)(?:in(?:ute)?s?)?|(h)(?:ours?)?|(d)(?:ays?)?) ago$/i
const DATE = /^(?:(\d{4})-(\d\d?)-(\d\d?)|(\d{4})(\d\d)(\d\d)(?=T)|(\d\d?)\.(\d\d?)\.(\d{4}))(?:T| +|$)/i
const TIME = /^(\d\d?):?(\d\d)(?::?(\d\d)(?:[.,](\d{1,9}))?)? ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)?$/i

export const TIMESTAMP_FORMATS =
  "a time such as 2026-12-24T14:03:00Z, '2026-12-24 14:03', 14:03 or '20 minutes ago'"

/**
 * Returns milliseconds since 1970, or NaN. The zone defaults to local time. A time without a date means its most recent
 * occurrence.
 */
export function parseTimestampFlag(text: string, nowMs: number): number {
  const words = text.trim().replace(/\s+/g, ' ')
  const ago = AGO.exec(words)
  if (ago !== null) return nowMs - Number(ago[1]) * (UNITS[ago.slice(2).join('').toLowerCase()] as number)
  const date = DATE.exec(words)
  const time = TIME.exec(words.slice(date?.[0].length ?? 0))
  if (time === null) return Number.NaN
  const [hour, minute, second] = time.slice(1, 4).map((part) => Number(part ?? 0)) as [number, number, number]
  if (hour > 23 || minute > 59 || second > 59) return Number.NaN
  const milliseconds = Math.floor(Number(`0.${time[4] ?? 0}`) * 1_000)
  const clock = [hour, minute, second, milliseconds] as const
  const zoneMs = zoneOf(time[5] ?? '')
  if (date === null) return lastOccurrence(clock, zoneMs, nowMs)
  const [year, month, day] = [
    date[1] ?? date[4] ?? date[9],
    date[2] ?? date[5] ?? date[8],
    date[3] ?? date[6] ?? date[7],
  ].map(Number) as [number, number, number]
  const isDay = new Date(Date.UTC(year, month - 1, day)).getUTCDate() === day && month >= 1 && month <= 12
  return isDay ? epochMsOf([year, month, day], clock, zoneMs) : Number.NaN
}

/** Formats with millisecond precision, so that the output can be passed back as an argument. */
export function exactTime(ms: number): string {
  return new Date(ms).toISOString().replace('.000Z', 'Z')
}

type TimeOfDay = readonly [hour: number, minute: number, second: number, milliseconds: number]

/** The zone's offset in milliseconds, or null for local time. */
function zoneOf(text: string): number | null {
  if (text === '') return null
  const match = /^([+-])(\d\d):?(\d\d)?$/.exec(text)
  if (match === null) return 0
  const minutes = Number(match[2]) * 60 + Number(match[3] ?? 0)
  return (match[1] === '-' ? -minutes : minutes) * 60_000
}

function epochMsOf(
  [year, month, day]: readonly [number, number, number],
  clock: TimeOfDay,
  zoneMs: number | null,
): number {
  if (zoneMs === null) return new Date(year, month - 1, day, ...clock).getTime()
  return Date.UTC(year, month - 1, day, ...clock) - zoneMs
}

function lastOccurrence(clock: TimeOfDay, zoneMs: number | null, nowMs: number): number {
  const today = new Date(nowMs + (zoneMs ?? 0))
  for (const back of [0, 1, 2]) {
    const day =
      zoneMs === null
        ? ([today.getFullYear(), today.getMonth() + 1, today.getDate() - back] as const)
        : ([today.getUTCFullYear(), today.getUTCMonth() + 1, today.getUTCDate() - back] as const)
    const ms = epochMsOf(day, clock, zoneMs)
    if (ms <= nowMs) return ms
  }
  return Number.NaN
}
