/**
 * Shared test cluster: the nodes that one test file has finished with serve the next file of the same worker. They are
 * reset when that file asks for them, and replaced unless they are the same processes and look as they did when new.
 *
 * History survives a reset: revisions, ids, metrics, logs, idempotency keys, audit records and finished jobs. A test
 * that asserts any of it, or that kills, pauses or reconfigures a node, needs its own cluster.
 */
import assert from 'node:assert/strict'
import { freePorts } from '../free-ports.ts'
import { openCluster, TestCluster, useCluster } from './cluster.ts'
import { type ClusterContents, contentsOf, resetCluster } from './cluster-reset.ts'
import type { NodeProcess } from './node-process.ts'
import { makeTemporaryFolder } from './temporary-folder.ts'
import { pause } from './wait.ts'

/** Idle nodes use about as much CPU time in this period as a start does, so they are stopped after it. */
const IDLE_MS = 10_000
/** A node that is paused or stuck is replaced after this time. */
const RESET_MS = 15_000

type SharedSize = 1 | 3

interface ReusableCluster {
  readonly cluster: TestCluster
  readonly whenNew: ClusterContents
}

/** At most one cluster of each size. One that is in use is not listed, so it never has two users. */
const idle = new Map<number, ReusableCluster & { readonly timer: NodeJS.Timeout }>()
// Idle nodes do not keep this process alive.
process.on('beforeExit', () => Promise.all([...idle.keys()].map(stopIdle)))

/**
 * Returns a clean cluster with default flags and a PostgreSQL port. The caller must close it, which hands it on unless
 * a test has failed. Its `folder` is empty, and does not hold the nodes' data directories.
 *
 * scripts/test-jobs.mjs recognizes the calls of this function and of withSharedCluster().
 */
export async function openSharedCluster(size: SharedSize): Promise<TestCluster> {
  const reusable = (await reuse(size)) ?? (await start(size))
  const { cluster } = reusable
  let isReleased = false
  return new TestCluster([...cluster.nodes], await makeTemporaryFolder('lease'), {}, [], {
    nodes: cluster.nodes,
    async release({ hasFailed }) {
      if (isReleased) return
      isReleased = true
      if (hasFailed || idle.has(size)) return cluster.close()
      for (const node of cluster.nodes) node.keepParentAlive(false)
      idle.set(size, { ...reusable, timer: setTimeout(stopIdle, IDLE_MS, size).unref() })
    },
  })
}

/** Like withCluster(), on the shared cluster. */
export async function withSharedCluster<T>(
  size: SharedSize,
  use: (cluster: TestCluster) => Promise<T>,
): Promise<T> {
  return useCluster(await openSharedCluster(size), use)
}

export function postgresPortOf(node: NodeProcess): number {
  return Number(node.options.flags['postgres-port'])
}

async function start(size: SharedSize): Promise<ReusableCluster> {
  const first = await freePorts(size)
  const nodeFlags = Array.from({ length: size }, (_, at) => ({ 'postgres-port': first + at }))
  const cluster = await openCluster({ size, nodeFlags })
  try {
    return { cluster, whenNew: await contentsOf(cluster) }
  } catch (error) {
    await cluster.show()
    await cluster.close()
    throw error
  }
}

async function reuse(size: SharedSize): Promise<ReusableCluster | null> {
  const reusable = takeIdle(size)
  if (reusable === null) return null
  const timer = new AbortController()
  const timeout = pause(RESET_MS, timer.signal).then(() => assert.fail(`the reset took over ${RESET_MS} ms`))
  try {
    await Promise.race([resetCluster(reusable.cluster, reusable.whenNew), timeout])
    return reusable
  } catch (error) {
    console.error(`Replacing the shared cluster: ${(error as Error).message}`)
    await reusable.cluster.close()
    return null
  } finally {
    timer.abort()
  }
}

function takeIdle(size: number): ReusableCluster | null {
  const reusable = idle.get(size)
  if (reusable === undefined) return null
  idle.delete(size)
  clearTimeout(reusable.timer)
  for (const node of reusable.cluster.nodes) node.keepParentAlive(true)
  return reusable
}

async function stopIdle(size: number): Promise<void> {
  await takeIdle(size)?.cluster.close()
}
