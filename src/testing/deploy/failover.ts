/**
 * Failover test through HAProxy with an unmodified client: ioredis, given only a host and port, increments a counter
 * while the leader is killed or frozen once per round.
 */
import assert from 'node:assert/strict'
import { Redis } from 'ioredis5'
import { type TestCluster, withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { machineInfo, type Summary, summarize } from '../processes/statistics.ts'
import { pause, until } from '../processes/wait.ts'
import { Haproxy } from './haproxy.ts'

const ANSWERS = 20
const PAUSE_MS = 2

export interface HaproxyFailoverOptions {
  readonly signal: 'SIGKILL' | 'SIGSTOP'
  /** The HAProxy section to use: the leader only, or all ready nodes. */
  readonly via: 'redisLeader' | 'redis'
  readonly rounds: number
  /** The number of clients, each with one connection. */
  readonly clients: number
}

export interface HaproxyFailoverReport extends HaproxyFailoverOptions {
  readonly acknowledged: number
  /** Errors that the callers of the clients saw. */
  readonly errors: Readonly<Record<string, number>>
  /** Per round, the longest time that an affected client went without a success, in milliseconds. */
  readonly gapMs: Summary
  readonly machine: { readonly cores: number; readonly load1: number }
}

/** `edit` changes the shipped configuration. */
export function failover(
  options: HaproxyFailoverOptions,
  edit: (config: string) => string = (config) => config,
): Promise<HaproxyFailoverReport> {
  const run = async (cluster: TestCluster, haproxy: Haproxy): Promise<HaproxyFailoverReport> => {
    const gaps: number[] = []
    await haproxy.settled(() => cluster.leader(), cluster.nodes)
    // The clients have the default options of ioredis.
    const connect = (): Redis => new Redis(haproxy.ports[options.via], '127.0.0.1')
    const clients = Array.from(
      { length: options.clients },
      (_, i) => new Incrementer(connect(), `counter${i}`),
    )
    const { load1 } = machineInfo()
    try {
      for (let round = 0; round < options.rounds; round++)
        gaps.push(await loseLeader(cluster, haproxy, clients, options.signal))
    } finally {
      await Promise.all(clients.map((client) => client.stop()))
    }
    for (const client of clients) await client.verify(cluster.node(0))
    return {
      ...options,
      acknowledged: clients.reduce((sum, client) => sum + client.acknowledged, 0),
      errors: tally(clients.flatMap((client) => client.errors)),
      gapMs: summarize(gaps),
      machine: { ...machineInfo(), load1 },
    }
  }
  return withCluster({}, (cluster) => Haproxy.with(cluster.nodes, (haproxy) => run(cluster, haproxy), edit))
}

async function loseLeader(
  cluster: TestCluster,
  haproxy: Haproxy,
  clients: readonly Incrementer[],
  signal: 'SIGKILL' | 'SIGSTOP',
): Promise<number> {
  const leader = await cluster.leader()
  const survivors = cluster.others(leader)
  await answered(clients, ANSWERS)
  for (const client of clients) client.mark()
  leader.signal(signal)
  if (signal === 'SIGKILL') await leader.exited()
  await cluster.leader(survivors, leader)
  // A frozen node keeps its connections open, but no client may keep waiting for it.
  await answered(clients, ANSWERS)
  const gap = Math.max(...clients.map((client) => client.gapMs))
  if (signal === 'SIGSTOP') leader.signal('SIGCONT')
  else leader.start()
  await leader.ready()
  await haproxy.settled(() => cluster.leader(), cluster.nodes)
  return gap
}

/** Waits until every client has received `count` more replies. */
async function answered(clients: readonly Incrementer[], count: number): Promise<void> {
  const goals = clients.map((client) => client.acknowledged + count)
  await until('answers to all clients', () =>
    clients.every((client, i) => client.acknowledged >= (goals[i] as number)),
  )
}

/** An ioredis client that increments its counter one call at a time and continues after errors. */
class Incrementer {
  readonly key: string
  readonly errors: string[] = []
  acknowledged = 0
  /** Longest time without success since mark(). */
  gapMs = 0
  readonly #redis: Redis
  #lastMs = performance.now()
  #breaks = 0
  #isStopped = false
  readonly #done: Promise<void>

  constructor(redis: Redis, key: string) {
    this.#redis = redis
    this.key = key
    redis.on('error', () => {})
    redis.on('close', () => this.#breaks++)
    this.#done = this.#run()
  }

  mark(): void {
    this.gapMs = 0
    this.#lastMs = performance.now()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#done
    this.#redis.disconnect()
  }

  /**
   * Checks that every acknowledged increment is counted. The counter may be higher, because ioredis resends in-flight
   * commands after a broken connection, and a failed call may have been applied.
   */
  async verify(node: NodeProcess): Promise<void> {
    const reply = await node.command('GET', this.key)
    const counted = reply.kind === 'bulk' ? Number(reply.bytes.toString()) : Number.NaN
    assert.ok(
      counted >= this.acknowledged,
      `${this.key} counts ${counted}, acknowledged ${this.acknowledged}`,
    )
    assert.ok(
      counted <= this.acknowledged + this.#breaks + this.errors.length,
      `${this.key} counts ${counted}`,
    )
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      try {
        await this.#redis.incr(this.key)
        this.acknowledged++
        const nowMs = performance.now()
        this.gapMs = Math.max(this.gapMs, nowMs - this.#lastMs)
        this.#lastMs = nowMs
      } catch (error) {
        this.errors.push((error as Error).message)
      }
      await pause(PAUSE_MS)
    }
  }
}

function tally(words: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const word of words) counts[word] = (counts[word] ?? 0) + 1
  return counts
}
