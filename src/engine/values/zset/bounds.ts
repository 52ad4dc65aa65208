/** Range bounds of sorted set commands: parses ranges by score, member bytes or rank, and resolves them to ranks. */
import { NOT_AN_INTEGER } from '../../../protocol/arguments.ts'
import { parseBound } from '../../../protocol/doubles.ts'
import { type Int64, parseInteger } from '../../../protocol/integers.ts'
import { errorReply } from '../../../protocol/reply.ts'
import type { SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { PRICE } from '../../state/work.ts'
import { membersOf, type ScoredMember, type SortedSetRanks } from './members.ts'

const NOT_A_SCORE = errorReply('ERR min or max is not a float')
const NOT_A_STRING = errorReply('ERR min or max not valid string range item')
const OPEN = 0x28
const CLOSED = 0x5b
const LOWEST = 0x2d
const HIGHEST = 0x2b

/** Resolves a range to the ranks that it covers in a set. */
export type FindRanks = (set: SortedSet) => SortedSetRanks

export type RangeKind = 'rank' | 'score' | 'lex'

/** Parses a range, lower bound first, or returns an error reply. Reversed ranks count from the highest score. */
export function parseRange(
  kind: RangeKind,
  [from, to]: readonly [Buffer, Buffer],
  isReversed = false,
): FindRanks | Buffer {
  if (kind === 'rank') return parseRanks(from, to, isReversed)
  return kind === 'score' ? parseScores(from, to) : parseStrings(from, to, isReversed)
}

function parseRanks(from: Buffer, to: Buffer, isReversed: boolean): FindRanks | Buffer {
  const first = parseInteger(from)
  const last = parseInteger(to)
  if (first === null || last === null) return NOT_AN_INTEGER
  return ({ length }) => {
    const start = Math.max(0, resolveIndex(first, length))
    const end = Math.min(resolveIndex(last, length) + 1, length)
    const ranks = between(start, end)
    return isReversed ? { start: length - ranks.start - ranks.count, count: ranks.count } : ranks
  }
}

/** A negative index counts from the end. */
function resolveIndex(index: Int64, length: number): number {
  return index < 0 ? length + Number(index) : Number(index)
}

function parseScores(from: Buffer, to: Buffer): FindRanks | Buffer {
  const min = parseScore(from)
  const max = parseScore(to)
  if (min === null || max === null) return NOT_A_SCORE
  return (set) => between(set.countBelow(min.score, min.isOpen), set.countBelow(max.score, !max.isOpen))
}

function parseScore(text: Buffer): { readonly score: number; readonly isOpen: boolean } | null {
  const isOpen = text[0] === OPEN
  const score = parseBound(isOpen ? text.subarray(1) : text)
  return score === null ? null : { score, isOpen }
}

/** One end of a BYLEX range. */
interface LexBound {
  /** How many members lie below it, in a set whose members all have one score. */
  readonly rankIn: (set: SortedSet) => number
  /** Whether the member satisfies the bound. */
  readonly admits: (member: Buffer) => boolean
}

function parseStrings(from: Buffer, to: Buffer, isReversed: boolean): FindRanks | Buffer {
  const min = parseString(from, true)
  const max = parseString(to, false)
  if (min === null || max === null) return NOT_A_STRING
  return (set) =>
    set.isMixedForLex ? visitRange(set, min, max, isReversed) : between(min.rankIn(set), max.rankIn(set))
}

function parseString(text: Buffer, isLower: boolean): LexBound | null {
  const [sign, next = 0] = text
  if (sign === LOWEST && next === 0) return { rankIn: () => 0, admits: () => isLower }
  if (sign === HIGHEST && next === 0) return { rankIn: ({ length }) => length, admits: () => !isLower }
  if (sign !== OPEN && sign !== CLOSED) return null
  const bound = text.subarray(1)
  return {
    rankIn: (set) => set.countBelowMember(bound, isLower === (sign === OPEN)),
    admits: (member) => {
      const order = member.compare(bound)
      return order === 0 ? sign === CLOSED : order > 0 === isLower
    },
  }
}

/**
 * Mimics Redis' listpack scan. The range is empty unless the first and last members allow a match. Otherwise it starts
 * at the first member within the near bound and continues while the far bound holds.
 */
function visitRange(set: SortedSet, min: LexBound, max: LexBound, isReversed: boolean): SortedSetRanks {
  const { length } = set
  const memberAt = (start: number): Buffer => (membersOf(set, { start, count: 1 })[0] as ScoredMember).member
  if (!min.admits(memberAt(length - 1)) || !max.admits(memberAt(0))) return between(0, 0)
  const [near, far] = isReversed ? [max, min] : [min, max]
  let skipped = 0
  let count = 0
  const visit = (member: Buffer): boolean => {
    set.collection.work.charge(2 * PRICE.object + member.length)
    if (count === 0 && !near.admits(member)) skipped++
    else if (far.admits(member)) count++
    else return false
    return true
  }
  if (isReversed) set.eachBack(length - 1, length, visit)
  else set.each(0, length, visit)
  const start = isReversed ? length - skipped - count : skipped
  return between(start, start + count)
}

function between(start: number, end: number): SortedSetRanks {
  return end > start ? { start, count: end - start } : { start: 0, count: 0 }
}
