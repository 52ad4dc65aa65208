/** Option parser for SET and MSETEX. */
import { optionWord } from '../../../protocol/arguments.ts'
import type { CommandContext } from '../../context.ts'
import { CONDITIONAL_WRITES_LEVEL } from '../../history/versions.ts'
import { isComparisonWord, type ValueComparison } from './comparison.ts'
import { type ExpiryOption, isExpiryWord, takeExpiry } from './expiry-option.ts'

export const SET_EXPIRY_SYNTAX =
  '[( EX seconds:integer | PX milliseconds:integer | EXAT unix-time-seconds:unix-time | PXAT unix-time-milliseconds:unix-time | KEEPTTL )]'

export interface SetOptions extends ExpiryOption {
  condition: 'NX' | 'XX' | null
  comparison: ValueComparison | null
  keepTtl: boolean
  get: boolean
}

/**
 * Parses the arguments from `first` on, and returns null on a syntax error. As in Redis, an option may repeat, but
 * conflicting options are rejected. NX and XX conflict with a comparison only if they precede it.
 */
export function parseSetOptions(
  { engineLevel }: CommandContext,
  args: readonly Buffer[],
  first: number,
): SetOptions | null {
  const options: SetOptions = {
    condition: null,
    comparison: null,
    keepTtl: false,
    get: false,
    expiry: null,
    amount: null,
  }
  for (let i = first; i < args.length; i++) {
    const word = optionWord(args[i] as Buffer)
    if (word === 'NX' || word === 'XX') {
      if (options.condition !== null && options.condition !== word) return null
      options.condition = word
    } else if (word === 'GET') {
      options.get = true
    } else if (word === 'KEEPTTL') {
      if (options.expiry !== null) return null
      options.keepTtl = true
    } else if (isExpiryWord(word)) {
      if (!takeExpiry(options, word, args[++i], options.keepTtl)) return null
    } else if (isComparisonWord(word) && engineLevel >= CONDITIONAL_WRITES_LEVEL) {
      const operand = args[++i]
      if (operand === undefined || options.condition !== null) return null
      if (options.comparison !== null && options.comparison.word !== word) return null
      options.comparison = { word, operand }
    } else {
      return null
    }
  }
  return options
}
