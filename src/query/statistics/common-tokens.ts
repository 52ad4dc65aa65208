/** CommonTokens (F20): finds the most common tokens of one key of a GIN index among the rows of a sample. */

import type { ByteString } from '../../lib/bytes.ts'
import { detachedText } from '../../sql/functions/characters.ts'
import type { ColumnStatistics } from '../../sql/planner/statistics.ts'
import { TEXT } from '../../sql/types/sql-type.ts'

const MAX_COMMON = 1_000

export class CommonTokens {
  readonly #counts = new Map<ByteString, number>()
  readonly #capacity: number
  #rows = 0

  constructor(capacity: number) {
    this.#capacity = capacity
  }

  /** The summary of Misra and Gries: when it is full, all counts drop by one, which frees those of rare tokens. */
  add(tokens: readonly ByteString[]): void {
    const counts = this.#counts
    this.#rows++
    if (counts.size >= this.#capacity) {
      for (const [token, count] of counts) {
        if (count === 1) counts.delete(token)
        else counts.set(token, count - 1)
      }
    }
    for (const token of tokens) {
      const count = counts.get(token)
      if (count !== undefined) counts.set(token, count + 1)
      else if (counts.size < this.#capacity) counts.set(detachedText(token), 1)
    }
  }

  /** The tokens take the place of a column's common values. */
  summarize(): ColumnStatistics {
    const common = [...this.#counts]
      .filter(([, count]) => count > 1)
      .sort(([, a], [, b]) => b - a)
      .slice(0, MAX_COMMON)
      .sort(([a], [b]) => (a < b ? -1 : 1))
    return {
      type: TEXT,
      nullFraction: 0,
      distinct: this.#counts.size,
      common: common.map(([token]) => token),
      frequencies: common.map(([, count]) => count / this.#rows),
      otherFraction: 0,
      histogram: [],
    }
  }
}
