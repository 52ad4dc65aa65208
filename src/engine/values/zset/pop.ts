/** ZPOPMIN, ZPOPMAX and ZMPOP: remove and return the members with the lowest or highest scores. */
import { REPLY_TOO_LARGE, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { doubleReply } from '../../../protocol/doubles.ts'
import { type Int64, parseInteger } from '../../../protocol/integers.ts'
import { limits } from '../../../protocol/limits.ts'
import {
  arrayReply,
  bulkReply,
  EMPTY_ARRAY_REPLY,
  errorReply,
  NULL_ARRAY_REPLY,
} from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import { type MultiplePop, parseMultiplePop as parsePop } from '../../commands/multiple-pop.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { openSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { PRICE } from '../../state/work.ts'
import { bytesOf, membersOf, membersReply, type ScoredMember } from './members.ts'
import { removeRanks } from './remove.ts'

const NOT_POSITIVE = errorReply('ERR value is out of range, must be positive')

/** The end to pop from: the lowest or the highest score. */
export type SortedSetEnd = 'MIN' | 'MAX'
const ENDS: readonly SortedSetEnd[] = ['MIN', 'MAX']

/** Removes up to `count` members and returns them in the order of removal, or returns an error reply. */
export function popMembers(
  set: SortedSet,
  { end, count }: { readonly end: SortedSetEnd; readonly count: Int64 },
): ScoredMember[] | Buffer {
  const taken = Math.min(Number(count), set.length)
  const ranks = { start: end === 'MIN' ? 0 : set.length - taken, count: taken }
  // Each member becomes a part of the reply, with its score.
  set.collection.work.charge(taken * PRICE.double)
  const members = membersOf(set, ranks, end === 'MAX')
  if (bytesOf(members) > limits.multipleReplyBytes) return REPLY_TOO_LARGE
  removeRanks(set, ranks, end === 'MIN' ? 'zpopmin' : 'zpopmax')
  return members
}

/** ZPOPMIN key [count]: with a count, the reply is a list of pairs, which RESP3 nests. */
function pop(end: SortedSetEnd): (context: CommandContext, args: readonly Buffer[]) => Buffer {
  return (context, args) => {
    const [key, word] = args as [Buffer, Buffer?]
    if (args.length > 2) return SYNTAX_ERROR
    const count = word === undefined ? 1 : parseInteger(word)
    if (count === null || count < 0) return NOT_POSITIVE
    const set = openSortedSet(context, key)
    if (Buffer.isBuffer(set)) return set
    if (set === null || count === 0) return EMPTY_ARRAY_REPLY
    const members = popMembers(set, { end, count })
    if (Buffer.isBuffer(members)) return members
    return word === undefined
      ? pairReply(members[0] as ScoredMember)
      : membersReply(context.work, members, true)
  }
}

/** ZMPOP numkeys key... <MIN | MAX> [COUNT count]: pops from the first key that exists. */
function zmpop(context: CommandContext, args: readonly Buffer[]): Buffer {
  const request = parseMultiplePop(args)
  if (Buffer.isBuffer(request)) return request
  for (const key of request.keys) {
    const set = openSortedSet(context, key)
    if (Buffer.isBuffer(set)) return set
    if (set === null) continue
    const members = popMembers(set, request)
    return Buffer.isBuffer(members) ? members : keyedReply(key, members)
  }
  return NULL_ARRAY_REPLY
}

/** Parses numkeys key... <MIN | MAX> [COUNT count], or returns an error reply. */
export function parseMultiplePop(args: readonly Buffer[]): MultiplePop<SortedSetEnd> | Buffer {
  return parsePop(args, ENDS)
}

/** The reply of ZMPOP and BZMPOP: the key, then its pairs, which are nested even in RESP2. */
export function keyedReply(key: Buffer, members: readonly ScoredMember[]): Buffer {
  return arrayReply([bulkReply(key), arrayReply(members.map(pairReply))])
}

function pairReply({ member, score }: ScoredMember): Buffer {
  return arrayReply([bulkReply(member), doubleReply(score)])
}

const row = {
  group: 'sorted-set',
  does: 'write',
  uses: 'RW access delete',
  level: ORDERS_LEVEL,
} as const

export const popCommands = [
  command(720, 'zpopmin', {
    ...row,
    syntax: 'key:key [count:integer]',
    isFast: true,
    since: '5.0.0',
    summary: 'Removes and returns the members with the lowest scores.',
    execute: pop('MIN'),
  }),
  command(721, 'zpopmax', {
    ...row,
    syntax: 'key:key [count:integer]',
    isFast: true,
    since: '5.0.0',
    summary: 'Removes and returns the members with the highest scores.',
    execute: pop('MAX'),
  }),
  command(722, 'zmpop', {
    ...row,
    syntax: 'numkeys:integer key:key... ( MIN | MAX ) [COUNT count:integer]',
    since: '7.0.0',
    summary: 'Removes and returns members from the first non-empty sorted set.',
    execute: zmpop,
  }),
]
