/** Result sink: the last operator of a pipeline. It emits the result rows and accounts for their memory. */

import { checkOutputSize } from '../types/postgres/array-text.ts'
import { extentOf, type Value } from '../types/value.ts'
import type { ComputedRow, MemoryAccount, Operator } from './pipeline/operator.ts'

/** The first row counts as this at most, so that any stored row can be read. Its encoding can be many times as long. */
const FIRST_ROW_BYTES = 4 * 1024 * 1024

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
    let extent = 0
    for (const value of shown) extent += extentOf(value)
    checkOutputSize(extent)
    const bytes = this.#rows.add(shown)
    const isCapped = this.count++ === 0 && Number.isFinite(bytes)
    this.#memory.take(isCapped ? Math.min(bytes, FIRST_ROW_BYTES) : bytes, 'The result')
    return true
  }

  finish(): boolean {
    return true
  }
}
