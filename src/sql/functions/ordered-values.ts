/** Positional and ordered-set aggregates: first, last and nth value, percentiles and mode. */

import { SqlFailure } from '../errors/failure.ts'
import { kept } from '../executor/kept-values.ts'
import { sizeOfValue } from '../types/codec.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Integer, Interval, Value } from '../types/value.ts'
import type { Collector } from './aggregate.ts'
import { isEqual } from './comparison.ts'
import { joinIntervals, negatedInterval, scaleInterval } from './times.ts'

/** The memory of one array slot. */
const PLACE_BYTES = 8

/** `position` is one-based. If it is null, the aggregate's second argument supplies it. */
export class ValueAt implements Collector {
  readonly #place: number | null
  #value: Value = null
  #count = 0

  constructor(place: number | null = null) {
    this.#place = place
  }

  add(value: Value, second: Value): void {
    const place = this.#place ?? (second as Integer | null)
    if (place !== null && place <= 0) {
      throw new SqlFailure('INVALID_ARGUMENT', ['argument of nth_value must be greater than zero'])
    }
    this.#count++
    if (this.#count === place) this.#value = kept(value)
  }

  result(): Value {
    return this.#value
  }

  get heldBytes(): number {
    return sizeOfValue(this.#value)
  }
}

export class LastValue implements Collector {
  #value: Value = null

  add(value: Value): void {
    this.#value = kept(value)
  }

  result(): Value {
    return this.#value
  }

  get heldBytes(): number {
    return sizeOfValue(this.#value)
  }
}

/** Computes the result from a non-empty sorted array. `fraction` is between 0 and 1. */
type Choose = (values: readonly Value[], share: number) => Value

/** Requires sorted input. */
export class Percentile implements Collector {
  readonly #choose: Choose
  readonly #values: Value[] = []
  #share: number | null

  /** If `fraction` is null, the aggregate's second argument supplies it. */
  constructor(choose: Choose, share: number | null = null) {
    this.#choose = choose
    this.#share = share
  }

  add(value: Value, second: Value): void {
    if (second !== null) this.#share = second as number
    this.#values.push(value)
  }

  result(): Value {
    return this.#share === null || this.#values.length === 0
      ? null
      : this.#choose(this.#values, checkShare(this.#share))
  }

  get heldBytes(): number {
    return PLACE_BYTES * this.#values.length
  }
}

export function checkShare(share: number): number {
  if (share >= 0 && share <= 1) return share
  throw new SqlFailure('OUT_OF_RANGE', [`percentile value ${share}`])
}

/** PERCENTILE_CONT: the value at the fraction, interpolated between its neighbours. */
export function betweenValues(values: readonly Value[], share: number): number {
  const { low, high, part } = neighbours(values, share)
  return between(low as number, high as number, part)
}

/** Equal bounds are a special case, because the difference of two infinities is NaN. */
export function between(low: number, high: number, part: number): number {
  return low === high ? low : low + part * (high - low)
}

export function betweenIntervals(values: readonly Value[], share: number): Interval {
  const { low, high, part } = neighbours(values, share)
  const distance = joinIntervals(high as Interval, negatedInterval(low as Interval))
  return joinIntervals(
    scaleInterval(distance, (unit) => unit * part),
    low as Interval,
  )
}

/** The values on either side of the fraction, and its relative position between them. */
function neighbours(values: readonly Value[], share: number): { low: Value; high: Value; part: number } {
  const place = share * (values.length - 1)
  const before = Math.floor(place)
  return { low: values[before] as Value, high: values[Math.ceil(place)] as Value, part: place - before }
}

/** PERCENTILE_DISC: the first value whose cumulative share reaches the fraction. */
export function valueBehind(values: readonly Value[], share: number): Value {
  return values[Math.max(Math.ceil(share * values.length), 1) - 1] as Value
}

/** The most frequent value of a sorted input. On a tie, the first one wins. */
export class Mode implements Collector {
  readonly heldBytes = 0
  readonly #isSame: ReturnType<typeof isEqual>
  #best: Value = null
  #bestCount = 0
  /** The first value and the length of the current run of equal values. */
  #last: Value = null
  #count = 0

  constructor(type: SqlType) {
    this.#isSame = isEqual(type)
  }

  add(value: Value): void {
    if (this.#last === null || value === null || !this.#isSame(this.#last, value)) {
      this.#last = value
      this.#count = 0
    }
    this.#count++
    if (this.#count <= this.#bestCount) return
    this.#best = this.#last
    this.#bestCount = this.#count
  }

  result(): Value {
    return this.#best
  }
}
