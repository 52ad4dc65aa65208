/**
 * Cache benchmark (`npm run bench -- --caches`): the cost of data that does not fit in the caches. Two clusters with
 * the same small caches run the same load, interleaved. One holds ten times the cache size, the other a third of it.
 * All SSTables are read before each run, because the OS may evict files even when it has room: the benchmark measures
 * block cache misses that the page cache serves.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { errorCode } from '../../lib/coded-error.ts'
import { processesOf } from '../../testing/load/costs.ts'
import { openCluster, type TestCluster } from '../../testing/processes/cluster.ts'
import { summarize } from '../../testing/processes/statistics.ts'
import { medians } from './interleave.ts'
import { loadKeys, waitForCompaction } from './loading.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { type MeasuredStats, measuredLoad } from './measured-load.ts'

const MiB = 1024 * 1024
const FLAGS = { 'block-cache-bytes': 16 * MiB, 'memtable-bytes': 8 * MiB }
const CACHES_BYTES = FLAGS['block-cache-bytes'] + FLAGS['memtable-bytes']
/** Size of one key in an SSTable. */
const KEY_BYTES = 200
/** Ratios of data size to cache size. The first is the baseline. */
const SHARES = [1 / 3, 10]
const CONNECTIONS = 64
/** Warm-up rounds, which are not counted. */
const WARM_UPS = 2

type Operation = 'set' | 'get'

/** Medians of all rounds. */
export interface CachesRow extends MeasuredStats {
  readonly operation: Operation
  readonly keys: number
  /** Relative to the baseline in the same round. */
  readonly rateRatio: number
}

interface Filled {
  readonly cluster: TestCluster
  readonly keys: number
}

/** `ms` is the length of one write run. It must span several flushes, which are part of the write cost. */
export async function cachesBench(rounds: number, ms: number, print: Print): Promise<CachesRow[]> {
  const all: Filled[] = []
  try {
    for (const share of SHARES) {
      const filled = {
        cluster: await openCluster({ flags: FLAGS }),
        keys: Math.round((share * CACHES_BYTES) / KEY_BYTES),
      }
      all.push(filled)
      await loadKeys(filled.cluster, 0, filled.keys)
      await waitForCompaction(filled.cluster)
    }
    const rows = [
      ...(await runInterleaved(all, 'set', rounds, ms)),
      ...(await runInterleaved(all, 'get', rounds, ms / 8)),
    ]
    const cells = rows.map((row) => [
      row.operation.toUpperCase(),
      withCommas(row.keys),
      `${withCommas(row.perSecond)}/s`,
      `${row.p50Ms}, ${row.p99Ms}`,
      String(row.cpuUs),
      String(row.cacheMisses),
      `× ${row.rateRatio.toFixed(2)}`,
    ])
    printTable(
      ['', 'keys', 'rate', 'p50, p99 ms', 'CPU us', 'cache misses', 'relative to data that fits'],
      cells,
      print,
    )
    return rows
  } finally {
    await Promise.all(all.map(({ cluster }) => cluster.close()))
  }
}

async function runInterleaved(
  all: readonly Filled[],
  operation: Operation,
  rounds: number,
  ms: number,
): Promise<CachesRow[]> {
  const runs = all.map((filled) => ({ ...filled, samples: [] as MeasuredStats[] }))
  for (let round = 1 - WARM_UPS; round <= rounds; round++) {
    for (const { cluster, keys, samples } of runs) {
      readSSTables(cluster)
      const leader = await cluster.leader()
      const load = { operation, port: leader.options.redisPort, connections: CONNECTIONS, ms, keys }
      const found = await measuredLoad(processesOf([leader, ...cluster.others(leader)]), load)
      if (round > 0) samples.push(found)
      // Otherwise its compactions would overlap the other cluster's run.
      if (operation === 'set') await waitForCompaction(cluster)
    }
  }
  const fitting = runs[0]?.samples ?? []
  return runs.map(({ keys, samples }) => {
    const ratios = samples.map(({ perSecond }, round) => perSecond / (fitting[round]?.perSecond ?? 0))
    return { operation, keys, ...medians(samples), rateRatio: summarize(ratios).median }
  })
}

function readSSTables({ nodes }: TestCluster): void {
  for (const { options } of nodes) {
    const folder = join(options.data, 'store')
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      try {
        if (entry.isFile()) readFileSync(join(folder, entry.name))
      } catch (error) {
        // A compaction has removed the file in the meantime.
        if (errorCode(error) !== 'ENOENT') throw error
      }
    }
  }
}
