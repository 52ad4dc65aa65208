/** The text forms of setting values: numbers, and quantities with units. */

import { LONGEST_SHORT_TEXT } from '../../sql/types/value.ts'

/** For each base unit, the units that a value may have, from the largest to the smallest. */
export const UNITS = {
  ms: { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1000, ms: 1, us: 0.001 },
  B: { TB: 2 ** 40, GB: 1 << 30, MB: 1 << 20, kB: 1 << 10, B: 1 },
  MB: { TB: 1 << 20, GB: 1 << 10, MB: 1, kB: 1 / 1024, B: 1 / 2 ** 20 },
  kB: { TB: 1 << 30, GB: 1 << 20, MB: 1 << 10, kB: 1, B: 1 / 1024 },
  '8kB': { TB: 1 << 27, GB: 1 << 17, MB: 1 << 7, kB: 1 / 8, B: 1 / 8192 },
  s: { d: 86_400, h: 3600, min: 60, s: 1, ms: 0.001, us: 0.000_001 },
} as const

type BaseUnit = keyof typeof UNITS

/** Reads a value such as `1.5s` as a number of `base`. Returns null if it is invalid. */
export function readQuantity(text: string, base: BaseUnit | undefined): number | null {
  if (text.length > LONGEST_SHORT_TEXT) return null
  const [, digits, unit = ''] =
    /^(0x[\da-f]+|[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?) *([a-z]*)$/i.exec(text.trim()) ?? []
  const factor =
    unit === '' ? 1 : Object.entries(base ? UNITS[base] : {}).find(([name]) => name === unit)?.[1]
  return digits === undefined || factor === undefined ? null : Number(digits) * Number(factor)
}

/** Prints a value in the largest unit that divides it. */
export function quantityText(value: number, base: BaseUnit): string {
  const [unit, factor] = Object.entries(UNITS[base]).find(([, size]) => value % size === 0) ?? [base, 1]
  return value <= 0 ? `${value}` : `${value / factor}${unit}`
}

/** Prints six significant digits, as %g does in C. */
export function realText(value: number): string {
  const rounded = Number(value.toPrecision(6))
  const isPlain = rounded === 0 || (Math.abs(rounded) >= 1e-4 && Math.abs(rounded) < 1e6)
  return isPlain ? `${rounded}` : rounded.toExponential().replace(/(?<=e.)\d$/, '0$&')
}
