/** Argument parser for LMPOP, ZMPOP and their blocking forms, with Redis' rules. */
import { optionWord, SYNTAX_ERROR } from '../../protocol/arguments.ts'
import { parseInteger } from '../../protocol/integers.ts'
import { errorReply } from '../../protocol/reply.ts'

const NO_KEYS = errorReply('ERR numkeys should be greater than 0')
const NO_COUNT = errorReply('ERR count should be greater than 0')

/** Pops up to `count` elements from that end of the first key that is not empty. */
export interface MultiplePop<End> {
  readonly keys: readonly Buffer[]
  readonly end: End
  readonly count: number
}

/** Parses `numkeys key... end [COUNT count]`, or returns the error reply. */
export function parseMultiplePop<End extends string>(
  [word, ...args]: readonly Buffer[],
  ends: readonly End[],
): MultiplePop<End> | Buffer {
  const size = parseInteger(word as Buffer)
  if (size === null || size < 1) return NO_KEYS
  const [side, option, given, ...others] = args.slice(Number(size))
  const end = side === undefined ? undefined : parseEnd(side, ends)
  if (end === undefined) return SYNTAX_ERROR
  const keys = args.slice(0, Number(size))
  if (option === undefined) return { keys, end, count: 1 }
  if (optionWord(option) !== 'COUNT' || given === undefined) return SYNTAX_ERROR
  const count = parseInteger(given)
  if (count === null || count < 1) return NO_COUNT
  return others.length > 0 ? SYNTAX_ERROR : { keys, end, count: Number(count) }
}

export function parseEnd<End extends string>(word: Buffer, ends: readonly End[]): End | undefined {
  const side = optionWord(word)
  return ends.find((end) => end === side)
}
