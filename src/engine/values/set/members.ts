/** Set member operations: opening a set, reading in Redis' order, adding, removing and bulk loading. */
import { REPLY_TOO_LARGE } from '../../../protocol/arguments.ts'
import { limits } from '../../../protocol/limits.ts'
import { FRAME_BYTES } from '../../../protocol/reply-writer.ts'
import type { CommandContext } from '../../context.ts'
import { Collection, openCollection } from '../../keyspace/collections/collection.ts'
import type { Dictionary } from '../../keyspace/collections/dictionary.ts'
import { textSize, type VisitEntry, writeText } from '../../keyspace/collections/entries.ts'
import { Encoding } from '../../keyspace/collections/head.ts'
import { throwIfLongRead } from '../../keyspace/collections/long-read.ts'
import { RecordType } from '../../keyspace/records.ts'
import { PRICE, VIEW_BYTES } from '../../state/work.ts'
import { compareIntegers, encodingWith, isInteger, sortIntegers } from './encoding.ts'
import { SetBuilder } from './set-builder.ts'

/** A member's entry has no value. */
const NOTHING = Buffer.alloc(0)

/** The set at `key`, null when there is none, or the error reply for a key of another type. */
export function openSet(context: CommandContext, key: Buffer): Collection | null | Buffer {
  return openCollection(context, key, RecordType.set)
}

/** Visits every member, in Redis' order if the encoding defines one. */
function eachMember({ head, names, work }: Collection, visit: VisitEntry): void {
  if (head.encoding !== Encoding.intset || head.entries !== null) return names.each(visit)
  work.gather(head.members, VIEW_BYTES)
  work.sort(head.members, head.bytes)
  const members: Buffer[] = []
  names.each((entries, nameAt, nameEnd) => members.push(entries.subarray(nameAt, nameEnd)))
  for (const member of sortIntegers(members)) visit(member, 0, member.length, member.length)
}

/** All members in the same order, as views. */
export function membersOf(set: Collection): Buffer[] {
  set.work.gather(set.head.members, VIEW_BYTES)
  set.work.charge(set.head.members * PRICE.object)
  const members: Buffer[] = []
  eachMember(set, (entries, nameAt, nameEnd) => members.push(entries.subarray(nameAt, nameEnd)))
  return members
}

/** A reply with all members. */
export function allMembersReply(context: CommandContext, set: Collection): Buffer {
  const { bytes, members } = set.head
  if (bytes > limits.multipleReplyBytes) return REPLY_TOO_LARGE
  throwIfLongRead(context, set, { type: '~', names: true, values: false })
  const reply = context.work.replyWriter(bytes + FRAME_BYTES * members)
  reply.header('~', members)
  eachMember(set, (entries, nameAt, nameEnd) => reply.bulk(entries, nameAt, nameEnd))
  return reply.finish()
}

/** Returns false if the member already exists. */
export function addMember(context: CommandContext, { head, names }: Collection, member: Buffer): boolean {
  if (head.encoding === Encoding.intset && head.entries !== null && isInteger(member)) {
    if (names.has(member)) return false
    names.setSorted(member, NOTHING, (entries, nameAt, nameEnd) => {
      return compareIntegers(entries, nameAt, nameEnd, member) > 0
    })
  } else if (names.set(member, NOTHING) !== null) {
    return false
  }
  head.bytes += member.length
  head.encoding = encodingWith(context, head.encoding, member, head.members, () => longestOf(names))
  return true
}

/** Returns false if the member does not exist. */
export function removeMember({ head, names }: Collection, member: Buffer): boolean {
  if (names.delete(member) === null) return false
  head.bytes -= member.length
  return true
}

/** Builds an unsaved set from distinct members, in order. A null `encoding` selects the one that RESTORE uses. */
export function makeSet(
  context: CommandContext,
  key: Buffer,
  members: readonly Buffer[],
  encoding: Encoding | null,
): Collection {
  if (encoding === null) {
    const builder = SetBuilder.restored(context, members)
    return makeSet(context, key, builder.members, builder.encoding)
  }
  const set = new Collection(context, key, RecordType.set, null)
  set.head.encoding = encoding
  const size = members.reduce((sum, { length }) => sum + textSize(length), 0)
  context.work.allocate(size)
  const entries = Buffer.allocUnsafe(size)
  let at = 0
  for (const member of members) {
    at = writeText(entries, at, member)
    set.head.bytes += member.length
  }
  set.names.fill(entries, members.length)
  return set
}

function longestOf(names: Dictionary): number {
  let longest = 0
  names.each((_entries, nameAt, nameEnd) => {
    longest = Math.max(longest, nameEnd - nameAt)
  })
  return longest
}
