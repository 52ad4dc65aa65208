/**
 * Backup benchmark (`npm run bench -- --backup`): the effect of a backup on clients. 64 clients write to the leader of
 * three nodes in a closed loop while `kvorum backup` repeatedly copies half a gigabyte from a follower, from the
 * leader, or not at all. The three cases are interleaved, so that noise on the machine affects them equally.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { type TestCluster, withCluster } from '../../testing/processes/cluster.ts'
import { runKvorumOrThrow, urlOf } from '../../testing/processes/kvorum.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { machineInfo } from '../../testing/processes/statistics.ts'
import type { Print } from './markdown-table.ts'
import { type BenchmarkStats, redisBenchmark } from './redis-benchmark.ts'

const CONNECTIONS = 64
const FILL_BYTES = 1_000
const ROUNDS = 3

export interface BackupRow extends BenchmarkStats {
  readonly from: 'nobody' | 'follower' | 'leader'
  /** Throughput of the backups, in MB/s. */
  readonly copiedMb: number
  readonly load1: number
}

/** Loads `keys` values of one kilobyte, then runs `count` writes per round. */
export async function backupBench(keys: number, count: number, print: Print): Promise<BackupRow[]> {
  return withCluster({}, async (cluster) => {
    const leader = await cluster.leader()
    const follower = cluster.others(leader)[0] ?? leader
    const port = leader.options.redisPort
    const fill = { operation: 'set', connections: 50, pipeline: 16 } as const
    await redisBenchmark(port, { ...fill, count: keys, keys, valueBytes: FILL_BYTES })
    const rows: BackupRow[] = []
    for (let round = 0; round < ROUNDS; round++) {
      for (const [from, node] of [
        ['nobody', null],
        ['follower', follower],
        ['leader', leader],
      ] as const) {
        const copying = node === null ? null : new BackupLoop(cluster, node)
        const shape = { operation: 'set', connections: CONNECTIONS, pipeline: 1, count } as const
        const stats = await redisBenchmark(port, shape)
        const row = { from, ...stats, copiedMb: (await copying?.stop()) ?? 0, load1: machineInfo().load1 }
        rows.push(row)
        print(line(row))
      }
    }
    return rows
  })
}

/** Takes full backups from one node, back to back. */
class BackupLoop {
  readonly #startMs = performance.now()
  readonly #done: Promise<number>
  #isStopped = false

  constructor({ folder }: TestCluster, node: NodeProcess) {
    this.#done = this.#run(join(folder, 'backups'), urlOf(node))
  }

  /** Waits for the current backup to finish and returns the throughput in MB/s. */
  async stop(): Promise<number> {
    this.#isStopped = true
    const bytes = await this.#done
    return Math.round(bytes / 1_000 / (performance.now() - this.#startMs))
  }

  async #run(destination: string, url: string): Promise<number> {
    let bytes = 0
    while (!this.#isStopped) {
      const stdout = await runKvorumOrThrow('-u', url, 'backup', '--to', destination, '--json')
      bytes += (JSON.parse(stdout) as { copiedBytes: number }).copiedBytes
      rmSync(destination, { recursive: true, force: true })
    }
    return bytes
  }
}

function line({ from, perSecond, p50Ms, p99Ms, maxMs, copiedMb, load1 }: BackupRow): string {
  const copied = from === 'nobody' ? '' : `, copied at ${copiedMb} MB/s`
  const stats = `p50 ${p50Ms} ms, p99 ${p99Ms} ms, longest ${maxMs} ms`
  return `backup from ${from.padEnd(9)} ${String(perSecond).padStart(7)}/s  ${stats}${copied} (load ${load1})`
}
