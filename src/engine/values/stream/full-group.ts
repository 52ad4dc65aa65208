/** FullGroup: an entire consumer group in memory, as DUMP, RESTORE, COPY, MOVE and imports carry it. */
import type { CommandContext } from '../../context.ts'
import type { CollectionHead } from '../../keyspace/collections/head.ts'
import { NEVER_ACTIVE } from './groups/consumer.ts'
import { type ConsumerGroup, UNKNOWN_COUNT } from './groups/consumer-group.ts'
import { ENTRIES_READ_MAX } from './groups/progress.ts'
import { StreamGroups } from './groups/stream-groups.ts'
import { EVERY_ENTRY } from './reply.ts'

/** Later times in a dump are read as this one. */
export const GROUP_TIME_MAX = 2 ** 48 - 1

/** Times are Unix milliseconds. */
export interface FullConsumer {
  readonly name: Buffer
  readonly seenAt: number
  /** Null if it has never received an entry. */
  readonly activeAt: number | null
}

export interface FullPendingEntry {
  readonly id: Buffer
  /** One of the group's `consumers`. */
  readonly consumer: FullConsumer
  readonly deliveredAt: number
  readonly deliveries: number
}

export interface GroupPosition {
  readonly name: Buffer
  readonly lastId: Buffer
  /** Null if it is unknown. */
  readonly entriesRead: number | null
}

export interface FullGroup extends GroupPosition {
  readonly consumers: readonly FullConsumer[]
  /** In ascending order of ids. */
  readonly pending: readonly FullPendingEntry[]
}

/** The number of groups, consumers and pending entries of the stream with this head. */
export function countGroupItems(context: CommandContext, head: CollectionHead): number {
  let count = 0
  context.rows.needEach(new StreamGroups(context, head).all(), (group) => {
    count += 1 + group.consumerCount + group.pendingCount
  })
  return count
}

export function readFullGroups(context: CommandContext, head: CollectionHead): FullGroup[] {
  const toWall = (ms: number): number => Math.max(0, ms - context.wallTime.offsetMs)
  const groups: FullGroup[] = []
  context.rows.needEach(new StreamGroups(context, head).all(), (group) => {
    context.work.objects(group.consumerCount + group.pendingCount)
    const consumers = new Map<number, FullConsumer>()
    for (const { number, name, seenAt, activeAt } of group.consumers()) {
      const active = activeAt === NEVER_ACTIVE ? null : toWall(activeAt)
      consumers.set(number, { name, seenAt: toWall(seenAt), activeAt: active })
    }
    const pending = group.select(EVERY_ENTRY).map(({ id, owner, deliveredAt, deliveries }) => {
      return {
        id,
        consumer: consumers.get(owner) as FullConsumer,
        deliveredAt: toWall(deliveredAt),
        deliveries,
      }
    })
    const entriesRead = group.entriesRead === UNKNOWN_COUNT ? null : group.entriesRead
    groups.push({
      name: group.name,
      lastId: group.lastId,
      entriesRead,
      consumers: [...consumers.values()],
      pending,
    })
  })
  return groups
}

/**
 * Adds groups to the stream with this head, which the caller must save. A group, consumer or pending entry that
 * exists is overwritten, and the others are kept.
 */
export function mergeGroups(
  context: CommandContext,
  head: CollectionHead,
  given: readonly FullGroup[],
): void {
  if (given.length === 0) return
  const groups = new StreamGroups(context, head)
  context.rows.needEach(given, (full) => {
    mergeGroup(context, groups.find(full.name) ?? groups.add(full.name), full)
  })
  groups.save()
}

function mergeGroup({ rows, wallTime, work }: CommandContext, group: ConsumerGroup, full: FullGroup): void {
  const toLog = (ms: number): number => Math.max(0, ms + wallTime.offsetMs)
  work.objects(full.consumers.length + full.pending.length)
  group.lastId = full.lastId
  group.entriesRead = Math.min(full.entriesRead ?? UNKNOWN_COUNT, ENTRIES_READ_MAX)
  const owners = new Map<FullConsumer, number>()
  rows.needEach(full.consumers, (given) => {
    const consumer = group.consumer(given.name) ?? group.addConsumer(given.name, 0)
    consumer.seenAt = toLog(given.seenAt)
    consumer.activeAt = given.activeAt === null ? NEVER_ACTIVE : toLog(given.activeAt)
    owners.set(given, consumer.number)
  })
  group.assign(
    full.pending.map(({ id, consumer, deliveredAt, deliveries }) => {
      return { id, owner: owners.get(consumer) as number, deliveredAt: toLog(deliveredAt), deliveries }
    }),
  )
  group.save()
}
