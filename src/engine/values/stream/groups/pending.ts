/** XACK and XPENDING: acknowledge and list the pending entries of a group. */
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../../protocol/arguments.ts'
import { parseInteger } from '../../../../protocol/integers.ts'
import {
  arrayReply,
  EMPTY_ARRAY_REPLY,
  integerReply,
  NULL_ARRAY_REPLY,
  NULL_REPLY,
  textReply,
} from '../../../../protocol/reply.ts'
import { command } from '../../../commands/command.ts'
import type { CommandContext } from '../../../context.ts'
import { INVALID_ID, parseId } from '../ids.ts'
import { parseInterval } from '../range.ts'
import { type EntryRange, EVERY_ENTRY, writeId } from '../reply.ts'
import type { ConsumerGroup } from './consumer-group.ts'
import type { PendingFilter } from './pending-list.ts'
import { GROUP_ROW, noKeyOrGroup } from './shared.ts'
import { openGroup } from './stream-groups.ts'

const NO_PENDING = arrayReply([integerReply(0), NULL_REPLY, NULL_REPLY, NULL_ARRAY_REPLY])
const RANGE_WORDS = 3
const OPTION_WORDS_MAX = 6
/** The approximate size of a pending entry or a consumer in a reply. */
const ITEM_BYTES = 64

/** XACK key group id...: the number of entries that were pending. */
function xack(context: CommandContext, [key, name, ...words]: readonly Buffer[]): Buffer {
  const opened = openGroup(context, key as Buffer, name as Buffer)
  if (opened === null) return integerReply(0)
  if (Buffer.isBuffer(opened)) return opened
  const ids = new Map<string, Buffer>()
  context.work.objects(3 * words.length)
  for (const word of words) {
    const id = parseId(word)
    if (id === null) return INVALID_ID
    ids.set(context.work.keyOf(id), id)
  }
  const { group } = opened
  const found = group.find([...ids.values()]).filter((entry) => entry !== null)
  if (found.length === 0) return integerReply(0)
  group.release(found)
  group.save()
  return integerReply(found.length)
}

interface PendingQuery {
  readonly range: EntryRange
  readonly minIdleMs: number
  readonly consumer: Buffer | null
}

/** XPENDING key group [[IDLE ms] start end count [consumer]]. */
function xpending(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [key, name, ...words] = args as [Buffer, Buffer, ...Buffer[]]
  const query = words.length === 0 ? null : parseQuery(words)
  if (Buffer.isBuffer(query)) return query
  const opened = openGroup(context, key, name) ?? noKeyOrGroup(key, name)
  if (Buffer.isBuffer(opened)) return opened
  return query === null ? summaryReply(context, opened.group) : listReply(context, opened.group, query)
}

/** Errors are detected in the same order as in Redis, which also ignores words after the consumer. */
function parseQuery(words: readonly Buffer[]): PendingQuery | Buffer {
  if (words.length < RANGE_WORDS || words.length > OPTION_WORDS_MAX) return SYNTAX_ERROR
  const hasIdle = optionWord(words[0] as Buffer) === 'IDLE'
  const minIdleMs = hasIdle ? parseInteger(words[1] as Buffer) : 0
  if (minIdleMs === null) return NOT_AN_INTEGER
  const [start, end, countWord, consumer = null] = hasIdle ? words.slice(2) : words
  if (start === undefined || end === undefined || countWord === undefined) return SYNTAX_ERROR
  const count = parseInteger(countWord)
  if (count === null) return NOT_AN_INTEGER
  const interval = parseInterval(start, end)
  if (Buffer.isBuffer(interval)) return interval
  const range = { ...interval, count: Math.max(0, Number(count)), isBackwards: false }
  return { range, minIdleMs: Number(minIdleMs), consumer }
}

function summaryReply({ work }: CommandContext, group: ConsumerGroup): Buffer {
  if (group.pendingCount === 0) return NO_PENDING
  const consumers = group.busyConsumers()
  work.objects(2 * consumers.length)
  const reply = work.replyWriter(ITEM_BYTES * (consumers.length + 1))
  reply.header('*', 4)
  reply.reply(integerReply(group.pendingCount))
  for (const isBackwards of [false, true]) {
    for (const { id } of group.select({ ...EVERY_ENTRY, count: 1, isBackwards })) writeId(reply, id)
  }
  reply.header('*', consumers.length)
  for (const { name, pending } of consumers) {
    reply.header('*', 2)
    reply.bulk(name)
    reply.reply(textReply(String(pending.length)))
  }
  return reply.finish()
}

function listReply({ nowMs, work }: CommandContext, group: ConsumerGroup, query: PendingQuery): Buffer {
  const { range, minIdleMs, consumer } = query
  const source = consumer === null ? group : group.consumer(consumer)?.pending
  if (source === undefined) return EMPTY_ARRAY_REPLY
  const isIdle: PendingFilter = (_owner, deliveredAt) => nowMs - deliveredAt >= minIdleMs
  const entries = source.select(range, minIdleMs > 0 ? isIdle : null)
  work.objects(3 * entries.length)
  const reply = work.replyWriter(ITEM_BYTES * entries.length)
  reply.header('*', entries.length)
  for (const { id, owner, deliveredAt, deliveries } of entries) {
    reply.header('*', 4)
    writeId(reply, id)
    reply.bulk(group.consumerAt(owner).name)
    reply.reply(integerReply(Math.max(0, nowMs - deliveredAt)))
    reply.reply(integerReply(deliveries))
  }
  return reply.finish()
}

export const pendingCommands = [
  command(817, 'xack', {
    ...GROUP_ROW,
    syntax: 'key:key group:string id:string...',
    does: 'write',
    isFast: true,
    uses: 'RW update',
    summary: 'Acknowledges pending entries of a consumer group.',
    execute: xack,
  }),
  command(818, 'xpending', {
    ...GROUP_ROW,
    syntax:
      'key:key group:string [ [IDLE min-idle-time:integer] start:string end:string count:integer [consumer:string]]',
    does: 'read',
    summary: 'Returns the pending entries of a consumer group, or a summary of them.',
    execute: xpending,
  }),
]
