/** SCARD, SISMEMBER, SMISMEMBER, SMEMBERS and SSCAN: the read commands on sets. */

import { globMatches } from '../../../protocol/glob.ts'
import { limits } from '../../../protocol/limits.ts'
import { arrayReply, integerReply, setReply, textReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import { membersReply } from '../../commands/members-reply.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { Encoding } from '../../keyspace/collections/head.ts'
import { INVALID_CURSOR, NO_PAGE, parseCursor, parsePaging } from '../../keyspace/collections/paging.ts'
import { allMembersReply, membersOf, openSet } from './members.ts'

const EMPTY_SET = setReply([])

/** SCARD key. */
function scard(context: CommandContext, [key]: readonly Buffer[]): Buffer {
  const set = openSet(context, key as Buffer)
  return Buffer.isBuffer(set) ? set : integerReply(set?.head.members ?? 0)
}

/** SISMEMBER key member. */
function sismember(context: CommandContext, [key, member]: readonly Buffer[]): Buffer {
  const set = openSet(context, key as Buffer)
  return Buffer.isBuffer(set) ? set : isMember(set, member as Buffer)
}

/** SMISMEMBER key member...: 1 or 0 for each. */
function smismember(context: CommandContext, [key, ...members]: readonly Buffer[]): Buffer {
  const set = openSet(context, key as Buffer)
  if (Buffer.isBuffer(set)) return set
  set?.names.need(members)
  return arrayReply(members.map((member) => isMember(set, member)))
}

function isMember(set: Collection | null, member: Buffer): Buffer {
  return integerReply(set?.names.has(member) === true ? 1 : 0)
}

/** SMEMBERS key. */
function smembers(context: CommandContext, [key]: readonly Buffer[]): Buffer {
  const set = openSet(context, key as Buffer)
  if (set === null) return EMPTY_SET
  return Buffer.isBuffer(set) ? set : allMembersReply(context, set)
}

/** SSCAN key cursor [MATCH pattern] [COUNT count]. */
function sscan(context: CommandContext, [key, word, ...options]: readonly Buffer[]): Buffer {
  const cursor = parseCursor(word as Buffer)
  if (cursor === null) return INVALID_CURSOR
  const set = openSet(context, key as Buffer)
  if (set === null) return NO_PAGE
  if (Buffer.isBuffer(set)) return set
  const paging = parsePaging(options, 'set')
  if (Buffer.isBuffer(paging)) return paging
  const { next, members } = readPage(set, cursor, paging.count)
  const { pattern } = paging
  const shown =
    pattern === null ? members : members.filter((member) => globMatches(pattern, member, context.work))
  return arrayReply([textReply(String(next)), membersReply(context.work, '*', shown)])
}

/** Like Redis, returns an intset or listpack whole and in order, provided that it fits in one page. */
function readPage(
  set: Collection,
  cursor: number,
  count: number,
): { readonly next: number; readonly members: Buffer[] } {
  const { encoding, members: size } = set.head
  if (cursor === 0 && encoding !== Encoding.hashtable && size <= limits.scanRows) {
    return { next: 0, members: membersOf(set) }
  }
  const members: Buffer[] = []
  const next = set.names.page(cursor, count, (entries, nameAt, nameEnd) => {
    members.push(entries.subarray(nameAt, nameEnd))
  })
  return { next, members }
}

const row = { group: 'set', does: 'read', since: '1.0.0', level: COLLECTIONS_LEVEL } as const

export const readCommands = [
  command(602, 'scard', {
    ...row,
    syntax: 'key:key',
    isFast: true,
    uses: 'RO',
    summary: 'Returns the number of members in a set.',
    execute: scard,
  }),
  command(603, 'sismember', {
    ...row,
    syntax: 'key:key member:string',
    isFast: true,
    uses: 'RO',
    summary: 'Checks whether a value is a member of a set.',
    execute: sismember,
  }),
  command(604, 'smismember', {
    ...row,
    syntax: 'key:key member:string...',
    isFast: true,
    since: '6.2.0',
    summary: 'Checks whether each of several values is a member of a set.',
    execute: smismember,
  }),
  command(605, 'smembers', {
    ...row,
    syntax: 'key:key',
    summary: 'Returns all members of a set.',
    execute: smembers,
  }),
  command(616, 'sscan', {
    ...row,
    syntax: 'key:key cursor:integer [MATCH pattern:pattern] [COUNT count:integer]',
    since: '2.8.0',
    summary: 'Iterates over the members of a set.',
    execute: sscan,
  }),
]
