/** Batches: the rows that one operator passes to the next, stored by column (P8). */

import { contentBytesOf, extentOf, type Value } from '../../types/value.ts'

export type Column = readonly Value[]

/**
 * Columns never change, so batches may share them, and may be longer than `count`. The batch itself is emptied when its
 * consumer asks for the next one: an operator that keeps it must keep a copy.
 */
export interface Batch {
  readonly count: number
  readonly columns: readonly Column[]
  /** The size of the long values that were made for this batch. */
  readonly bytes: number
}

/** A batch ends at the first of these limits, so that wide or long rows cannot make it large. */
const MAX_ROWS = 1_024
const MAX_CELLS = 16_384
const MAX_BYTES = 64 * 1024

/** As the number of rows wanted, it means that no row may be computed before the consumer asks for it. */
export const ROW_BY_ROW = 0

export class BatchBuilder {
  count = 0
  #columns: Value[][]
  #bytes = 0
  #capacity: number
  #wanted: number
  readonly #maxRows: number

  /** A batch ends after `wanted` rows in all, so that a LIMIT causes no needless work. Later ones grow. */
  constructor(width: number, wanted: number) {
    this.#columns = emptyColumns(width)
    this.#wanted = wanted
    this.#maxRows = wanted === ROW_BY_ROW ? 1 : Math.min(MAX_ROWS, Math.ceil(MAX_CELLS / (width + 1)))
    this.#capacity = Math.min(this.#maxRows, Math.max(1, wanted))
  }

  get isFull(): boolean {
    return this.count >= this.#capacity || this.#bytes >= MAX_BYTES
  }

  /** The number of rows that still fit. */
  get room(): number {
    return this.#capacity - this.count
  }

  /** For a caller that writes a column of several rows at once, from index `count` on, and then calls endRows(). */
  column(position: number): Value[] {
    return this.#columns[position] as Value[]
  }

  /** `bytes` is the size of the long values in the rows. */
  endRows(count: number, bytes: number): void {
    this.count += count
    this.#bytes += bytes
  }

  /** Sets a new value in the current row. A row that has not ended may be set again. */
  set(position: number, value: Value): void {
    ;(this.#columns[position] as Value[])[this.count] = value
    if (typeof value !== 'number') this.#bytes += bytesOf(value)
  }

  /** Copies row `index` of `from` into the columns from `start` on. An index of -1 stands for a row of NULLs. */
  copy(start: number, from: readonly Column[], positions: readonly number[], index: number): void {
    for (let i = 0; i < positions.length; i++) {
      const value = index < 0 ? null : ((from[positions[i] as number] as Column)[index] as Value)
      ;(this.#columns[start + i] as Value[])[this.count] = value
    }
  }

  endRow(): void {
    this.count++
  }

  take(): Batch {
    const batch = { count: this.count, columns: this.#columns, bytes: this.#bytes }
    this.#wanted -= this.count
    if (this.#wanted >= 1) this.#capacity = Math.min(this.#maxRows, this.#wanted)
    else if (this.isFull) this.#capacity = Math.min(this.#maxRows, 2 * this.#capacity)
    this.count = 0
    this.#bytes = 0
    this.#columns = emptyColumns(batch.columns.length)
    return batch
  }
}

/** Text outside Latin-1 takes two bytes for each character, which matters once a value fills a batch by itself. */
function bytesOf(value: Value): number {
  const extent = extentOf(value)
  return extent >= MAX_BYTES && typeof value === 'string' ? contentBytesOf(value) : extent
}

export function emptyColumns(width: number): Value[][] {
  const columns: Value[][] = []
  for (let i = 0; i < width; i++) columns.push([])
  return columns
}

export function copyBatch({ count, columns }: Batch): Batch {
  return { count, columns: columns.slice(), bytes: 0 }
}

const NO_VALUES: Column = []

/** Cuts all references through the batch to its values, which are no longer counted. */
export function emptyBatch({ columns }: Batch): void {
  for (let i = 0; i < columns.length; i++) (columns as Column[])[i] = NO_VALUES
}

/** The same rows with the columns at `positions`. */
export function pickColumns({ count, columns }: Batch, positions: readonly number[]): Batch {
  return { count, columns: positions.map((position) => columns[position] as Column), bytes: 0 }
}
