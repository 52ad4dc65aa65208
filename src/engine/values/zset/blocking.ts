/**
 * BZPOPMIN, BZPOPMAX and BZMPOP. The engine never blocks: it pops a member or replies null at once, as in MULTI and
 * scripts. The client's node does the waiting (C14).
 */

import { doubleReply } from '../../../protocol/doubles.ts'
import { arrayReply, bulkReply, NULL_ARRAY_REPLY } from '../../../protocol/reply.ts'
import { parseTimeout } from '../../../protocol/timeouts.ts'
import type { BlockingRequest, ParseBlockingRequest } from '../../blocking/blocking-request.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { openSortedSet } from '../../keyspace/collections/sorted-set.ts'
import { RecordType } from '../../keyspace/records.ts'
import type { ScoredMember } from './members.ts'
import { keyedReply, parseMultiplePop, popMembers, type SortedSetEnd } from './pop.ts'

function blockingRequestFor(keys: readonly Buffer[], timeout: Buffer): BlockingRequest | Buffer {
  const timeoutMs = parseTimeout(timeout)
  if (Buffer.isBuffer(timeoutMs)) return timeoutMs
  return { keys, type: RecordType.sortedSet, isTaking: true, takenFrom: 'set', timeoutMs }
}

/** BZPOPMIN or BZPOPMAX key... timeout. */
function popping(end: SortedSetEnd): {
  execute: (context: CommandContext, args: readonly Buffer[]) => Buffer
  waitsFor: ParseBlockingRequest
} {
  const waitsFor = (args: readonly Buffer[]) => blockingRequestFor(args.slice(0, -1), args.at(-1) as Buffer)
  const execute = (context: CommandContext, args: readonly Buffer[]): Buffer => {
    const request = waitsFor(args)
    if (Buffer.isBuffer(request)) return request
    for (const key of request.keys) {
      const set = openSortedSet(context, key)
      if (Buffer.isBuffer(set)) return set
      if (set === null) continue
      const members = popMembers(set, { end, count: 1 })
      if (Buffer.isBuffer(members)) return members
      const [{ member, score }] = members as [ScoredMember]
      return arrayReply([bulkReply(key), bulkReply(member), doubleReply(score)])
    }
    return NULL_ARRAY_REPLY
  }
  return { execute, waitsFor }
}

/** BZMPOP timeout numkeys key... MIN|MAX [COUNT count]. */
function waitsForMany([timeout, ...words]: readonly Buffer[]): BlockingRequest | Buffer {
  const pop = parseMultiplePop(words)
  return Buffer.isBuffer(pop) ? pop : blockingRequestFor(pop.keys, timeout as Buffer)
}

function bzmpop(context: CommandContext, args: readonly Buffer[]): Buffer {
  const request = waitsForMany(args)
  if (Buffer.isBuffer(request)) return request
  const pop = parseMultiplePop(args.slice(1))
  if (Buffer.isBuffer(pop)) return pop
  for (const key of pop.keys) {
    const set = openSortedSet(context, key)
    if (Buffer.isBuffer(set)) return set
    if (set === null) continue
    const members = popMembers(set, pop)
    return Buffer.isBuffer(members) ? members : keyedReply(key, members)
  }
  return NULL_ARRAY_REPLY
}

const row = {
  group: 'sorted-set',
  level: ORDERS_LEVEL,
  does: 'write',
  uses: 'RW access delete',
  note: 'Can block on at most 1,024 keys.',
} as const
const fast = {
  ...row,
  syntax: 'key:key... timeout:double',
  since: '5.0.0',
  isFast: true,
  flags: ['write', 'blocking', 'fast'],
  categories: ['@write', '@sortedset', '@fast', '@blocking'],
} as const

export const blockingCommands = [
  command(740, 'bzpopmin', {
    ...fast,
    ...popping('MIN'),
    summary: 'Removes and returns the member with the lowest score. Blocks until one is available.',
  }),
  command(741, 'bzpopmax', {
    ...fast,
    ...popping('MAX'),
    summary: 'Removes and returns the member with the highest score. Blocks until one is available.',
  }),
  command(742, 'bzmpop', {
    ...row,
    syntax: 'timeout:double numkeys:integer key:key... ( MIN | MAX ) [COUNT count:integer]',
    since: '7.0.0',
    flags: ['write', 'blocking'],
    categories: ['@write', '@sortedset', '@slow', '@blocking'],
    summary:
      'Removes and returns members from the first non-empty sorted set. Blocks until one is available.',
    execute: bzmpop,
    waitsFor: waitsForMany,
  }),
]
