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

  /** True in `percent` of 100 calls. */
  chance(percent: number): boolean {
    return this.below(100) < percent
  }

  /** Calls one of the functions. Each is chosen in proportion to its weight. */
  weighted<T>(...options: readonly (readonly [weight: number, make: () => T])[]): T {
    let left = this.below(options.reduce((sum, [weight]) => sum + weight, 0))
    for (const [weight, make] of options) {
      left -= weight
      if (left < 0) return make()
    }
    throw new Error('All weights are zero')
  }

  /** Between one and `most` different items, in random order. */
  some<T>(items: readonly T[], most: number): T[] {
    const left = [...items]
    return Array.from({ length: 1 + this.below(most) }).flatMap(() => left.splice(this.below(left.length), 1))
  }

  /** Calls `make` between zero and `most` times. */
  times<T>(most: number, make: () => T): T[] {
    return Array.from({ length: this.below(most + 1) }, make)
  }
}
