/** The API for consuming topics outside SQL. It is frozen, like executor.ts. */

import type { TopicMessage } from '../engine/topics/messages.ts'
import type { StartPosition } from '../sql/schema/topics.ts'
import type { ExecuteOptions } from './execute.ts'
import type { StatementError } from './sql.ts'

export interface ConsumeRequest {
  /** Without a group, nothing is claimed or stored. */
  readonly group: string | null
  /** 'any' requires a group, and takes the partition that it has served least recently. */
  readonly partition: number | 'any'
  readonly start: StartPosition
  /** Null stands for the default, here and below. */
  readonly limit: number | null
  readonly claimSeconds: number | null
  /** A consumer with an id gets its unacknowledged messages again before any others. 0 is anonymous. */
  readonly consumer: number
}

export interface MessageBatch {
  /** The name of the topic, with its namespace. */
  readonly topic: string
  readonly partitions: number
  readonly partition: number
  readonly messages: readonly TopicMessage[]
  readonly nextOffset: number
  readonly hasMore: boolean
  /** The number of messages that were due before these, but are no longer in the topic. */
  readonly skipped: number
}

export interface TopicPosition {
  readonly group: string
  readonly partition: number
  readonly offset: number
  /** As in ConsumeRequest. An anonymous acknowledgment also covers the earlier anonymous batches. */
  readonly consumer: number
}

export type TopicResult<T> = { readonly error: null; readonly value: T } | { readonly error: StatementError }
export type TopicDone<T> = (result: TopicResult<T>) => void

/** The caller of a request. A long poll asks for new options at each attempt, since they contain a deadline. */
export interface TopicCall {
  readonly topic: string
  readonly options: () => ExecuteOptions
  /** Without it, the caller must account for a batch as soon as it gets one. */
  readonly memory?: ResponseMemory
}

/** The memory of a response (R20). `bytes` is the size of its messages. */
export interface ResponseMemory {
  /** Returns false if there is no room now. */
  claim(bytes: number): boolean
  /** After `done(true)`, claim() succeeds for that many bytes. */
  wait(bytes: number, done: (isGranted: boolean) => void): void
}

export interface LongPoll {
  /** Stops waiting. If the client `isGone`, an anonymous consumer's batch goes back to its group. */
  stop(isGone: boolean): void
}

/** Every method authorizes its caller. */
export interface TopicApi {
  /** Waits up to `waitMs` if there are no messages. */
  consume(call: TopicCall, request: ConsumeRequest, waitMs: number, done: TopicDone<MessageBatch>): LongPoll
  /** Yields the offset up to which the group has acknowledged everything, or -1. */
  acknowledge(call: TopicCall, position: TopicPosition, done: TopicDone<number>): void
  /** Gives a consumer's unacknowledged messages back to its group. */
  release(call: TopicCall, group: string, consumer: number, done: TopicDone<unknown>): void
  /** Yields the offset that the partition's next message will have. */
  endOffset(call: TopicCall, partition: number, done: TopicDone<number>): void
}
