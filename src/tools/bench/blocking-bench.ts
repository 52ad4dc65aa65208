/**
 * Blocked-clients benchmark (`npm run bench -- --waiting`): the cost of workers on an empty queue. Each sends BLPOP to
 * a follower and repeats it on timeout. Their starts are staggered so that the timeouts are spread evenly. Runs are
 * interleaved with a baseline in which the same connections are idle.
 */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { RespTestClient } from '../../testing/clients/resp-client.ts'
import { nodeCounts } from '../../testing/load/costs.ts'
import { type TestCluster, withCluster } from '../../testing/processes/cluster.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { cpuUs, summarize } from '../../testing/processes/statistics.ts'
import { type Print, printTable } from './markdown-table.ts'

const WAIT_MS = 5_000
const ROUNDS = 3

export interface BlockingRow {
  readonly workers: 'silent' | 'waiting'
  /** Percent of one core, on the workers' node and on the leader. */
  readonly nodePercent: number
  readonly leaderPercent: number
  /** Log entries written over all rounds. */
  readonly entries: number
}

type Sample = Omit<BlockingRow, 'workers'>

export function blockingBench(workers: number, ms: number, print: Print): Promise<BlockingRow[]> {
  return withCluster({}, async (cluster) => {
    const leader = await cluster.leader()
    const node = cluster.others(leader)[0] as NodeProcess
    const clients: RespTestClient[] = []
    while (clients.length < workers) clients.push(await RespTestClient.connect(node.options.redisPort))
    const sample = (): Promise<Sample> => sampleOf(cluster, node, leader, ms)
    const silent: Sample[] = []
    const waiting: Sample[] = []
    // The first round warms up.
    for (let round = 0; round <= ROUNDS; round++) {
      waiting.push(await whileBlocked(clients, sample))
      silent.push(await sample())
    }
    for (const client of clients) client.close()
    const rows = [rowOf('silent', silent.slice(1)), rowOf('waiting', waiting.slice(1))]
    const head = [`${workers} workers`, 'their node, % of a core', 'the leader', 'entries']
    printTable(
      head,
      rows.map((row) => Object.values(row).map(String)),
      print,
    )
    return rows
  })
}

/** Calls `use` once all workers are blocked, and stops them before it returns. */
async function whileBlocked<T>(clients: readonly RespTestClient[], use: () => Promise<T>): Promise<T> {
  let isOver = false
  const workers = clients.map(async (client, i) => {
    await sleep((i * WAIT_MS) / clients.length)
    while (!isOver) assert.equal(await client.text('BLPOP', 'jobs', WAIT_MS / 1_000), '*-1\r\n')
  })
  await sleep(WAIT_MS)
  const result = await use()
  isOver = true
  await Promise.all(workers)
  return result
}

async function sampleOf(
  cluster: TestCluster,
  node: NodeProcess,
  leader: NodeProcess,
  ms: number,
): Promise<Sample> {
  const httpPorts = cluster.nodes.map(({ options }) => options.httpPort)
  const { entries } = await nodeCounts(httpPorts)
  const [nodeUs, leaderUs] = [cpuUs([node.pid]), cpuUs([leader.pid])]
  await sleep(ms)
  const percent = (us: number): number => Math.round(us / ms) / 10
  return {
    nodePercent: percent(cpuUs([node.pid]) - nodeUs),
    leaderPercent: percent(cpuUs([leader.pid]) - leaderUs),
    entries: (await nodeCounts(httpPorts)).entries - entries,
  }
}

function rowOf(workers: BlockingRow['workers'], samples: readonly Sample[]): BlockingRow {
  return {
    workers,
    nodePercent: summarize(samples.map(({ nodePercent }) => nodePercent)).median,
    leaderPercent: summarize(samples.map(({ leaderPercent }) => leaderPercent)).median,
    entries: samples.reduce((sum, { entries }) => sum + entries, 0),
  }
}
