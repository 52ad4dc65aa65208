/** Chart history: one point per second, kept in the page for ten minutes. */

import { bestMetrics, type PolledCluster } from '../model/cluster-view.ts'
import { Observable } from '../ui/store.ts'
import { type ChartPoint, carried } from './boot.ts'
import { mergeBuckets, quantile, sum } from './rates.ts'

export const KEPT_MS = 600_000
/** Lines are not drawn across a longer gap in the data. */
const GAP_MS = 10_000

export const points = new Observable<readonly ChartPoint[]>(carried?.points ?? [])

export function addPoint(view: PolledCluster): void {
  const atMs = Date.now()
  const kept = points.value.filter((point) => point.atMs > atMs - KEPT_MS && point.atMs < atMs)
  const lastMs = kept.at(-1)?.atMs ?? atMs
  if (atMs - lastMs > GAP_MS) kept.push({ atMs: lastMs + 1, values: {} })
  const known = valuesOf(view).flatMap(([name, value]) => (value == null ? [] : [[name, value]]))
  points.set([...kept, { atMs, values: Object.fromEntries(known) }])
}

function valuesOf(view: PolledCluster): (readonly [string, number | null | undefined])[] {
  const all = view.members.flatMap(({ rates }) => rates ?? [])
  const kinds = all.length === 0 ? [] : (['read', 'write', 'sql'] as const)
  return [
    ...kinds.flatMap((kind) => {
      const buckets = mergeBuckets(all, kind)
      return [
        [`rate:${kind}`, sum(buckets)],
        [`p50:${kind}`, quantile(buckets, 0.5)],
        [`p99:${kind}`, quantile(buckets, 0.99)],
      ] as const
    }),
    ...(bestMetrics(view)?.peers ?? []).map(({ name, lag }) => [`lag:${name}`, lag] as const),
    ...view.members.flatMap(
      ({ node, figures, rates }) =>
        [
          [`sync:${node}`, rates && quantile(rates.sync, 0.99)],
          [`memory:${node}`, figures?.memoryBytes],
          [`clients:${node}`, figures?.clients],
        ] as const,
    ),
  ]
}
