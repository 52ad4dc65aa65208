/**
 * Redis Cluster scenarios: the machines are killed in rotation, and one is cut off from the others while clients still
 * reach it. Each has the master of one shard. No client resends a command whose reply was lost.
 */
import assert from 'node:assert/strict'
import { Connection } from '../../client/connection.ts'
import { SeededRandom } from '../../lib/random.ts'
import { SYNC_ALWAYS } from '../load/redis-replicas.ts'
import { RULE_TIMES } from '../processes/cluster.ts'
import { VirtualHosts } from '../processes/network-namespaces.ts'
import {
  askAt,
  clusterEnvironment,
  SHARD_TAGS,
  type SlotAddress,
  type SlotCluster,
  withKvorumSlots,
  withRedisSlots,
} from '../processes/slot-clusters.ts'
import { summarize } from '../processes/statistics.ts'
import { until } from '../processes/wait.ts'
import { skipWithoutApplication } from '../programs/applications.ts'
import { ClientWriter } from '../programs/client-writer.ts'
import { CLUSTER_WRITERS } from '../programs/cluster-programs.ts'
import { Recorder } from './histories.ts'

/** The answers in each shard before, during and after a fault. */
const OPERATIONS = 200
/** A fault ends after this time even if a client has not recovered. */
const OUTAGE_MS = 10_000
/** Redis Cluster gets Kvorum's timeout instead of its default of 15 s. */
const REDIS_OPTIONS = [...SYNC_ALWAYS, '--cluster-node-timeout', String(RULE_TIMES['silence-ms'])]

interface MachineFault {
  readonly name: string
  begin(): Promise<unknown>
  end(): Promise<unknown>
}

/** The partition is the last of the faults. */
async function withFaults<T>(
  withSlots: typeof withKvorumSlots,
  kills: number,
  use: (cluster: SlotCluster, faults: readonly MachineFault[]) => Promise<T>,
): Promise<T> {
  const hosts = await VirtualHosts.open(3)
  const partition = async (cluster: SlotCluster): Promise<void> => {
    await hosts.cutOff(0)
    const isDown = async () => (await askAt(cluster.address(0, 0), 'GET', '{b}')).startsWith('-CLUSTERDOWN')
    await until('the isolated machine to refuse commands', isDown)
  }
  return withSlots({ hosts: hosts.all, flags: RULE_TIMES, redisOptions: REDIS_OPTIONS }, (cluster) =>
    use(cluster, [
      ...Array.from({ length: kills }, (_, round) => ({
        name: `kill ${round + 1}`,
        begin: () => cluster.kill(round % 3),
        end: () => cluster.start(round % 3),
      })),
      { name: 'partition', begin: () => partition(cluster), end: () => hosts.heal(0) },
    ]),
  ).finally(() => hosts.close())
}

interface ClusterHistoriesOptions {
  readonly kills: number
  readonly clients: number
  readonly seed: number
}

/** Clients use any replica of a shard, and take CLUSTERDOWN to mean that a command was not applied. */
export function clusterHistories(options: ClusterHistoriesOptions): Promise<object> {
  const random = new SeededRandom(options.seed)
  return withFaults(withKvorumSlots, options.kills, async (cluster, faults) => {
    const report = { ...options, operations: 0, unknown: 0 }
    for (const { name, begin, end } of faults) {
      const recorders = SHARD_TAGS.map(
        (tag, shard) =>
          new Recorder(() => connect(cluster.address(random.below(3), shard)), tag + name, random),
      )
      const progress = () => Promise.all(recorders.map((recorder) => recorder.more(OPERATIONS)))
      try {
        for (const recorder of recorders) recorder.start(Math.ceil(options.clients / 3))
        for (const step of [progress, begin, progress, end, progress]) await step()
      } finally {
        for (const recorder of recorders) recorder.halt()
      }
      for (const recorder of recorders) {
        const { operations, unknown } = await recorder.check(`seed ${options.seed}, ${name}`)
        report.operations += operations
        report.unknown += unknown
      }
      await cluster.balance()
    }
    return report
  })
}

function connect(address: SlotAddress): Promise<Connection> {
  const server = { ...address, user: '', password: '', database: 0, tls: false }
  return Connection.open(server, { connectTimeoutMs: 60_000, commandTimeoutMs: 60_000, tls: {} })
}

/** Real clients write on Kvorum and then on Redis Cluster. Only Kvorum must store each acknowledged write once. */
export async function clusterClientPauses(kills: number): Promise<object | string> {
  const missing = CLUSTER_WRITERS.find(skipWithoutApplication)
  if (missing) return `${missing.name} is not installed (scripts/install-test-packages.mjs programs)`
  const report: Record<string, string> = {}
  for (const withSlots of [withKvorumSlots, withRedisSlots])
    await withFaults(withSlots, kills, async (cluster, faults) => {
      const writers = CLUSTER_WRITERS.map((client) => new ClientWriter(client, clusterEnvironment(cluster)))
      try {
        for (const fault of faults) await runRound(cluster, writers, fault)
        for (const writer of writers) writer.stopWriting()
        for (const writer of writers)
          report[`${writer.client.name} on ${cluster.name}`] = await verify(cluster, writer)
      } finally {
        for (const writer of writers) writer.end()
      }
    })
  return report
}

async function runRound(
  cluster: SlotCluster,
  writers: readonly ClientWriter[],
  fault: MachineFault,
): Promise<void> {
  await Promise.all(writers.map((writer) => writer.progress()))
  for (const writer of writers) writer.beginRound()
  await fault.begin()
  await Promise.allSettled(writers.map((writer) => writer.progress(OUTAGE_MS)))
  await fault.end()
  await Promise.all(writers.map((writer) => writer.progress()))
  for (const writer of writers) writer.endRound()
  await cluster.balance()
}

async function verify(cluster: SlotCluster, writer: ClientWriter): Promise<string> {
  const { client, pausesMs, errors } = writer
  const acknowledged = [...writer.acknowledged]
  const masters = await cluster.balance()
  const lists = await Promise.all(
    masters.map((master, shard) => askAt(master, 'LRANGE', SHARD_TAGS[shard] + client.name, 0, -1)),
  )
  const stored = lists.join('').match(/^\d+/gm) ?? []
  const distinct = new Set(stored)
  const lost = acknowledged.filter((number) => !distinct.has(number)).length
  const repeated = stored.length - distinct.size
  if (cluster.name === 'Kvorum') assert.deepEqual({ lost, repeated }, { lost: 0, repeated: 0 }, client.name)
  const { median, max } = summarize(pausesMs.slice(0, -1).map(Math.round))
  return (
    `kills pause it for ${median} ms (at most ${max}), the partition for ${pausesMs.at(-1)?.toFixed(0)} ms; ` +
    `${acknowledged.length} acknowledged, ${lost} lost, ${repeated} repeated, ${errors.length} errors`
  )
}
