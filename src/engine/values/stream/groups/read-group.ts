/**
 * XREADGROUP: delivers a group's new entries to a consumer, or repeats those that are pending for it. Moving the group
 * and recording the pending entries are one write, so each entry is assigned once, through any failover (R13).
 */
import { refuseLongNames } from '../../../../protocol/arguments.ts'
import { limits } from '../../../../protocol/limits.ts'
import { errorReply, NULL_ARRAY_REPLY } from '../../../../protocol/reply.ts'
import type { BlockingRequest } from '../../../blocking/blocking-request.ts'
import { command } from '../../../commands/command.ts'
import type { CommandContext } from '../../../context.ts'
import { bytesOfEntry, STREAM_ORDER } from '../../../keyspace/collections/ordered-entries.ts'
import { RecordType } from '../../../keyspace/records.ts'
import { findEntries, type ListedEntry } from '../entries.ts'
import { ID_SIZE, INVALID_ID, idAfter, LAST_ID, parseId } from '../ids.ts'
import { type GroupRead, parseGroupRead } from '../read-options.ts'
import { EVERY_ENTRY, writeEntries } from '../reply.ts'
import type { Consumer } from './consumer.ts'
import { StreamProgress } from './progress.ts'
import { GROUP_ROW, oneMore, quotingError, seeConsumer } from './shared.ts'
import { type OpenedGroup, openGroup } from './stream-groups.ts'

/**
 * A read of new entries ends after the entry that reaches one of these sizes, counted over all of its streams.
 * Otherwise a reader that has fallen far behind would exceed the cost limit on every attempt.
 */
const NEW_ENTRIES_MAX = limits.commandEntries
const NEW_BYTES_MAX = limits.valueBytes
const REPLY_BYTES = 256

/** What a command may still deliver. */
interface DeliveryBudget {
  entries: number
  bytes: number
}

/** XREADGROUP GROUP group consumer [COUNT count] [BLOCK ms] [NOACK] STREAMS key... id...: this never blocks. */
function xreadgroup(context: CommandContext, args: readonly Buffer[]): Buffer {
  const read = parseGroupRead(args)
  if (Buffer.isBuffer(read)) return read
  const starts = refuseLongNames([read.consumer]) ?? startsOf(context, read)
  if (Buffer.isBuffer(starts)) return starts
  // Without a pending entry, the reply is the only record of the delivery (C18).
  if (read.noAck) context.isTaking = true
  const body = context.work.replyWriter(REPLY_BYTES)
  let streams = 0
  const budget = { entries: NEW_ENTRIES_MAX, bytes: NEW_BYTES_MAX }
  context.rows.needEach([...starts.entries()], ([i, { key, after, opened: first }]) => {
    // A key may be named twice, and must then see the changes of the first read.
    const opened = i === 0 ? first : (openGroup(context, key, read.group) as OpenedGroup)
    const consumer = seeConsumer(context, opened, read.consumer)
    const entries =
      after === null
        ? deliverNew(context, opened, consumer, read, budget)
        : repeat(context, opened, consumer, after, read)
    opened.group.save()
    if (after === null && entries.length === 0) return
    streams++
    body.header('^', 2)
    body.bulk(key)
    writeEntries(body, opened.stream, entries)
  })
  return streams === 0 ? NULL_ARRAY_REPLY : Buffer.concat([Buffer.from(`@${streams}\r\n`), body.finish()])
}

interface GroupCursor {
  readonly key: Buffer
  /** Pending entries are read after this id. Null = new entries are read. */
  readonly after: Buffer | null
  readonly opened: OpenedGroup
}

/** Checks all streams before any of them changes. */
function startsOf(context: CommandContext, { streams, group }: GroupRead): GroupCursor[] | Buffer {
  const starts: GroupCursor[] = []
  const groups: (OpenedGroup | Buffer | null)[] = []
  context.rows.needEach(streams, ({ key }) => groups.push(openGroup(context, key, group)))
  for (const [i, { key, after: word }] of streams.entries()) {
    const opened = groups[i] ?? null
    if (Buffer.isBuffer(opened)) return opened
    if (opened === null) {
      return quotingError`NOGROUP No such key '${key}' or consumer group '${group}' in XREADGROUP with GROUP option`
    }
    const after = readsNew(word) ? null : (parseId(word) ?? undefined)
    if (after === undefined) return refuseId(word)
    starts.push({ key, after, opened })
  }
  return starts
}

/** Redis takes the largest id for another spelling of '>'. */
function readsNew(word: Buffer): boolean {
  return word.length === 1 ? word[0] === 0x3e : parseId(word)?.equals(LAST_ID) === true
}

function refuseId(word: Buffer): Buffer {
  const sign = word.length === 1 ? word.toString('latin1') : ''
  if (sign !== '$' && sign !== '+') return INVALID_ID
  return errorReply(
    `ERR The ${sign} ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer ` +
      `by specifying a proper ID, or use the > ID to get new messages. The ${sign} ID would just return an empty ` +
      'result set.',
  )
}

/** The number of entries in the stream that the group has not delivered. They are its last ones. */
export function countUndelivered({ stream: { order }, group }: OpenedGroup): number {
  const from = idAfter(group.lastId)
  return from === null ? 0 : order.length - order.countBelow(from)
}

function deliverNew(
  { nowMs, work }: CommandContext,
  opened: OpenedGroup,
  consumer: Consumer,
  { count, noAck }: GroupRead,
  budget: DeliveryBudget,
): ListedEntry[] {
  const { stream, group } = opened
  const undelivered = countUndelivered(opened)
  const entries: ListedEntry[] = []
  if (undelivered === 0 || budget.entries === 0 || budget.bytes <= 0) return entries
  stream.order.each(stream.order.length - undelivered, Math.min(count, budget.entries), (all, at, end) => {
    work.objects(5)
    entries.push({ id: all.subarray(at, at + ID_SIZE), stored: all.subarray(at, end) })
    budget.entries--
    budget.bytes -= bytesOfEntry(STREAM_ORDER, all, at)
    return budget.bytes > 0
  })
  const progress = new StreamProgress(stream)
  for (const { id } of entries) progress.advance(group, id)
  if (noAck) return entries
  group.assign(entries.map(({ id }) => ({ id, owner: consumer.number, deliveredAt: nowMs, deliveries: 1 })))
  consumer.activeAt = nowMs
  return entries
}

/** Delivers the consumer's pending entries again. One that was deleted from the stream does not count as delivered. */
function repeat(
  { nowMs, rows }: CommandContext,
  { stream, group }: OpenedGroup,
  consumer: Consumer,
  after: Buffer,
  { count }: GroupRead,
): ListedEntry[] {
  const pending = consumer.pending.select({ ...EVERY_ENTRY, from: idAfter(after) ?? LAST_ID, count })
  const entries = findEntries(
    rows,
    stream,
    pending.map(({ id }) => id),
  )
  const delivered = pending.filter((_entry, i) => entries[i]?.stored !== null)
  group.update(
    delivered.map((entry) => ({ ...entry, deliveredAt: nowMs, deliveries: oneMore(entry.deliveries) })),
  )
  return entries
}

/** With BLOCK, the client waits until the group has new entries. A read of pending entries never waits. */
function waitsFor(args: readonly Buffer[]): BlockingRequest | Buffer | null {
  const read = parseGroupRead(args)
  if (Buffer.isBuffer(read)) return read
  const { blockMs, streams, group, count } = read
  if (blockMs === null || !streams.every(({ after }) => readsNew(after))) return null
  return {
    keys: streams.map(({ key }) => key),
    type: RecordType.stream,
    isTaking: true,
    takenFrom: 'nowhere',
    timeoutMs: blockMs === 0 ? Number.POSITIVE_INFINITY : blockMs,
    group: { name: group, count: Math.min(count, NEW_ENTRIES_MAX) },
  }
}

export const xreadgroupCommand = command(816, 'xreadgroup', {
  ...GROUP_ROW,
  syntax:
    'GROUP ( group:string consumer:string ) [COUNT count:integer] [BLOCK milliseconds:integer] [NOACK] ' +
    'STREAMS ( key:key... id:string... )',
  does: 'write',
  uses: 'RO access',
  flags: ['write', 'blocking'],
  categories: ['@write', '@stream', '@slow', '@blocking'],
  summary: 'Returns new or pending stream entries to a consumer of a group.',
  note: '`>` returns at most 65,536 entries, or about 16 MiB, from all streams together. The next call returns the rest.',
  execute: xreadgroup,
  waitsFor,
})
