/**
 * Generator of random HyperLogLog commands for differential tests against redis-server. PFCOUNT always names several
 * keys, because with one key Redis writes the count into the value, and the bytes would differ from then on.
 */
import { SeededChoices } from '../random-choice.ts'
import type { TestArgument } from './engine-client.ts'

const KEYS = ['hll1', 'hll2', 'hll3', 'hll4']
const FAR_SECONDS = 20_000_000_000

export class HyperLogLogGenerator {
  readonly draw: SeededChoices
  readonly #elementsMax: number

  /** `elementsMax` limits one PFADD. */
  constructor(seed: number, elementsMax = 5) {
    this.draw = new SeededChoices(seed)
    this.#elementsMax = elementsMax
  }

  readonly key = (): string => this.draw.pick(KEYS)

  /** Short ones repeat. Long ones have every length around the hash function's words of 8 bytes. */
  readonly element = (): string => {
    if (this.draw.below(4) === 0) return String(this.draw.below(50))
    return this.draw.times(35, () => String.fromCharCode(this.draw.below(256))).join('')
  }

  command(): TestArgument[] {
    const { draw, key } = this
    switch (draw.below(16)) {
      case 0:
      case 1:
        return ['PFCOUNT', key(), key(), ...draw.times(2, key)]
      case 2:
      case 3:
        return ['PFMERGE', key(), ...draw.times(2, key)]
      case 4:
      case 5:
      case 6:
        return ['GET', key()]
      case 7:
        return ['DEL', key()]
      case 8:
        return draw.pick([
          ['EXPIREAT', key(), FAR_SECONDS],
          ['EXPIRETIME', key()],
          ['PFDEBUG', 'encoding', key()],
          ['PFDEBUG', 'unknown', key()],
        ])
      default:
        return ['PFADD', key(), ...draw.times(this.#elementsMax, this.element)]
    }
  }
}
