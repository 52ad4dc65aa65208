/**
 * Internal read of the state of keys that blocked clients wait for. A node runs it on its local state. The reply has
 * one bulk string per key:
 *
 *   offset size
 *        0    1  type (RecordType); 0 = the key does not exist
 *        1    8  members
 *        9    8  expiresAt, ms in log time; 0 = never
 */
import { readU64, writeU64 } from '../../lib/bytes.ts'
import { arrayReply, bulkReply } from '../../protocol/reply.ts'
import { arrayElements, bulkOf } from '../../protocol/reply-elements.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { CONSUMER_GROUPS_LEVEL, ORDERS_LEVEL } from '../history/versions.ts'
import { membersOf } from '../keyspace/collections/head.ts'
import { type KeyHeader, RecordType } from '../keyspace/records.ts'
import { countUndelivered } from '../values/stream/groups/read-group.ts'
import { openGroup } from '../values/stream/groups/stream-groups.ts'

const SIZE = 17

/** `type` is null if the key does not exist. */
export interface KeyState {
  type: RecordType | null
  members: number
  expiresAt: number
}

export const look = internalCommand(50, 'internal|look', {
  syntax: 'key:key...',
  does: 'read',
  level: ORDERS_LEVEL,
  summary: 'Returns the state of keys.',
  execute: (context: CommandContext, keys) =>
    arrayReply(keys.map((key) => bulkReply(encodeState(context.header(key))))),
})

/**
 * The same for consumer groups, whose members are the entries that they have not delivered. A missing group has enough
 * of them for every client, so that each runs its command and gets the error.
 */
export const lookAtGroups = internalCommand(26, 'internal|lookatgroups', {
  syntax: '( key:key group:string )...',
  does: 'read',
  level: CONSUMER_GROUPS_LEVEL,
  summary: 'Returns the state of consumer groups.',
  execute: (context: CommandContext, args) => {
    const states: Buffer[] = []
    const starts = Array.from({ length: args.length / 2 }, (_, i) => 2 * i)
    context.rows.needEach(starts, (at) => {
      const opened = openGroup(context, args[at] as Buffer, args[at + 1] as Buffer)
      const out = Buffer.alloc(SIZE)
      out[0] = RecordType.stream
      const isMissing = opened === null || Buffer.isBuffer(opened)
      writeU64(out, 1, isMissing ? Number.MAX_SAFE_INTEGER : countUndelivered(opened))
      states.push(bulkReply(out))
    })
    return arrayReply(states)
  },
})

function encodeState(record: KeyHeader | null): Buffer {
  const out = Buffer.alloc(SIZE)
  if (record === null) return out
  out[0] = record.type
  writeU64(out, 1, record.type === RecordType.string ? 0 : membersOf(record))
  writeU64(out, 9, record.expiresAt)
  return out
}

/** Decodes the reply of `look`, in the order of the keys. */
export function decodeKeyStates(reply: Buffer): KeyState[] {
  return (arrayElements(reply) ?? []).map((element) => {
    const bytes = bulkOf(element) as Buffer
    const type = bytes[0] === 0 ? null : (bytes[0] as RecordType)
    return { type, members: readU64(bytes, 1), expiresAt: readU64(bytes, 9) }
  })
}
