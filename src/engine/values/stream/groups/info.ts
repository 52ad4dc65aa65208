/** XINFO GROUPS, XINFO CONSUMERS, and the groups in XINFO STREAM FULL and MEMORY USAGE. */
import { integerReply, NULL_REPLY } from '../../../../protocol/reply.ts'
import type { ReplyWriter } from '../../../../protocol/reply-writer.ts'
import { command } from '../../../commands/command.ts'
import type { CommandContext } from '../../../context.ts'
import type { Collection } from '../../../keyspace/collections/collection.ts'
import type { CollectionHead } from '../../../keyspace/collections/head.ts'
import { NO_SUCH_KEY } from '../change.ts'
import { openStream } from '../entries.ts'
import { idText } from '../ids.ts'
import { EVERY_ENTRY, writeId } from '../reply.ts'
import { NEVER_ACTIVE } from './consumer.ts'
import { type ConsumerGroup, UNKNOWN_COUNT } from './consumer-group.ts'
import type { PendingEntry } from './pending-list.ts'
import { StreamProgress } from './progress.ts'
import { GROUP_ROW, noGroup } from './shared.ts'
import { StreamGroups } from './stream-groups.ts'

/** A name and its value in a map. A function writes a nested value. */
type Field = readonly [name: string, value: Buffer | number | null | (() => void)]

/** The approximate stored size of a group or a consumer, and of the two copies of a pending entry. */
const MEMBER_BYTES = 200
const PENDING_BYTES = 64
const REPLY_BYTES = 512
/** The cost of writing a field of a map, or a pending entry. */
const ITEM_PRICE = 800

/** XINFO GROUPS key. */
function xinfoGroups(context: CommandContext, [key]: readonly Buffer[]): Buffer {
  const stream = openStream(context, key as Buffer) ?? NO_SUCH_KEY
  if (Buffer.isBuffer(stream)) return stream
  const progress = new StreamProgress(stream)
  const reply = context.work.replyWriter(REPLY_BYTES)
  writeMaps(context, reply, allGroups(context, stream.head), (group) => [
    ['name', group.name],
    ['consumers', group.consumerCount],
    ['pending', group.pendingCount],
    ...positionOf(group, progress),
  ])
  return reply.finish()
}

/** XINFO CONSUMERS key group. */
function xinfoConsumers(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, groupName] = args as [Buffer, Buffer]
  const stream = openStream(context, key) ?? NO_SUCH_KEY
  if (Buffer.isBuffer(stream)) return stream
  const group = new StreamGroups(context, stream.head).find(groupName)
  if (group === null) return noGroup(key, groupName)
  const since = (ms: number): number => (ms === NEVER_ACTIVE ? ms : Math.max(0, context.nowMs - ms))
  const reply = context.work.replyWriter(REPLY_BYTES)
  writeMaps(context, reply, group.consumers(), ({ name, pending, seenAt, activeAt }) => [
    ['name', name],
    ['pending', pending.length],
    ['idle', since(seenAt)],
    ['inactive', since(activeAt)],
  ])
  return reply.finish()
}

/** The groups of XINFO STREAM FULL. Each list of pending entries has at most `count` of them. */
export function fullGroupsReply(context: CommandContext, stream: Collection, count: number): Buffer {
  const { rows, wallTime, work } = context
  const progress = new StreamProgress(stream)
  const range = { ...EVERY_ENTRY, count }
  const toWall = (ms: number): number => (ms === NEVER_ACTIVE ? ms : wallTime.toWall(ms))
  const reply = work.replyWriter(REPLY_BYTES)
  /** The owners are named if `group` is given. */
  const writePending = (entries: readonly PendingEntry[], group: ConsumerGroup | null): void => {
    work.charge(entries.length * ITEM_PRICE)
    reply.header('*', entries.length)
    for (const { id, owner, deliveredAt, deliveries } of entries) {
      reply.header('*', group === null ? 3 : 4)
      writeId(reply, id)
      if (group !== null) reply.bulk(group.consumerAt(owner).name)
      reply.reply(integerReply(toWall(deliveredAt)))
      reply.reply(integerReply(deliveries))
    }
  }
  const writeConsumers = (group: ConsumerGroup): void =>
    writeMaps(context, reply, group.consumers(), ({ name, seenAt, activeAt, pending }) => [
      ['name', name],
      ['seen-time', toWall(seenAt)],
      ['active-time', toWall(activeAt)],
      ['pel-count', pending.length],
      ['pending', () => writePending(pending.select(range), null)],
    ])
  const groups = allGroups(context, stream.head)
  // C2: the rows of all groups and consumers are fetched together.
  rows.needEach(groups, (group) => {
    group.select(range)
    rows.needEach(group.consumers(), ({ pending }) => pending.select(range))
  })
  writeMaps(context, reply, groups, (group) => [
    ['name', group.name],
    ...positionOf(group, progress),
    ['pel-count', group.pendingCount],
    ['pending', () => writePending(group.select(range), group)],
    ['consumers', () => writeConsumers(group)],
  ])
  return reply.finish()
}

/** Estimates the stored size of a stream's groups, without reading their consumers. */
export function groupBytes(context: CommandContext, head: CollectionHead): number {
  return allGroups(context, head).reduce((sum, { name, consumerCount, pendingCount }) => {
    return sum + 2 * name.length + MEMBER_BYTES * (1 + consumerCount) + PENDING_BYTES * pendingCount
  }, 0)
}

/** The groups, with their directories of consumers loaded. */
function allGroups(context: CommandContext, head: CollectionHead): ConsumerGroup[] {
  const groups = new StreamGroups(context, head).all()
  context.rows.needEach(groups, (group) => group.consumerCount)
  return groups
}

function positionOf(group: ConsumerGroup, progress: StreamProgress): Field[] {
  return [
    ['last-delivered-id', Buffer.from(idText(group.lastId))],
    ['entries-read', group.entriesRead === UNKNOWN_COUNT ? null : group.entriesRead],
    ['lag', progress.lagOf(group)],
  ]
}

/** Writes an array with one map for each item. */
function writeMaps<T>(
  { work }: CommandContext,
  reply: ReplyWriter,
  items: readonly T[],
  fieldsOf: (item: T) => readonly Field[],
): void {
  reply.header('*', items.length)
  for (const item of items) {
    const fields = fieldsOf(item)
    work.charge(fields.length * ITEM_PRICE)
    reply.header('%', fields.length)
    for (const [name, value] of fields) {
      reply.bulk(Buffer.from(name))
      if (typeof value === 'function') value()
      else if (Buffer.isBuffer(value)) reply.bulk(value)
      else reply.reply(value === null ? NULL_REPLY : integerReply(value))
    }
  }
}

export const groupInfoCommands = [
  command(821, 'xinfo|groups', {
    ...GROUP_ROW,
    syntax: 'key:key',
    does: 'read',
    summary: 'Returns the consumer groups of a stream.',
    execute: xinfoGroups,
  }),
  command(822, 'xinfo|consumers', {
    ...GROUP_ROW,
    syntax: 'key:key group:string',
    does: 'read',
    summary: 'Returns the consumers of a consumer group.',
    execute: xinfoConsumers,
  }),
]
