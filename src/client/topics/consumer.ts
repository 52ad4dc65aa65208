/**
 * Topic consumer: an async iterator over the messages of a topic. It has a random id, under which the cluster keeps the
 * batch that it has claimed. A poll can therefore be repeated at any node, and gets the same messages again.
 */
import { fromBase64 } from '../link/bytes.ts'
import { closedError, KvorumError } from '../link/error.ts'
import type { Link } from '../link/link.ts'
import { endingWith, Scope, sleep } from '../link/scope.ts'

/** Options for consuming a topic. */
export interface ConsumeOptions {
  /** The consumers of a group share its messages and its stored position. Without a group, nothing is stored. */
  readonly group?: string | undefined
  /** Where to start, unless the group already has a position. The default is `latest`. */
  readonly from?: 'earliest' | 'latest' | number | undefined
  /** By default, a group reads all partitions. Without a group, it is required if the topic has several. */
  readonly partition?: number | undefined
  /** The most messages to claim at once. The default is 100. */
  readonly batchSize?: number | undefined
  /** How long the group waits for a silent consumer. One message may take half of this. The default is 60 s. */
  readonly claimTimeoutMs?: number | undefined
  /** Ends the loop when no message has arrived for this long. By default, it waits forever. */
  readonly idleTimeoutMs?: number | undefined
  /** Ends the loop without an error. */
  readonly signal?: AbortSignal | undefined
}

/** One change of a row. */
export interface TopicMessage<Payload = Record<string, unknown>> {
  readonly partition: number
  readonly offset: number
  readonly op: 'insert' | 'update' | 'delete'
  /** The primary key of the row. */
  readonly key: string | null
  readonly payload: Payload
  readonly user: string | null
  readonly time: Date
  /** How many messages retention or `CLEAR TOPIC` removed before this consumer could get them; normally 0. */
  readonly skipped: number
  /** Acknowledges this message and the earlier ones now. Call it before `break` if the message is done. */
  ack(): Promise<void>
}

/** Topics. */
export interface TopicClient {
  /**
   * Yields the messages of a topic, and resumes after outages. In a group, a message counts as processed once the loop
   * asks for the next. When the loop ends, the messages that were not processed go back to the group at once.
   */
  consume<Payload = Record<string, unknown>>(
    topic: string,
    options?: ConsumeOptions,
  ): AsyncGenerator<TopicMessage<Payload>>
}

/** Posts to a route below /v1/api/topics, which may wait for `waitMs`. Every one of these requests can be repeated. */
export type TopicTransport = (
  route: 'consume' | 'ack' | 'release',
  body: object,
  waitMs: number,
  signal?: AbortSignal,
) => Promise<unknown>

interface MessageJson {
  readonly offset: number
  readonly op: string
  readonly key: string | null
  readonly payload: string
  readonly user: string | null
  readonly timestamp_ms: number
}

interface BatchJson {
  readonly messages: readonly MessageJson[]
  readonly next_offset: number
  readonly partition_id: number
  readonly partitions: number
  readonly skipped: number
}

const POLL_MS = 20_000
const CLAIM_MS = 60_000
/** The time that a request gets in addition to its wait. */
const ANSWER_MS = 10_000
const RETRY_MS = 500

export function topicClient(link: Link): TopicClient {
  const post: TopicTransport = (route, body, waitMs, signal) =>
    link.ask(
      {
        kind: 'harmless',
        path: `/v1/api/topics/${route}`,
        body: JSON.stringify(body),
        route: () => undefined,
        isCleanup: route !== 'consume',
      },
      { timeoutMs: waitMs + ANSWER_MS, ...(signal && { signal }) },
    )
  return {
    consume: (topic, options = {}) => {
      const scope = new Scope(options.signal, link.closed)
      const messages = async function* (): AsyncGenerator<TopicMessage<never>> {
        try {
          if (link.closed.aborted) throw closedError()
          yield* new TopicConsumer<never>(post, topic, options, JSON.parse as () => never).run(scope.signal)
        } finally {
          scope.close()
        }
      }
      return endingWith(scope, messages())
    },
  }
}

export class TopicConsumer<Payload> {
  readonly #post: TopicTransport
  readonly #options: ConsumeOptions
  readonly #parse: (json: string) => Payload
  readonly #target: { readonly topic_id: string; readonly group_id: string | undefined }
  /** Up to 2^52, and never 0. */
  readonly #id = Number((crypto.getRandomValues(new BigUint64Array(1))[0] as bigint) >> 12n) + 1
  #start: ConsumeOptions['from']
  /** The last message that was processed, unless it is acknowledged. */
  #processed: TopicMessage<Payload> | null = null

  constructor(
    post: TopicTransport,
    topic: string,
    options: ConsumeOptions,
    parse: (json: string) => Payload,
  ) {
    this.#post = post
    this.#options = options
    this.#parse = parse
    this.#target = { topic_id: topic, group_id: options.group }
    this.#start = options.from
  }

  async *run(signal: AbortSignal): AsyncGenerator<TopicMessage<Payload>> {
    const { group, claimTimeoutMs = CLAIM_MS, idleTimeoutMs = Number.POSITIVE_INFINITY } = this.#options
    let skipped = 0
    let idleSinceMs = performance.now()
    // Without a group, the first poll turns `latest` into an offset, so that a retry cannot miss messages.
    let maxWaitMs = group === undefined ? 0 : POLL_MS
    try {
      while (!signal.aborted) {
        const waitMs = Math.min(maxWaitMs, Math.max(0, idleSinceMs + idleTimeoutMs - performance.now()))
        const batch = await this.#poll(waitMs, signal)
        if (batch === null) return
        maxWaitMs = POLL_MS
        skipped += batch.skipped
        const renewAtMs = performance.now() + claimTimeoutMs / 2
        for (const json of batch.messages) {
          if (signal.aborted) return
          const message = this.#messageOf(json, batch.partition_id, skipped)
          skipped = 0
          yield message
          this.#processed = message
          // The next poll renews the claim, and returns the rest of this batch.
          if (group !== undefined && performance.now() >= renewAtMs) break
        }
        if (batch.messages.length > 0) idleSinceMs = performance.now()
        else if (performance.now() >= idleSinceMs + idleTimeoutMs) return
      }
    } finally {
      // If this fails, the claim expires instead.
      if (group !== undefined) await this.#leave().catch(() => {})
    }
  }

  /** Acknowledges what was processed, and gets the next batch. Returns null once the signal has aborted. */
  async #poll(waitMs: number, signal: AbortSignal): Promise<BatchJson | null> {
    const { group, partition, batchSize, claimTimeoutMs = CLAIM_MS } = this.#options
    const start = this.#start
    const body = {
      ...this.#target,
      ...(group !== undefined && { consumer_id: this.#id, claim_seconds: Math.ceil(claimTimeoutMs / 1_000) }),
      partition_id: partition ?? (group === undefined ? 0 : 'any'),
      start: typeof start === 'number' ? { Offset: start } : start,
      limit: batchSize,
      timeout_seconds: Math.ceil(waitMs) / 1_000,
    }
    while (!signal.aborted) {
      try {
        await this.#acknowledge(this.#processed, signal)
        const batch = (await this.#post('consume', body, waitMs, signal)) as BatchJson
        if (group !== undefined) return batch
        if (partition === undefined && batch.partitions > 1)
          throw new KvorumError(
            'BAD_REQUEST',
            `The topic has ${batch.partitions} partitions: choose one, or use a group`,
          )
        this.#start = batch.next_offset
        return batch
      } catch (error) {
        if (!signal.aborted && !isOutage(error)) throw error
        await sleep(RETRY_MS, signal)
      }
    }
    return null
  }

  async #acknowledge(message: TopicMessage<Payload> | null, signal?: AbortSignal): Promise<void> {
    if (message === null || this.#options.group === undefined) return
    const body = {
      ...this.#target,
      consumer_id: this.#id,
      partition_id: message.partition,
      upto_offset: message.offset,
    }
    await this.#post('ack', body, 0, signal)
    if (this.#processed === message) this.#processed = null
  }

  async #leave(): Promise<void> {
    await this.#acknowledge(this.#processed)
    await this.#post('release', { ...this.#target, consumer_id: this.#id }, 0)
  }

  #messageOf(json: MessageJson, partition: number, skipped: number): TopicMessage<Payload> {
    const message: TopicMessage<Payload> = {
      partition,
      offset: json.offset,
      op: json.op.toLowerCase() as TopicMessage['op'],
      key: json.key,
      payload: this.#parse(new TextDecoder().decode(fromBase64(json.payload))),
      user: json.user,
      time: new Date(json.timestamp_ms),
      skipped,
      ack: () => this.#acknowledge(message),
    }
    return message
  }
}

/** The link reports a call as not retryable if its outcome is unknown, which does not matter for these requests. */
function isOutage(error: unknown): boolean {
  if (!(error instanceof KvorumError)) return false
  return error.retryable || (error.outcome === 'unknown' && !/^(BAD_ANSWER|INTERNAL)/.test(error.code))
}
