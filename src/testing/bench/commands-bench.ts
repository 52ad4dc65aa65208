/**
 * Default benchmark (`npm run bench`): redis-benchmark (Debian's redis-tools) against a local three-node cluster, with
 * every write synced on a majority. The load is a closed loop over 100 000 keys of 16 bytes with 128-byte values:
 * writes and linearizable reads from 1, 64 and 256 connections, through the leader and through a follower. If
 * redis-server is installed, it gets the same load (one node, appendfsync always). Costs are per operation, summed over
 * all members.
 */
import { withCluster } from '../processes/cluster.ts'
import { machineInfo } from '../processes/statistics.ts'
import { findRedisServer } from '../redis-server.ts'
import { costsLine, type OperationCosts, processesOf, type ServerProcesses, withCosts } from './costs.ts'
import { type Print, printTable, withSpaces } from './markdown-table.ts'
import { type BenchmarkStats, redisBenchmark } from './redis-benchmark.ts'
import { withDurableRedis } from './redis-replicas.ts'

export interface CommandsRow extends BenchmarkStats, OperationCosts {
  readonly target: string
  readonly operation: 'set' | 'get'
  readonly connections: number
  readonly pipeline: number
  readonly load1: number
}

interface Target extends ServerProcesses {
  readonly target: string
  readonly port: number
}

const OPERATIONS = ['set', 'get'] as const
const SHAPES = [
  { connections: 1, pipeline: 1, operations: 5_000 },
  { connections: 64, pipeline: 1, operations: 100_000 },
  { connections: 256, pipeline: 1, operations: 100_000 },
  { connections: 50, pipeline: 16, operations: 300_000 },
]
/** A process that has just started runs code that the JIT has not compiled yet. */
const WARM_UP = { connections: 64, pipeline: 1, count: 20_000 }

/** `share` scales the number of operations of each shape. */
export async function commandsBench(share: number, print: Print): Promise<CommandsRow[]> {
  const ours = await withCluster({}, async (cluster) => {
    const leader = await cluster.leader()
    const [follower = leader, ...rest] = cluster.others(leader)
    const members = processesOf([leader, follower, ...rest])
    const targets: readonly Target[] = [
      { ...members, target: 'leader', port: leader.options.redisPort },
      { ...members, target: 'follower', port: follower.options.redisPort },
    ]
    const rows: CommandsRow[] = []
    for (const target of targets) rows.push(...(await measure(target, share, print)))
    return rows
  })
  const rows = [...ours, ...(await measureRedis(share, print))]
  report(rows, print)
  return rows
}

async function measure(target: Target, share: number, print: Print): Promise<CommandsRow[]> {
  for (const operation of OPERATIONS) await redisBenchmark(target.port, { ...WARM_UP, operation })
  const rows: CommandsRow[] = []
  for (const { connections, pipeline, operations } of SHAPES) {
    const count = Math.ceil(operations * share)
    for (const operation of OPERATIONS) {
      const shape = { operation, connections, pipeline, count }
      const stats = await withCosts(target, () => redisBenchmark(target.port, shape))
      const about = { target: target.target, operation, connections, pipeline, load1: machineInfo().load1 }
      const row: CommandsRow = { ...about, ...stats }
      rows.push(row)
      print(line(row))
    }
  }
  return rows
}

function line(row: CommandsRow): string {
  const name = `${row.target} ${row.operation} c=${row.connections}${row.pipeline > 1 ? ` P=${row.pipeline}` : ''}`
  const latency = `p50 ${row.p50Ms} ms, p99 ${row.p99Ms} ms`
  const rate = `${String(row.perSecond).padStart(8)}/s`
  return `${name.padEnd(24)} ${rate}  ${latency}, ${costsLine(row)} (load ${row.load1})`
}

/** Prints one row per load, with the servers side by side. */
function report(rows: readonly CommandsRow[], print: Print): void {
  const targets = [...new Set(rows.map(({ target }) => target))]
  const head = targets.flatMap((target) => [target, 'p50, p99 ms', 'CPU us'])
  const shapes = SHAPES.flatMap((shape) => OPERATIONS.map((operation) => ({ ...shape, operation })))
  const cells = shapes.map(({ operation, connections, pipeline }) => [
    operation.toUpperCase(),
    pipeline > 1 ? `${connections}, ${pipeline} in flight each` : String(connections),
    ...rows
      .filter((row) => row.operation === operation && row.connections === connections)
      .flatMap((row) => [`${withSpaces(row.perSecond)}/s`, `${row.p50Ms}, ${row.p99Ms}`, String(row.cpuUs)]),
  ])
  printTable(['', 'connections', ...head], cells, print)
}

async function measureRedis(share: number, print: Print): Promise<CommandsRow[]> {
  if (findRedisServer() === null) {
    print('redis-server is not installed: no comparison')
    return []
  }
  return withDurableRedis((redis) => measure({ ...redis, target: 'redis-server' }, share, print))
}
