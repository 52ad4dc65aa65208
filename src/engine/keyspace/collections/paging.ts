/**
 * Argument parser for SCAN, HSCAN, SSCAN and the like. A collection's cursor is the position in hash order at which to
 * continue (dictionary.ts). It is a plain number that every node accepts.
 */
import { toByteString } from '../../../lib/bytes.ts'
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { limits } from '../../../protocol/limits.ts'
import { arrayReply, EMPTY_ARRAY_REPLY, errorReply, textReply } from '../../../protocol/reply.ts'

/** The reply for a collection that does not exist. */
export const NO_PAGE = arrayReply([textReply('0'), EMPTY_ARRAY_REPLY])
export const INVALID_CURSOR = errorReply('ERR invalid cursor')
const ONLY_HSCAN = errorReply('ERR NOVALUES option can only be used in HSCAN')
/** What Redis reads as an unsigned number. */
const CURSOR = /^[\t-\r ]*\+?0*(\d{1,20})$/
const CURSOR_MAX = 2n ** 64n - 1n
const COUNT_DEFAULT = 10
const MATCH_ALL = '*'

export interface Paging {
  /** The approximate number of names per page. */
  count: number
  /** Null = every name. */
  pattern: Buffer | null
  /** SCAN only: a type name in lower case; null = every type. */
  type: string | null
  /** False after NOVALUES or NOSCORES. */
  withValues: boolean
}

/** Null if the word is not a number. Any 64-bit number is accepted, and its lower 32 bits are the cursor. */
export function parseCursor(word: Buffer): number | null {
  const digits = CURSOR.exec(toByteString(word))?.[1]
  if (digits === undefined) return null
  const cursor = BigInt(digits)
  return cursor > CURSOR_MAX ? null : Number(BigInt.asUintN(32, cursor))
}

/**
 * Parses [MATCH pattern] [COUNT count], plus [TYPE type] for keys, [NOVALUES] for hashes or [NOSCORES] for sorted sets.
 * Returns an error reply for anything else.
 */
export function parsePaging(words: readonly Buffer[], of: 'keys' | 'hash' | 'set' | 'zset'): Paging | Buffer {
  const paging: Paging = { count: COUNT_DEFAULT, pattern: null, type: null, withValues: true }
  for (let i = 0; i < words.length; i++) {
    const word = optionWord(words[i] as Buffer)
    if (word === 'NOVALUES' && of !== 'hash') return ONLY_HSCAN
    if (word === 'NOVALUES' || (word === 'NOSCORES' && of === 'zset')) {
      paging.withValues = false
      continue
    }
    const value = words[++i]
    if (value === undefined) return SYNTAX_ERROR
    if (word === 'MATCH') {
      paging.pattern = toByteString(value) === MATCH_ALL ? null : value
    } else if (word === 'TYPE' && of === 'keys') {
      paging.type = toByteString(value).toLowerCase()
    } else if (word === 'COUNT') {
      const count = parseInteger(value)
      if (count === null) return NOT_AN_INTEGER
      if (count < 1) return SYNTAX_ERROR
      paging.count = Math.min(Number(count), limits.scanRows)
    } else {
      return SYNTAX_ERROR
    }
  }
  return paging
}
