/** Benchmark statistics. Only successful requests count towards throughput and latency. */
import { createHistogram, type RecordableHistogram } from 'node:perf_hooks'

export interface BenchStats {
  readonly requests: number
  readonly per_second: number
  /** Null if there were no requests. */
  readonly p50_ms: number | null
  readonly p99_ms: number | null
  readonly max_ms: number | null
}

/** Maximum number of distinct error messages that are counted separately. */
const REASONS_MAX = 20

export class BenchRecorder {
  /** In microseconds. */
  readonly #reads = createHistogram()
  readonly #writes = createHistogram()
  /** Number of failures by error message. */
  readonly reasons = new Map<string, number>()
  errors = 0
  /** Completed requests, including failed ones. */
  ended = 0

  succeed(isRead: boolean, ms: number): void {
    this.ended++
    const histogram = isRead ? this.#reads : this.#writes
    histogram.record(Math.max(1, Math.round(ms * 1000)))
  }

  fail(message: string, count = 1): void {
    const reason = this.reasons.has(message) || this.reasons.size < REASONS_MAX ? message : 'others'
    this.reasons.set(reason, (this.reasons.get(reason) ?? 0) + count)
    this.errors += count
    this.ended += count
  }

  stats(seconds: number): Readonly<Record<'reads' | 'writes' | 'all', BenchStats>> {
    const all = createHistogram()
    all.add(this.#reads)
    all.add(this.#writes)
    return {
      reads: statsOf(this.#reads, seconds),
      writes: statsOf(this.#writes, seconds),
      all: statsOf(all, seconds),
    }
  }
}

function statsOf(histogram: RecordableHistogram, seconds: number): BenchStats {
  const requests = histogram.count
  const ms = (percent: number): number | null =>
    requests === 0 ? null : histogram.percentile(percent) / 1000
  return {
    requests,
    per_second: requests === 0 ? 0 : Math.round(requests / seconds),
    p50_ms: ms(50),
    p99_ms: ms(99),
    max_ms: ms(100),
  }
}
