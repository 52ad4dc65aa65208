/**
 * BullMQ benchmark (`npm run bench -- --bullmq`): one process adds jobs to a queue and runs them at the same time. It
 * does so on redis-server, alone and with two replicas, and on one Kvorum node and the leader of three, interleaved.
 * Every server syncs every write, but Redis does not wait for its replicas.
 */
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { openRedisReplicas, withDurableRedis } from '../../testing/load/redis-replicas.ts'
import { withCluster } from '../../testing/processes/cluster.ts'
import { cpuUs } from '../../testing/processes/statistics.ts'
import { PACKAGES } from '../../testing/programs/applications.ts'
import { interleave } from './interleave.ts'
import { entryOf } from './interleaved-bench.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'

const CONCURRENCY = 50
const BATCH = 100
/** The producer waits while this many of its jobs have not run, so that it does not starve the worker. */
const BACKLOG = 1_000
/** The first run is this much longer, so that V8 has optimized the servers and the client. */
const WARM_UP_FACTOR = 2

interface QueueTarget {
  readonly name: string
  readonly port: number
  readonly pids: readonly number[]
}

export interface QueueRates {
  readonly perSecond: number
  /** CPU time per job: of all server processes, and of the client. */
  readonly serverCpuUs: number
  readonly clientCpuUs: number
}

export interface QueueBenchOptions {
  readonly rounds: number
  readonly jobs: number
  /** Another built checkout, whose three nodes take the place of the single node. */
  readonly other: string | undefined
}

export function bullmqBench({ rounds, jobs, other }: QueueBenchOptions, print: Print): Promise<object[]> {
  return withTargets(other, async (targets) => {
    for (const target of targets) await runJobs(target, WARM_UP_FACTOR * jobs)
    const measured = await interleave(rounds, targets, (target) => runJobs(target, jobs))
    const redisRates = measured.slice(0, 2).map(([, { perSecond }]) => perSecond)
    printTable(
      ['Server', 'Jobs/s', 'Ratio to Redis', 'Ratio to Redis with replicas', 'Server CPU (µs/job)'],
      measured.map(([{ name }, { perSecond, serverCpuUs }]) => [
        name,
        withCommas(perSecond),
        ...redisRates.map((rate) => (perSecond / rate).toFixed(2)),
        withCommas(serverCpuUs),
      ]),
      print,
    )
    return measured.map(([{ name }, rates]) => ({ name, ...rates }))
  })
}

async function withTargets<T>(
  other: string | undefined,
  use: (targets: readonly QueueTarget[]) => Promise<T>,
): Promise<T> {
  const { servers, close } = await openRedisReplicas()
  const pids = servers.map(({ pid }) => pid)
  const replicated = { name: 'Redis with two replicas', port: servers[0]?.port ?? 0, pids }
  return withDurableRedis((alone) =>
    withNodes(
      other ?? 'One node',
      other === undefined ? { size: 1 } : { size: 3, entry: entryOf(other) },
      (first) =>
        withNodes('Three nodes', { size: 3 }, (three) =>
          use([{ name: 'Redis', ...alone }, replicated, first, three]),
        ),
    ),
  ).finally(close)
}

function withNodes<T>(
  name: string,
  setup: { size: number; entry?: string },
  use: (target: QueueTarget) => Promise<T>,
): Promise<T> {
  return withCluster(setup, async (cluster) => {
    const { options } = await cluster.leader()
    return use({ name, port: options.redisPort, pids: cluster.nodes.map(({ pid }) => pid) })
  })
}

let queues = 0

/** Runs `jobs` jobs through a new queue and checks that each one has completed and is removed. */
export async function runJobs({ port, pids }: Omit<QueueTarget, 'name'>, jobs: number): Promise<QueueRates> {
  const { Queue, Worker } = createRequire(PACKAGES)('bullmq')
  const name = `bench-${process.pid}-${queues++}`
  const connection = { host: '127.0.0.1', port }
  const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } })
  const worker = new Worker(name, async () => {}, { connection, concurrency: CONCURRENCY })
  try {
    await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()])
    let completed = 0
    const completion = (count: number): Promise<void> =>
      new Promise((resolve, reject) => {
        const look = (): void => {
          if (completed < count) return
          worker.off('completed', look).off('error', reject)
          resolve()
        }
        worker.on('completed', look).on('error', reject)
        look()
      })
    worker.on('completed', () => completed++)
    const [beganMs, serverUs, clientUs] = [performance.now(), cpuUs(pids), cpuUs([process.pid])]
    for (let from = 0; from < jobs; from += BATCH) {
      await completion(from - BACKLOG)
      const length = Math.min(BATCH, jobs - from)
      await queue.addBulk(Array.from({ length }, (_, i) => ({ name: 'job', data: { number: from + i } })))
    }
    await completion(jobs)
    const rates = {
      perSecond: (1_000 * jobs) / (performance.now() - beganMs),
      serverCpuUs: (cpuUs(pids) - serverUs) / jobs,
      clientCpuUs: (cpuUs([process.pid]) - clientUs) / jobs,
    }
    assert.equal(await queue.getJobCountByTypes(), 0)
    return rates
  } finally {
    await worker.close()
    await queue.close()
  }
}
