/** SADD, SREM and SMOVE. */
import { refuseLongNames } from '../../../protocol/arguments.ts'
import { integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import { Collection } from '../../keyspace/collections/collection.ts'
import { RecordType } from '../../keyspace/records.ts'
import { encodingFor, firstEncoding } from './encoding.ts'
import { addMember, openSet, removeMember } from './members.ts'

/** SADD key member...: replies with the number of new members. */
function sadd(context: CommandContext, [key, ...members]: readonly Buffer[]): Buffer {
  const refused = refuseLongNames(members)
  if (refused !== null) return refused
  const found = openSet(context, key as Buffer)
  if (Buffer.isBuffer(found)) return found
  return integerReply(addAll(context, key as Buffer, found, members))
}

/** SREM key member...: replies with the number of members removed. */
function srem(context: CommandContext, [key, ...members]: readonly Buffer[]): Buffer {
  const set = openSet(context, key as Buffer)
  if (Buffer.isBuffer(set)) return set
  if (set === null) return integerReply(0)
  set.names.need(members)
  let removed = 0
  for (const member of members) if (removeMember(set, member)) removed++
  if (removed > 0) set.saveAfterRemoval('srem')
  return integerReply(removed)
}

/** SMOVE source destination member: 1 when it was in the source. */
function smove(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [from, to, member] = args as [Buffer, Buffer, Buffer]
  const source = openSet(context, from)
  if (source === null) return integerReply(0)
  const target = openSet(context, to)
  if (Buffer.isBuffer(source)) return source
  if (Buffer.isBuffer(target)) return target
  if (from.equals(to)) return integerReply(source.names.has(member) ? 1 : 0)
  if (!removeMember(source, member)) return integerReply(0)
  source.saveAfterRemoval('srem')
  addAll(context, to, target, [member])
  return integerReply(1)
}

/** `found` is the set at `key`, or null. Returns the number of new members; if it is 0, nothing changes. */
function addAll(
  context: CommandContext,
  key: Buffer,
  found: Collection | null,
  members: readonly Buffer[],
): number {
  const set = found ?? new Collection(context, key, RecordType.set, null)
  set.head.encoding =
    found === null
      ? firstEncoding(context, members[0] as Buffer, members.length)
      : encodingFor(context, set.head.encoding, members.length)
  set.names.need(members)
  let added = 0
  for (const member of members) if (addMember(context, set, member)) added++
  if (added === 0) return 0
  set.save()
  context.notify('s', 'sadd', key)
  return added
}

const row = { group: 'set', isFast: true, since: '1.0.0', level: COLLECTIONS_LEVEL } as const

export const changeCommands = [
  command(600, 'sadd', {
    ...row,
    syntax: 'key:key member:string...',
    does: 'grow',
    uses: 'RW insert',
    summary: 'Adds members to a set.',
    execute: sadd,
  }),
  command(601, 'srem', {
    ...row,
    syntax: 'key:key member:string...',
    does: 'write',
    uses: 'RW delete',
    summary: 'Removes members from a set.',
    execute: srem,
  }),
  command(608, 'smove', {
    ...row,
    syntax: 'source:key destination:key member:string',
    does: 'write',
    uses: 'RW access delete, RW insert',
    summary: 'Moves a member from one set to another.',
    execute: smove,
  }),
]
