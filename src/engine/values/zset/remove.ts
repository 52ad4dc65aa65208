/** ZREM and ZREMRANGEBYRANK, -BYSCORE and -BYLEX. */

import { integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { ORDERS_LEVEL } from '../../history/versions.ts'
import { openSortedSet, type SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { parseRange, type RangeKind } from './bounds.ts'
import type { SortedSetRanks } from './members.ts'

/** ZREM key member...: replies with the number of members removed. */
function zrem(context: CommandContext, [key, ...members]: readonly Buffer[]): Buffer {
  const set = openSortedSet(context, key as Buffer)
  if (Buffer.isBuffer(set)) return set
  if (set === null) return integerReply(0)
  context.work.legacy?.expectChanges(members.length)
  set.need(members)
  set.needLeaves(members, () => null)
  let removed = 0
  for (const member of members) if (set.delete(member) !== null) removed++
  if (removed > 0) set.saveAfterRemoval('zrem')
  return integerReply(removed)
}

/** ZREMRANGEBY… key min max: replies with the number of members removed. */
function removeRange(
  kind: RangeKind,
  event: string,
): (context: CommandContext, args: readonly Buffer[]) => Buffer {
  return (context, args) => {
    const [key, min, max] = args as [Buffer, Buffer, Buffer]
    const range = parseRange(kind, [min, max])
    if (Buffer.isBuffer(range)) return range
    const set = openSortedSet(context, key)
    if (Buffer.isBuffer(set)) return set
    if (set === null) return integerReply(0)
    const ranks = range(set)
    removeRanks(set, ranks, event)
    return integerReply(ranks.count)
  }
}

/** Removes the ranks, deletes the key if the set becomes empty, and notifies `event`. */
export function removeRanks(set: SortedSet, { start, count }: SortedSetRanks, event: string): void {
  if (count === 0) return
  set.deleteRanks(start, count)
  set.saveAfterRemoval(event)
}

const row = { group: 'sorted-set', does: 'write', uses: 'RW delete', level: ORDERS_LEVEL } as const

export const removeCommands = [
  command(702, 'zrem', {
    ...row,
    syntax: 'key:key member:string...',
    isFast: true,
    since: '1.2.0',
    summary: 'Removes members from a sorted set.',
    execute: zrem,
  }),
  command(703, 'zremrangebyrank', {
    ...row,
    syntax: 'key:key start:integer stop:integer',
    since: '2.0.0',
    summary: 'Removes the members in a range of ranks.',
    execute: removeRange('rank', 'zremrangebyrank'),
  }),
  command(704, 'zremrangebyscore', {
    ...row,
    syntax: 'key:key min:double max:double',
    since: '1.2.0',
    summary: 'Removes the members in a range of scores.',
    execute: removeRange('score', 'zremrangebyscore'),
  }),
  command(705, 'zremrangebylex', {
    ...row,
    syntax: 'key:key min:string max:string',
    since: '2.8.9',
    summary: 'Removes the members in a lexicographical range.',
    execute: removeRange('lex', 'zremrangebylex'),
  }),
]
