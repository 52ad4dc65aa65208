/**
 * Default benchmark (`npm run bench`): redis-benchmark (Debian's redis-tools) against a local three-node cluster, with
 * every write synced on a majority. The load is a closed loop over 100 000 keys of 16 bytes with 128-byte values:
 * writes and linearizable reads from 1, 64 and 256 connections, through the leader and through a follower. If
 * redis-server is installed, it gets the same load in interleaved runs (one node, appendfsync always). Costs are per
 * operation, summed over all members.
 */

import {
  costsLine,
  type OperationCosts,
  processesOf,
  type ServerProcesses,
  withCosts,
} from '../../testing/load/costs.ts'
import { withDurableRedis } from '../../testing/load/redis-replicas.ts'
import { withCluster } from '../../testing/processes/cluster.ts'
import { machineInfo } from '../../testing/processes/statistics.ts'
import { findRedisServer } from '../../testing/redis-server.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { type BenchmarkStats, redisBenchmark } from './redis-benchmark.ts'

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
/** The first shape also warms up the JIT for the others. */
const SHAPES = [
  { connections: 64, pipeline: 1, operations: 40_000 },
  { connections: 256, pipeline: 1, operations: 40_000 },
  { connections: 50, pipeline: 16, operations: 120_000 },
  { connections: 1, pipeline: 1, operations: 2_500 },
]

/** `share` scales the number of operations of each shape. */
export function commandsBench(rounds: number, share: number, print: Print): Promise<CommandsRow[]> {
  return withCluster({}, async (cluster) => {
    const leader = await cluster.leader()
    const [follower = leader, ...rest] = cluster.others(leader)
    const members = processesOf([leader, follower, ...rest])
    const targets: readonly Target[] = [
      { ...members, target: 'leader', port: leader.options.redisPort },
      { ...members, target: 'follower', port: follower.options.redisPort },
    ]
    if (findRedisServer() !== null)
      return withDurableRedis((redis) =>
        measure(rounds, [...targets, { ...redis, target: 'redis-server' }], share, print),
      )
    print('redis-server is not installed: no comparison')
    return measure(rounds, targets, share, print)
  })
}

async function measure(
  rounds: number,
  targets: readonly Target[],
  share: number,
  print: Print,
): Promise<CommandsRow[]> {
  const rows: CommandsRow[] = []
  for (const { connections, pipeline, operations } of SHAPES) {
    for (const operation of OPERATIONS) {
      const shape = { operation, connections, pipeline, count: Math.ceil(operations * share) }
      const results = await interleave(rounds, targets, (target) =>
        withCosts(target, () => redisBenchmark(target.port, shape)),
      )
      for (const [{ target }, stats] of results) {
        const row = { target, operation, connections, pipeline, load1: machineInfo().load1, ...stats }
        rows.push(row)
        print(line(row))
      }
    }
  }
  report(rows, print)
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
      .flatMap((row) => [`${withCommas(row.perSecond)}/s`, `${row.p50Ms}, ${row.p99Ms}`, String(row.cpuUs)]),
  ])
  printTable(['', 'connections', ...head], cells, print)
}
