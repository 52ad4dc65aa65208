/** Option parser for XADD and XTRIM. */
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { type Int64, parseInteger } from '../../../protocol/integers.ts'
import { errorReply } from '../../../protocol/reply.ts'
import { REFERENCE_POLICIES_LEVEL } from '../../history/versions.ts'
import { type GivenId, INVALID_ID, parseGivenId, parseId } from './ids.ts'
import { isReferencePolicy, type ReferencePolicy } from './references.ts'

const ONE_STRATEGY = errorReply(
  'ERR syntax error, MAXLEN and MINID options at the same time are not compatible',
)
const NEGATIVE_LENGTH = errorReply('ERR The MAXLEN argument must be >= 0.')
const NEGATIVE_LIMIT = errorReply('ERR The LIMIT argument must be >= 0.')
const LIMIT_ALONE = errorReply(
  'ERR syntax error, LIMIT cannot be used without specifying a trimming strategy',
)
const LIMIT_OF_EXACT = errorReply('ERR syntax error, LIMIT cannot be used without the special ~ option')
const NO_STRATEGY = errorReply('ERR syntax error, XTRIM must be called with a trimming strategy')
const STAR = 0x2a
const NO_ID = Buffer.alloc(0)

export const TRIM_SYNTAX = '( MAXLEN | MINID ) [( = | ~ )] threshold:string [LIMIT count:integer]'

/** Which entries to remove from the start of a stream. */
export interface StreamTrim {
  /** The maximum number of entries to keep; null = remove all entries before `minId`. */
  readonly maxLength: number | null
  readonly minId: Buffer
  /** '~': remove only whole groups of entries that lie entirely beyond the threshold. */
  readonly isApproximate: boolean
  /** The most entries that an approximate trim removes; 0 = no limit, null = not given. */
  readonly limit: number | null
  readonly policy: ReferencePolicy
}

export interface AddOptions {
  readonly trim: StreamTrim | null
  readonly noMkStream: boolean
  /** Null = '*'. */
  readonly id: GivenId | null
  /** The argument index of the first field. */
  readonly fieldsAt: number
}

/** `args` start with the key. Errors are detected in the same order as in Redis. */
export function parseAdd(args: readonly Buffer[], level: number): AddOptions | Buffer {
  const parser = new OptionParser(args, true, level)
  const refused = parser.parse()
  if (refused !== null) return refused
  return { trim: parser.trim, noMkStream: parser.noMkStream, id: parser.id, fieldsAt: parser.at + 1 }
}

export function parseTrim(args: readonly Buffer[], level: number): StreamTrim | Buffer {
  const parser = new OptionParser(args, false, level)
  return parser.parse() ?? parser.trim ?? NO_STRATEGY
}

class OptionParser {
  readonly #args: readonly Buffer[]
  readonly #isAdd: boolean
  readonly #hasPolicies: boolean
  #policy: ReferencePolicy | null = null
  #strategy: Pick<StreamTrim, 'maxLength' | 'minId' | 'isApproximate'> | null = null
  #limit: number | null = null
  noMkStream = false
  id: GivenId | null = null
  /** The current argument index. After parsing, it is the index of XADD's id. */
  at = 1

  constructor(args: readonly Buffer[], isAdd: boolean, level: number) {
    this.#args = args
    this.#isAdd = isAdd
    this.#hasPolicies = level >= REFERENCE_POLICIES_LEVEL
  }

  get trim(): StreamTrim | null {
    if (this.#strategy === null) return null
    const { maxLength, minId, isApproximate } = this.#strategy
    return { maxLength, minId, isApproximate, limit: this.#limit, policy: this.#policy ?? 'KEEPREF' }
  }

  /** Returns an error reply, or null on success. */
  parse(): Buffer | null {
    for (; this.at < this.#args.length; this.at++) {
      const arg = this.#args[this.at] as Buffer
      if (this.#isAdd && arg.length === 1 && arg[0] === STAR) break
      const word = optionWord(arg)
      const hasMore = this.at + 1 < this.#args.length
      let refused: Buffer | null = null
      if ((word === 'MAXLEN' || word === 'MINID') && hasMore) refused = this.#readStrategy(word)
      else if (word === 'LIMIT' && hasMore) refused = this.#readLimit()
      else if (this.#isAdd && word === 'NOMKSTREAM') this.noMkStream = true
      else if (this.#hasPolicies && this.#policy === null && isReferencePolicy(word)) this.#policy = word
      else if (!this.#isAdd) refused = SYNTAX_ERROR
      else {
        this.id = parseGivenId(arg)
        if (this.id === null) return INVALID_ID
        break
      }
      if (refused !== null) return refused
    }
    return this.#check()
  }

  #check(): Buffer | null {
    if (this.#strategy === null) {
      if (this.#limit !== null && this.#limit > 0) return LIMIT_ALONE
      if (!this.#isAdd) return NO_STRATEGY
    }
    return this.#limit !== null && this.#strategy?.isApproximate !== true ? LIMIT_OF_EXACT : null
  }

  #readStrategy(word: 'MAXLEN' | 'MINID'): Buffer | null {
    if (this.#strategy !== null) return ONE_STRATEGY
    const next = this.#args[this.at + 1] as Buffer
    const sign =
      next.length === 1 && this.at + 2 < this.#args.length ? String.fromCharCode(next[0] as number) : ''
    const isApproximate = sign === '~'
    this.at += isApproximate || sign === '=' ? 2 : 1
    const value = this.#args[this.at] as Buffer
    if (word === 'MINID') {
      const minId = parseId(value)
      if (minId === null) return INVALID_ID
      this.#strategy = { maxLength: null, minId, isApproximate }
      return null
    }
    const length = parseInteger(value)
    if (length === null) return NOT_AN_INTEGER
    if (length < 0) return NEGATIVE_LENGTH
    this.#strategy = { maxLength: small(length), minId: NO_ID, isApproximate }
    return null
  }

  #readLimit(): Buffer | null {
    this.at++
    const limit = parseInteger(this.#args[this.at] as Buffer)
    if (limit === null) return NOT_AN_INTEGER
    if (limit < 0) return NEGATIVE_LIMIT
    this.#limit = small(limit)
    return null
  }
}

/** Clamps to a safe integer, which no stream's length exceeds. */
function small(value: Int64): number {
  return Math.min(Number(value), Number.MAX_SAFE_INTEGER)
}
