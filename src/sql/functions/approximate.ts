/** Approximate aggregates, which use little memory for any input size: HyperLogLog and t-digest. */

import { HalfSipHash } from '../../lib/half-sip-hash.ts'
import { hashKeyOf } from '../executor/pipeline/hash-key.ts'
import { compareValues } from '../types/compare.ts'
import type { Value } from '../types/value.ts'
import type { Collector } from './aggregate.ts'
import { checkFraction, continuousPercentile, interpolate } from './ordered-values.ts'

/** The hash bits that select a register. The error is 1.04 / sqrt(4096), less than 2 %. */
const REGISTER_BITS = 12
const REGISTERS = 2 ** REGISTER_BITS
const HASHES = 2 ** 32
/** For HyperLogLog's harmonic mean, as its paper gives it. */
const MEAN_FACTOR = 0.7213 / (1 + 1.079 / REGISTERS)

const hasher = new HalfSipHash(Buffer.from('distinct'))

/** Estimates the number of distinct values with HyperLogLog (Flajolet et al.). */
export class DistinctEstimate implements Collector {
  readonly heldBytes = REGISTERS
  readonly #registers = new Uint8Array(REGISTERS)

  add(value: Value): void {
    const hash = hasher.hash(Buffer.from(String(hashKeyOf(value))))
    const register = hash >>> (32 - REGISTER_BITS)
    // A sentinel bit bounds the run of zeros when the rest of the hash is 0.
    const rank = Math.clz32((hash << REGISTER_BITS) | (1 << (REGISTER_BITS - 1))) + 1
    if (rank > (this.#registers[register] as number)) this.#registers[register] = rank
  }

  result(): Value {
    let sum = 0
    let empty = 0
    for (const rank of this.#registers) {
      sum += 2 ** -rank
      if (rank === 0) empty++
    }
    const found = (MEAN_FACTOR * REGISTERS * REGISTERS) / sum
    // Small range correction: linear counting of the empty registers is more accurate.
    if (found <= 2.5 * REGISTERS && empty > 0) return Math.round(REGISTERS * Math.log(REGISTERS / empty))
    // Large range correction, for hash collisions.
    return Math.round(
      found <= HASHES / 30 ? found : -HASHES * Math.log(1 - Math.min(found / HASHES, 0.999_999)),
    )
  }
}

/** The number of values buffered before a merge. Below this count the result is exact. */
const BUFFER_SIZE = 1_024
/** Higher values give smaller centroids. A billion values make about 800 of them. */
const COMPRESSION = 100
const NUMBER_BYTES = 8
const CENTROID_BYTES = 40

interface Centroid {
  readonly mean: number
  readonly count: number
}

/**
 * Estimates a percentile with a t-digest (Dunning). Neighbouring values are merged into centroids, which are large in
 * the middle and single values at both ends.
 */
export class PercentileEstimate implements Collector {
  #fraction: number | null
  #buffer: number[] = []
  #centroids: readonly Centroid[] = []
  #count = 0

  /** If `fraction` is null, the aggregate's second argument supplies it. */
  constructor(fraction: number | null = null) {
    this.#fraction = fraction
  }

  add(value: Value, second: Value): void {
    if (second !== null) this.#fraction = second as number
    this.#buffer.push(value as number)
    this.#count++
    if (this.#buffer.length === BUFFER_SIZE) this.#merge()
  }

  result(): Value {
    if (this.#fraction === null || this.#count === 0) return null
    const fraction = checkFraction(this.#fraction)
    if (this.#centroids.length === 0) return continuousPercentile(this.#buffer.sort(compareValues), fraction)
    this.#merge()
    const rank = fraction * (this.#count - 1)
    let before = 0
    let last = { at: 0, mean: 0 }
    for (const { mean, count } of this.#centroids) {
      const at = before + (count - 1) / 2
      if (rank <= at) {
        return at === last.at ? mean : interpolate(last.mean, mean, (rank - last.at) / (at - last.at))
      }
      last = { at, mean }
      before += count
    }
    return last.mean
  }

  get heldBytes(): number {
    return NUMBER_BYTES * this.#buffer.length + CENTROID_BYTES * this.#centroids.length
  }

  #merge(): void {
    const single = this.#buffer.map((mean) => ({ mean, count: 1 }))
    const [first, ...others] = [...this.#centroids, ...single].sort((a, b) => compareValues(a.mean, b.mean))
    this.#buffer = []
    if (first === undefined) return
    const centroids: Centroid[] = []
    let before = 0
    let centroid = first
    for (const next of others) {
      const count = centroid.count + next.count
      const middle = (before + count / 2) / this.#count
      const isNear = count <= (4 * this.#count * middle * (1 - middle)) / COMPRESSION
      if (isNear && hasMiddle(centroid.mean, next.mean)) {
        centroid = { mean: interpolate(centroid.mean, next.mean, next.count / count), count }
      } else {
        centroids.push(centroid)
        before += centroid.count
        centroid = next
      }
    }
    this.#centroids = [...centroids, centroid]
  }
}

/** An infinity cannot be averaged with a different number. */
function hasMiddle(one: number, other: number): boolean {
  return one === other || (Number.isFinite(one) && Number.isFinite(other))
}
