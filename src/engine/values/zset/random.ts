/** ZRANDMEMBER: picks random members, identically on every node. */
import { REPLY_TOO_LARGE } from '../../../protocol/arguments.ts'
import { limits } from '../../../protocol/limits.ts'
import { bulkReply, EMPTY_ARRAY_REPLY, NULL_REPLY } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { type EntrySpan, scoreOf } from '../../keyspace/collections/entries.ts'
import { countDraws, drawAny, drawDistinct, parseSampleCount } from '../../keyspace/collections/sampling.ts'
import { openSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { membersOf, membersReply, ranksReply, type ScoredMember } from './members.ts'

/** ZRANDMEMBER key [count [WITHSCORES]]: a negative count returns exactly that many members and allows repeats. */
function zrandmember(context: CommandContext, [key, word, ...options]: readonly Buffer[]): Buffer {
  const count = word === undefined ? 1 : parseSampleCount(word, options, 'WITHSCORES')
  if (Buffer.isBuffer(count)) return count
  const set = openSortedSet(context, key as Buffer)
  if (Buffer.isBuffer(set)) return set
  if (set === null || count === 0) return word === undefined ? NULL_REPLY : EMPTY_ARRAY_REPLY
  const withScores = options.length > 0
  // As in Redis, the whole set is returned in descending order.
  if (count > 1 && count >= set.length) {
    return ranksReply(context, set, { start: 0, count: set.length }, { isReversed: true, withScores })
  }
  const { bytes } = set.collection.head
  if ((bytes / set.length) * Math.abs(count) > limits.multipleReplyBytes) return REPLY_TOO_LARGE
  const drawn = draw(context, set, count)
  return word === undefined
    ? bulkReply((drawn[0] as ScoredMember).member)
    : membersReply(context.work, drawn, withScores)
}

/** A negative `count` allows repeats. */
function draw(context: CommandContext, set: SortedSet, count: number): ScoredMember[] {
  if (set.collection.head.entries === null) {
    const drawSome = count < 0 ? drawAny : drawDistinct
    return drawSome(context, set.collection, Math.abs(count)).map(scoredOf)
  }
  const all = membersOf(set)
  if (count < 0) {
    countDraws(context, -count)
    return Array.from({ length: -count }, () => all[context.draw() % all.length] as ScoredMember)
  }
  return Array.from({ length: count }, () => all.splice(context.draw() % all.length, 1)[0] as ScoredMember)
}

function scoredOf({ entries, nameAt, nameEnd }: EntrySpan): ScoredMember {
  return { member: entries.subarray(nameAt, nameEnd), score: scoreOf(entries, nameEnd) }
}

export const randomCommands = [
  command(723, 'zrandmember', {
    syntax: 'key:key [count:integer [WITHSCORES]]',
    group: 'sorted-set',
    does: 'read',
    since: '6.2.0',
    level: ORDERS_LEVEL,
    note: 'A negative count can select at most 65,536 members.',
    summary: 'Returns random members of a sorted set.',
    execute: zrandmember,
  }),
]
