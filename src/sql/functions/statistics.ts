/**
 * Statistical aggregates: variance, covariance and regression, in one pass (Youngs-Cramer). The sums of squares are of
 * the deviations from the mean.
 */

import type { Value } from '../types/value.ts'
import type { Collector } from './aggregate.ts'

/** `result` computes the result from the sum of squares and the count. */
export class Variance implements Collector {
  readonly heldBytes = 0
  readonly #result: (squares: number, count: number) => Value
  #count = 0
  #sum = 0
  #squares = 0

  constructor(result: (squares: number, count: number) => Value) {
    this.#result = result
  }

  add(value: Value): void {
    const x = value as number
    this.#count++
    this.#sum += x
    if (this.#count === 1) return
    const distance = x * this.#count - this.#sum
    this.#squares += (distance * distance) / (this.#count * (this.#count - 1))
  }

  merge(other: this): void {
    if (this.#count > 0 && other.#count > 0) {
      const distance = this.#sum / this.#count - other.#sum / other.#count
      this.#squares += (this.#count * other.#count * distance * distance) / (this.#count + other.#count)
    }
    this.#count += other.#count
    this.#sum += other.#sum
    this.#squares += other.#squares
  }

  result(): Value {
    return this.#count === 0 ? null : this.#result(this.#squares, this.#count)
  }
}

export interface PairSums {
  readonly count: number
  readonly x: number
  readonly y: number
  /** Sums of products of the deviations from the means. */
  readonly xx: number
  readonly yy: number
  readonly xy: number
}

/** Collects the pairs (y, x) in which neither value is NULL. */
export class Covariance implements Collector {
  readonly heldBytes = 0
  readonly #result: (sums: PairSums) => Value
  readonly #emptyResult: Value
  #count = 0
  #sumX = 0
  #sumY = 0
  #xx = 0
  #yy = 0
  #xy = 0

  constructor(result: (sums: PairSums) => Value, emptyResult: Value = null) {
    this.#result = result
    this.#emptyResult = emptyResult
  }

  add(first: Value, second: Value): void {
    if (second === null) return
    const [y, x] = [first as number, second as number]
    this.#count++
    this.#sumX += x
    this.#sumY += y
    if (this.#count === 1) return
    const scale = 1 / (this.#count * (this.#count - 1))
    const distanceX = x * this.#count - this.#sumX
    const distanceY = y * this.#count - this.#sumY
    this.#xx += distanceX * distanceX * scale
    this.#yy += distanceY * distanceY * scale
    this.#xy += distanceX * distanceY * scale
  }

  /** As in PostgreSQL, the sums of products become NaN with any value that is not finite, even the first. */
  spreadNaN(y: number, x: number): void {
    this.#xx += x - x
    this.#yy += y - y
    this.#xy += x - x + (y - y)
  }

  result(): Value {
    if (this.#count === 0) return this.#emptyResult
    const [x, y, xx, yy, xy] = [this.#sumX, this.#sumY, this.#xx, this.#yy, this.#xy]
    return this.#result({ count: this.#count, x, y, xx, yy, xy })
  }
}

export function sampleVariance(squares: number, count: number): number | null {
  return count < 2 ? null : squares / (count - 1)
}

export function sampleDeviation(squares: number, count: number): number | null {
  const variance = sampleVariance(squares, count)
  return variance === null ? null : Math.sqrt(variance)
}

export function correlation({ xx, yy, xy }: PairSums): number | null {
  return xx === 0 || yy === 0 ? null : Math.max(-1, Math.min(1, xy / Math.sqrt(xx * yy)))
}

/** The slope of the least-squares line. */
export function slope({ xx, xy }: PairSums): number | null {
  return xx === 0 ? null : xy / xx
}

export function intercept({ count, x, y, xx, xy }: PairSums): number | null {
  return xx === 0 ? null : (y - (x * xy) / xx) / count
}

/** The coefficient of determination, R². */
export function determination({ xx, yy, xy }: PairSums): number | null {
  if (xx === 0) return null
  return yy === 0 ? 1 : (xy * xy) / (xx * yy)
}
