/**
 * Pub/sub workload with unmodified clients. A publisher increments a counter in the same transaction, which numbers
 * every acknowledged message in log order. A subscriber records its messages, split where its connection broke.
 */

import { type ClientKind, connectNodeRedis, createIoredis } from './counter-load.ts'
import type { NodeProcess } from './node-process.ts'
import { pause } from './wait.ts'

export const CHANNEL = 'messages'
const NUMBERS = 'messages:count'
const RECONNECT_MS = 20

/** An acknowledged message, and its position among all messages. */
export interface Acknowledged {
  readonly number: number
  readonly message: string
}

/** A publishing connection that runs one transaction at a time and never resends. */
interface PublishDriver {
  /** Returns the number of the message. */
  publish(message: string): Promise<number>
  close(): void
}

export class PublisherClient {
  readonly node: NodeProcess
  readonly name: string
  readonly acknowledged: Acknowledged[] = []
  /** Messages that were refused or got no reply. They may or may not have been published. */
  failed = 0
  readonly #driver: PublishDriver
  #isStopped = false
  #done: Promise<void> = Promise.resolve()

  constructor(node: NodeProcess, name: string, driver: PublishDriver) {
    this.node = node
    this.name = name
    this.#driver = driver
  }

  start(): void {
    this.#done = this.#run()
  }

  /** Stops once the request in flight is answered. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#done
    this.#driver.close()
  }

  async #run(): Promise<void> {
    for (let count = 1; !this.#isStopped; count++) {
      const message = `${this.name}:${count}`
      try {
        this.acknowledged.push({ number: await this.#driver.publish(message), message })
      } catch {
        this.failed++
        await pause(RECONNECT_MS)
      }
    }
  }
}

export async function openPublisher(
  kind: ClientKind,
  node: NodeProcess,
  name: string,
): Promise<PublisherClient> {
  const driver = await (kind.startsWith('io') ? publishByIoredis(kind, node) : publishByNodeRedis(kind, node))
  return new PublisherClient(node, name, driver)
}

async function publishByIoredis(kind: ClientKind, node: NodeProcess): Promise<PublishDriver> {
  const redis = await createIoredis(kind, node, {
    autoResendUnfulfilledCommands: false,
    maxRetriesPerRequest: 0,
  })
  await redis.ping()
  return {
    publish: async (message) => {
      const replies = await redis.multi().incr(NUMBERS).publish(CHANNEL, message).exec()
      return numberIn(replies?.[0]?.[1])
    },
    close: () => redis.disconnect(),
  }
}

async function publishByNodeRedis(kind: ClientKind, node: NodeProcess): Promise<PublishDriver> {
  const client = await connectNodeRedis(kind, node)
  return {
    publish: async (message) => {
      const replies = await client.multi().incr(NUMBERS).publish(CHANNEL, message).exec()
      return numberIn(replies?.[0])
    },
    close: () => client.destroy(),
  }
}

function numberIn(reply: unknown): number {
  if (typeof reply !== 'number') throw new Error(`EXEC answered ${String(reply)}`)
  return reply
}

/** A connection that subscribes to CHANNEL, and resubscribes after every reconnect. */
export class SubscriberClient {
  readonly node: NodeProcess
  readonly kind: ClientKind
  /** The messages of each connection, in order. The last connection is still open. */
  readonly segments: string[][] = [[]]
  #close: () => void = () => {}

  private constructor(node: NodeProcess, kind: ClientKind) {
    this.node = node
    this.kind = kind
  }

  static async open(kind: ClientKind, node: NodeProcess): Promise<SubscriberClient> {
    const subscriber = new SubscriberClient(node, kind)
    await (kind.startsWith('io') ? subscriber.#openIoredis() : subscriber.#openNodeRedis())
    return subscriber
  }

  /** How often its connection broke. */
  get breaks(): number {
    return this.segments.length - 1
  }

  /** The messages of the current connection. */
  get current(): readonly string[] {
    return this.segments[this.breaks] ?? []
  }

  close(): void {
    this.#close()
  }

  #got(message: string): void {
    this.segments[this.breaks]?.push(message)
  }

  #broke(): void {
    this.segments.push([])
  }

  async #openIoredis(): Promise<void> {
    const redis = await createIoredis(this.kind, this.node)
    redis.on('close', () => this.#broke())
    redis.on('message', (_channel: string, message: string) => this.#got(message))
    await redis.subscribe(CHANNEL)
    this.#close = () => redis.disconnect()
  }

  async #openNodeRedis(): Promise<void> {
    const client = await connectNodeRedis(this.kind, this.node)
    client.on('reconnecting', () => this.#broke())
    await client.subscribe(CHANNEL, (message: string) => this.#got(message))
    this.#close = () => client.destroy()
  }
}
