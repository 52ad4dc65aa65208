/** Positional and ordered-set aggregates: first, last and nth value, percentiles and mode. */

import { SqlFailure } from '../errors/failure.ts'
import { retainValue } from '../executor/pipeline/retained-values.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Integer, Interval, Value } from '../types/value.ts'
import { sizeOfValue } from '../types/value-codec.ts'
import type { Collector } from './aggregate.ts'
import { isEqual } from './comparison.ts'
import { addIntervals, negatedInterval, scaleInterval } from './times.ts'

/** The memory of one array slot. */
const SLOT_BYTES = 8

/** `position` is one-based. If it is null, the aggregate's second argument supplies it. */
export class NthValue implements Collector {
  readonly #position: number | null
  #value: Value = null
  #count = 0

  constructor(position: number | null = null) {
    this.#position = position
  }

  add(value: Value, second: Value): void {
    const position = this.#position ?? (second as Integer | null)
    if (position !== null && position <= 0) {
      throw new SqlFailure('INVALID_ARGUMENT', ['argument of nth_value must be greater than zero'])
    }
    this.#count++
    if (this.#count === position) this.#value = retainValue(value)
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
    this.#value = retainValue(value)
  }

  result(): Value {
    return this.#value
  }

  get heldBytes(): number {
    return sizeOfValue(this.#value)
  }
}

/** Computes the result from a non-empty sorted array. `fraction` is between 0 and 1. */
type Choose = (values: readonly Value[], fraction: number) => Value

/** Requires sorted input. */
export class Percentile implements Collector {
  readonly #choose: Choose
  readonly #values: Value[] = []
  #fraction: number | null

  /** If `fraction` is null, the aggregate's second argument supplies it. */
  constructor(choose: Choose, fraction: number | null = null) {
    this.#choose = choose
    this.#fraction = fraction
  }

  add(value: Value, second: Value): void {
    if (second !== null) this.#fraction = second as number
    this.#values.push(value)
  }

  result(): Value {
    return this.#fraction === null || this.#values.length === 0
      ? null
      : this.#choose(this.#values, checkFraction(this.#fraction))
  }

  get heldBytes(): number {
    return SLOT_BYTES * this.#values.length
  }
}

export function checkFraction(fraction: number): number {
  if (fraction >= 0 && fraction <= 1) return fraction
  throw new SqlFailure('OUT_OF_RANGE', [`percentile value ${fraction}`])
}

/** PERCENTILE_CONT: the value at the fraction, interpolated between its neighbours. */
export function continuousPercentile(values: readonly Value[], fraction: number): number {
  const { low, high, part } = neighbours(values, fraction)
  return interpolate(low as number, high as number, part)
}

/** Equal bounds are a special case, because the difference of two infinities is NaN. */
export function interpolate(low: number, high: number, part: number): number {
  return low === high ? low : low + part * (high - low)
}

export function continuousIntervalPercentile(values: readonly Value[], fraction: number): Interval {
  const { low, high, part } = neighbours(values, fraction)
  const distance = addIntervals(high as Interval, negatedInterval(low as Interval))
  return addIntervals(
    scaleInterval(distance, (unit) => unit * part),
    low as Interval,
  )
}

/** The values on either side of the fraction, and its relative position between them. */
function neighbours(values: readonly Value[], fraction: number): { low: Value; high: Value; part: number } {
  const position = fraction * (values.length - 1)
  const before = Math.floor(position)
  return { low: values[before] as Value, high: values[Math.ceil(position)] as Value, part: position - before }
}

/** PERCENTILE_DISC: the first value whose cumulative share reaches the fraction. */
export function discretePercentile(values: readonly Value[], fraction: number): Value {
  return values[Math.max(Math.ceil(fraction * values.length), 1) - 1] as Value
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
