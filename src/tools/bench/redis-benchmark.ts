/** Wrapper for redis-benchmark (Debian's redis-tools): a closed loop over random 16-byte keys on one port. */

import type { LoopStats } from '../../testing/load/closed-loop.ts'
import { runOrThrow } from '../../testing/processes/executables.ts'

export interface BenchmarkShape {
  readonly operation: 'set' | 'get'
  readonly connections: number
  readonly pipeline: number
  readonly count: number
  /** Default 128. */
  readonly valueBytes?: number
  /** Default 100 000. */
  readonly keys?: number
}

export interface BenchmarkStats extends LoopStats {
  readonly maxMs: number
}

export async function redisBenchmark(port: number, shape: BenchmarkShape): Promise<BenchmarkStats> {
  const { operation, connections, pipeline, count, valueBytes = 128, keys = 100_000 } = shape
  const load = ['-p', port, '-t', operation, '-c', connections, '-P', pipeline, '-n', count]
  const stdout = await runOrThrow(
    'redis-benchmark',
    [...load, '-d', valueBytes, '-r', keys].map(String).concat('--csv'),
  )
  // After the header, one line per test: "test","rps","avg","min","p50","p95","p99","max", all quoted.
  const cells = stdout.trim().split('\n').at(-1)?.replaceAll('"', '').split(',').map(Number) ?? []
  return {
    operations: count,
    perSecond: Math.round(cells[1] ?? 0),
    p50Ms: cells[4] ?? 0,
    p99Ms: cells[6] ?? 0,
    maxMs: cells[7] ?? 0,
  }
}
