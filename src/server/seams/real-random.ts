/**
 * The real Random, seeded by the operating system. bytes() uses the system's generator directly, because its output
 * becomes ids and salts that must be unguessable.
 */
import { randomBytes } from 'node:crypto'
import { type Random, SeededRandom } from '../../lib/random.ts'

export class RealRandom implements Random {
  readonly #seeded = new SeededRandom(randomBytes(6).readUIntLE(0, 6))

  u32(): number {
    return this.#seeded.u32()
  }

  below(bound: number): number {
    return this.#seeded.below(bound)
  }

  float(): number {
    return this.#seeded.float()
  }

  bytes(size: number): Buffer {
    return randomBytes(size)
  }

  /** Returns an independent generator, whatever the label. */
  fork(_label: string): Random {
    return new RealRandom()
  }
}
