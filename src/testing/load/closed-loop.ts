/** Latency statistics of closed-loop load generators. */

export interface LoopStats {
  readonly operations: number
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly maxMs: number
}

/** Statistics for `operations` completed since `sinceMs`. Sorts `latencies` in place. */
export function loopStats(operations: number, latencies: number[], sinceMs: number): LoopStats {
  const seconds = (performance.now() - sinceMs) / 1_000
  latencies.sort((a, b) => a - b)
  const at = (share: number): number =>
    Math.round((latencies[Math.min(Math.floor(latencies.length * share), latencies.length - 1)] ?? 0) * 100) /
    100
  return {
    operations,
    perSecond: Math.round(operations / seconds),
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    maxMs: at(1),
  }
}
