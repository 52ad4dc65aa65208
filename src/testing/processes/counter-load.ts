/**
 * Counter workload with unmodified clients: each increments its own counter, one command at a time, and records the
 * outcomes. Retries by the client are accounted for: ioredis resends in-flight commands after a broken connection,
 * while node-redis fails them, so that the next increment acts as the caller's retry.
 */

import assert from 'node:assert/strict'
import type { Redis, RedisOptions } from 'ioredis5'
import type { RedisClientType } from 'redis5'
import { replyText } from '../../client/reply.ts'
import { ClientLoad, type LoadClient, replyTimesOf } from './client-load.ts'
import type { NodeProcess } from './node-process.ts'
import { pace } from './throttle.ts'
import { pause } from './wait.ts'

export const clientKinds = ['ioredis5', 'redis5', 'ioredis6', 'redis6'] as const
export type ClientKind = (typeof clientKinds)[number]

const RECONNECT_MS = 20
/** node-redis 6 times out after 5 s by default, which would only test the speed of the machine. */
export const LONG_COMMAND_TIMEOUT = { timeout: 120_000 }

/** What the counting clients need from a client library. */
interface RedisDriver {
  increment(key: string): Promise<number>
  /** How often its connection broke. */
  readonly breaks: () => number
  close(): void
}

/** Reconnecting clients keep the process alive, so any that a scenario leaves open are closed at its end. */
const open = new Set<RedisDriver>()

/** Closes all open clients, for use after a failed scenario. */
export function closeDrivers(): void {
  for (const driver of open) driver.close()
  open.clear()
}

/** Opens a client of this kind that keeps reconnecting until closeDrivers(). */
async function openDriver(kind: ClientKind, node: NodeProcess): Promise<RedisDriver> {
  const isIoredis = kind === 'ioredis5' || kind === 'ioredis6'
  const driver = await (isIoredis ? openIoredis(kind, node) : openNodeRedis(kind, node))
  open.add(driver)
  return driver
}

/** An ioredis client that keeps reconnecting and emits no errors. */
export async function createIoredis(
  kind: ClientKind,
  node: NodeProcess,
  options: RedisOptions = {},
): Promise<Redis> {
  const { Redis } = await import(kind)
  const { host, redisPort: port } = node.options
  const redis = new Redis({
    host,
    port,
    retryStrategy: () => RECONNECT_MS,
    maxRetriesPerRequest: null,
    ...options,
  })
  redis.on('error', () => {})
  return redis
}

/** A connected node-redis client that keeps reconnecting and emits no errors. */
export async function connectNodeRedis(kind: ClientKind, node: NodeProcess): Promise<RedisClientType> {
  const { createClient } = await import(kind)
  const { host, redisPort: port } = node.options
  const socket = { host, port, reconnectStrategy: () => RECONNECT_MS }
  const client = createClient({ socket, commandOptions: LONG_COMMAND_TIMEOUT })
  client.on('error', () => {})
  await client.connect()
  return client
}

async function openIoredis(kind: ClientKind, node: NodeProcess): Promise<RedisDriver> {
  const redis = await createIoredis(kind, node)
  let breaks = 0
  redis.on('close', () => breaks++)
  await redis.ping()
  return { increment: (key) => redis.incr(key), breaks: () => breaks, close: () => redis.disconnect() }
}

async function openNodeRedis(kind: ClientKind, node: NodeProcess): Promise<RedisDriver> {
  const client = await connectNodeRedis(kind, node)
  let breaks = 0
  client.on('reconnecting', () => breaks++)
  return { increment: (key) => client.incr(key), breaks: () => breaks, close: () => client.destroy() }
}

/** One counting client. */
export class CounterClient implements LoadClient {
  readonly node: NodeProcess
  readonly kind: ClientKind
  readonly key: string
  readonly #driver: RedisDriver
  readonly #stamps: number[]
  acknowledged = 0
  /** Error replies of the server, and everything else that is not a broken connection. */
  readonly errors: string[] = []
  /** Increments with an unknown outcome, because the connection broke or the client timed out. */
  unknown = 0
  #isStopped = false
  #done: Promise<void> = Promise.resolve()

  constructor(options: {
    node: NodeProcess
    kind: ClientKind
    key: string
    driver: RedisDriver
    stamps: number[]
  }) {
    this.node = options.node
    this.kind = options.kind
    this.key = options.key
    this.#driver = options.driver
    this.#stamps = options.stamps
  }

  /** Upper bound on extra increments: those that the library may have resent, plus those of unknown outcome. */
  get mayAdd(): number {
    const outcomes = this.unknown + this.errors.filter((error) => error.includes('UNKNOWN')).length
    return this.kind.startsWith('ioredis') ? this.#driver.breaks() + outcomes : outcomes
  }

  /** How often its connection broke. */
  get breaks(): number {
    return this.#driver.breaks()
  }

  start(): void {
    this.#done = this.#run()
  }

  /** Stops once the increment in flight is answered, or gives up after `limitMs`. */
  async stop(limitMs = 120_000): Promise<void> {
    this.#isStopped = true
    const late = new AbortController()
    const isLate = await Promise.race([
      this.#done.then(() => false),
      pause(limitMs, late.signal).then(
        () => true,
        () => false,
      ),
    ])
    late.abort()
    if (isLate) this.errors.push(`no answer within ${limitMs} ms`)
    open.delete(this.#driver)
    this.#driver.close()
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      try {
        await this.#driver.increment(this.key)
        this.acknowledged++
        this.#stamps.push(performance.now())
        await pace()
      } catch (error) {
        await this.#failed(error as Error)
      }
    }
  }

  async #failed(error: Error): Promise<void> {
    if (!open.has(this.#driver)) this.#isStopped = true
    if (isConnectionError(error) || isClientTimeout(error)) this.unknown++
    else this.errors.push(`${error.name}: ${error.message}`)
    await pause(RECONNECT_MS)
  }
}

function isConnectionError(error: Error): boolean {
  return /socket|connection|ECONN|EPIPE/i.test(`${error.name} ${error.message}`)
}

/** A timeout in node-redis 6 (5 s by default) reflects the speed of the machine, not a reply from the server. */
function isClientTimeout(error: Error): boolean {
  return error.constructor.name === 'TimeoutError'
}

function assertCounted(counter: CounterClient, value: number, beyond: number): void {
  const { acknowledged, kind, key, breaks, node } = counter
  const what = `${key} (${kind} at ${node.name}): ${value} counted, ${acknowledged} acknowledged, ${breaks} breaks`
  assert.ok(value >= acknowledged, `${what}: acknowledged increments were lost`)
  assert.ok(value <= acknowledged + beyond, `${what}, at most ${beyond} more expected: executed twice`)
}

/** Counting clients spread evenly over nodes. */
export class CounterLoad extends ClientLoad<CounterClient> {
  /** Opens `count` clients, alternating kinds on each node; they run until stop(). */
  static async start(nodes: readonly NodeProcess[], count: number): Promise<CounterLoad> {
    const stamps = replyTimesOf(nodes)
    const opening = Array.from({ length: count }, async (_, i) => {
      const node = nodes[i % nodes.length] as NodeProcess
      const kind = clientKinds[Math.floor(i / nodes.length) % clientKinds.length] as ClientKind
      const driver = await openDriver(kind, node)
      return new CounterClient({ node, kind, key: `counter:${i}`, driver, stamps: stamps.get(node) ?? [] })
    })
    const load = new CounterLoad(await Promise.all(opening), stamps)
    for (const counter of load.clients) counter.start()
    return load
  }

  /**
   * Compares every counter, read through `node`, with its acknowledged increments. `beyond` is the excess that a
   * counter may show. Returns the total excess.
   */
  async verify(node: NodeProcess, beyond: (counter: CounterClient) => number): Promise<number> {
    let sum = 0
    await node.withConnection(async (connection) => {
      for (const counter of this.clients) {
        const value = Number(replyText(await connection.command('GET', counter.key)))
        sum += value - counter.acknowledged
        assertCounted(counter, value, beyond(counter))
      }
    })
    return sum
  }
}
