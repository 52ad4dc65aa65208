/** Numbers of scripts as commands and replies show them: as Redis 7.4 does, and at older levels as 7.0 did. */
import { general } from '../../lua/numbers.ts'
import { doubleText as shownDouble } from '../../protocol/doubles.ts'
import { ORDERS_LEVEL, SCRIPT_NUMBERS_LEVEL } from '../level.ts'

/** Whole numbers up to this one are written in full. */
const WHOLE_MAX = 2 ** 62
/** A number gets fewer zeros than this before or behind its digits; then an exponent is shorter. */
const ZEROS = 7
/** But for fractions whose first digit is this near to the point. */
const NEAR = 4

/** What a command is given for a number. */
export function argumentText(value: number, engineLevel: number): string {
  if (Number.isSafeInteger(value) && !Object.is(value, -0)) return String(value)
  if (engineLevel < SCRIPT_NUMBERS_LEVEL) return general(value, 17, false)
  return value === 0 ? '0' : shortForm(value, engineLevel)
}

/** What {double = value} is in a reply. */
export function doubleText(value: number, engineLevel: number): string {
  return engineLevel < SCRIPT_NUMBERS_LEVEL ? longForm(value) : shortForm(value, engineLevel)
}

function shortForm(value: number, engineLevel: number): string {
  return engineLevel < ORDERS_LEVEL ? fewestDigits(value) : shownDouble(value)
}

function longForm(value: number): string {
  return general(value, 17, false).replace('-nan', 'nan')
}

/** The fewest digits that give back the number: now and then others than Redis takes. */
function fewestDigits(value: number): string {
  if (value === 0 || !Number.isFinite(value)) return longForm(value)
  if (Number.isInteger(value) && Math.abs(value) <= WHOLE_MAX) return BigInt(value).toString()
  const [mantissa, exponent] = value.toExponential().split('e') as [string, string]
  const digits = mantissa.replace('.', '')
  const size = digits.length - (value < 0 ? 1 : 0)
  const first = Number(exponent)
  const last = first - size + 1
  if (last >= 0 && first < size + ZEROS) return digits + '0'.repeat(last)
  if (last < 0 && (last > -ZEROS || Math.abs(first) < NEAR)) return String(value)
  return value.toExponential()
}
