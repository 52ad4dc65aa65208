/** Rates and latencies, computed from two samples of a node's counters. */
import { DURATION_BOUNDS } from '../../lib/histogram.ts'
import type { ConsoleMetrics, Timed } from '../wire.ts'

/** Events per second, by histogram bucket. */
export type Rates = Readonly<Record<Timed, readonly number[]>>

/** Returns null if the node restarted between the two samples. */
export function ratesOf(before: ConsoleMetrics, now: ConsoleMetrics): Rates | null {
  const seconds = (now.uptimeMs - before.uptimeMs) / 1_000
  if (before.bootId !== now.bootId || seconds <= 0) return null
  const of = (kind: Timed): number[] =>
    now.durations[kind].map((count, at) => (count - (before.durations[kind][at] ?? 0)) / seconds)
  return { read: of('read'), write: of('write'), sql: of('sql'), sync: of('sync') }
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

/** Sums the buckets of several nodes. */
export function mergeBuckets(all: readonly Rates[], kind: Timed): number[] {
  return (all[0]?.[kind] ?? []).map((_, at) => sum(all.map((rates) => rates[kind][at] ?? 0)))
}

/** Returns a quantile in ms, interpolated within its bucket as Prometheus does, or null without samples. */
export function quantile(buckets: readonly number[], fraction: number): number | null {
  let left = sum(buckets) * fraction
  if (left === 0) return null
  for (const [at, upper] of DURATION_BOUNDS.entries()) {
    const inside = buckets[at] ?? 0
    const lower = DURATION_BOUNDS[at - 1] ?? 0
    if (inside >= left) return 1_000 * (lower + ((upper - lower) * left) / inside)
    left -= inside
  }
  return 1_000 * (DURATION_BOUNDS.at(-1) as number)
}
