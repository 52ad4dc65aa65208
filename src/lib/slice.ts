/** Slice: a budget for one portion of long-running work, so that other work can run between portions. */

/** The budget for the work that may be done now. */
export interface Slice {
  /** Called before each step. Once it returns false, it always does. */
  shouldContinue(): boolean
  /** Reports how many bytes the current step is about to process, so that a timed slice checks the clock sooner. */
  weigh?(bytes: number): void
  /** Reports stored data that stays in memory while the work is paused. It throws if that is too much. */
  keep?(bytes: number): void
}

export const NO_TIME: Slice = { shouldContinue: () => false }

/** Allows steps until they have reported this many bytes. */
export class WeighedSlice implements Slice {
  #left: number

  constructor(bytes: number) {
    this.#left = bytes
  }

  shouldContinue(): boolean {
    return this.#left > 0
  }

  weigh(bytes: number): void {
    this.#left -= bytes
  }
}

const COARSE_STEPS = 16

/** For steps that cost less than asking `slice`. Several of them count as one. */
export class CoarseSlice implements Slice {
  readonly #slice: Slice
  #left = 0

  constructor(slice: Slice) {
    this.#slice = slice
  }

  shouldContinue(): boolean {
    if (this.#left === 0 && this.#slice.shouldContinue()) this.#left = COARSE_STEPS
    return this.#left-- > 0
  }
}
