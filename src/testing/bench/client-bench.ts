/** Client benchmark (`npm run bench -- --client`): call rates, and the pause when the client's node fails. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, connect } from '../../client/web.ts'
import { RULE_TIMES, type TestCluster, withCluster } from '../processes/cluster.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { summarize } from '../processes/statistics.ts'
import { type LoopStats, loopStats } from './closed-loop.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'

const VALUE = 'v'.repeat(128)
const FAULTS = 5
const WARM_MS = 300

type Call = (client: Client, caller: number) => Promise<unknown>

const CALLS: Readonly<Record<string, Call>> = {
  set: (client, caller) => client.set(`key:${caller}`, VALUE),
  get: (client, caller) => client.get(`key:${caller}`),
  'lock and release, uncontended': async (client, caller) => (await client.lock(`lock:${caller}`)).release(),
}

export function clientBench(ms: number, print: Print): Promise<object[]> {
  return withCluster({ flags: RULE_TIMES }, async (cluster) => {
    const client = await atLeader(cluster)
    const rates: object[] = []
    const lines: string[][] = []
    for (const [name, call] of Object.entries(CALLS)) {
      await loop(client, call, 64, ms / 2)
      const [one, many] = [await loop(client, call, 1, ms), await loop(client, call, 64, ms)]
      rates.push({ name, one, many })
      lines.push([
        name,
        ...[one, many].map(({ perSecond, p99Ms }) => `${withCommas(perSecond)}/s, ${p99Ms} ms`),
      ])
    }
    printTable(['rate, p99', '1 caller', '64 callers'], lines, print)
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

async function atLeader(cluster: TestCluster): Promise<Client> {
  const leader = await cluster.leader()
  const address = ({ options }: NodeProcess): string => `127.0.0.1:${options.httpPort}`
  return connect([leader, ...cluster.others(leader)].map(address))
}

async function loop(client: Client, call: Call, callers: number, ms: number): Promise<LoopStats> {
  const latencies: number[] = []
  const sinceMs = performance.now()
  const caller = async (_: unknown, number: number): Promise<void> => {
    for (let atMs = sinceMs; atMs < sinceMs + ms; atMs = performance.now()) {
      await call(client, number)
      latencies.push(performance.now() - atMs)
    }
  }
  await Promise.all(Array.from({ length: callers }, caller))
  return loopStats(latencies.length, latencies, sinceMs)
}

/** The latency of the first write after the signal. */
async function pauseMs(cluster: TestCluster, signal: 'SIGKILL' | 'SIGSTOP'): Promise<number> {
  const [client, leader] = [await atLeader(cluster), await cluster.leader()]
  await loop(client, CALLS.set as Call, 1, WARM_MS)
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
