/** ZCARD, ZSCORE, ZMSCORE, ZRANK, ZREVRANK, ZCOUNT and ZLEXCOUNT: scores, ranks and counts. */
import { optionWord, SYNTAX_ERROR, wrongArity } from '../../../protocol/arguments.ts'
import { doubleReply } from '../../../protocol/doubles.ts'
import { arrayReply, integerReply, NULL_ARRAY_REPLY, NULL_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { openSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { parseRange, type RangeKind } from './bounds.ts'

/** ZCARD key. */
function zcard(context: CommandContext, [key]: readonly Buffer[]): Buffer {
  const set = openSortedSet(context, key as Buffer)
  return Buffer.isBuffer(set) ? set : integerReply(set?.length ?? 0)
}

/** ZSCORE key member. */
function zscore(context: CommandContext, [key, member]: readonly Buffer[]): Buffer {
  const set = openSortedSet(context, key as Buffer)
  return Buffer.isBuffer(set) ? set : scoreReply(set, member as Buffer)
}

/** ZMSCORE key member...: replies null for each missing member. */
function zmscore(context: CommandContext, [key, ...members]: readonly Buffer[]): Buffer {
  const set = openSortedSet(context, key as Buffer)
  if (Buffer.isBuffer(set)) return set
  set?.need(members)
  return arrayReply(members.map((member) => scoreReply(set, member)))
}

function scoreReply(set: SortedSet | null, member: Buffer): Buffer {
  const score = set?.scoreOf(member) ?? null
  return score === null ? NULL_REPLY : doubleReply(score)
}

/** ZRANK key member [WITHSCORE], ZREVRANK: counted from the lowest score, or from the highest. */
function rank(isReversed: boolean): (context: CommandContext, args: readonly Buffer[]) => Buffer {
  return (context, args) => {
    const [key, member, option] = args as [Buffer, Buffer, Buffer?]
    if (args.length > 3) return wrongArity(context.spec)
    if (option !== undefined && optionWord(option) !== 'WITHSCORE') return SYNTAX_ERROR
    const set = openSortedSet(context, key)
    if (Buffer.isBuffer(set)) return set
    const found = set?.rankOf(member) ?? -1
    if (set === null || found < 0) return option === undefined ? NULL_REPLY : NULL_ARRAY_REPLY
    const position = integerReply(isReversed ? set.length - 1 - found : found)
    return option === undefined ? position : arrayReply([position, scoreReply(set, member)])
  }
}

/** ZCOUNT key min max, ZLEXCOUNT. */
function count(kind: RangeKind): (context: CommandContext, args: readonly Buffer[]) => Buffer {
  return (context, args) => {
    const [key, min, max] = args as [Buffer, Buffer, Buffer]
    const range = parseRange(kind, [min, max])
    if (Buffer.isBuffer(range)) return range
    const set = openSortedSet(context, key)
    if (Buffer.isBuffer(set)) return set
    return integerReply(set === null ? 0 : range(set).count)
  }
}

const row = { group: 'sorted-set', does: 'read', isFast: true, level: ORDERS_LEVEL } as const

export const readCommands = [
  command(706, 'zcard', {
    ...row,
    syntax: 'key:key',
    since: '1.2.0',
    uses: 'RO',
    summary: 'Returns the number of members in a sorted set.',
    execute: zcard,
  }),
  command(707, 'zscore', {
    ...row,
    syntax: 'key:key member:string',
    since: '1.2.0',
    summary: 'Returns the score of a member.',
    execute: zscore,
  }),
  command(708, 'zmscore', {
    ...row,
    syntax: 'key:key member:string...',
    since: '6.2.0',
    summary: 'Returns the scores of several members.',
    execute: zmscore,
  }),
  command(709, 'zrank', {
    ...row,
    syntax: 'key:key member:string [WITHSCORE]',
    since: '2.0.0',
    summary: 'Returns the rank of a member, ordered by ascending score.',
    execute: rank(false),
  }),
  command(710, 'zrevrank', {
    ...row,
    syntax: 'key:key member:string [WITHSCORE]',
    since: '2.0.0',
    summary: 'Returns the rank of a member, ordered by descending score.',
    execute: rank(true),
  }),
  command(711, 'zcount', {
    ...row,
    syntax: 'key:key min:double max:double',
    since: '2.0.0',
    summary: 'Counts the members in a range of scores.',
    execute: count('score'),
  }),
  command(712, 'zlexcount', {
    ...row,
    syntax: 'key:key min:string max:string',
    since: '2.8.9',
    summary: 'Counts the members in a lexicographical range.',
    execute: count('lex'),
  }),
]
