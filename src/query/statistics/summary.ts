/** Column summaries (O1): reduces the sampled values of a column to its statistics, and keeps those small. */

import { sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import type { ColumnStatistics, TableStatistics } from '../../sql/planner/statistics.ts'
import { compareValues } from '../../sql/types/compare.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'

/** Undefined stands for a value that was not kept. It counts as different from all others. */
export type SampledValue = Value | undefined

const MAX_COMMON = 100
const MAX_BUCKETS = 100
/** A value is common if its count exceeds that of a typical one by this many standard deviations. */
const DEVIATIONS = 4.5
/** The memory of a column's statistics without their lists. */
const COLUMN_BYTES = 200

interface ValueCount {
  readonly value: Value
  count: number
}

/** `sample` comes from a table of `rows` rows, which is known to have at most `maxDistinct` values. */
export function summarize(
  type: SqlType,
  sample: readonly SampledValue[],
  rows: number,
  maxDistinct = rows,
): ColumnStatistics {
  const sorted = sample.filter((value) => value !== undefined && value !== null).sort(compareValues)
  const counts: ValueCount[] = []
  for (const value of sorted) {
    const last = counts.at(-1)
    if (last !== undefined && compareValues(last.value, value) === 0) last.count++
    else counts.push({ value, count: 1 })
  }
  const omitted = sample.filter((value) => value === undefined).length
  const present = sorted.length + omitted
  const share = Math.min(1, sample.length / rows)
  const common = commonOf(counts, share)
  const others = counts.filter((one) => !common.has(one))
  const rest: Value[] = []
  for (const { value, count } of others) for (let i = 0; i < count; i++) rest.push(value)
  // The estimator of Haas and Stokes. It assumes similar frequencies, so it is applied without the common values.
  const singles = omitted + others.filter(({ count }) => count === 1).length
  const rare = (omitted + others.length) / (1 - ((1 - share) * singles) / Math.max(1, omitted + rest.length))
  const kept = counts.filter((one) => common.has(one))
  return {
    type,
    nullFraction: 1 - present / sample.length,
    distinct: Math.round(Math.max(omitted + counts.length, Math.min(maxDistinct, common.size + rare))),
    common: kept.map(({ value }) => value),
    frequencies: kept.map(({ count }) => count / sample.length),
    otherFraction: (omitted + rest.length) / sample.length,
    histogram: boundsOf(rest, MAX_BUCKETS),
  }
}

function commonOf(counts: readonly ValueCount[], share: number): ReadonlySet<ValueCount> {
  const repeated = counts.filter(({ count }) => count > 1).sort((a, b) => b.count - a.count)
  if (counts.length <= MAX_COMMON) return new Set(repeated)
  const median = repeated[counts.length >> 1]?.count ?? 1
  const least = Math.max(1.25 * median, median + DEVIATIONS * Math.sqrt(median * (1 - share)))
  return new Set(repeated.slice(0, MAX_COMMON).filter(({ count }) => count > least))
}

function boundsOf(sorted: readonly Value[], buckets: number): readonly Value[] {
  if (sorted.length <= buckets + 1) return sorted
  const step = (sorted.length - 1) / buckets
  return Array.from({ length: buckets + 1 }, (_bound, at) => sorted[Math.round(at * step)] as Value)
}

export function bytesOfStatistics(statistics: TableStatistics | null): number {
  let bytes = 0
  for (const { common, histogram } of statistics?.columns.values() ?? [])
    bytes +=
      COLUMN_BYTES + sizeOfValues([...common, ...histogram]) + 8 * (2 * common.length + histogram.length)
  return bytes
}

/** Halves the longest lists. Returns null if they cannot get shorter. */
export function coarser(statistics: TableStatistics): TableStatistics | null {
  const lengths = [...statistics.columns.values()].flatMap(({ common, histogram }) => [
    common.length,
    histogram.length - 1,
  ])
  const length = Math.max(0, ...lengths) >> 1
  if (length === 0) return null
  const columns = [...statistics.columns].map(([key, column]) => [key, shortened(column, length)] as const)
  return { ...statistics, columns: new Map(columns) }
}

function shortened(column: ColumnStatistics, length: number): ColumnStatistics {
  const least = column.frequencies.toSorted((a, b) => b - a)[length] ?? 0
  const isKept = (_item: unknown, at: number): boolean => (column.frequencies[at] as number) > least
  const dropped = column.common.filter((value, at) => !isKept(value, at))
  const moved = column.frequencies.reduce((sum, one) => (one > least ? sum : sum + one), 0)
  return {
    ...column,
    common: column.common.filter(isKept),
    frequencies: column.frequencies.filter(isKept),
    otherFraction: column.otherFraction + moved,
    histogram: boundsOf(moved > column.otherFraction ? dropped : column.histogram, length),
  }
}
