/** Long work: a computation that its caller can either run in time slices or finish at once. */

/** It yields wherever it can be interrupted, which should be at least every few milliseconds. */
export type LongWork<Result> = Generator<void, Result, void>

export function atOnce<Result>(work: LongWork<Result>): Result {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}
