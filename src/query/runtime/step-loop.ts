/**
 * StepLoop: a trampoline for steps that may finish synchronously or later. Synchronous steps continue in a loop and not
 * by recursion, because there may be thousands.
 */
export class StepLoop {
  readonly #step: () => void
  #isStepping = false
  #isDue = false

  constructor(step: () => void) {
    this.#step = step
  }

  /** Starts the first step, or the next one after a step has finished. */
  next(): void {
    this.#isDue = true
    if (this.#isStepping) return
    this.#isStepping = true
    while (this.#isDue) {
      this.#isDue = false
      this.#step()
    }
    this.#isStepping = false
  }
}
