/**
 * Growth benchmark (`npm run bench -- --growth`): three nodes whose data outgrows their caches. It measures the load
 * rate, random writes and reads, startup time, memory and disk usage. A step that might not fit on the disk is refused.
 * Given a directory, it keeps the nodes' data there, so a run that hits its time limit can be resumed.
 */

import { processesOf } from '../../testing/load/costs.ts'
import type { TestCluster } from '../../testing/processes/cluster.ts'
import { runOrThrow } from '../../testing/processes/executables.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { memoryBytes } from '../../testing/processes/statistics.ts'
import { until } from '../../testing/processes/wait.ts'
import { type GrowthDirectory, openGrowthDirectory } from './growth-directory.ts'
import { loadKeys, waitForCompaction } from './loading.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { type MeasuredStats, measuredLoad } from './measured-load.ts'

const MB = 1_000_000
const CONNECTIONS = 64
/** An interrupted run loses at most this many keys. */
const PART = 500_000
const WARM_UP_MS = 3_000
const START_MS = 600_000

export interface GrowthRow {
  readonly keys: number
  readonly loadedPerSecond: number
  readonly set: MeasuredStats
  readonly get: MeasuredStats
  /** Time until a killed follower is ready again. */
  readonly startSeconds: number
  /** The maximum over all nodes. */
  readonly memoryMb: number
  readonly diskMb: number
}

export interface GrowthOptions {
  /** Numbers of keys, ascending. */
  readonly steps: readonly number[]
  /** Duration of the writes at each step, and also of the reads. */
  readonly ms: number
  /** Where the data is kept. '' means a temporary directory. */
  readonly folder: string
  /** No long step starts after this time. */
  readonly minutes: number
}

export async function growthBench(options: GrowthOptions, print: Print): Promise<readonly GrowthRow[]> {
  const { steps, ms, minutes } = options
  const endMs = performance.now() + 60_000 * minutes
  const folder = await openGrowthDirectory(options.folder)
  try {
    for (const keys of steps) {
      if (folder.rows.some((row) => row.keys === keys)) continue
      const refusal = folder.refusal(keys)
      if (refusal !== null) {
        print(refusal)
        break
      }
      const cluster = await folder.start()
      if (!(await load(folder, cluster, keys, endMs)) || !(await waitForCompaction(cluster, endMs))) {
        print(`${withCommas(folder.loaded)} of ${withCommas(keys)} keys: call it again, and it goes on`)
        break
      }
      folder.add(await measure(cluster, folder, keys, ms))
      print(`${withCommas(keys)} keys: measured`)
    }
    report(folder.rows, print)
    return folder.rows
  } finally {
    await folder.close()
  }
}

/** Returns false if time ran out first. */
async function load(
  folder: GrowthDirectory,
  cluster: TestCluster,
  keys: number,
  endMs: number,
): Promise<boolean> {
  while (folder.loaded < keys && performance.now() < endMs) {
    const sinceMs = performance.now()
    const end = Math.min(keys, folder.loaded + PART)
    await loadKeys(cluster, folder.loaded, end)
    folder.recordLoaded(end, performance.now() - sinceMs)
  }
  return folder.loaded >= keys
}

async function measure(
  cluster: TestCluster,
  folder: GrowthDirectory,
  keys: number,
  ms: number,
): Promise<GrowthRow> {
  const leader = await cluster.leader()
  const nodes = [leader, ...cluster.others(leader)]
  const members = processesOf(nodes)
  const run = async (operation: 'set' | 'get'): Promise<MeasuredStats> => {
    const work = { operation, port: leader.options.redisPort, connections: CONNECTIONS, keys } as const
    await measuredLoad(members, { ...work, ms: WARM_UP_MS })
    return measuredLoad(members, { ...work, ms })
  }
  const set = await run('set')
  const get = await run('get')
  const memoryMb = Math.max(...nodes.map(({ pid }) => Math.round(memoryBytes(pid, 'VmRSS') / MB)))
  const diskMb = Math.max(...(await Promise.all(nodes.map(diskOf))))
  const startSeconds = await startOf(nodes[1] ?? leader)
  return { keys, loadedPerSecond: folder.loadedPerSecond, set, get, startSeconds, memoryMb, diskMb }
}

/** Seconds from the start of the process until it is ready. */
async function startOf(node: NodeProcess): Promise<number> {
  await node.kill()
  const sinceMs = performance.now()
  node.start()
  await until(`${node.name} to be ready`, () => node.isReady(), START_MS)
  return Math.round((performance.now() - sinceMs) / 100) / 10
}

async function diskOf({ options }: NodeProcess): Promise<number> {
  const stdout = await runOrThrow('du', ['-sk', options.data])
  return Math.round((Number.parseInt(stdout, 10) * 1024) / MB)
}

function report(rows: readonly GrowthRow[], print: Print): void {
  if (rows.length === 0) return
  const cellsOf = ({ perSecond, p50Ms, p99Ms, cpuUs, cacheMisses }: MeasuredStats): string[] => [
    `${withCommas(perSecond)}/s`,
    `${p50Ms}, ${p99Ms}`,
    String(cpuUs),
    String(cacheMisses),
  ]
  const cells = rows.map((row) => [
    withCommas(row.keys),
    `${withCommas(row.loadedPerSecond)}/s`,
    ...cellsOf(row.set),
    String(row.set.applyMisses),
    ...cellsOf(row.get),
    `${row.startSeconds} s`,
    `${withCommas(row.memoryMb)} MB`,
    `${withCommas(row.diskMb)} MB`,
  ])
  const costs = ['p50, p99 ms', 'CPU us', 'cache misses']
  const [set, get] = [
    ['SET', ...costs, 'waits for records'],
    ['GET', ...costs],
  ]
  printTable(['keys', 'loading', ...set, ...get, 'start', 'memory', 'disk'], cells, print)
}
