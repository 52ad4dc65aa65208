/**
 * Consumption: the steps of CONSUME and ACK on the gateway, for SQL and HTTP alike. A group's poll is a read, and only
 * if that finds messages does a claim go through the log. The claim's reply is just a range of offsets, so it fits into
 * the dedupe table (R13); the gateway then reads the messages from its own state.
 */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { Group } from '../../api/group.ts'
import type { StatementError } from '../../api/sql.ts'
import type { ConsumeRequest, MessageBatch, TopicDone, TopicPosition } from '../../api/topics.ts'
import type { CommandRow } from '../../engine/commands/command.ts'
import {
  ANY_PARTITION,
  consumerCommands,
  decodeFetched,
  type FetchedMessages,
  type GroupAction,
  numbersIn,
  startArgument,
  TOPIC_GONE,
} from '../../engine/topics/consumer-commands.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StartPosition } from '../../sql/parser/consumers.ts'
import type { TopicDefinition } from '../../sql/schema/objects.ts'
import { topicName } from '../../sql/schema/topics.ts'
import { errorOfAnyResult } from '../command-error.ts'

const DEFAULT_LIMIT = 100
const DEFAULT_CLAIM_SECONDS = 60

export interface PolledBatch extends MessageBatch {
  /** For an empty batch: how long until one of the group's claims expires. */
  readonly expiresInMs: number
}

export class Consumption {
  readonly #group: Group
  readonly #topic: TopicDefinition
  readonly #options: ExecuteOptions

  constructor(group: Group, topic: TopicDefinition, options: ExecuteOptions) {
    this.#group = group
    this.#topic = topic
    this.#options = options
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
    if (group !== null) return this.#poll(checkedGroup(group), request, done)
    if (partition === 'any') throw invalid('Without a group, the partition', 'a number')
    this.#fetch(partition, start, countOf(request), this.#options, done, (fetched) => {
      const skipped = typeof start === 'number' ? fetched.from - start : 0
      done({ error: null, value: this.#batchOf(partition, fetched, skipped) })
    })
  }

  endOffset(partition: number, done: TopicDone<number>): void {
    this.#checkPartition(partition)
    this.#fetch(partition, 'latest', 0, this.#options, done, ({ end }) => done({ error: null, value: end }))
  }

  /** Yields the group's committed offset. */
  move(action: 'ack' | 'reset', { group, partition, offset }: TopicPosition, done: TopicDone<number>): void {
    this.#checkPartition(partition)
    this.#change(action, checkedGroup(group), partition, offset, 0, done)
  }

  /** Yields the number of partitions in which the group existed. */
  inAllPartitions(
    action: 'release' | 'drop',
    group: string,
    consumer: number,
    done: TopicDone<number>,
  ): void {
    this.#change(action, checkedGroup(group), ANY_PARTITION, 0, consumer, done)
  }

  /** Gives claimed messages back, from `offset` to the end of their batch. If that fails, their claim expires. */
  giveBack({ group, partition, offset }: TopicPosition, consumer: number, done: () => void): void {
    // The client's own session may be closed.
    const { session } = this.#group.ownReadOptions('linearizable')
    const own = new Consumption(this.#group, this.#topic, { ...this.#options, session })
    own.#change('release', group, partition, offset, consumer, done)
  }

  #poll(group: string, request: ConsumeRequest, done: TopicDone<PolledBatch>): void {
    const wanted = request.partition === 'any' ? ANY_PARTITION : request.partition
    const args = [wanted, group, request.consumer]
    const options = { ...this.#options, consistency: 'linearizable' } as const
    this.#execute(consumerCommands.pollGroup, args, options, done, (reply) => {
      const [isDue, partition = 0, next = 0, expiresInMs = 0] = numbersIn(reply)
      if (isDue === 1) return this.#claim(group, partition, request, done)
      const empty = this.#batchOf(partition, { from: next, end: next, messages: [] }, 0)
      done({ error: null, value: expiresInMs === 0 ? empty : { ...empty, expiresInMs } })
    })
  }

  #claim(group: string, partition: number, request: ConsumeRequest, done: TopicDone<PolledBatch>): void {
    const { consumer, start, claimSeconds } = request
    const timeoutMs = 1_000 * (claimSeconds ?? DEFAULT_CLAIM_SECONDS)
    const args = [partition, group, consumer, startArgument(start), countOf(request), timeoutMs]
    this.#execute(consumerCommands.claimMessages, args, this.#options, done, (reply) => {
      const [from = 0, to = 0, skipped = 0, hasMore] = numbersIn(reply)
      // The group was just created, or another consumer was faster.
      if (from === to && skipped === 0) return this.#poll(group, request, done)
      // This node has applied the claim, and therefore its messages.
      const local = { ...this.#options, consistency: 'stale' } as const
      this.#fetch(partition, from, to - from, local, done, (found) => {
        // Retention may have removed the start of the batch since the claim.
        const fetched = { ...found, messages: found.messages.filter(({ offset }) => offset < to) }
        const removed = fetched.messages.length === 0 ? 0 : fetched.from - from
        const batch = this.#batchOf(partition, fetched, skipped + removed)
        const isCut = batch.nextOffset < to
        const answer = (): void => done({ error: null, value: { ...batch, hasMore: isCut || hasMore === 1 } })
        if (isCut) this.giveBack({ group, partition, offset: batch.nextOffset }, consumer, answer)
        else answer()
      })
    })
  }

  #fetch(
    partition: number,
    start: StartPosition,
    count: number,
    options: ExecuteOptions,
    fail: TopicDone<never>,
    then: (fetched: FetchedMessages) => void,
  ): void {
    const args = [partition, startArgument(start), count]
    this.#execute(consumerCommands.fetchMessages, args, options, fail, (reply) => then(decodeFetched(reply)))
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
    action: GroupAction,
    group: string,
    partition: number,
    offset: number,
    consumer: number,
    done: TopicDone<number>,
  ): void {
    const args = [partition, group, action, offset, consumer]
    this.#execute(consumerCommands.changeGroup, args, this.#options, done, (reply) =>
      done({ error: null, value: numbersIn(reply)[0] ?? 0 }),
    )
  }

  #execute(
    spec: CommandRow,
    words: readonly (string | number)[],
    options: ExecuteOptions,
    fail: TopicDone<never>,
    then: (reply: Buffer) => void,
  ): void {
    const args = [this.#topic.oid, ...words].map((word) => Buffer.from(String(word)))
    this.#group.execute({ spec, database: 0, args }, options, (result) => {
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
