/** Formatting of Lua numbers for commands and replies: as in Redis 7.4, and as in 7.0 at older cluster versions. */
import { general } from '../../lua/numbers.ts'
import { NEAR, doubleText as shownDouble, WHOLE_MAX, ZEROS } from '../../protocol/doubles.ts'
import { ORDERS_LEVEL, SCRIPT_NUMBERS_LEVEL } from '../history/versions.ts'

/** The text of a number that is passed to a command. */
export function argumentText(value: number, engineLevel: number): string {
  if (Number.isSafeInteger(value) && !Object.is(value, -0)) return String(value)
  if (engineLevel < SCRIPT_NUMBERS_LEVEL) return general(value, 17, false)
  return value === 0 ? '0' : shortForm(value, engineLevel)
}

/** The text of {double = value} in a reply. */
export function doubleText(value: number, engineLevel: number): string {
  return engineLevel < SCRIPT_NUMBERS_LEVEL ? longForm(value) : shortForm(value, engineLevel)
}

function shortForm(value: number, engineLevel: number): string {
  return engineLevel < ORDERS_LEVEL ? fewestDigits(value) : shownDouble(value)
}

function longForm(value: number): string {
  return general(value, 17, false).replace('-nan', 'nan')
}

/** The fewest digits that round-trip. They occasionally differ from those that Redis chooses. */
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
