/**
 * Key expiry scenario on one real node: many keys that expire at once, then a steady stream of them. It measures how
 * soon they are removed, the CPU cost, the latency for a client meanwhile, and the idle cost of the empty node
 * afterwards.
 */
import type { Connection } from '../../client/connection.ts'
import { replyText } from '../../client/reply.ts'
import { withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { cpuUs, type Summary, summarize } from '../processes/statistics.ts'
import { pause, until } from '../processes/wait.ts'

export interface ExpiryOptions {
  /** The number of keys that expire together. */
  readonly keys: number
  /** The write rate of the stream. */
  readonly keysPerSecond: number
  readonly seconds: number
}

export interface ExpiryReport {
  /** From the expiry of the last key until the database is empty. */
  readonly removalMs: number
  /** The node's CPU time from the last write until then. */
  readonly removalCpuMs: number
  /** The latency of one client's SET and GET meanwhile, in milliseconds. */
  readonly latencyMs: Summary
  /** The fraction of a core that the idle node uses, before the first key and after all have expired. */
  readonly idleBefore: number
  readonly idleAfter: number
  readonly stream: {
    readonly written: number
    readonly cpuShare: number
    readonly latencyMs: Summary
    /** The peak number of expired keys that were not removed yet. */
    readonly overdue: number
  }
}

const TTL_MS = 6_000
const STREAM_TTL_MS = 1_000
const IDLE_MS = 5_000
const SLICE_MS = 50
/** Commands in flight. */
const DEPTH = 1_000

export function expiry(options: ExpiryOptions): Promise<ExpiryReport> {
  return withCluster({ size: 1 }, async (cluster) => {
    const node = cluster.node(0)
    const idleBefore = await idleShare(node)
    const connection = await node.connect()
    const removal = await removeAll(node, connection, options.keys)
    const idleAfter = await idleShare(node)
    const stream = await streamOf(node, connection, options)
    connection.close()
    return { ...removal, idleBefore, idleAfter, stream }
  })
}

async function removeAll(
  node: NodeProcess,
  connection: Connection,
  keys: number,
): Promise<Pick<ExpiryReport, 'removalMs' | 'removalCpuMs' | 'latencyMs'>> {
  await writeKeys(connection, 'due', keys, TTL_MS)
  const lastMs = performance.now() + TTL_MS
  const cpuBefore = cpuUs([node.pid])
  const probe = new Probe(node)
  await until('all keys to be removed', async (saw) => {
    const left = await countKeys(connection)
    saw(left)
    return left <= 1
  })
  const removalMs = Math.round(performance.now() - lastMs)
  const removalCpuMs = (cpuUs([node.pid]) - cpuBefore) / 1_000
  return { removalMs, removalCpuMs, latencyMs: await probe.stop() }
}

async function streamOf(
  node: NodeProcess,
  connection: Connection,
  { keysPerSecond, seconds }: ExpiryOptions,
): Promise<ExpiryReport['stream']> {
  const startMs = performance.now()
  const cpuBefore = cpuUs([node.pid])
  const probe = new Probe(node)
  const living = (keysPerSecond * STREAM_TTL_MS) / 1_000
  let written = 0
  let overdue = 0
  for (let at = startMs; at < startMs + seconds * 1_000; at = performance.now()) {
    const batchSize = Math.floor(((at - startMs) * keysPerSecond) / 1_000) - written
    await writeKeys(connection, `stream:${written}`, batchSize, STREAM_TTL_MS)
    written += batchSize
    overdue = Math.max(overdue, (await countKeys(connection)) - living)
    await pause(SLICE_MS)
  }
  const cpuShare = shareOf(cpuUs([node.pid]) - cpuBefore, performance.now() - startMs)
  return { written, cpuShare, latencyMs: await probe.stop(), overdue }
}

async function writeKeys(
  connection: Connection,
  prefix: string,
  count: number,
  ttlMs: number,
): Promise<void> {
  let flights: Promise<unknown>[] = []
  for (let i = 0; i < count; i++) {
    flights.push(connection.command('SET', `${prefix}:${i}`, 'value', 'PX', ttlMs))
    if (flights.length < DEPTH && i + 1 < count) continue
    await Promise.all(flights)
    flights = []
  }
}

async function countKeys(connection: Connection): Promise<number> {
  return Number(replyText(await connection.command('DBSIZE')))
}

async function idleShare(node: NodeProcess): Promise<number> {
  await pause(IDLE_MS / 5)
  const before = cpuUs([node.pid])
  const startMs = performance.now()
  await pause(IDLE_MS)
  return shareOf(cpuUs([node.pid]) - before, performance.now() - startMs)
}

function shareOf(us: number, ms: number): number {
  return Math.round(us / ms) / 1_000
}

/** One client that writes and reads a key of its own, one command at a time. */
class Probe {
  readonly #latencies: number[] = []
  readonly #done: Promise<void>
  #isStopped = false

  constructor(node: NodeProcess) {
    this.#done = this.#run(node)
  }

  async stop(): Promise<Summary> {
    this.#isStopped = true
    await this.#done
    return summarize(this.#latencies)
  }

  async #run(node: NodeProcess): Promise<void> {
    const connection = await node.connect()
    for (let i = 0; !this.#isStopped; i++) {
      const startMs = performance.now()
      await connection.command('SET', 'probe', i)
      await connection.command('GET', 'probe')
      this.#latencies.push(Math.round(10 * (performance.now() - startMs)) / 10)
      await pause(5)
    }
    connection.close()
  }
}
