/**
 * Client benchmark (`npm run bench -- --client`): call rates next to those of ioredis on the same cluster, and the
 * pause when the client's node fails.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { type Client, type ClientOptions, connect } from '../../client/web.ts'
import { type LoopStats, loopStats } from '../../testing/load/closed-loop.ts'
import { RULE_TIMES, type TestCluster, withCluster } from '../../testing/processes/cluster.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { summarize } from '../../testing/processes/statistics.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'

const VALUE = 'v'.repeat(128)
const CALLERS = [1, 64]
const ROUNDS = 9
const FAULTS = 5
const WARM_MS = 300

type Call = (caller: number) => Promise<unknown>

interface Workload {
  readonly name: string
  readonly call: Call
  /** The name of the workload that it is compared with. */
  readonly peer?: string
}

function workloads(client: Client, overHttp: Client, redis: Redis): Workload[] {
  const lock = (db: Client) => async (caller: number) => (await db.lock(`lock:${caller}`)).release()
  return [
    { name: 'ioredis set', call: (caller) => redis.set(`key:${caller}`, VALUE) },
    { name: 'set', call: (caller) => client.set(`key:${caller}`, VALUE), peer: 'ioredis set' },
    {
      name: 'SQL UPDATE',
      call: (id) => client.sql`UPDATE items SET v = ${VALUE} WHERE id = ${id}`,
      peer: 'set',
    },
    { name: 'ioredis get', call: (caller) => redis.get(`key:${caller}`) },
    { name: 'get', call: (caller) => client.get(`key:${caller}`), peer: 'ioredis get' },
    { name: 'SQL SELECT', call: (id) => client.sql`SELECT v FROM items WHERE id = ${id}`, peer: 'get' },
    { name: 'lock and release', call: lock(client), peer: 'set' },
    { name: 'set over HTTP', call: (caller) => overHttp.set(`key:${caller}`, VALUE), peer: 'ioredis set' },
    { name: 'get over HTTP', call: (caller) => overHttp.get(`key:${caller}`), peer: 'ioredis get' },
  ]
}

async function measureRates(cluster: TestCluster, ms: number, print: Print): Promise<object[]> {
  const [client, overHttp] = [await atLeader(cluster), await atLeader(cluster, { fetch })]
  const redis = new Redis((await cluster.leader()).options.redisPort, '127.0.0.1')
  await client.sql`CREATE TABLE items (id INT PRIMARY KEY, v TEXT)`
  for (let id = 0; id < Math.max(...CALLERS); id++) await client.sql`INSERT INTO items VALUES (${id}, '')`
  const all = workloads(client, overHttp, redis)
  // One caller alone takes too long to warm up the compilers.
  for (const { call } of all) await loop(call, Math.max(...CALLERS), 2 * ms)
  const columns: Map<string, LoopStats>[] = []
  for (const callers of CALLERS) {
    const results = await interleave(ROUNDS, all, ({ call }) => loop(call, callers, ms))
    columns.push(new Map(results.map(([{ name }, stats]) => [name, stats])))
  }
  redis.disconnect()
  const lines = all.map(({ name, peer = '' }) => [
    name,
    peer,
    ...columns.flatMap((column) => {
      const [own, other] = [column.get(name) as LoopStats, column.get(peer)]
      const ratio = other === undefined ? '' : (own.perSecond / other.perSecond).toFixed(2)
      return [withCommas(own.perSecond), `${own.p99Ms}`, ratio]
    }),
  ])
  const heads = CALLERS.flatMap((callers) => [`${callers} at once, per second`, 'p99, ms', 'ratio'])
  printTable(['call', 'compared with', ...heads], lines, print)
  return all.map(({ name }) => ({ name, one: columns[0]?.get(name), many: columns[1]?.get(name) }))
}

export function clientBench(ms: number, print: Print): Promise<object[]> {
  return withCluster({ flags: RULE_TIMES }, async (cluster) => {
    const rates = await measureRates(cluster, ms, print)
    const pauses = []
    for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
      const all: number[] = []
      while (all.length < FAULTS) all.push(await pauseMs(cluster, signal))
      pauses.push({
        signal,
        medianMs: Math.round(summarize(all).median),
        mostMs: Math.round(Math.max(...all)),
      })
    }
    printTable(
      ['its node, the leader', 'median pause, ms', 'longest'],
      pauses.map((row) => Object.values(row).map(String)),
      print,
    )
    return [...rates, ...pauses]
  })
}

async function atLeader(cluster: TestCluster, options: ClientOptions = {}): Promise<Client> {
  const leader = await cluster.leader()
  const address = ({ options }: NodeProcess): string => `127.0.0.1:${options.httpPort}`
  return connect([leader, ...cluster.others(leader)].map(address), options)
}

async function loop(call: Call, callers: number, ms: number): Promise<LoopStats> {
  const latencies: number[] = []
  const sinceMs = performance.now()
  const caller = async (_: unknown, number: number): Promise<void> => {
    for (let atMs = sinceMs; atMs < sinceMs + ms; atMs = performance.now()) {
      await call(number)
      latencies.push(performance.now() - atMs)
    }
  }
  await Promise.all(Array.from({ length: callers }, caller))
  return loopStats(latencies.length, latencies, sinceMs)
}

/** The latency of the first write after the signal. */
async function pauseMs(cluster: TestCluster, signal: 'SIGKILL' | 'SIGSTOP'): Promise<number> {
  const [client, leader] = [await atLeader(cluster), await cluster.leader()]
  await loop(() => client.set('key', VALUE), 1, WARM_MS)
  leader.signal(signal)
  const sinceMs = performance.now()
  await client.set('key', VALUE)
  const tookMs = performance.now() - sinceMs
  await leader.kill()
  await leader.restart()
  await cluster.ready()
  await sleep(WARM_MS)
  return tookMs
}
