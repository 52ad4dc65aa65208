/** Formatting of numbers, sizes and times, and parsing of TTLs. */

export const NONE = '–'
const SIZES = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']
const UNITS: Readonly<Record<string, number>> = { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1_000, ms: 1 }
const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 })
const short = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 })

type Known = number | null | undefined

export function count(value: Known): string {
  return value == null ? NONE : whole.format(value)
}

export function counted(value: number, noun: string, nouns = `${noun}s`): string {
  return `${count(value)} ${value === 1 ? noun : nouns}`
}

export function compact(value: Known): string {
  return value == null ? NONE : short.format(value)
}

export function size(bytes: Known): string {
  if (bytes == null) return NONE
  const power = Math.min(SIZES.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10))
  const value = bytes / 1024 ** power
  return `${value.toFixed(power === 0 || value >= 100 ? 0 : 1)} ${SIZES[power]}`
}

export function latency(ms: Known): string {
  if (ms == null) return NONE
  return ms >= 1_000
    ? `${Number((ms / 1_000).toPrecision(3))} s`
    : `${Number(ms.toPrecision(ms < 10 ? 2 : 3))} ms`
}

/** Formats a duration in its two largest units: '2 h 5 min'. */
export function span(ms: number): string {
  const [[name, unit] = ['s', 1_000], next] = Object.entries(UNITS).filter(
    ([, one]) => one >= 1_000 && one <= ms,
  )
  const rest = next === undefined ? 0 : Math.floor((ms % unit) / next[1])
  return `${Math.floor(Math.max(0, ms) / unit)} ${name}${rest === 0 ? '' : ` ${rest} ${next?.[0]}`}`
}

/** Formats a timestamp in the browser's time zone: '2026-03-01 14:05:09'. */
export function dateTime(ms: number): string {
  return new Date(ms).toLocaleString('sv')
}

export function timeOfDay(ms: number): string {
  return dateTime(ms).slice(-8)
}

/** Parses '90s' or '1 h 30 min'. Returns null for empty input. */
export function parseTtl(text: string): number | null {
  if (text.trim() === '') return null
  let ms = 0
  const rest = text.replace(/(\d+(?:\.\d+)?)\s*(ms|min|[dhms])/g, (_all, number: string, unit: string) => {
    ms += Number(number) * (UNITS[unit === 'm' ? 'min' : unit] as number)
    return ''
  })
  if (rest.trim() !== '' || ms <= 0) throw new Error('Enter a TTL such as 90s, 15m, 2h or 7d')
  return ms
}

/** Such as "a, b and c". */
export function listed(words: readonly string[]): string {
  return new Intl.ListFormat('en-GB').format(words)
}
