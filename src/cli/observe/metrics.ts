/** Parser for one scrape of /metrics in Prometheus text format, and histogram helpers. */

type Labels = Readonly<Record<string, string>>

interface Series {
  readonly labels: Labels
  readonly value: number
}

/** Upper bounds in seconds, each with its cumulative count. The last bound is infinite. */
export type HistogramBuckets = readonly (readonly [bound: number, count: number])[]

const SERIES = /^(\w+)(?:\{(.*)\})? (\S+)$/gm
const LABEL = /(\w+)="((?:[^"\\]|\\.)*)"/g

export class MetricsScrape {
  readonly #series = new Map<string, Series[]>()

  constructor(text: string) {
    for (const [, name = '', labels = '', value] of text.matchAll(SERIES)) {
      const named = Object.fromEntries(
        Array.from(labels.matchAll(LABEL), ([, label, labelValue]) => [label, labelValue]),
      )
      const known = this.#series.get(name) ?? []
      known.push({ labels: named, value: Number(value) })
      this.#series.set(name, known)
    }
  }

  /** The series that have all of `labels`. */
  series(name: string, labels: Labels = {}): readonly Series[] {
    const required = Object.entries(labels)
    return (this.#series.get(name) ?? []).filter((one) =>
      required.every(([label, labelValue]) => one.labels[label] === labelValue),
    )
  }

  /** The sum of the matching series, or null if there are none. */
  value(name: string, labels: Labels = {}): number | null {
    const found = this.series(name, labels)
    return found.length === 0 ? null : found.reduce((sum, { value }) => sum + value, 0)
  }

  /** The observations since `before`, or since the node started. */
  buckets(name: string, labels: Labels = {}, before: MetricsScrape | null = null): HistogramBuckets {
    return this.series(`${name}_bucket`, labels).map(({ labels: own, value }) => [
      own.le === '+Inf' ? Number.POSITIVE_INFINITY : Number(own.le),
      value - (before?.value(`${name}_bucket`, own) ?? 0),
    ])
  }
}

export function observations(buckets: HistogramBuckets): number {
  return buckets.at(-1)?.[1] ?? 0
}

/** The number of observations above `seconds`, which must be a bucket bound. */
export function slowerThan(buckets: HistogramBuckets, seconds: number): number {
  return observations(buckets) - (buckets.find(([bound]) => bound >= seconds)?.[1] ?? 0)
}

/** A quantile in milliseconds, interpolated as in Prometheus. Null if there are no observations. */
export function quantileMs(buckets: HistogramBuckets, share: number): number | null {
  const rank = share * observations(buckets)
  const at = buckets.findIndex(([, count]) => count >= rank)
  const [upper, count] = buckets[at] ?? [0, 0]
  const [lower, below] = buckets[at - 1] ?? [0, 0]
  if (rank <= 0) return null
  return (
    1000 * (Number.isFinite(upper) ? lower + ((upper - lower) * (rank - below)) / (count - below) : lower)
  )
}
