/**
 * Consumption: the steps of CONSUME and ACK on the gateway, for SQL and HTTP alike. A group's poll is a read, and only
 * if that finds messages does a claim go through the log. The claim's reply is just a range of offsets, so it fits into
 * the dedupe table (R13); the gateway then reads the messages from its own state. A batch is never kept while its
 * request waits for something: it is dropped, and loaded again afterward.
 */

import { errorOfAnyResult } from '../api/command-error.ts'
import type { ExecuteOptions } from '../api/execute.ts'
import type { Group } from '../api/group.ts'
import { clusterError, type StatementError } from '../api/sql.ts'
import type { ConsumeRequest, MessageBatch, ResponseMemory, TopicDone, TopicPosition } from '../api/topics.ts'
import type { CommandRow } from '../engine/commands/command.ts'
import { onceCommand } from '../engine/kv/once-command.ts'
import {
  ANY_PARTITION,
  consumerCommands,
  decodeFetched,
  type FetchedMessages,
  type GroupAction,
  numbersIn,
  startArgument,
  TOPIC_GONE,
} from '../engine/topics/consumer-commands.ts'
import type { OffsetRange } from '../engine/topics/group-cursor.ts'
import type { Clock } from '../lib/clock.ts'
import type { SerialQueue } from '../lib/serial-queue.ts'
import type { Command } from '../protocol/commands.ts'
import type { KvIdempotency } from '../protocol/kv.ts'
import { limits } from '../protocol/limits.ts'
import { decodeOnceReply } from '../protocol/once.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import type { TopicDefinition } from '../sql/schema/objects.ts'
import { type StartPosition, topicName } from '../sql/schema/topics.ts'
import { decodeResultsReply } from '../sql/write-format/results-reply.ts'

const DEFAULT_LIMIT = 100
const DEFAULT_CLAIM_SECONDS = 60
/** The size of a message's fields other than its key and payload. */
const MESSAGE_BYTES = 200

export const NO_ROOM = clusterError('OVERLOADED', 'the node has no memory for the messages now')

export interface PolledBatch extends MessageBatch {
  /** For an empty batch: how long until one of the group's claims expires. */
  readonly expiresInMs: number
}

export interface TopicHost {
  readonly group: Group
  readonly clock: Clock
  /** Consumers load their batches one at a time, so that the response budgets see each before the next exists. */
  readonly topicLoads: SerialQueue
  readonly onBug: (error: Error) => void
}

/** What a claim needs of the stored answer of a request with an idempotency key. */
interface ClaimRecord {
  readonly idempotency: KvIdempotency
  isChecked: boolean
  isReplay: boolean
  replay(
    reply: Buffer,
  ): { readonly kind: 'results' } | { readonly kind: 'error'; readonly error: StatementError }
}

export interface Caller {
  readonly options: ExecuteOptions
  /** Makes a repeated request get the same batch. */
  readonly record?: ClaimRecord | null
  readonly memory?: ResponseMemory | undefined
}

/** The messages to load for a request. */
interface Delivery {
  readonly request: ConsumeRequest
  readonly partition: number
  readonly start: StartPosition
  readonly count: number
  /** Null without a group. */
  readonly claim: (OffsetRange & Pick<MessageBatch, 'skipped' | 'hasMore'>) | null
}

export class Consumption {
  readonly #host: TopicHost
  readonly #topic: TopicDefinition
  readonly #caller: Caller

  constructor(host: TopicHost, topic: TopicDefinition, caller: Caller) {
    this.#host = host
    this.#topic = topic
    this.#caller = caller
  }

  get name(): string {
    return topicName(this.#topic)
  }

  /** Like the other methods, it throws SqlFailure for invalid arguments before anything has started. */
  consume(request: ConsumeRequest, done: TopicDone<PolledBatch>): void {
    const { group, partition, start, limit, claimSeconds } = request
    if (partition !== 'any') this.#checkPartition(partition)
    if (limit === 0) throw invalid('The limit', 'at least 1')
    if (claimSeconds !== null && (claimSeconds < 1 || claimSeconds > limits.topicClaimSeconds))
      throw invalid('The claim timeout', `between 1 and ${limits.topicClaimSeconds} seconds`)
    if (group !== null) {
      // A poll would not find the batch that an earlier copy of the request has claimed.
      if (this.#caller.record && partition !== 'any')
        return this.#claim(checkedGroup(group), partition, request, done)
      return this.#poll(checkedGroup(group), request, done)
    }
    if (partition === 'any') throw invalid('Without a group, the partition', 'a number')
    this.#host.group.readBarrier(this.#caller.options, (code) => {
      if (code !== null) return done({ error: clusterError(code) })
      this.#deliver({ request, partition, start, count: countOf(request), claim: null }, done)
    })
  }

  endOffset(partition: number, done: TopicDone<number>): void {
    this.#checkPartition(partition)
    const command = this.#command(consumerCommands.fetchMessages, [partition, startArgument('latest'), 0])
    this.#execute(command, this.#caller.options, done, (reply) =>
      done({ error: null, value: decodeFetched(reply).end }),
    )
  }

  /** Yields the group's committed offset. */
  move(
    action: 'ack' | 'reset',
    { group, partition, consumer, offset }: TopicPosition,
    done: TopicDone<number>,
  ): void {
    this.#checkPartition(partition)
    this.#change([partition, checkedGroup(group), action, consumer, offset, 0], this.#caller.options, done)
  }

  /** Yields the number of partitions in which the group existed. */
  inAllPartitions(
    action: 'release' | 'drop',
    group: string,
    consumer: number,
    done: TopicDone<number>,
  ): void {
    this.#change([ANY_PARTITION, checkedGroup(group), action, consumer, 0, 0], this.#caller.options, done)
  }

  /** Gives back a batch that will not reach its consumer, unless that has an id and may be asking another node. */
  abandon(request: ConsumeRequest, partition: number, range: OffsetRange, done: () => void): void {
    if (request.consumer === 0) this.#giveBack(request, partition, range, done)
    else done()
  }

  /** If this fails, the claim expires instead. */
  #giveBack(
    { group, consumer }: ConsumeRequest,
    partition: number,
    { from, to }: OffsetRange,
    done: () => void,
  ): void {
    if (group === null || from === to) return done()
    // The client's own session may be closed, and its deadline past.
    const options = this.#host.group.ownReadOptions('linearizable')
    this.#change([partition, group, 'release', consumer, from, to], options, done)
  }

  #poll(group: string, request: ConsumeRequest, done: TopicDone<PolledBatch>): void {
    const wanted = request.partition === 'any' ? ANY_PARTITION : request.partition
    const command = this.#command(consumerCommands.pollGroup, [wanted, group, request.consumer])
    this.#execute(command, { ...this.#caller.options, consistency: 'linearizable' }, done, (reply) => {
      const [isDue, partition = 0, next = 0, expiresInMs = 0] = numbersIn(reply)
      if (isDue === 1) return this.#claim(group, partition, request, done)
      const empty = this.#batchOf(partition, { from: next, end: next, messages: [] }, 0)
      done({ error: null, value: expiresInMs === 0 ? empty : { ...empty, expiresInMs } })
    })
  }

  #claim(group: string, partition: number, request: ConsumeRequest, done: TopicDone<PolledBatch>): void {
    const { options, record } = this.#caller
    const { consumer, start, claimSeconds } = request
    const timeoutMs = 1_000 * (claimSeconds ?? DEFAULT_CLAIM_SECONDS)
    const args = [partition, group, consumer, startArgument(start), countOf(request), timeoutMs]
    const command = this.#command(consumerCommands.claimMessages, args)
    const onClaimed = (reply: Buffer): void => {
      const [from = 0, to = 0, skipped = 0, hasMore] = numbersIn(reply)
      // The group was just created, or another consumer was faster.
      if (from === to && skipped === 0 && !record) return this.#poll(group, request, done)
      const claim = { from, to, skipped, hasMore: hasMore === 1 }
      this.#deliver({ request, partition, start: from, count: to - from, claim }, done)
    }
    if (!record) return this.#execute(command, options, done, onClaimed)
    this.#execute(onceCommand(record.idempotency, command), options, done, (wrapped) => {
      const { isReplay, reply } = decodeOnceReply(wrapped)
      record.isChecked = true
      record.isReplay = isReplay
      // Anything but a claim is the stored failure of an earlier copy.
      const earlier = decodeResultsReply(reply) && record.replay(reply)
      if (earlier?.kind === 'error') done({ error: earlier.error })
      else onClaimed(reply)
    })
  }

  /** This node must have applied the claim, or passed a read barrier. */
  #deliver(delivery: Delivery, done: TopicDone<PolledBatch>): void {
    const { request, partition, claim } = delivery
    const { memory } = this.#caller
    const fail: TopicDone<never> = (result) =>
      claim === null ? done(result) : this.abandon(request, partition, claim, () => done(result))
    this.#load(delivery, fail, (fetched) => {
      const batch = this.#deliveredBatch(delivery, fetched)
      const { nextOffset } = batch
      if (claim !== null && nextOffset < claim.to) {
        const head = {
          ...delivery,
          count: nextOffset - claim.from,
          claim: { ...claim, to: nextOffset, hasMore: true },
        }
        return this.#giveBack(request, partition, { from: nextOffset, to: claim.to }, () =>
          this.#deliver(head, done),
        )
      }
      const bytes = bytesOf(batch)
      if (memory === undefined || memory.claim(bytes)) return done({ error: null, value: batch })
      const same = claim === null ? { ...delivery, count: batch.messages.length } : delivery
      memory.wait(bytes, (isGranted) => (isGranted ? this.#deliver(same, done) : fail({ error: NO_ROOM })))
    })
  }

  #load(
    { partition, start, count }: Delivery,
    fail: TopicDone<never>,
    then: (fetched: FetchedMessages) => void,
  ): void {
    const { group, topicLoads } = this.#host
    topicLoads.add((finished) => {
      const onError: TopicDone<never> = (result) => {
        finished()
        fail(result)
      }
      if (this.#caller.options.session.closed) return onError({ error: NO_ROOM })
      const command = this.#command(consumerCommands.fetchMessages, [partition, startArgument(start), count])
      this.#execute(command, group.ownReadOptions('stale'), onError, (reply) => {
        finished()
        then(decodeFetched(reply))
      })
    })
  }

  #deliveredBatch({ partition, start, claim }: Delivery, fetched: FetchedMessages): PolledBatch {
    if (claim === null)
      return this.#batchOf(partition, fetched, typeof start === 'number' ? fetched.from - start : 0)
    // Retention may have removed the start of the batch since the claim.
    const messages = fetched.messages.filter(({ offset }) => offset < claim.to)
    const removed = messages.length === 0 ? 0 : fetched.from - claim.from
    return {
      ...this.#batchOf(partition, { ...fetched, messages }, claim.skipped + removed),
      hasMore: claim.hasMore,
    }
  }

  #batchOf(partition: number, { from, end, messages }: FetchedMessages, skipped: number): PolledBatch {
    const nextOffset = from + messages.length
    return {
      topic: this.name,
      partitions: this.#topic.partitions,
      partition,
      messages,
      nextOffset,
      hasMore: nextOffset < end,
      skipped,
      expiresInMs: Number.POSITIVE_INFINITY,
    }
  }

  #change(
    args: readonly [
      partition: number,
      group: string,
      action: GroupAction,
      consumer: number,
      offset: number,
      end: number,
    ],
    options: ExecuteOptions,
    done: TopicDone<number>,
  ): void {
    this.#execute(this.#command(consumerCommands.changeGroup, args), options, done, (reply) =>
      done({ error: null, value: numbersIn(reply)[0] ?? 0 }),
    )
  }

  #command(spec: CommandRow, words: readonly (string | number)[]): Command {
    return { spec, database: 0, args: [this.#topic.oid, ...words].map((word) => Buffer.from(String(word))) }
  }

  #execute(
    command: Command,
    options: ExecuteOptions,
    fail: TopicDone<never>,
    then: (reply: Buffer) => void,
  ): void {
    this.#host.group.execute(command, options, (result) => {
      const error = result.reply.equals(TOPIC_GONE) ? this.#dropped() : errorOfAnyResult(result)
      if (error === null) then(result.reply)
      else fail({ error })
    })
  }

  #dropped(): StatementError {
    return { kind: 'sql', failure: new SqlFailure('UNKNOWN_TOPIC', [this.name]) }
  }

  #checkPartition(partition: number): void {
    const { partitions } = this.#topic
    if (partition >= partitions)
      throw new SqlFailure('PARTITION_NOT_FOUND', [this.name, `${partition}`, `${partitions - 1}`])
  }
}

export function rangeOf({ messages, nextOffset }: MessageBatch): OffsetRange {
  return { from: nextOffset - messages.length, to: nextOffset }
}

function bytesOf({ messages }: MessageBatch): number {
  return messages.reduce(
    (sum, { key, payload }) => sum + MESSAGE_BYTES + (key?.length ?? 0) + payload.length,
    0,
  )
}

/** As in KalamDB, a larger limit is lowered. */
function countOf({ limit }: ConsumeRequest): number {
  return Math.min(limit ?? DEFAULT_LIMIT, limits.topicBatchMessages)
}

function checkedGroup(group: string): string {
  if (group !== '' && Buffer.byteLength(group) <= limits.topicGroupNameBytes) return group
  throw invalid('The name of a consumer group', `1 to ${limits.topicGroupNameBytes} bytes long`)
}

function invalid(what: string, expected: string): SqlFailure {
  return new SqlFailure('INVALID_CONSUMER_OPTION', [what, expected])
}
