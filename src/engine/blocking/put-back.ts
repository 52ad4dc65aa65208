/**
 * Put-back (C16): an internal command that returns elements popped for a client that has disconnected. Its arguments
 * are the physical database, where the elements were popped from, the key's expiry time, the key, and the elements in
 * pop order (for sorted sets, each with its score).
 */
import type { ByteString } from '../../lib/bytes.ts'
import { toByteString } from '../../lib/bytes.ts'
import { parseDouble } from '../../protocol/doubles.ts'
import { integerReply } from '../../protocol/reply.ts'
import { arrayElements, bulkOf } from '../../protocol/reply-elements.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { ORDERS_LEVEL } from '../history/versions.ts'
import { newSortedSet, openSortedSet } from '../keyspace/collections/sorted-set.ts'
import { newList, openList, pushElements } from '../values/list/elements.ts'
import { pushEvent } from '../values/list/push.ts'
import type { TakenFrom } from './blocking-request.ts'

const DOUBLE = 0x2c
const BULK = 0x24

/** The approximate size of one command. A reply may hold more than a command can carry or change (C13). */
const BATCH_BYTES = 16 * 1024 * 1024
const BATCH_WORDS = 4_096

/**
 * Builds the commands from the reply that the client would have received: the key and the popped elements. They must
 * run in order, because the elements popped last were furthest from the end.
 */
export function putBackArguments(
  physicalDatabase: number,
  takenFrom: TakenFrom,
  reply: Buffer,
  expiryOf: (key: ByteString) => number,
): Buffer[][] {
  const [key, ...taken] = leavesOf(reply) as [Buffer, ...Buffer[]]
  const words = [physicalDatabase, takenFrom, expiryOf(toByteString(key))].map((word) =>
    Buffer.from(String(word)),
  )
  const step = takenFrom === 'set' ? 2 : 1
  const commands: Buffer[][] = []
  for (let end = taken.length; end > 0;) {
    let at = end
    for (let bytes = 0; at > 0 && end - at < BATCH_WORDS && bytes < BATCH_BYTES; at -= step)
      bytes += (taken[at - step] as Buffer).length
    commands.push([...words, key, ...taken.slice(at, end)])
    end = at
  }
  return commands
}

/** The strings and numbers of a reply, at any depth. */
function leavesOf(reply: Buffer): Buffer[] {
  if (reply[0] === BULK) return [bulkOf(reply) as Buffer]
  if (reply[0] === DOUBLE) return [reply.subarray(1, reply.length - 2)]
  return (arrayElements(reply) ?? []).flatMap(leavesOf)
}

/** Replies with the number of elements returned: 0 if the database was flushed or the key has another type. */
function execute(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [database, takenFrom, expiry, key, ...taken] = args as [Buffer, Buffer, Buffer, Buffer, ...Buffer[]]
  const logical = context.databases.logicalOf(Number(database))
  const expiresAt = Number(expiry)
  if (logical < 0 || context.hides(expiresAt)) return integerReply(0)
  const from = takenFrom.toString() as TakenFrom
  const count = context.within(logical, () =>
    from === 'set'
      ? returnMembers(context, key, taken, expiresAt)
      : returnElements(context, key, taken, from, expiresAt),
  )
  return integerReply(count)
}

function returnElements(
  context: CommandContext,
  key: Buffer,
  elements: readonly Buffer[],
  from: TakenFrom,
  expiresAt: number,
): number {
  const found = openList(context, key)
  if (Buffer.isBuffer(found)) return 0
  const list = found ?? newList(context, key)
  const end = from === 'RIGHT' ? 'RIGHT' : 'LEFT'
  // The elements popped last were furthest from the end.
  pushElements(context, list, [...elements].reverse(), end)
  list.save(found === null ? expiresAt : undefined)
  context.notify('l', pushEvent(end), key)
  return elements.length
}

/** A member that has been added again keeps its newer score. */
function returnMembers(
  context: CommandContext,
  key: Buffer,
  pairs: readonly Buffer[],
  expiresAt: number,
): number {
  const found = openSortedSet(context, key)
  if (Buffer.isBuffer(found)) return 0
  const set = found ?? newSortedSet(context, key)
  const members = pairs.filter((_word, i) => i % 2 === 0)
  set.need(members)
  let count = 0
  for (const [i, member] of members.entries()) {
    const score = parseDouble(pairs[2 * i + 1] as Buffer)
    if (score === null || set.scoreOf(member) !== null) continue
    set.set(member, score)
    count++
  }
  if (count === 0) return 0
  set.save(found === null ? expiresAt : undefined)
  context.notify('z', 'zadd', key)
  return count
}

export const putBack = internalCommand(51, 'internal|putback', {
  syntax: 'database:string from:string expiry:string key:string element:string...',
  does: 'write',
  level: ORDERS_LEVEL,
  summary: 'Restores elements that were popped for a client that has disconnected.',
  execute,
})
