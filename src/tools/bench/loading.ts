/** Data loader: fills a cluster with keys for measuredLoad() and waits for compaction to finish. */

import { msetRequest, RandomValues, scatteredKeyOf } from '../../testing/load/requests.ts'
import { respLoad } from '../../testing/load/resp-load.ts'
import type { TestCluster } from '../../testing/processes/cluster.ts'
import { cpuUs } from '../../testing/processes/statistics.ts'
import { pause } from '../../testing/processes/wait.ts'

/** The number of connections, and of keys per command. */
const LOADERS = 16
const KEYS_EACH = 100
/** Idle nodes that only exchange heartbeats together use less than this fraction of one core. */
const QUIET = 0.3
const SAMPLE_MS = 2_000

const values = new RandomValues()

/** Writes the keys with the numbers [from, to). */
export async function loadKeys(cluster: TestCluster, from: number, to: number): Promise<void> {
  const leader = await cluster.leader()
  let next = from
  await respLoad(leader.options.redisPort, LOADERS, {
    next: () => {
      const entries: [string, Buffer][] = []
      for (; next < to && entries.length < KEYS_EACH; next++)
        entries.push([scatteredKeyOf(next), values.of(next)])
      return entries.length === 0 ? null : msetRequest(entries)
    },
  })
}

/** Waits until compaction has settled. Returns false if `endMs` is reached first. */
export async function waitForCompaction(
  cluster: TestCluster,
  endMs = Number.POSITIVE_INFINITY,
): Promise<boolean> {
  const pids = cluster.nodes.map(({ pid }) => pid)
  while (performance.now() < endMs) {
    const [before, sinceMs] = [cpuUs(pids), performance.now()]
    await pause(SAMPLE_MS)
    const share = (cpuUs(pids) - before) / 1_000 / (performance.now() - sinceMs)
    if (share < QUIET) return true
  }
  return false
}
