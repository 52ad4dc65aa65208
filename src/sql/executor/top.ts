/** Top-N operator for ORDER BY … LIMIT: keeps only the first N rows, in a max-heap. The sort is stable. */

import type { Slice } from '../../lib/slice.ts'
import type { Evaluate } from '../expression/expression.ts'
import { StoredRow } from '../rows/row-codec.ts'
import type { Tuple, Value } from '../types/value.ts'
import { sizeOfValues } from './kept-values.ts'
import { type Operator, Places, type RunContext } from './operator.ts'
import { evaluated, type SortOptions } from './sort.ts'

interface HeapRow {
  readonly keys: readonly Value[]
  /** The output of a stored row is computed at the end, because most rows are evicted before then. */
  readonly row: StoredRow | readonly Value[]
  readonly bytes: number
  /** The arrival number, which breaks ties. */
  readonly number: number
}

export class Top implements Operator {
  readonly #count: number
  readonly #options: SortOptions
  readonly #context: RunContext
  readonly #next: Operator<Places>
  readonly #heap: HeapRow[] = []
  readonly #output = new Places()
  readonly #keys: Value[]
  #rows = 0
  /** The rows popped from the heap after the input has ended, in reverse order. */
  readonly #sorted: HeapRow[] = []
  #isOver = false

  constructor(count: number, options: SortOptions, context: RunContext, next: Operator<Places>) {
    this.#count = count
    this.#options = options
    this.#context = context
    this.#next = next
    this.#keys = options.keys.map(() => null)
  }

  add(row: Tuple): boolean {
    const { keys, values, order } = this.#options
    const { frame, memory } = this.#context
    if (this.#count === 0) return false
    if (this.#heap.length === this.#count) {
      const last = this.#heap[0] as HeapRow
      for (let i = 0; i < keys.length; i++) this.#keys[i] = (keys[i] as Evaluate)(row, frame)
      // On a tie, the earlier row wins.
      if (order(this.#keys, last.keys) >= 0) return true
      memory.take(-last.bytes, 'ORDER BY')
    }
    const sortedBy = evaluated(keys, row, frame)
    const copy = row instanceof StoredRow ? row.copy() : evaluated(values, row, frame)
    const bytes = sizeOfValues(sortedBy) + (copy instanceof StoredRow ? copy.size : sizeOfValues(copy))
    memory.take(bytes, 'ORDER BY')
    const added = { keys: sortedBy, row: copy, bytes, number: this.#rows++ }
    if (this.#heap.length < this.#count) this.#rise(added)
    else this.#sink(added)
    return true
  }

  finish(slice: Slice): boolean {
    if (!this.#isOver && !this.#giveOn(slice)) return false
    this.#isOver = true
    return this.#next.finish(slice)
  }

  #giveOn(slice: Slice): boolean {
    const heap = this.#heap
    while (heap.length > 0) {
      if (!slice.goesOn()) return false
      this.#sorted.push(heap[0] as HeapRow)
      const end = heap.pop() as HeapRow
      if (heap.length > 0) this.#sink(end)
    }
    for (;;) {
      if (!slice.goesOn()) return false
      const row = this.#sorted.pop()
      if (row === undefined) return true
      this.#context.frame.moment.beginRow?.()
      const { values } = this.#options
      const { row: copy } = row
      this.#output.values = copy instanceof StoredRow ? evaluated(values, copy, this.#context.frame) : copy
      if (!this.#next.add(this.#output)) return true
    }
  }

  #compare(a: HeapRow, b: HeapRow): number {
    return this.#options.order(a.keys, b.keys) || a.number - b.number
  }

  #rise(row: HeapRow): void {
    const heap = this.#heap
    let at = heap.length
    while (at > 0) {
      const above = (at - 1) >> 1
      if (this.#compare(row, heap[above] as HeapRow) <= 0) break
      heap[at] = heap[above] as HeapRow
      at = above
    }
    heap[at] = row
  }

  /** Replaces the root with `row`. */
  #sink(row: HeapRow): void {
    const heap = this.#heap
    let at = 0
    for (;;) {
      let below = 2 * at + 1
      if (below >= heap.length) break
      const right = heap[below + 1]
      if (right !== undefined && this.#compare(right, heap[below] as HeapRow) > 0) below++
      if (this.#compare(heap[below] as HeapRow, row) <= 0) break
      heap[at] = heap[below] as HeapRow
      at = below
    }
    heap[at] = row
  }
}
