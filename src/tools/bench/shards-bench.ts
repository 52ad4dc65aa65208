/**
 * Shards benchmark (`npm run bench -- --shards`): what shards cost a cluster of three nodes. Accounts use a USER table
 * over HTTP through all nodes, in interleaved runs without shards, with four, and on any other builds without shards.
 * It also measures how long a killed node pauses writes, and the CPU time of idle shards.
 */
import { must } from '../../lib/assert.ts'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { runSql } from '../../testing/clients/sql-request.ts'
import type { LoopStats } from '../../testing/load/closed-loop.ts'
import { processesOf, withCosts } from '../../testing/load/costs.ts'
import { openCluster, type TestCluster, withCluster } from '../../testing/processes/cluster.ts'
import { ENTRY, type NodeProcess } from '../../testing/processes/node-process.ts'
import { namesInShards } from '../../testing/processes/shard-names.ts'
import { cpuUs, machineInfo, memoryBytes, summarize } from '../../testing/processes/statistics.ts'
import { pause, until } from '../../testing/processes/wait.ts'
import { encodeJsonPost, httpLoad } from './http-load.ts'
import { interleave } from './interleave.ts'
import { entryOf, type InterleavedOptions } from './interleaved-bench.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'

const MiB = 1024 * 1024
const SHARDS = 4
const IDLE_SHARDS = 32
const ACCOUNTS = 16
const PASSWORD = 'a password for the benchmark'
/** Until a cluster has served about this many requests, compiling takes so much CPU time that it hides other costs. */
const WARM_UP_REQUESTS = 40_000
/** In multiples of one run. */
const IDLE_RUNS = 8

const TABLE = 'CREATE USER TABLE notes (id BIGINT PRIMARY KEY, text TEXT)'
export const STATEMENTS = {
  INSERT: `INSERT INTO notes VALUES ($1, '${'v'.repeat(128)}')`,
  SELECT: 'SELECT text FROM notes WHERE id = $1',
}

interface Load {
  readonly work: keyof typeof STATEMENTS
  readonly connections: number
}

const WRITES: Load = { work: 'INSERT', connections: 64 }
const READS: Load = { work: 'SELECT', connections: 64 }
const MANY_WRITES: Load = { work: 'INSERT', connections: 1_024 }

/** Creates the table and the accounts, and returns their tokens. */
export async function createAccounts(node: NodeProcess, users: readonly string[]): Promise<string[]> {
  await runSql(node, TABLE)
  const tokens: string[] = []
  for (const user of users) {
    await runSql(node, `CREATE USER '${user}' WITH PASSWORD '${PASSWORD}'`)
    const login = { method: 'POST', body: { user, password: PASSWORD } }
    const { json } = await httpRequest(node.options.httpPort, '/v1/api/auth/login', login)
    tokens.push(json<{ access_token: string }>().access_token)
  }
  return tokens
}

/** A cluster with the table, and with equally many accounts in each shard. */
class UserCluster {
  readonly name: string
  readonly cluster: TestCluster
  readonly #accounts: { readonly token: string; rows: number }[] = []

  constructor(name: string, cluster: TestCluster) {
    this.name = name
    this.cluster = cluster
  }

  async prepare(): Promise<void> {
    for (const token of await createAccounts(this.cluster.node(0), namesInShards(ACCOUNTS, SHARDS)))
      this.#accounts.push({ token, rows: 0 })
  }

  async warmUp(requests: number): Promise<void> {
    for (let served = 0; served < requests;) {
      served += (await this.run(WRITES, 3_000)).operations
      served += (await this.run(READS, 500)).operations
    }
  }

  /** Any error fails the run. */
  run(
    { work, connections }: Load,
    ms: number,
    nodes: readonly NodeProcess[] = this.cluster.nodes,
  ): Promise<LoopStats> {
    const request = (n: number, connection: number): Buffer => {
      const account = must(this.#accounts[Math.floor(connection / nodes.length) % ACCOUNTS], 'account')
      const params = [work === 'INSERT' ? account.rows++ : n % Math.max(1, account.rows)]
      return encodeJsonPost('/v1/api/sql', { sql: STATEMENTS[work], params }, account.token)
    }
    const port = processesOf(nodes).httpPorts
    return httpLoad({ port, connections, ms, requests: Number.POSITIVE_INFINITY, request })
  }
}

export async function shardsBench(
  options: InterleavedOptions,
  warmUpShare: number,
  print: Print,
): Promise<object[]> {
  const rows: object[] = []
  const targets: UserCluster[] = []
  const open = async (name: string, shards: number, entry: string): Promise<UserCluster> => {
    const target = new UserCluster(name, await openCluster({ entry, flags: flagsOf(shards) }))
    targets.push(target)
    await target.prepare()
    return target
  }
  try {
    await open('no shards', 0, ENTRY)
    const sharded = await open(`${SHARDS} shards`, SHARDS, ENTRY)
    for (const other of options.others) await open(other, 0, entryOf(other))
    await Promise.all(targets.map((target) => target.warmUp(warmUpShare * WARM_UP_REQUESTS)))
    print('The clusters are warmed up')
    for (const load of [WRITES, READS]) rows.push(...(await throughput(targets, load, options, print)))
    // Accepting that many connections takes a noticeable part of a short run.
    rows.push(...(await throughput(targets, MANY_WRITES, { ...options, ms: 2 * options.ms }, print)))
    rows.push(await failover(sharded, print))
  } finally {
    await Promise.all(targets.map(({ cluster }) => cluster.close()))
  }
  rows.push(
    ...(await Promise.all([0, IDLE_SHARDS].map((shards) => idle(shards, IDLE_RUNS * options.ms, print)))),
  )
  return rows
}

function flagsOf(shards: number): Record<string, string | number> {
  return { memory: '512mb', ...(shards === 0 ? {} : { shards }) }
}

async function throughput(
  targets: readonly UserCluster[],
  load: Load,
  { rounds, ms }: InterleavedOptions,
  print: Print,
): Promise<object[]> {
  let unshardedRate = 0
  const results = await interleave(rounds, targets, async (target) => {
    const stats = await withCosts(processesOf(target.cluster.nodes), () => target.run(load, ms))
    if (target === targets[0]) unshardedRate = stats.perSecond
    return { ...stats, rateRatio: stats.perSecond / unshardedRate }
  })
  const { load1 } = machineInfo()
  const rows = results.map(([{ name, cluster }, stats]) => {
    const peakBytes = summarize(cluster.nodes.map(({ pid }) => memoryBytes(pid, 'VmHWM'))).max
    return { target: name, ...load, ...stats, peakBytes, load1 }
  })
  const title = `${load.work}, ${withCommas(load.connections)} connections (load ${load1})`
  printTable(
    [title, 'per second', '÷ no shards', 'p50 / p99, ms', 'CPU us', 'commands per entry', 'peak MiB'],
    rows.map((row) => [
      row.target,
      withCommas(row.perSecond),
      row.rateRatio.toFixed(2),
      `${row.p50Ms} / ${row.p99Ms}`,
      withCommas(row.cpuUs),
      String(row.entryCommands),
      withCommas(row.peakBytes / MiB),
    ]),
    print,
  )
  return rows
}

/** Kills each node once, while it leads its shards and clients write through the others. */
async function failover(target: UserCluster, print: Print): Promise<object> {
  const { cluster } = target
  const pausesMs: number[] = []
  for (const node of cluster.nodes) {
    await runSql(node, 'CLUSTER REBALANCE')
    const [{ maxMs }] = await Promise.all([
      target.run(WRITES, 1_500, cluster.others(node)),
      pause(500).then(() => node.kill()),
    ])
    pausesMs.push(Math.round(maxMs))
    await node.restart()
    await until(`${node.name} to catch up`, async () =>
      (await node.status()).groups.every(({ lagEntries }) => lagEntries === 0),
    )
  }
  print(`\nThe slowest write while a node was killed: ${pausesMs.join(', ')} ms`)
  return { target: target.name, pausesMs }
}

function idle(shards: number, ms: number, print: Print): Promise<object> {
  return withCluster({ flags: flagsOf(shards) }, async (cluster) => {
    await runSql(cluster.node(0), TABLE)
    await pause(ms)
    const percents = await Promise.all(
      cluster.nodes.map(async ({ pid }) => {
        const beforeUs = cpuUs([pid])
        await pause(ms)
        return Math.round((cpuUs([pid]) - beforeUs) / ms) / 10
      }),
    )
    print(`Idle with ${shards} shards: ${percents.join(', ')}% of a core`)
    return { shards, idlePercents: percents }
  })
}
