/** Cluster fixture of the scale-out benchmark: six shards, an account in each, and the loads that write to them. */

import { must } from '../../lib/assert.ts'
import type { PlacementReport } from '../../protocol/placement-status.ts'
import { runSql } from '../../testing/clients/sql-request.ts'
import { freePorts } from '../../testing/free-ports.ts'
import type { LoopStats } from '../../testing/load/closed-loop.ts'
import { respLoad, within } from '../../testing/load/resp-load.ts'
import { openCluster, type TestCluster } from '../../testing/processes/cluster.ts'
import { askKvorum } from '../../testing/processes/kvorum.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { namesInShards } from '../../testing/processes/shard-names.ts'
import { until } from '../../testing/processes/wait.ts'
import { encodeJsonPost, type HttpLoadOptions, httpLoad } from './http-load.ts'
import { createAccounts, STATEMENTS } from './shards-bench.ts'

export const SHARDS = 6
const ACCOUNTS = namesInShards(SHARDS, SHARDS)
/** Every pair of a shard and a node gets equally many. */
const CONNECTIONS = 72

/** The nodes to which the clients of a shard connect. */
export type ClientEntrance = 'leader' | 'any node' | 'other node'

export class ScaleCluster {
  readonly cluster: TestCluster
  #tokens: readonly string[] = []
  #shards: PlacementReport['shards'] = []
  written = 0

  private constructor(cluster: TestCluster) {
    this.cluster = cluster
  }

  static async open(size: number): Promise<ScaleCluster> {
    const nodeFlags = []
    for (let at = 0; at < size; at++) {
      const port = await freePorts(1 + SHARDS)
      nodeFlags.push({
        'failure-domain': `zone${at % 3}`,
        'postgres-port': port,
        'redis-cluster-port': port + 1,
      })
    }
    // A node with a small share of a core must not be taken for dead.
    const flags = { shards: SHARDS, memory: '512mb', 'election-timeout-ms': 2_000 }
    return new ScaleCluster(await openCluster({ size, flags, nodeFlags }))
  }

  get pids(): number[] {
    return this.cluster.nodes.map(({ pid }) => pid)
  }

  async prepare(): Promise<void> {
    const node = this.cluster.node(0)
    this.#tokens = await createAccounts(node, ACCOUNTS)
    await askKvorum(node, 'shards', 'wait')
    await until('the preferred leaders', async () => {
      await runSql(node, 'CLUSTER REBALANCE')
      this.#shards = JSON.parse(await askKvorum(node, 'shards', 'status', '--json')).shards
      return this.#shards.every(({ leader, preferredLeader }) => leader === preferredLeader)
    })
  }

  /** `at` is the index of the shard. */
  nodesFor(at: number, entrance: ClientEntrance): NodeProcess[] {
    const { leader, replicas } = must(this.#shards[at], 'shard')
    return this.cluster.nodes.filter(({ name }) => {
      const isReplica = replicas.some(({ node }) => node === name)
      return { leader: name === leader, 'any node': true, 'other node': !isReplica }[entrance]
    })
  }

  sql(
    work: keyof typeof STATEMENTS,
    entrance: ClientEntrance,
    limit: Partial<Pick<HttpLoadOptions, 'requests' | 'ms' | 'perSecond'>>,
    rows = 1,
  ): Promise<LoopStats> {
    const sql = STATEMENTS[work].replace(/\(\$1(.*)/, (_, rest) =>
      Array.from({ length: rows }, (_, at) => `($${at + 1}${rest}`).join(),
    )
    const port = Array.from({ length: CONNECTIONS }, (_, connection) => {
      const nodes = this.nodesFor(connection % SHARDS, entrance)
      return must(nodes[Math.floor(connection / SHARDS) % nodes.length], 'node').options.httpPort
    })
    // The first request of each connection has written the row with the connection's number.
    const request = (_: number, connection: number): Buffer => {
      const params = work === 'INSERT' ? Array.from({ length: rows }, () => this.written++) : [connection]
      return encodeJsonPost('/v1/api/sql', { sql, params }, this.#tokens[connection % SHARDS])
    }
    return httpLoad({ port, connections: CONNECTIONS, requests: Number.POSITIVE_INFINITY, ...limit, request })
  }

  /** SET at the masters, as Redis Cluster clients send it. */
  async set(ms: number): Promise<Pick<LoopStats, 'perSecond'>> {
    const all = await Promise.all(
      ACCOUNTS.map((tag, at) => {
        const first = Number(this.nodesFor(at, 'leader')[0]?.options.flags['redis-cluster-port'])
        const next = within(ms, () => Buffer.from(`SET {${tag}}${this.written++} ${'v'.repeat(128)}\r\n`))
        return respLoad(first + at, CONNECTIONS / SHARDS, { next })
      }),
    )
    return { perSecond: all.reduce((sum, { perSecond }) => sum + perSecond, 0) }
  }
}
