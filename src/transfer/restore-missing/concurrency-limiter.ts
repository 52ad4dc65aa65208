/**
 * An adaptive concurrency limiter. The cluster's own clients have priority: the number of commands in flight drops as
 * soon as latency rises well above its level under light load.
 */
const MIN_CONCURRENCY = 4
const MAX_CONCURRENCY = 512
/** The number of latencies averaged in one sample. */
const SAMPLE = 32
/** A sample is too slow if it exceeds the fastest one by this factor, plus the slack. */
const FACTOR = 2
const SLACK_MS = 20

export class ConcurrencyLimiter {
  readonly #min: number
  readonly #max: number
  #limit: number
  #sumMs = 0
  #count = 0
  #fastestMs = Number.POSITIVE_INFINITY

  constructor(min = MIN_CONCURRENCY, max = MAX_CONCURRENCY) {
    this.#min = min
    this.#max = max
    this.#limit = min
  }

  /** Runs `work` for each item, within the current limit. Stops at the first failure. */
  each<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      let next = 0
      let running = 0
      const run = async (item: T): Promise<void> => {
        const sinceMs = performance.now()
        try {
          await work(item)
        } catch (error) {
          next = items.length
          return reject(error as Error)
        }
        running--
        this.#recordLatency(performance.now() - sinceMs)
        start()
      }
      const start = (): void => {
        for (; running < this.#limit && next < items.length; running++) void run(items[next++] as T)
        if (running === 0) resolve()
      }
      start()
    })
  }

  #recordLatency(ms: number): void {
    this.#sumMs += ms
    if (++this.#count < SAMPLE) return
    const meanMs = this.#sumMs / this.#count
    this.#sumMs = 0
    this.#count = 0
    this.#fastestMs = Math.min(this.#fastestMs, meanMs)
    const isSlow = meanMs > FACTOR * this.#fastestMs + SLACK_MS
    this.#limit = isSlow
      ? Math.max(this.#min, this.#limit >> 1)
      : Math.min(this.#max, this.#limit + Math.max(1, this.#limit >> 1))
  }
}
