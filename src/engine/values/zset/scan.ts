/** ZSCAN: members with their scores, in pages. */
import { general } from '../../../lua/numbers.ts'
import { doubleText } from '../../../protocol/doubles.ts'
import { globMatches } from '../../../protocol/glob.ts'
import { limits } from '../../../protocol/limits.ts'
import { arrayReply, textReply } from '../../../protocol/reply.ts'
import { FRAME_BYTES } from '../../../protocol/reply-writer.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { FIXES_15_LEVEL, ORDERS_LEVEL } from '../../history/versions.ts'
import { scoreOf } from '../../keyspace/collections/entries.ts'
import { Encoding } from '../../keyspace/collections/head.ts'
import { INVALID_CURSOR, NO_PAGE, parseCursor, parsePaging } from '../../keyspace/collections/paging.ts'
import { openSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { PRICE } from '../../state/work.ts'
import { membersOf, type ScoredMember } from './members.ts'

/** Redis prints the scores of large sets with this many digits, but only in ZSCAN. */
const LONG_DIGITS = 17

/** ZSCAN key cursor [MATCH pattern] [COUNT count] [NOSCORES]. */
function zscan(context: CommandContext, [key, word, ...options]: readonly Buffer[]): Buffer {
  const cursor = parseCursor(word as Buffer)
  if (cursor === null) return INVALID_CURSOR
  const set = openSortedSet(context, key as Buffer)
  if (set === null) return NO_PAGE
  if (Buffer.isBuffer(set)) return set
  const paging = parsePaging(options, context.engineLevel >= FIXES_15_LEVEL ? 'zset' : 'set')
  if (Buffer.isBuffer(paging)) return paging
  const { next, members } = readPage(set, cursor, paging.count)
  const { pattern } = paging
  const shown =
    pattern === null ? members : members.filter(({ member }) => globMatches(pattern, member, context.work))
  const isLarge = set.collection.head.encoding === Encoding.skiplist
  const page = paging.withValues ? pageReply(context, shown, isLarge) : namesReply(context, shown)
  return arrayReply([textReply(String(next)), page])
}

/** Like Redis, returns a listpack whole and in order, provided that it fits in one page. */
function readPage(
  set: SortedSet,
  cursor: number,
  count: number,
): { readonly next: number; readonly members: ScoredMember[] } {
  const { head, names } = set.collection
  const isWhole = cursor === 0 && head.encoding === Encoding.listpack && set.length <= limits.scanRows
  if (isWhole || head.entries !== null) return { next: 0, members: membersOf(set) }
  const members: ScoredMember[] = []
  const next = names.page(cursor, count, (entries, nameAt, nameEnd) => {
    members.push({ member: entries.subarray(nameAt, nameEnd), score: scoreOf(entries, nameEnd) })
  })
  return { next, members }
}

function pageReply({ work }: CommandContext, members: readonly ScoredMember[], isLarge: boolean): Buffer {
  work.charge(members.length * PRICE.double)
  const reply = work.replyWriter(4 * FRAME_BYTES * members.length)
  reply.header('*', 2 * members.length)
  for (const { member, score } of members) {
    reply.bulk(member)
    reply.bulk(Buffer.from(isLarge ? general(score, LONG_DIGITS, false) : doubleText(score), 'latin1'))
  }
  return reply.finish()
}

function namesReply({ work }: CommandContext, members: readonly ScoredMember[]): Buffer {
  const reply = work.replyWriter(2 * FRAME_BYTES * members.length)
  reply.header('*', members.length)
  for (const { member } of members) reply.bulk(member)
  return reply.finish()
}

export const scanCommands = [
  command(724, 'zscan', {
    syntax: 'key:key cursor:integer [MATCH pattern:pattern] [COUNT count:integer] [NOSCORES]',
    group: 'sorted-set',
    does: 'read',
    since: '2.8.0',
    level: ORDERS_LEVEL,
    summary: 'Iterates over the members of a sorted set.',
    note: '`NOSCORES` is as in Valkey. Redis does not have it.',
    execute: zscan,
  }),
]
