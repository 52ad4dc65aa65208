/**
 * A histogram for metrics, with fixed bounds. Recording a value increments one array element and allocates nothing. It
 * is rendered only on request.
 */

/** Upper bounds for durations in seconds, from 50 us to 10 s. */
export const DURATION_BOUNDS: readonly number[] = [
  0.00005, 0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
]

export class Histogram {
  readonly bounds: readonly number[]
  /** The count of each bucket, not cumulative. The last bucket holds the values above every bound. */
  readonly counts: Float64Array
  sum = 0

  /** `bounds`: upper bounds, inclusive, ascending. */
  constructor(bounds: readonly number[] = DURATION_BOUNDS) {
    this.bounds = bounds
    this.counts = new Float64Array(bounds.length + 1)
  }

  /**
   * A negative value counts as 0, because the sum is exported as a counter. Callers read the clock once per event-loop
   * iteration, so a duration that began later in that iteration comes out slightly negative.
   */
  record(measured: number): void {
    const value = Math.max(measured, 0)
    const { bounds, counts } = this
    let low = 0
    let high = bounds.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (value <= (bounds[middle] as number)) high = middle
      else low = middle + 1
    }
    counts[low] = (counts[low] as number) + 1
    this.sum += value
  }

  /** Adds the values of a histogram with the same bounds. */
  add({ counts, sum }: Histogram): void {
    for (const [bucket, count] of counts.entries())
      this.counts[bucket] = (this.counts[bucket] as number) + count
    this.sum += sum
  }

  get count(): number {
    let count = 0
    for (const bucket of this.counts) count += bucket
    return count
  }
}
