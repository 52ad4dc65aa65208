/**
 * Test clusters for the clients of Redis Cluster: Kvorum with three shards, and a real Redis Cluster as the control.
 * Each has three machines, which each have a replica of every shard and the master of one.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { must } from '../../lib/assert.ts'
import { RespTestClient } from '../clients/resp-client.ts'
import { runSql } from '../clients/sql-request.ts'
import { freePorts } from '../free-ports.ts'
import { findRedisServer, type RedisServer, startRedisServer } from '../redis-server.ts'
import { type ClusterOptions, type NodeHost, withCluster } from './cluster.ts'
import { withTemporaryFolder } from './temporary-folder.ts'
import { until } from './wait.ts'

/** The index of a machine or of a shard. */
export const THREE = [0, 1, 2] as const
/** A hash tag of each shard. */
export const SHARD_TAGS = ['{b}', '{c}', '{a}'] as const
const REPLICAS = THREE.flatMap((machine) => THREE.map((shard) => [machine, shard] as const))
const FIRST_SLOTS = [0, 5_462, 10_923, 16_384] as const

export interface SlotAddress {
  readonly host: string
  readonly port: number
}

export interface SlotCluster {
  readonly name: 'Kvorum' | 'Redis Cluster'
  address(machine: number, shard: number): SlotAddress
  pids(): number[]
  /** Sends SIGKILL to all processes of the machine. */
  kill(machine: number): Promise<unknown>
  start(machine: number): Promise<unknown>
  /** Waits until all replicas serve and each machine has one master. Returns the master of each shard. */
  balance(): Promise<SlotAddress[]>
}

export interface SlotClusterOptions extends Pick<ClusterOptions, 'hosts' | 'flags'> {
  /** Added to the options of each redis-server. */
  readonly redisOptions?: readonly string[]
}

/** The environment of client programs: CLUSTER_NODES has one port of each machine. */
export function clusterEnvironment(cluster: SlotCluster): Record<string, string> {
  const seeds = THREE.map((machine) => cluster.address(machine, machine))
  return {
    CLUSTER_NODES: seeds.map(({ host, port }) => `${host}:${port}`).join(','),
    REDIS_URL: `redis://${seeds[0]?.host}:${seeds[0]?.port}`,
  }
}

/** Runs one command on a new connection, and returns the raw reply. */
export async function askAt({ host, port }: SlotAddress, ...words: (string | number)[]): Promise<string> {
  const client = await RespTestClient.connect(port, host)
  return client.text(...words).finally(() => client.close())
}

async function addresses({ hosts }: SlotClusterOptions): Promise<SlotCluster['address']> {
  const first = await freePorts(9)
  return (machine, shard) => ({ host: hostAt(hosts, machine).host, port: first + 3 * machine + shard })
}

function hostAt(hosts: SlotClusterOptions['hosts'], machine: number): NodeHost {
  return hosts?.[machine] ?? { host: '127.0.0.1', prefix: [] }
}

/** The masters, if all replicas agree on them, know each other as alive, and each machine has one. Otherwise null. */
async function agreedMasters(address: SlotCluster['address']): Promise<SlotAddress[] | null> {
  const views = await Promise.all(REPLICAS.map((at) => askAt(address(...at), 'CLUSTER', 'NODES')))
  if (views.some((view) => view.match(/[ ,]slave /g)?.length !== 6 || view.includes('fail'))) return null
  const masters = THREE.flatMap((shard) =>
    THREE.filter((machine) => {
      const line = new RegExp(
        `:${address(machine, shard).port}@\\S+ (myself,)?master .* ${FIRST_SLOTS[shard]}-`,
      )
      return views.every((view) => line.test(view))
    }),
  )
  return new Set(masters).size === 3 ? masters.map((machine, shard) => address(machine, shard)) : null
}

export async function withKvorumSlots<T>(
  options: SlotClusterOptions,
  use: (cluster: SlotCluster) => Promise<T>,
): Promise<T> {
  const address = await addresses(options)
  const nodeFlags = THREE.map((machine) => ({ 'redis-cluster-port': address(machine, 0).port }))
  const flags = { shards: 3, ...(options.hosts && { insecure: 'true' }), ...options.flags }
  return withCluster({ ...options, flags, nodeFlags }, async (nodes) => {
    const cluster: SlotCluster = {
      name: 'Kvorum',
      address,
      pids: () => nodes.nodes.map(({ pid }) => pid),
      kill: (machine) => nodes.node(machine).kill(),
      start: (machine) => nodes.node(machine).restart(),
      balance: async () => {
        await nodes.ready()
        await until('the preferred leaders', async () => {
          const shards = (await nodes.node(0).status()).groups.slice(1)
          if (shards.every(({ leader, preferredLeader }) => leader !== '' && leader === preferredLeader))
            return true
          await runSql(nodes.node(0), 'CLUSTER REBALANCE')
          return false
        })
        return until('one master on each node', () => agreedMasters(address))
      },
    }
    await cluster.balance()
    return use(cluster)
  })
}

export async function withRedisSlots<T>(
  options: SlotClusterOptions,
  use: (cluster: SlotCluster) => Promise<T>,
): Promise<T> {
  const address = await addresses(options)
  const firstBusPort = await freePorts(9)
  const busPort = (machine: number, shard: number): number => firstBusPort + 3 * machine + shard
  return withTemporaryFolder('redis-cluster', async (folder) => {
    const servers: RedisServer[][] = [[], [], []]
    const start = async (machine: number): Promise<void> => {
      for (const shard of THREE) {
        const { host, port } = address(machine, shard)
        const dir = join(folder, String(port))
        mkdirSync(dir, { recursive: true })
        const words = [
          ...['--cluster-enabled', 'yes', '--cluster-port', String(busPort(machine, shard)), '--dir', dir],
          ...['--cluster-allow-replica-migration', 'no', '--repl-diskless-sync-delay', '0'],
          ...['--protected-mode', 'no', ...(options.redisOptions ?? [])],
        ]
        const { prefix } = hostAt(options.hosts, machine)
        servers[machine]?.push(await startRedisServer(findRedisServer(), words, { host, port, prefix }))
      }
    }
    const kill = (machine: number) =>
      Promise.all(
        must(servers[machine], 'machine')
          .splice(0)
          .map((one) => one.stop()),
      )
    const pids = () => servers.flat().map(({ pid }) => pid)
    try {
      for (const machine of THREE) await start(machine)
      await formRedisCluster(address, busPort)
      const balance = () => until('one master on each machine', () => balanceRedis(address))
      await balance()
      return await use({ name: 'Redis Cluster', address, pids, kill, start, balance })
    } finally {
      await Promise.all(THREE.map(kill))
    }
  })
}

async function formRedisCluster(
  address: SlotCluster['address'],
  busPort: (machine: number, shard: number) => number,
): Promise<void> {
  for (const shard of THREE) {
    const last = must(FIRST_SLOTS[shard + 1], 'slot') - 1
    await askAt(address(shard, shard), 'CLUSTER', 'ADDSLOTSRANGE', FIRST_SLOTS[shard], last)
    await askAt(address(shard, shard), 'CLUSTER', 'SET-CONFIG-EPOCH', shard + 1)
  }
  // Gossip alone would take seconds to introduce them all.
  for (const [at, one] of REPLICAS.entries())
    for (const other of REPLICAS.slice(0, at)) {
      const { host, port } = address(...other)
      await askAt(address(...one), 'CLUSTER', 'MEET', host, port, busPort(...other))
    }
  for (const [machine, shard] of REPLICAS.filter(([machine, shard]) => machine !== shard)) {
    const id = must((await askAt(address(shard, shard), 'CLUSTER', 'MYID')).split('\r\n')[1], 'id')
    await until('a replica to know its master', async () =>
      (await askAt(address(machine, shard), 'CLUSTER', 'REPLICATE', id)).startsWith('+OK'),
    )
  }
}

/** Redis Cluster cannot fail over if the lost machine had two of the three masters, and it never moves them back. */
async function balanceRedis(address: SlotCluster['address']): Promise<SlotAddress[] | null> {
  for (const shard of THREE) {
    const state = await askAt(address(shard, shard), 'INFO', 'replication')
    if (state.includes('master_link_status:up') && !state.includes('role:master')) {
      await askAt(address(shard, shard), 'CLUSTER', 'FAILOVER')
      const isMaster = async () => (await askAt(address(shard, shard), 'ROLE')).includes('master')
      await until('a manual failover', isMaster, 5_000)
    }
    if (state.match(/state=online/g)?.length !== 2) return null
    if (!(await askAt(address(shard, shard), 'CLUSTER', 'INFO')).includes('state:ok')) return null
    // CLUSTER SLOTS omits a replica until its offset is known to be above 0. Each message on the bus has the offset.
    await askAt(address(shard, shard), 'SET', SHARD_TAGS[shard], '', 'PX', 1)
    for (const machine of THREE) await askAt(address(machine, shard), 'PUBLISH', 'offset', '')
  }
  const lists = await Promise.all(REPLICAS.map((at) => askAt(address(...at), 'CLUSTER', 'SLOTS')))
  if (lists.some((list) => list.match(/^\$40/gm)?.length !== REPLICAS.length)) return null
  return agreedMasters(address)
}
