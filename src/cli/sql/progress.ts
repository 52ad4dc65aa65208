/** A progress indicator for slow requests, shown on a terminal and erased when the response arrives. */
const STEP_MS = 1_000
const CLEAR = '\r\x1b[K'

export class RequestProgress {
  readonly #isShown: boolean
  readonly #afterMs: number

  /** `afterMs` is the delay before the indicator appears. */
  constructor(isWanted: boolean, afterMs = STEP_MS) {
    this.#isShown = isWanted && process.stderr.isTTY === true
    this.#afterMs = afterMs
  }

  /** `before` is printed before the elapsed time, e.g. the number of completed statements. */
  async during<T>(before: string, work: Promise<T>): Promise<T> {
    if (!this.#isShown) return work
    const sinceMs = performance.now()
    let isPrinted = false
    const update = (): void => {
      isPrinted = true
      const seconds = Math.round((performance.now() - sinceMs) / 1000)
      process.stderr.write(`${CLEAR}${before}running for ${seconds} s (Ctrl-C to cancel)`)
      timer = setTimeout(update, STEP_MS)
    }
    let timer = setTimeout(update, this.#afterMs)
    try {
      return await work
    } finally {
      clearTimeout(timer)
      if (isPrinted) process.stderr.write(CLEAR)
    }
  }
}
