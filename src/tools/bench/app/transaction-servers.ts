/** The servers of the transaction benchmark: PostgreSQL, this build and another one, with their counters. */

import { readMetrics } from '../../../testing/clients/metrics-text.ts'
import { HOST, type PortTarget, withKvorum, withPostgresTarget } from '../../../testing/load/port-targets.ts'
import { withSynchronousStandby } from '../../../testing/postgres/postgres-server.ts'
import type { NodeProcess } from '../../../testing/processes/node-process.ts'
import { memoryBytes } from '../../../testing/processes/statistics.ts'
import { until } from '../../../testing/processes/wait.ts'
import { entryOf } from '../interleaved-bench.ts'

export interface TransactionServerOptions {
  /** With several nodes, PostgreSQL has a synchronous standby. */
  readonly nodes: number
  /** Another built checkout to compare with. */
  readonly other: string | undefined
  /** The round trip between the nodes, and to the standby. The default is that of loopback. */
  readonly rttMs?: number
}

/** Each is NaN for PostgreSQL. */
export interface ServerCounters {
  /** The syncs of the log so far, as the mean of the nodes. */
  readonly syncs: number
  /** What the main threads of all nodes have allocated on V8's heap so far. */
  readonly allocatedBytes: number
  /** The resident memory of the largest node. */
  readonly residentBytes: number
}

export interface TransactionServer extends PortTarget {
  counters(): Promise<ServerCounters>
}

/** A module that nodes preload, so that any build can report its allocations. */
const REPORTER = `process.on('SIGUSR2', () => console.log(JSON.stringify({
  allocatedBytes: process.getBuiltinModule('node:v8').getHeapStatistics().total_allocated_bytes })))`
const NO_COUNTERS: ServerCounters = {
  syncs: Number.NaN,
  allocatedBytes: Number.NaN,
  residentBytes: Number.NaN,
}

/** Starts new servers, and calls `use` with PostgreSQL, this build and the other build, in this order. */
export function withTransactionServers<T>(
  { nodes, other, rttMs = 0 }: TransactionServerOptions,
  use: (servers: readonly TransactionServer[]) => Promise<T>,
): Promise<T> {
  const link = rttMs === 0 ? undefined : { delayMs: rttMs / 2, isPrecise: true }
  const prefix = ['env', `NODE_OPTIONS=--import=data:text/javascript,${encodeURIComponent(REPORTER)}`]
  const hosts = Array.from({ length: nodes }, () => ({ host: HOST, prefix }))
  const withNodes = (
    entry: string | undefined,
    then: (server: TransactionServer) => Promise<T>,
  ): Promise<T> =>
    withKvorum(
      nodes,
      (target, cluster) => then({ ...target, counters: () => countersOf(cluster.nodes) }),
      {},
      { hosts, ...(entry && { entry }), ...(link && { link }) },
    )
  const withPeer = (target: PortTarget): Promise<T> => {
    const peer = { ...target, counters: async () => NO_COUNTERS }
    return withNodes(undefined, (ours) => {
      if (other === undefined) return use([peer, ours])
      return withNodes(entryOf(other), (theirs) => use([peer, ours, { ...theirs, name: other }]))
    })
  }
  if (nodes === 1) return withPostgresTarget(withPeer)
  return withSynchronousStandby(
    ({ port }, cpuUs) =>
      withPeer({ name: 'PostgreSQL with standby', port, user: 'postgres', cpuUs, peakBytes: null }),
    link?.delayMs,
  )
}

async function countersOf(nodes: readonly NodeProcess[]): Promise<ServerCounters> {
  const residentBytes = Math.max(...nodes.map(({ pid }) => memoryBytes(pid, 'VmRSS')))
  let [syncs, allocatedBytes] = [0, 0]
  for (const node of nodes) {
    syncs += (await readMetrics(node))('kvorum_log_sync_duration_seconds_count')
    allocatedBytes += await allocatedBy(node)
  }
  return { syncs: syncs / nodes.length, allocatedBytes, residentBytes }
}

async function allocatedBy(node: NodeProcess): Promise<number> {
  const lastReport = (): string | undefined => node.output.match(/\{"allocatedBytes":\d+\}/g)?.at(-1)
  const previous = lastReport()
  node.signal('SIGUSR2')
  await until('a report of the allocated bytes', () => lastReport() !== previous)
  return JSON.parse(lastReport() ?? '').allocatedBytes
}
