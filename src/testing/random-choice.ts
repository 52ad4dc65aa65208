/** Random choices for generators and simulated clients. Each takes exactly one draw, on which stored seeds depend. */
import { type Random, SeededRandom } from '../lib/random.ts'

/** One of `items`, which must not be empty. */
export function pick<T>(random: Random, items: readonly T[]): T {
  return items[random.below(items.length)] as T
}

/** One of `items`, or undefined if there is none. */
export function pickIfAny<T>(random: Random, items: readonly T[]): T | undefined {
  return items[random.below(Math.max(1, items.length))]
}

/** The choices of a generator, determined by a seed. */
export class SeededChoices {
  readonly #random: Random

  constructor(seed: number) {
    this.#random = new SeededRandom(seed)
  }

  below(bound: number): number {
    return this.#random.below(bound)
  }

  pick<T>(items: readonly T[]): T {
    return pick(this.#random, items)
  }

  /** Calls `make` between zero and `most` times. */
  times<T>(most: number, make: () => T): T[] {
    return Array.from({ length: this.below(most + 1) }, make)
  }
}
