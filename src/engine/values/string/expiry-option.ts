/** The expiry options of SET and GETEX: EX, PX, EXAT and PXAT with their amounts. */
import { invalidExpireTime, NOT_AN_INTEGER } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import type { CommandContext } from '../../context.ts'
import { MILLISECOND_MS, positiveExpiry, SECOND_MS } from '../../keyspace/expiry-time.ts'

/** The options that set an expiry. */
export type ExpiryWord = 'EX' | 'PX' | 'EXAT' | 'PXAT'

/** Whether an upper-case option sets an expiry. */
export function isExpiryWord(word: string): word is ExpiryWord {
  return word === 'EX' || word === 'PX' || word === 'EXAT' || word === 'PXAT'
}

/** Converts an option and its `amount` to an expiry time in log time (ms), or returns an error reply. */
export function expiryOf(context: CommandContext, word: ExpiryWord, amount: Buffer): number | Buffer {
  const count = parseInteger(amount)
  if (count === null) return NOT_AN_INTEGER
  const unitMs = word.startsWith('EX') ? SECOND_MS : MILLISECOND_MS
  const from = word.endsWith('AT') ? context.wallTime.offsetMs : context.nowMs
  return positiveExpiry(count, unitMs, from) ?? invalidExpireTime(context.spec)
}

/** The expiry fields of a command's parsed options. */
export interface ExpiryOption {
  expiry: ExpiryWord | null
  amount: Buffer | null
}

/** Records an expiry option and its amount; false = syntax error. `excluded` means that another option forbids it. */
export function takeExpiry(
  options: ExpiryOption,
  word: ExpiryWord,
  amount: Buffer | undefined,
  excluded: boolean,
): boolean {
  if (amount === undefined || excluded) return false
  if (options.expiry !== null && options.expiry !== word) return false
  options.expiry = word
  options.amount = amount
  return true
}
