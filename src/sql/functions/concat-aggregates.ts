/** Collectors that concatenate their input into text or JSON, or fold it with an operator. */

import type { SqlType } from '../types/sql-type.ts'
import type { Integer, Value } from '../types/value.ts'
import type { Collector } from './aggregate.ts'
import { checkLength } from './characters.ts'
import { jsonText } from './json-build.ts'

/** Parts are joined in chunks of this size, because one join at the end would block for too long. */
const JOINED_PARTS = 256
/** The memory of a part until it is joined. */
const PART_BYTES = 32

interface JoinFormat {
  /** The opening and closing delimiters. */
  readonly ends: readonly [string, string]
  /** Precedes each part except the first. */
  readonly separator: (second: Value) => string
  readonly part: (value: Value, second: Value) => string
}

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
    const text = `${this.#count === 0 ? '' : separator(second)}${part(value, second)}`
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
export class Folded<Kind extends boolean | Integer> implements Collector {
  readonly heldBytes = 0
  readonly #join: (a: Kind, b: Kind) => Kind
  #result: Kind | null = null

  constructor(join: (a: Kind, b: Kind) => Kind) {
    this.#join = join
  }

  add(value: Value): void {
    this.#result = this.#result === null ? (value as Kind) : this.#join(this.#result, value as Kind)
  }

  result(): Value {
    return this.#result
  }
}
