/** The servers that benchmarks of the PostgreSQL port compare. All sync every write. */

import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts } from '../free-ports.ts'
import { type PostgresServer, startPostgres } from '../postgres/postgres-server.ts'
import { answerText, WireClient } from '../postgres/wire-client.ts'
import { type ClusterOptions, type TestCluster, withCluster } from '../processes/cluster.ts'
import { cpuUs, memoryBytes } from '../processes/statistics.ts'

export const HOST = '127.0.0.1'

export interface PortTarget {
  readonly name: string
  readonly port: number
  readonly user: string
  /** The port of the current leader. An overloaded machine can cause an election. */
  readonly leaderPort?: () => Promise<number>
  readonly followerPort?: () => Promise<number>
  cpuUs(): number
  /** The most memory that one of its nodes has had. Null for PostgreSQL, whose processes share theirs. */
  readonly peakBytes: (() => number) | null
}

/** The targets are PostgreSQL, one Kvorum node and the leader of three. */
export function withPortTargets<T>(
  use: (targets: readonly PortTarget[], postgres: PostgresServer) => Promise<T>,
): Promise<T> {
  return withPostgresTarget((peer, postgres) =>
    withKvorum(1, (one) => withKvorum(3, (three) => use([peer, one, three], postgres))),
  )
}

export async function withPostgresTarget<T>(
  use: (target: PortTarget, postgres: PostgresServer) => Promise<T>,
  settings: readonly string[] = [],
): Promise<T> {
  const postgres = await startPostgres(settings)
  assert.ok(postgres !== null, 'PostgreSQL is not installed')
  try {
    const { port, cpuUs } = postgres
    return await use({ name: 'PostgreSQL', port, user: 'postgres', cpuUs, peakBytes: null }, postgres)
  } finally {
    postgres.stop()
  }
}

/** Returns the answer to the last statement. */
export async function ask({ port, user }: PortTarget, ...statements: readonly string[]): Promise<string> {
  const client = await WireClient.open({ host: HOST, port }, { user, database: 'postgres' })
  let text = ''
  for (const statement of statements) {
    const answer = await client.query(statement)
    assert.ok('tag' in answer, `${statement}: ${JSON.stringify(answer)}`)
    text = answerText(answer)
  }
  client.close()
  return text
}

/** A server is idle once it uses at most this share of one core for this long. */
const [IDLE_CPU_SHARE, IDLE_MS] = [0.15, 500]

/** Compactions and vacuuming go on after a load. They count as its CPU time, and must not slow the next server. */
export async function untilIdle(target: PortTarget, idleShare = IDLE_CPU_SHARE): Promise<void> {
  for (let share = Number.POSITIVE_INFINITY; share > idleShare;) {
    const beforeUs = target.cpuUs()
    await sleep(IDLE_MS)
    share = (target.cpuUs() - beforeUs) / (1_000 * IDLE_MS)
  }
}

export async function withKvorum<T>(
  size: number,
  use: (target: PortTarget, cluster: TestCluster) => Promise<T>,
  flags: Readonly<Record<string, string>> = {},
  options: Pick<ClusterOptions, 'entry' | 'link' | 'hosts'> = {},
): Promise<T> {
  const first = await freePorts(size)
  const nodeFlags = Array.from({ length: size }, (_, at) => ({ 'postgres-port': first + at }))
  return withCluster({ size, flags, nodeFlags, ...options }, async (cluster) => {
    const leaderPort = async (): Promise<number> => first + cluster.nodes.indexOf(await cluster.leader())
    const pids = cluster.nodes.map(({ pid }) => pid)
    const target: PortTarget = {
      name: size === 1 ? 'One node' : 'Three nodes',
      port: await leaderPort(),
      leaderPort,
      followerPort: async () => first + (((await leaderPort()) - first + 1) % size),
      user: 'root',
      cpuUs: () => cpuUs(pids),
      peakBytes: () => Math.max(...pids.map((pid) => memoryBytes(pid, 'VmHWM'))),
    }
    return use(target, cluster)
  })
}
