/**
 * Steps that follow each other, each at once or later. One that ends within its call goes on in a loop, not in a call
 * within a call: there may be thousands.
 */
export class StepLoop {
  readonly #step: () => void
  #isStepping = false
  #hasPassed = false

  constructor(step: () => void) {
    this.#step = step
  }

  /** Begins the next step: the first one, or when one has ended. */
  next(): void {
    this.#hasPassed = true
    if (this.#isStepping) return
    this.#isStepping = true
    while (this.#hasPassed) {
      this.#hasPassed = false
      this.#step()
    }
    this.#isStepping = false
  }
}
