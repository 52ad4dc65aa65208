/** Aggregate collectors: COUNT, SUM, AVG, MIN and MAX, concatenation, and folding with an operator. */

import { retainValue } from '../executor/pipeline/retained-values.ts'
import { compareValues } from '../types/compare.ts'
import { checkPrecision, divideRounded, MAX_PRECISION, powerOfTen } from '../types/decimal.ts'
import { addIntegers } from '../types/integer.ts'
import { isObjectValue } from '../types/object-value.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Decimal, Integer, Interval, Value } from '../types/value.ts'
import { sizeOfValue } from '../types/value-codec.ts'
import type { Collector } from './aggregate.ts'
import { checkLength } from './characters.ts'
import { jsonText } from './json-build.ts'
import { addIntervals, scaleInterval } from './times.ts'

export class Count implements Collector {
  readonly heldBytes = 0
  #count = 0

  add(): void {
    this.#count++
  }

  merge(other: this): void {
    this.#count += other.#count
  }

  result(): Value {
    return this.#count
  }
}

/** Overflow is an error only in the final sum, not in a partial sum. */
export class SumOfIntegers implements Collector {
  readonly heldBytes = 0
  #sum: number | bigint | null = null

  add(value: Value): void {
    const next = value as Integer
    if (this.#sum === null) this.#sum = next
    else if (typeof this.#sum === 'number' && typeof next === 'number') {
      const sum: number = this.#sum + next
      this.#sum = Number.isSafeInteger(sum) ? sum : BigInt(this.#sum) + BigInt(next)
    } else this.#sum = BigInt(this.#sum) + BigInt(next)
  }

  merge(other: this): void {
    if (other.#sum !== null) this.add(other.#sum)
  }

  result(): Value {
    return this.#sum === null ? null : addIntegers(0, this.#sum)
  }

  /** The sum, without a range check. */
  get total(): number | bigint | null {
    return this.#sum
  }
}

export class SumOfDoubles implements Collector {
  readonly heldBytes = 0
  #sum: number | null = null

  add(value: Value): void {
    this.#sum = (this.#sum ?? 0) + (value as number)
  }

  merge(other: this): void {
    if (other.#sum !== null) this.add(other.#sum)
  }

  result(): Value {
    return this.#sum
  }

  get total(): number | null {
    return this.#sum
  }
}

export class SumOfDecimals implements Collector {
  readonly heldBytes = 0
  readonly #scale: number
  #units: bigint | null = null

  constructor(scale: number) {
    this.#scale = scale
  }

  add(value: Value): void {
    this.#units = (this.#units ?? 0n) + (value as Decimal).units
  }

  merge(other: this): void {
    if (other.#units !== null) this.#units = (this.#units ?? 0n) + other.#units
  }

  result(): Value {
    return this.#units === null
      ? null
      : checkPrecision({ units: this.#units, scale: this.#scale }, MAX_PRECISION)
  }
}

/** The mean of integers or doubles, as a double. */
export class Mean implements Collector {
  readonly heldBytes = 0
  readonly #sum: SumOfIntegers | SumOfDoubles
  #count = 0

  constructor(sum: SumOfIntegers | SumOfDoubles) {
    this.#sum = sum
  }

  add(value: Value): void {
    this.#sum.add(value)
    this.#count++
  }

  merge(other: this): void {
    if (other.#count > 0) this.#sum.add(other.#sum.total)
    this.#count += other.#count
  }

  result(): Value {
    return this.#count === 0 ? null : Number(this.#sum.total) / this.#count
  }
}

export class MeanOfDecimals implements Collector {
  readonly heldBytes = 0
  readonly #from: number
  readonly #to: number
  #units = 0n
  #count = 0n

  constructor(from: number, to: number) {
    this.#from = from
    this.#to = to
  }

  add(value: Value): void {
    this.#units += (value as Decimal).units
    this.#count++
  }

  merge(other: this): void {
    this.#units += other.#units
    this.#count += other.#count
  }

  result(): Value {
    if (this.#count === 0n) return null
    const units = divideRounded(this.#units * powerOfTen(this.#to - this.#from), this.#count)
    return checkPrecision({ units, scale: this.#to }, MAX_PRECISION)
  }
}

export class SumOfIntervals implements Collector {
  readonly heldBytes = 0
  readonly #isMean: boolean
  #sum: Interval = { months: 0, days: 0, micros: 0 }
  #count = 0

  constructor(isMean: boolean) {
    this.#isMean = isMean
  }

  add(value: Value): void {
    this.#sum = addIntervals(this.#sum, value as Interval)
    this.#count++
  }

  merge(other: this): void {
    this.#sum = addIntervals(this.#sum, other.#sum)
    this.#count += other.#count
  }

  result(): Value {
    if (this.#count === 0) return null
    return this.#isMean ? scaleInterval(this.#sum, (part) => part / this.#count) : this.#sum
  }
}

export class Extreme implements Collector {
  readonly #sign: 1 | -1
  /** The least order at which a value replaces the best one. */
  readonly #threshold: number
  #best: Value = null

  /** `takesLast` chooses among equal values such as 1.0 and 1.00. */
  constructor(sign: 1 | -1, takesLast = false) {
    this.#threshold = takesLast ? 0 : 1
    this.#sign = sign
  }

  add(value: Value): void {
    if (this.#best === null || this.#sign * compareValues(value, this.#best) >= this.#threshold)
      this.#best = retainValue(value)
  }

  merge(other: this): void {
    if (other.#best !== null) this.add(other.#best)
  }

  result(): Value {
    return this.#best
  }

  get heldBytes(): number {
    return sizeOfValue(this.#best)
  }
}

/** Parts are joined in chunks of this size, because one join at the end would block for too long. */
const JOINED_PARTS = 256
/** The memory of a part until it is joined. */
const PART_BYTES = 32

interface JoinFormat {
  /** The opening and closing delimiters. */
  readonly ends: readonly [string, string]
  /** Precedes each part except the first. */
  readonly separator: (second: Value, value: Value) => string
  readonly part: (value: Value, second: Value) => string
}

/** Concatenates its input into text or JSON. */
export class JoinedText implements Collector {
  readonly #format: JoinFormat
  #parts: string[] = []
  readonly #joined: string[] = []
  #count = 0
  #length = 0

  constructor(format: JoinFormat) {
    this.#format = format
  }

  add(value: Value, second: Value): void {
    const { part, separator } = this.#format
    const text = `${this.#count === 0 ? '' : separator(second, value)}${part(value, second)}`
    this.#count++
    this.#length += text.length
    checkLength(this.#length)
    this.#parts.push(text)
    if (this.#parts.length < JOINED_PARTS) return
    this.#joined.push(this.#parts.join(''))
    this.#parts = []
  }

  result(): Value {
    const [first, last] = this.#format.ends
    return this.#count === 0 ? null : [first, ...this.#joined, ...this.#parts, last].join('')
  }

  get heldBytes(): number {
    return PART_BYTES * (this.#parts.length + this.#joined.length) + 2 * this.#length
  }
}

export const plainText: JoinFormat = {
  ends: ['', ''],
  separator: (second) => (second ?? '') as string,
  part: (value) => value as string,
}

export function jsonArray(type: SqlType): JoinFormat {
  return { ends: ['[', ']'], separator: () => ',', part: (value) => jsonText(value, type) }
}

/** Builds a JSON object from keys and values. */
export function jsonObject(type: SqlType): JoinFormat {
  const part = (key: Value, value: Value): string => `${JSON.stringify(key)}:${jsonText(value, type)}`
  return { ends: ['{', '}'], separator: () => ',', part }
}

/** Folds all values with one operator: logical or bitwise. */
export class Folded<Kind extends NonNullable<Value>> implements Collector {
  readonly #join: (a: Kind, b: Kind) => Kind
  #result: Kind | null = null

  constructor(join: (a: Kind, b: Kind) => Kind) {
    this.#join = join
  }

  get heldBytes(): number {
    return isObjectValue(this.#result) ? this.#result.memory : 0
  }

  add(value: Value): void {
    this.#result = this.#result === null ? (value as Kind) : this.#join(this.#result, value as Kind)
  }

  merge(other: this): void {
    if (other.#result !== null) this.add(other.#result)
  }

  result(): Value {
    return this.#result
  }
}
