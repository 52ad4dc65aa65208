/**
 * math.random() for scripts: the drand48() sequence. The caller of the script supplies the seed, so that all nodes draw
 * the same numbers.
 */

const MULTIPLIER = 0x5deece66dn
const INCREMENT = 0xbn
const MASK = (1n << 48n) - 1n
/** The lower bits of every seed. */
const SEED_LOW = 0x330en
const RANDOM_MAX = 0x7fffffff

export class ScriptRandom {
  #state = SEED_LOW
  /** Gives the seed of the run when the first number is drawn; most scripts draw none. */
  firstSeed: (() => number) | null = null

  seed(seed: number): void {
    this.firstSeed = null
    const bits = BigInt.asUintN(32, BigInt(Math.trunc(Number.isFinite(seed) ? seed : 0)))
    this.#state = (bits << 16n) | SEED_LOW
  }

  /** In [0, 1). */
  next(): number {
    if (this.firstSeed !== null) this.seed(this.firstSeed())
    this.#state = (this.#state * MULTIPLIER + INCREMENT) & MASK
    const drawn = Number(this.#state >> 17n)
    return (drawn % RANDOM_MAX) / RANDOM_MAX
  }
}
