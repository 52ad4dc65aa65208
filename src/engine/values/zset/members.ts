/** Helpers for sorted set members with their scores: reading, sorting, reply encoding and bulk loading. */
import { REPLY_TOO_LARGE } from '../../../protocol/arguments.ts'
import { doubleText } from '../../../protocol/doubles.ts'
import { limits } from '../../../protocol/limits.ts'
import { bulkReply } from '../../../protocol/reply.ts'
import { FRAME_BYTES } from '../../../protocol/reply-writer.ts'
import type { CommandContext } from '../../context.ts'
import { nameIn, scoreOf } from '../../keyspace/collections/entries.ts'
import type { Encoding } from '../../keyspace/collections/head.ts'
import { ranksReply as elementsReply } from '../../keyspace/collections/long-range-read.ts'
import { SORTED_SET_ORDER } from '../../keyspace/collections/ordered-entries.ts'
import { type EntryReplyFormat, NO_FRAME } from '../../keyspace/collections/range-reply.ts'
import { newSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { PRICE, type Work } from '../../state/work.ts'
import { encodingOf } from './encoding.ts'

export interface ScoredMember {
  readonly member: Buffer
  readonly score: number
}

/** Ranks from `start` on, counted from the lowest score. */
export interface SortedSetRanks {
  readonly start: number
  readonly count: number
}

export interface RangeReplyOptions {
  /** Start from the highest score. */
  readonly isReversed: boolean
  readonly withScores: boolean
}

/** The heap size of a ScoredMember. */
const SCORED_BYTES = 160

/** Reads all members, or a range of ranks, in ascending or descending order. */
export function membersOf(
  set: SortedSet,
  { start, count }: SortedSetRanks = { start: 0, count: set.length },
  isReversed = false,
): ScoredMember[] {
  const found: ScoredMember[] = []
  if (count === 0) return found
  set.collection.work.gather(count, SCORED_BYTES)
  set.collection.work.charge(count * PRICE.object)
  const take = (member: Buffer, score: number) => {
    found.push({ member, score })
  }
  if (isReversed) set.eachBack(start + count - 1, count, take)
  else set.each(start, count, take)
  return found
}

/** Sorts by score, then by the bytes of the member. */
export function inOrder(work: Work, members: ScoredMember[]): ScoredMember[] {
  work.sort(members.length, bytesOf(members))
  return members.sort((a, b) => {
    if (a.score !== b.score) return a.score < b.score ? -1 : 1
    return a.member.compare(b.member)
  })
}

/** The total length of the members. */
export function bytesOf(members: readonly ScoredMember[]): number {
  return members.reduce((sum, { member }) => sum + member.length, 0)
}

/** A list of members, or of pairs of member and score. */
export function membersReply(work: Work, members: readonly ScoredMember[], withScores: boolean): Buffer {
  const bytes = bytesOf(members)
  if (bytes > limits.multipleReplyBytes) return REPLY_TOO_LARGE
  if (withScores)
    work.charge(members.filter(({ score }) => !Number.isSafeInteger(score)).length * PRICE.double)
  const reply = work.replyWriter(bytes + (withScores ? 3 : 1) * FRAME_BYTES * members.length)
  reply.header(withScores ? '&' : '*', members.length)
  for (const { member, score } of members) {
    reply.bulk(member)
    if (withScores) reply.double(doubleText(score))
  }
  return reply.finish()
}

const writeMember: EntryReplyFormat['write'] = (reply, entries, at) => {
  const { nameAt, nameEnd } = nameIn(entries, at + SORTED_SET_ORDER.prefix)
  reply.bulk(entries, nameAt, nameEnd)
}
const MEMBERS: EntryReplyFormat = { form: SORTED_SET_ORDER, write: writeMember, longText: bulkReply }
const PAIRS: EntryReplyFormat = {
  ...MEMBERS,
  price: PRICE.double,
  write: (reply, entries, at, isLong) => {
    writeMember(reply, entries, at, isLong)
    reply.double(doubleText(scoreOf(entries, at)))
  },
}

/** Like membersReply() for a range of ranks, in the given direction. */
export function ranksReply(
  context: CommandContext,
  { collection }: SortedSet,
  { start, count }: SortedSetRanks,
  { isReversed, withScores }: RangeReplyOptions,
): Buffer {
  const ranks = { start, count, isBackwards: isReversed }
  if (!withScores || count === 0) return elementsReply(context, collection, ranks, MEMBERS)
  return elementsReply(context, collection, ranks, PAIRS, { ...NO_FRAME, type: '&' })
}

/** Builds an unsaved sorted set from distinct, sorted members. A null `encoding` applies Redis' rules. */
export function makeSortedSet(
  context: CommandContext,
  key: Buffer,
  members: readonly ScoredMember[],
  encoding: Encoding | null = null,
): SortedSet {
  const longest = members.reduce((most, { member }) => Math.max(most, member.length), 0)
  const set = newSortedSet(context, key)
  set.fill(members)
  set.collection.head.encoding = encoding ?? encodingOf(context, members.length, longest)
  return set
}

/** Replaces the value of `key` with `members`, and returns their count. */
export function storeMembers(
  context: CommandContext,
  key: Buffer,
  members: readonly ScoredMember[],
  event: string,
): number {
  if (members.length > 0) {
    makeSortedSet(context, key, members).save(0)
    context.notify('z', event, key)
  } else if (context.remove(key)) {
    context.notify('g', 'del', key)
  }
  return members.length
}
