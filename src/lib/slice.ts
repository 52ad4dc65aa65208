/** Long work is cut into slices, so that others have their turn between them. */

/** How much may be done now. */
export interface Slice {
  /** Asked before each step; once false, it stays so. */
  goesOn(): boolean
  /** The step that is under way has so much before it: who watches the time looks at it sooner. */
  weigh?(bytes: number): void
}

/** So many steps, whatever they take. */
export class CountedSlice implements Slice {
  #left: number

  constructor(steps: number) {
    this.#left = steps
  }

  goesOn(): boolean {
    return this.#left > 0 && this.#left-- > 0
  }
}

/** Any number of steps, until they have weighed so many bytes. */
export class WeighedSlice implements Slice {
  #left: number

  constructor(bytes: number) {
    this.#left = bytes
  }

  goesOn(): boolean {
    return this.#left > 0
  }

  weigh(bytes: number): void {
    this.#left -= bytes
  }
}
