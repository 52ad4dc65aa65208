/**
 * An adaptive concurrency limiter. The cluster's own clients have priority: the number of commands in flight drops as
 * soon as latency rises well above its level under light load.
 */
const LEAST = 4
const MOST = 512
/** The number of latencies averaged in one sample. */
const SAMPLE = 32
/** A sample is too slow if it exceeds the fastest one by this factor, plus the slack. */
const FACTOR = 2
const SLACK_MS = 20

export class Pace {
  readonly #least: number
  readonly #most: number
  #width: number
  #sumMs = 0
  #count = 0
  #quickestMs = Number.POSITIVE_INFINITY

  constructor(least = LEAST, most = MOST) {
    this.#least = least
    this.#most = most
    this.#width = least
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
        this.#note(performance.now() - sinceMs)
        start()
      }
      const start = (): void => {
        for (; running < this.#width && next < items.length; running++) void run(items[next++] as T)
        if (running === 0) resolve()
      }
      start()
    })
  }

  #note(ms: number): void {
    this.#sumMs += ms
    if (++this.#count < SAMPLE) return
    const meanMs = this.#sumMs / this.#count
    this.#sumMs = 0
    this.#count = 0
    this.#quickestMs = Math.min(this.#quickestMs, meanMs)
    const isSlow = meanMs > FACTOR * this.#quickestMs + SLACK_MS
    this.#width = isSlow
      ? Math.max(this.#least, this.#width >> 1)
      : Math.min(this.#most, this.#width + Math.max(1, this.#width >> 1))
  }
}
