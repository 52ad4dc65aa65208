/** Pauses: the type of work that gives up its time slice, or waits, by yielding (P8). */

/** 'again' means that the time slice is over. After 'waiting', the work wakes its task when it can continue. */
export type PauseReason = 'again' | 'waiting'
export type Pauses<Result = void> = Generator<PauseReason, Result, void>

/** The return type of a function that is a generator only if it can wait. */
export type MayPause<Result> = Pauses<Result> | Result

export function isPauses<Result>(work: MayPause<Result>): work is Pauses<Result> {
  return typeof (work as Partial<Pauses<Result>> | null | undefined)?.next === 'function'
}

function* nothing(): Pauses {}

/** For a function that has found nothing to wait for. It saves a generator, because an ended one can be shared. */
export const NO_PAUSE = nothing()

/** Runs work that never waits to its end. */
export function withoutPauses<Result>(work: Pauses<Result>): Result {
  for (;;) {
    const step = work.next()
    if (step.done) return step.value
  }
}
