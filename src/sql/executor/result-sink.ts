/** Result sink: the last operator of a pipeline. It emits the result rows and accounts for their memory. */

import { escapeBytes } from '../types/kalam-json.ts'
import { extentOf, type Value } from '../types/value.ts'
import type { ComputedRow, MemoryAccount, Operator } from './pipeline/operator.ts'

const LONG_ROW_BYTES = 4 * 1024 * 1024

/** add() consumes a row and returns the bytes that it retains. The caller reuses the array. */
export interface RowConsumer {
  add(row: readonly Value[]): number
}

export class ResultSink implements Operator<ComputedRow> {
  readonly #rows: RowConsumer
  readonly #columns: number
  readonly #memory: MemoryAccount
  count = 0

  /** Only the first `columns` values of a row are emitted. */
  constructor(rows: RowConsumer, columns: number, memory: MemoryAccount) {
    this.#rows = rows
    this.#columns = columns
    this.#memory = memory
  }

  add({ values }: ComputedRow): boolean {
    const shown = values.length === this.#columns ? values : values.slice(0, this.#columns)
    this.#checkSize(shown)
    this.#memory.take(this.#rows.add(shown), 'The result')
    this.count++
    return true
  }

  /** Refuses a row that is too large before it is encoded, which can take six times its length. */
  #checkSize(values: readonly Value[]): void {
    let bytes = 0
    for (const value of values) bytes += extentOf(value)
    if (bytes < LONG_ROW_BYTES) return
    for (const value of values) if (typeof value === 'string') bytes += escapeBytes(value)
    this.#memory.take(bytes, 'The result')
    this.#memory.take(-bytes, 'The result')
  }

  finish(): boolean {
    return true
  }
}
