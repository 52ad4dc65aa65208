/** Option parser for SORT, following Redis' rules. */
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { type Integer, parseInteger } from '../../../protocol/integers.ts'
import { errorReply } from '../../../protocol/reply.ts'
import { SortPattern } from './pattern.ts'

export interface SortCommandOptions {
  /** The pattern of the weights to sort by; null = sort by the elements themselves. */
  readonly by: SortPattern | null
  /** The elements keep their existing order. */
  readonly isUnsorted: boolean
  readonly isDescending: boolean
  /** ALPHA: compare bytes rather than numbers. */
  readonly isByText: boolean
  readonly offset: Integer
  /** Negative = all. */
  readonly count: Integer
  /** The GET patterns. Without any, the elements themselves are returned. */
  readonly gets: readonly SortPattern[]
  /** The key in which the result is stored as a list; null = reply with the result. */
  readonly destination: Buffer | null
}

/**
 * Returns the options or an error reply. `mayStore` is false for SORT_RO. The keys that a pattern reads are known only
 * at run time, so patterns require the privilege to read every key, which `mayReadAll` checks.
 */
export function parseSortOptions(
  words: readonly Buffer[],
  mayStore: boolean,
  mayReadAll: () => boolean,
): SortCommandOptions | Buffer {
  const options = { ...NONE, gets: [] as SortPattern[] }
  for (let i = 0; i < words.length; i++) {
    const name = optionWord(words[i] as Buffer)
    const [first, second] = words.slice(i + 1, i + 3)
    if (name === 'ASC' || name === 'DESC') {
      options.isDescending = name === 'DESC'
    } else if (name === 'ALPHA') {
      options.isByText = true
    } else if (name === 'LIMIT' && first !== undefined && second !== undefined) {
      const [offset, count] = [parseInteger(first), parseInteger(second)]
      if (offset === null || count === null) return NOT_AN_INTEGER
      Object.assign(options, { offset, count })
      i += 2
    } else if (first === undefined) {
      return SYNTAX_ERROR
    } else if (name === 'STORE' && mayStore) {
      options.destination = first
      i++
    } else if (name === 'BY') {
      options.by = new SortPattern(first)
      if (!options.by.isFixed && !mayReadAll()) return denied(name)
      // As in Redis, a later pattern does not undo it.
      if (options.by.isFixed) options.isUnsorted = true
      i++
    } else if (name === 'GET') {
      if (!mayReadAll()) return denied(name)
      options.gets.push(new SortPattern(first))
      i++
    } else {
      return SYNTAX_ERROR
    }
  }
  return options
}

const NONE = {
  by: null as SortPattern | null,
  isUnsorted: false,
  isDescending: false,
  isByText: false,
  offset: 0 as Integer,
  count: -1 as Integer,
  destination: null as Buffer | null,
}

function denied(option: string): Buffer {
  return errorReply(`ERR ${option} option of SORT denied due to insufficient ACL permissions.`)
}
