/** ResultBuffer: the part of one statement's result that the client has not yet taken. */

import type { RowSink } from '../../api/sql.ts'
import type { DescribedColumn, RunOutput } from '../../api/sql-connection.ts'
import { contentBytesOf, extentOf, type Value } from '../../sql/types/value.ts'

/** The memory of a buffered value, apart from its contents. */
const VALUE_BYTES = 16

export class ResultBuffer implements RowSink {
  /** Rows go straight to the output while it has room. Otherwise they wait for the statement to succeed. */
  readonly isStreaming: boolean
  /** The index of the statement. It is needed only for the first call of the output. */
  index: number
  /** Null until the statement has succeeded. */
  tag: string | null = null
  /** Whether the output has been given the columns, after which the statement cannot start again. */
  hasBegun = false
  /** The memory of the rows that were buffered. */
  bytes = 0
  /** The client no longer wants the result. The output may say so while it is being given a row. */
  isDropped = false
  readonly #output: RunOutput
  readonly #columns: readonly DescribedColumn[] | null
  #rows: (readonly Value[])[] | null = null
  #taken = 0

  constructor(
    output: RunOutput,
    columns: readonly DescribedColumn[] | null,
    index: number,
    isStreaming: boolean,
  ) {
    this.#output = output
    this.#columns = columns
    this.index = index
    this.isStreaming = isStreaming
  }

  add(row: readonly Value[]): number {
    if (this.isStreaming && this.#rows === null && this.#begin()) return this.#output.row(row)
    this.#rows ??= []
    this.#rows.push([...row])
    for (const value of row) this.bytes += VALUE_BYTES + contentBytesOf(value)
    // The limit on the size of a result does not depend on its alphabet.
    return row.reduce<number>((sum, value) => sum + VALUE_BYTES + extentOf(value), 0)
  }

  /** Passes on as much as the output takes. Returns whether that was all, including the tag. May throw SqlFailure. */
  flush(): boolean {
    const output = this.#output
    while (this.#rows !== null) {
      if (!this.#begin()) return false
      const row = this.#rows[this.#taken++] as readonly Value[]
      if (this.#taken === this.#rows.length) {
        this.#rows = null
        this.#taken = 0
      }
      output.row(row)
    }
    if (this.tag === null || !this.#begin()) return false
    output.complete(this.tag, this.index)
    return true
  }

  /** Returns whether the output has room. */
  #begin(): boolean {
    const output = this.#output
    if (this.isDropped) return false
    if (!this.hasBegun && !output.isFull) {
      this.hasBegun = true
      if (this.#columns !== null) output.begin(this.#columns, this.index)
    }
    return !output.isFull
  }
}
