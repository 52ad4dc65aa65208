/** Aggregates that take little memory, however many values come, and are nearly right. */

import { HalfSipHash } from '../../lib/half-sip-hash.ts'
import { identityOf } from '../executor/identity.ts'
import { compareValues } from '../types/compare.ts'
import type { Value } from '../types/value.ts'
import type { Collector } from './aggregate.ts'
import { between, betweenValues, checkShare } from './ordered-values.ts'

/** So many bits of a hash choose a register: the error is 1.04 / sqrt(4096), less than 2 %. */
const REGISTER_BITS = 12
const REGISTERS = 2 ** REGISTER_BITS
const HASHES = 2 ** 32
/** For HyperLogLog's harmonic mean, as its paper gives it. */
const MEAN_FACTOR = 0.7213 / (1 + 1.079 / REGISTERS)

const hasher = new HalfSipHash(Buffer.from('distinct'))

/** How many different values there are, by HyperLogLog (Flajolet and others). */
export class DistinctEstimate implements Collector {
  readonly heldBytes = REGISTERS
  readonly #registers = new Uint8Array(REGISTERS)

  add(value: Value): void {
    const hash = hasher.hash(Buffer.from(String(identityOf(value))))
    const register = hash >>> (32 - REGISTER_BITS)
    // The bit behind the rest ends the zeros of a hash that has nothing else.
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
    // Of few values the registers that none has met say more.
    if (found <= 2.5 * REGISTERS && empty > 0) return Math.round(REGISTERS * Math.log(REGISTERS / empty))
    // Of many, some share their hashes.
    return Math.round(
      found <= HASHES / 30 ? found : -HASHES * Math.log(1 - Math.min(found / HASHES, 0.999_999)),
    )
  }
}

/** Values that are held before they are merged; up to so many the result is exact. */
const HELD = 1_024
/** The more, the smaller are the groups: a billion values make about 800. */
const FINENESS = 100
const NUMBER_BYTES = 8
const GROUP_BYTES = 40

interface Group {
  readonly mean: number
  readonly count: number
}

/**
 * A share of many numbers by a t-digest (Dunning): neighbours are merged into groups, which are large in the middle and
 * single values at both ends.
 */
export class PercentileEstimate implements Collector {
  #share: number | null
  #held: number[] = []
  #groups: readonly Group[] = []
  #count = 0

  /** Without a share it is the second argument. */
  constructor(share: number | null = null) {
    this.#share = share
  }

  add(value: Value, second: Value): void {
    if (second !== null) this.#share = second as number
    this.#held.push(value as number)
    this.#count++
    if (this.#held.length === HELD) this.#merge()
  }

  result(): Value {
    if (this.#share === null || this.#count === 0) return null
    const share = checkShare(this.#share)
    if (this.#groups.length === 0) return betweenValues(this.#held.sort(compareValues), share)
    this.#merge()
    const place = share * (this.#count - 1)
    let before = 0
    let last = { at: 0, mean: 0 }
    for (const { mean, count } of this.#groups) {
      const at = before + (count - 1) / 2
      if (place <= at) {
        return at === last.at ? mean : between(last.mean, mean, (place - last.at) / (at - last.at))
      }
      last = { at, mean }
      before += count
    }
    return last.mean
  }

  get heldBytes(): number {
    return NUMBER_BYTES * this.#held.length + GROUP_BYTES * this.#groups.length
  }

  #merge(): void {
    const single = this.#held.map((mean) => ({ mean, count: 1 }))
    const [first, ...others] = [...this.#groups, ...single].sort((a, b) => compareValues(a.mean, b.mean))
    this.#held = []
    if (first === undefined) return
    const groups: Group[] = []
    let before = 0
    let group = first
    for (const next of others) {
      const count = group.count + next.count
      const middle = (before + count / 2) / this.#count
      const isNear = count <= (4 * this.#count * middle * (1 - middle)) / FINENESS
      if (isNear && hasMiddle(group.mean, next.mean)) {
        group = { mean: between(group.mean, next.mean, next.count / count), count }
      } else {
        groups.push(group)
        before += group.count
        group = next
      }
    }
    this.#groups = [...groups, group]
  }
}

/** Not between an infinity and another number. */
function hasMiddle(one: number, other: number): boolean {
  return one === other || (Number.isFinite(one) && Number.isFinite(other))
}
