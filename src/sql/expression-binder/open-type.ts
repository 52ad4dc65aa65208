/** The type of a parameter that has no value yet (P7). It is `unknown` until its first coercion determines it. */

import { MAX_PRECISION } from '../types/decimal.ts'
import type { SqlType } from '../types/sql-type.ts'

/** A parameter does not take on the precision of the value that it is compared with. */
const ANY_DECIMAL: SqlType = { kind: 'decimal', precision: MAX_PRECISION, scale: 10 }

export class OpenType {
  readonly kind = 'unknown'
  readonly #types: SqlType[]
  readonly #index: number

  /** `types` are those of the statement's inputs, so the references that are bound later see the determined type. */
  constructor(types: SqlType[], index: number) {
    this.#types = types
    this.#index = index
  }

  determine(type: SqlType): void {
    if (this.#types[this.#index] === this)
      this.#types[this.#index] = type.kind === 'decimal' ? ANY_DECIMAL : type
  }
}
