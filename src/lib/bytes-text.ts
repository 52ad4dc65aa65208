/** Sizes for people to read, in decimal units: '1.5 MB'. */

const UNITS = ['bytes', 'kB', 'MB', 'GB', 'TB'] as const

export function bytesText(bytes: number): string {
  let unit = 0
  let value = bytes
  while (value >= 1000 && unit < UNITS.length - 1) {
    value /= 1000
    unit++
  }
  return `${unit === 0 ? Math.round(value) : value.toFixed(1)} ${UNITS[unit]}`
}
