/** A slice of a fixed number of steps, with which tests interrupt resumable work at chosen points. */

import type { Slice } from '../lib/slice.ts'

export class CountedSlice implements Slice {
  #left: number

  constructor(steps: number) {
    this.#left = steps
  }

  shouldContinue(): boolean {
    return this.#left > 0 && this.#left-- > 0
  }
}
