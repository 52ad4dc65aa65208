/** Sort buffers (O13): the rows that a sort has in memory. They stay where they are, and their numbers are sorted. */

import { StepSort } from '../../../lib/step-sort.ts'
import type { Value } from '../../types/value.ts'
import { AbbreviatedKeys } from '../pipeline/abbreviated-keys.ts'
import type { CompareRows, SortDirection } from '../pipeline/row-order.ts'
import type { SortRow } from './sorted-runs.ts'

export interface SortBuffer {
  readonly numbers: StepSort<number>
  /** Whether every comparison is cheap. */
  readonly isExact: boolean
  /** Returns false, and does nothing, if it cannot store such a row. */
  add(row: SortRow): boolean
  at(number: number): SortRow
  /** The row is no longer needed. */
  drop(number: number): void
}

export class ValueBuffer implements SortBuffer {
  readonly numbers = new StepSort<number>((a, b) => this.#keys.compare(a, b))
  readonly #rows: (SortRow | null)[] = []
  readonly #keys: AbbreviatedKeys

  constructor(directions: readonly SortDirection[], order: CompareRows) {
    this.#keys = new AbbreviatedKeys(directions, order)
  }

  get isExact(): boolean {
    return this.#keys.isExact
  }

  add(row: SortRow): boolean {
    this.#keys.add(row)
    this.numbers.add(this.#rows.push(row) - 1)
    return true
  }

  at(number: number): SortRow {
    return this.#rows[number] as SortRow
  }

  drop(number: number): void {
    this.#rows[number] = null
  }
}

/** A few rows are not worth a typed array. */
const FIRST_CELLS = 8

/**
 * For rows of one width that have only finite numbers and NULLs. They lie in one typed array, so the garbage collector
 * need not copy them, and reading one is a single cache miss. A NULL is the infinity at which it sorts.
 */
export class NumberBuffer implements SortBuffer {
  readonly numbers = new StepSort<number>((a, b) => this.#compare(a, b))
  readonly isExact = true
  readonly #directions: readonly SortDirection[]
  #cells = new Float64Array(FIRST_CELLS)
  #width = 0
  #count = 0

  constructor(directions: readonly SortDirection[]) {
    this.#directions = directions
  }

  add(row: SortRow): boolean {
    if (this.#count === 0) this.#width = row.length
    const width = this.#width
    if (row.length !== width) return false
    for (let i = 0; i < width; i++) if (row[i] !== null && !Number.isFinite(row[i])) return false
    const start = this.#count * width
    if (start + width > this.#cells.length) {
      const grown = new Float64Array(2 * (start + width))
      grown.set(this.#cells)
      this.#cells = grown
    }
    for (let i = 0; i < width; i++) this.#cells[start + i] = (row[i] as number | null) ?? this.#nullAt(i)
    this.numbers.add(this.#count++)
    return true
  }

  at(number: number): SortRow {
    const row = new Array<Value>(this.#width)
    for (let i = 0; i < row.length; i++) {
      const cell = this.#cells[number * row.length + i] as number
      // The conversion keeps a small integer unboxed.
      row[i] = Object.is(cell | 0, cell) ? cell | 0 : Number.isFinite(cell) ? cell : null
    }
    return row
  }

  drop(): void {}

  #nullAt(position: number): number {
    const direction = this.#directions[position]
    return direction?.nullsFirst === direction?.isDescending ? Infinity : -Infinity
  }

  #compare(a: number, b: number): number {
    const cells = this.#cells
    const width = this.#width
    const directions = this.#directions
    for (let i = 0; i < directions.length; i++) {
      const left = cells[a * width + i] as number
      const right = cells[b * width + i] as number
      if (left !== right) return left < right === (directions[i] as SortDirection).isDescending ? 1 : -1
    }
    return 0
  }
}
