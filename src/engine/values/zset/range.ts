/** ZRANGE, ZRANGESTORE and the older range commands that ZRANGE's options replace. */
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { type Int64, parseInteger } from '../../../protocol/integers.ts'
import { EMPTY_ARRAY_REPLY, errorReply, integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { openSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { type FindRanks, parseRange, type RangeKind } from './bounds.ts'
import { membersOf, ranksReply, type SortedSetRanks, storeMembers } from './members.ts'

const LIMIT_OF_RANKS = errorReply(
  'ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX',
)
const SCORES_OF_LEX = errorReply('ERR syntax error, WITHSCORES not supported in combination with BYLEX')

/** The options that a command's name implies. Its arguments may not repeat them. */
interface ImpliedOptions {
  readonly kind?: RangeKind
  readonly isReversed?: boolean
  readonly isStored?: boolean
}

interface Selection {
  kind: RangeKind
  isReversed: boolean
  withScores: boolean
  offset: Int64
  /** Negative = all. */
  limit: Int64
}

interface Query {
  readonly selection: Readonly<Selection>
  readonly range: FindRanks
}

/** Z[REV]RANGE[BYSCORE | BYLEX] key min max [options]. */
function range(form: ImpliedOptions): (context: CommandContext, args: readonly Buffer[]) => Buffer {
  return (context, args) => {
    const query = parseQuery(form, args)
    if (Buffer.isBuffer(query)) return query
    const set = openSortedSet(context, args[0] as Buffer)
    if (set === null) return EMPTY_ARRAY_REPLY
    return Buffer.isBuffer(set) ? set : ranksReply(context, set, ranksOf(set, query), query.selection)
  }
}

/** ZRANGESTORE destination source min max [options]: replies with the number of members stored. */
function zrangestore(context: CommandContext, [destination, ...args]: readonly Buffer[]): Buffer {
  const query = parseQuery({ isStored: true }, args)
  if (Buffer.isBuffer(query)) return query
  const set = openSortedSet(context, args[0] as Buffer)
  if (Buffer.isBuffer(set)) return set
  const ranks = set === null ? null : ranksOf(set, query)
  context.work.legacy?.expectChanges(ranks?.count ?? 0)
  const found = set === null || ranks === null ? [] : membersOf(set, ranks)
  return integerReply(storeMembers(context, destination as Buffer, found, 'zrangestore'))
}

function parseQuery(form: ImpliedOptions, [, from, to, ...words]: readonly Buffer[]): Query | Buffer {
  const selection = parseOptions(form, words)
  if (Buffer.isBuffer(selection)) return selection
  const { kind, isReversed, limit, withScores } = selection
  if (limit !== -1 && kind === 'rank') return LIMIT_OF_RANKS
  if (withScores && kind === 'lex') return SCORES_OF_LEX
  const ends: [Buffer, Buffer] = [from as Buffer, to as Buffer]
  const found = parseRange(kind, isReversed && kind !== 'rank' ? [ends[1], ends[0]] : ends, isReversed)
  return Buffer.isBuffer(found) ? found : { selection, range: found }
}

function parseOptions(form: ImpliedOptions, words: readonly Buffer[]): Selection | Buffer {
  const { kind, isReversed, isStored = false } = form
  const selection: Selection = {
    kind: kind ?? 'rank',
    isReversed: isReversed ?? false,
    withScores: false,
    offset: 0,
    limit: -1,
  }
  let isFree = kind === undefined
  for (let i = 0; i < words.length; i++) {
    const word = optionWord(words[i] as Buffer)
    if (word === 'WITHSCORES' && !isStored) {
      selection.withScores = true
    } else if (word === 'LIMIT' && words.length > i + 2) {
      const offset = parseInteger(words[++i] as Buffer)
      const limit = parseInteger(words[++i] as Buffer)
      if (offset === null || limit === null) return NOT_AN_INTEGER
      selection.offset = offset
      selection.limit = limit
    } else if (word === 'REV' && isReversed === undefined && !selection.isReversed) {
      selection.isReversed = true
    } else if ((word === 'BYLEX' || word === 'BYSCORE') && isFree) {
      selection.kind = word === 'BYLEX' ? 'lex' : 'score'
      isFree = false
    } else {
      return SYNTAX_ERROR
    }
  }
  return selection
}

/** Applies the offset and limit to the range. */
function ranksOf(set: SortedSet, { selection, range }: Query): SortedSetRanks {
  const { kind, isReversed, offset, limit } = selection
  const { start, count } = range(set)
  // A rank range accepts LIMIT with a count of -1, and ignores it.
  if (kind === 'rank') return { start, count }
  const skipped = offset < 0 ? count : Math.min(Number(offset), count)
  const left = count - skipped
  const taken = limit < 0 ? left : Math.min(Number(limit), left)
  return { start: isReversed ? start + left - taken : start + skipped, count: taken }
}

const LIMIT = '[LIMIT offset:integer count:integer]'
const OPTIONS = `[( BYSCORE | BYLEX )] [REV] ${LIMIT}`
const row = { group: 'sorted-set', does: 'read', level: ORDERS_LEVEL } as const

export const rangeCommands = [
  command(713, 'zrange', {
    ...row,
    syntax: `key:key start:string stop:string ${OPTIONS} [WITHSCORES]`,
    since: '1.2.0',
    summary: 'Returns a range of members by rank, score or lexicographical order.',
    execute: range({}),
  }),
  command(714, 'zrangestore', {
    ...row,
    syntax: `dst:key src:key min:string max:string ${OPTIONS}`,
    does: 'grow',
    uses: 'OW update, RO access',
    since: '6.2.0',
    summary: 'Stores a range of members by rank, score or lexicographical order in a key.',
    execute: zrangestore,
  }),
  command(715, 'zrevrange', {
    ...row,
    syntax: 'key:key start:integer stop:integer [WITHSCORES]',
    since: '1.2.0',
    summary: 'Returns the members in a range of ranks, from the highest score to the lowest.',
    execute: range({ kind: 'rank', isReversed: true }),
  }),
  command(716, 'zrangebyscore', {
    ...row,
    syntax: `key:key min:double max:double [WITHSCORES] ${LIMIT}`,
    since: '1.0.5',
    summary: 'Returns the members in a range of scores.',
    execute: range({ kind: 'score', isReversed: false }),
  }),
  command(717, 'zrevrangebyscore', {
    ...row,
    syntax: `key:key max:double min:double [WITHSCORES] ${LIMIT}`,
    since: '2.2.0',
    summary: 'Returns the members in a range of scores, in reverse order.',
    execute: range({ kind: 'score', isReversed: true }),
  }),
  command(718, 'zrangebylex', {
    ...row,
    syntax: `key:key min:string max:string ${LIMIT}`,
    since: '2.8.9',
    summary: 'Returns the members in a lexicographical range.',
    execute: range({ kind: 'lex', isReversed: false }),
  }),
  command(719, 'zrevrangebylex', {
    ...row,
    syntax: `key:key max:string min:string ${LIMIT}`,
    since: '2.8.9',
    summary: 'Returns the members in a lexicographical range, in reverse order.',
    execute: range({ kind: 'lex', isReversed: true }),
  }),
]
