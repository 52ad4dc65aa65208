/**
 * The internal commands that read topics and change consumer groups. Their arguments begin with the topic's id and a
 * partition, and numbers are in decimal. A group has one row, a GroupCursor, in each partition that it reads.
 */
import { must } from '../../lib/assert.ts'
import { bigEndian32 } from '../../lib/big-endian.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { type ByteString, fromByteString, toByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { bulkReply, errorReply } from '../../protocol/reply.ts'
import { bulkOf } from '../../protocol/reply-elements.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type StartPosition, topicOf } from '../../sql/schema/topics.ts'
import { failedReply } from '../../sql/write-format/outcome.ts'
import { type CommandDescription, type CommandRow, internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { TOPICS_LEVEL } from '../history/versions.ts'
import { GroupCursor } from './group-cursor.ts'
import { decodeMessage, encodeMessage, type TopicMessage } from './messages.ts'
import { countWithin, type PartitionState, readMessages, readPartition } from './partitions.ts'
import { groupCountKey, groupKey, messageKey } from './topic-keys.ts'

/** In place of a partition: all of them, or whichever has messages. */
export const ANY_PARTITION = -1
export const TOPIC_GONE = errorReply('ERR the topic has been dropped')
const [EARLIEST, LATEST] = [-1, -2]

export type GroupAction = 'ack' | 'reset' | 'release' | 'drop'

export interface FetchedMessages {
  /** The offset of the first message, or of the next one to come if there is none. */
  readonly from: number
  /** The offset that the partition's next message will have. */
  readonly end: number
  readonly messages: readonly TopicMessage[]
}

/** What a command is about. `partitions` has one element, unless the command names ANY_PARTITION. */
interface GroupScope {
  readonly context: CommandContext
  readonly topic: number
  readonly partitions: readonly number[]
}

export function startArgument(start: StartPosition): number {
  return start === 'earliest' ? EARLIEST : start === 'latest' ? LATEST : start
}

function startOffset(start: number, { first, next }: PartitionState): number {
  return start === EARLIEST ? first : start === LATEST ? next : start
}

/** The reply is a FetchedMessages. It has at least one message if there is any, however large that is. */
function fetch(
  { context: { rows }, topic, partitions: [partition = 0] }: GroupScope,
  args: readonly Buffer[],
): Buffer {
  const [start = 0, count = 0] = numbersOf(args)
  const state = readPartition(rows, topic, partition)
  const from = Math.max(state.first, startOffset(start, state))
  const messages = readMessages(rows, topic, partition, from, count, limits.topicBatchBytes)
  const writer = new ByteWriter()
  writer.u64(from)
  writer.u64(state.next)
  writer.list(messages, (message) => writer.bytes(encodeMessage(message, 0, message.timestampMs)))
  return bulkReply(writer.finish())
}

export function decodeFetched(reply: Buffer): FetchedMessages {
  const reader = new ByteReader(bulkOf(reply) as Buffer)
  const [from, end] = [reader.u64(), reader.u64()]
  const messages = reader
    .list(() => reader.bytes())
    .map((value, at) => decodeMessage({ key: messageKey(0, 0, from + at), value }))
  return { from, end, messages }
}

/**
 * Finds out whether a claim would do anything. The reply is: 1 or 0, the partition, the group's position there, and
 * the time until a claim expires, or 0. The consumer's own batch comes first, and then the longest-neglected partition.
 * The partition is ANY_PARTITION if the command is about several, and the group is missing in some.
 */
function poll(scope: GroupScope, [name, consumerArgument]: readonly Buffer[]): Buffer {
  const { nowMs } = scope.context
  const consumer = Number(String(consumerArgument))
  const found = groupsOf(scope, name as Buffer).flatMap(({ group: { partition, cursor }, state }) =>
    cursor === null ? [] : { partition, cursor, end: state.next },
  )
  const [partition = 0, ...others] = scope.partitions
  if (found.length <= others.length)
    return numbersReply([1, others.length > 0 ? ANY_PARTITION : partition, 0, 0])
  const due =
    found.find(({ cursor }) => cursor.holds(consumer)) ??
    found
      .filter(({ cursor, end }) => cursor.hasAvailable(end, nowMs))
      .sort((a, b) => a.cursor.updatedMs - b.cursor.updatedMs)[0]
  if (due !== undefined) return numbersReply([1, due.partition, 0, 0])
  const expiresMs = Math.min(...found.map(({ cursor }) => cursor.firstExpiryMs))
  const waitMs = Number.isFinite(expiresMs) ? Math.ceil(expiresMs - nowMs) : 0
  return numbersReply([0, partition, found[0]?.cursor.next ?? 0, waitMs])
}

/**
 * Creates the group if necessary. The reply is: from, to, the number of skipped messages, and 1 if there are more.
 * For several partitions it only creates the group, so that `latest` means the same instant in all of them.
 */
function claim(scope: GroupScope, [name, ...args]: readonly Buffer[]): Buffer {
  const { nowMs } = scope.context
  const [consumer = 0, start = 0, limit = 0, timeoutMs = 0] = numbersOf(args)
  const found = groupsOf(scope, name as Buffer).map(({ group, state }) => {
    return { group, state, cursor: group.cursor ?? group.create(startOffset(start, state)) }
  })
  if (found.length > 1) {
    for (const { group, cursor } of found) if (group.cursor === null) group.save(cursor)
    return numbersReply([0, 0, 0, 0])
  }
  const { group, state, cursor } = must(found[0], 'partition')
  const skipped = cursor.skipTo(state.first, nowMs, consumer)
  const count = Math.min(limit, countWithin(state, limits.topicBatchBytes))
  const range = cursor.claim({ consumer, count, timeoutMs }, state.next, nowMs)
  if (range === null) throw new SqlFailure('TOO_MANY_CLAIMS', [String(name), `${limits.topicClaims}`])
  group.save(cursor)
  return numbersReply([range.from, range.to, skipped, cursor.hasAvailable(state.next, nowMs) ? 1 : 0])
}

/** The reply is the committed offset after `ack` and `reset`, and otherwise the number of the group's partitions. */
function change(scope: GroupScope, [name, actionArgument, ...args]: readonly Buffer[]): Buffer {
  const action = String(actionArgument) as GroupAction
  const [consumer = 0, offset = 0, end = 0] = numbersOf(args)
  const found = groupsOf(scope, name as Buffer)
  if (action !== 'ack') scope.context.effects.topic(scope.topic)
  if (action === 'release' || action === 'drop') {
    const existing = found.filter(({ group }) => group.cursor !== null)
    for (const { group } of existing) {
      if (action === 'drop') group.save(null)
      else if (
        consumer === 0
          ? group.cursor?.restore({ from: offset, to: end })
          : group.cursor?.release(consumer, offset)
      )
        group.save(group.cursor)
    }
    return numbersReply([existing.length])
  }
  const { group, state } = must(found[0], 'partition')
  const cursor = group.cursor ?? group.create(0)
  if (action === 'reset') cursor.reset(offset)
  else if (offset < state.next) cursor.acknowledge(offset, consumer)
  else throw new SqlFailure('OFFSET_NOT_WRITTEN', [`${offset}`, `${state.next}`])
  group.save(cursor)
  return numbersReply([cursor.committed])
}

/** The row of one group in one partition. */
class StoredGroup {
  readonly partition: number
  /** Null if the group has not read this partition. */
  readonly cursor: GroupCursor | null
  readonly #context: CommandContext
  readonly #key: ByteString
  readonly #countKey: ByteString
  /** The number of groups in the partition. */
  readonly #count: number

  constructor({ context, topic }: GroupScope, partition: number, name: Buffer) {
    this.partition = partition
    this.#context = context
    this.#key = groupKey(topic, partition, toByteString(name))
    this.#countKey = groupCountKey(topic, partition)
    context.rows.need([this.#key, this.#countKey])
    const row = context.rows.get(this.#key)
    this.cursor = row && GroupCursor.decode(row)
    this.#count = context.rows.get(this.#countKey)?.readUInt32BE() ?? 0
  }

  /** Throws SqlFailure if the partition has too many groups. */
  create(offset: number): GroupCursor {
    if (this.#count >= limits.topicGroups) throw new SqlFailure('TOO_MANY_GROUPS', [`${limits.topicGroups}`])
    return new GroupCursor(offset)
  }

  /** Null removes the group. Call it at most once. */
  save(cursor: GroupCursor | null): void {
    const { rows, nowMs } = this.#context
    if (cursor !== null) cursor.updatedMs = nowMs
    rows.put(this.#key, cursor?.encode() ?? null)
    const added = Number(cursor !== null) - Number(this.cursor !== null)
    if (added !== 0) rows.put(this.#countKey, fromByteString(bigEndian32(this.#count + added)))
  }
}

/** The group and the state of each partition of a command. */
function groupsOf(scope: GroupScope, name: Buffer): { group: StoredGroup; state: PartitionState }[] {
  const { rows } = scope.context
  const found: { group: StoredGroup; state: PartitionState }[] = []
  rows.needEach(scope.partitions, (partition) => {
    const state = readPartition(rows, scope.topic, partition)
    found.push({ group: new StoredGroup(scope, partition, name), state })
  })
  return found
}

function numbersOf(args: readonly Buffer[]): number[] {
  return args.map((arg) => Number(arg.toString('latin1')))
}

function numbersReply(numbers: readonly number[]): Buffer {
  return bulkReply(Buffer.from(numbers.join(' ')))
}

export function numbersIn(reply: Buffer): number[] {
  return String(bulkOf(reply)).split(' ').map(Number)
}

/** `run` may throw SqlFailure before it has changed anything. */
function consumerCommand(
  code: number,
  name: string,
  { syntax, does, summary }: Pick<CommandDescription, 'syntax' | 'does' | 'summary'>,
  run: (scope: GroupScope, args: readonly Buffer[]) => Buffer,
): CommandRow {
  return internalCommand(code, `internal|${name}`, {
    syntax: `topic:string partition:string ${syntax}`,
    does,
    level: TOPICS_LEVEL,
    summary,
    execute: (context, args) => {
      const [topic = 0, partition = 0] = numbersOf(args.slice(0, 2))
      const length = topicOf(context.tables.definitions, topic)?.partitions ?? 0
      if (length === 0) return TOPIC_GONE
      const partitions = partition === ANY_PARTITION ? Array.from({ length }, (_, at) => at) : [partition]
      try {
        return run({ context, topic, partitions }, args.slice(2))
      } catch (error) {
        if (error instanceof SqlFailure) return failedReply(error, 0)
        throw error
      }
    },
  })
}

/** None counts as growth, so that consumers can keep up while disk space is low (R6). */
export const consumerCommands = {
  fetchMessages: consumerCommand(
    76,
    'fetchmessages',
    { syntax: 'start:string count:string', does: 'read', summary: 'Returns messages of a topic.' },
    fetch,
  ),
  pollGroup: consumerCommand(
    77,
    'pollgroup',
    {
      syntax: 'group:string consumer:string',
      does: 'read',
      summary: 'Looks for messages that a group can claim.',
    },
    poll,
  ),
  claimMessages: consumerCommand(
    78,
    'claimmessages',
    {
      syntax: 'group:string consumer:string start:string count:string timeout:string',
      does: 'write',
      summary: 'Claims a batch of messages for a consumer group.',
    },
    claim,
  ),
  changeGroup: consumerCommand(
    79,
    'changegroup',
    {
      syntax: 'group:string action:string consumer:string offset:string end:string',
      does: 'write',
      summary: 'Acknowledges or releases messages, or resets or drops a consumer group.',
    },
    change,
  ),
}
