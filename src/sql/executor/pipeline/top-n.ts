/** Top-N operator for ORDER BY … LIMIT: keeps only the first N rows, in a max-heap. The sort is stable. */

import type { Slice } from '../../../lib/slice.ts'
import type { Evaluate } from '../../expression/expression.ts'
import { StoredRow } from '../../rows/row-codec.ts'
import type { Tuple, Value } from '../../types/value.ts'
import { ComputedRow, type Operator, type RunContext } from './operator.ts'
import { sizeOfValues } from './retained-values.ts'
import { evaluateAndRetain, type SortSpec } from './sort.ts'

interface HeapRow {
  readonly keys: readonly Value[]
  /** The output of a stored row is computed at the end, because most rows are evicted before then. */
  readonly row: StoredRow | readonly Value[]
  readonly bytes: number
  /** The arrival number, which breaks ties. */
  readonly number: number
}

export class TopN implements Operator {
  readonly #count: number
  readonly #options: SortSpec
  readonly #context: RunContext
  readonly #next: Operator<ComputedRow>
  readonly #heap: HeapRow[] = []
  readonly #output = new ComputedRow()
  readonly #keys: Value[]
  #rows = 0
  /** The rows popped from the heap after the input has ended, in reverse order. */
  readonly #sorted: HeapRow[] = []
  #isEmitted = false

  constructor(count: number, options: SortSpec, context: RunContext, next: Operator<ComputedRow>) {
    this.#count = count
    this.#options = options
    this.#context = context
    this.#next = next
    this.#keys = options.keys.map(() => null)
  }

  /** The first sort key of the last row that is kept, once N are. A row whose key sorts after it is not needed. */
  get bound(): Value | undefined {
    return this.#heap.length === this.#count ? this.#heap[0]?.keys[0] : undefined
  }

  add(row: Tuple): boolean {
    const { keys, values, order } = this.#options
    const { frame, memory } = this.#context
    if (this.#count === 0) return false
    if (this.#heap.length === this.#count) {
      const last = this.#heap[0] as HeapRow
      for (let i = 0; i < keys.length; i++) this.#keys[i] = (keys[i] as Evaluate)(row, frame)
      // On a tie, the earlier row wins.
      const isLater = order(this.#keys, last.keys) >= 0
      // The keys are not counted, so they must not stay reachable.
      for (let i = 0; i < keys.length; i++) this.#keys[i] = null
      if (isLater) return true
      memory.take(-last.bytes, 'ORDER BY')
    }
    const sortedBy = evaluateAndRetain(keys, row, frame)
    const copy = row instanceof StoredRow ? row.copy() : evaluateAndRetain(values, row, frame)
    const bytes = sizeOfValues(sortedBy) + (copy instanceof StoredRow ? copy.size : sizeOfValues(copy))
    memory.take(bytes, 'ORDER BY')
    const added = { keys: sortedBy, row: copy, bytes, number: this.#rows++ }
    if (this.#heap.length < this.#count) this.#siftUp(added)
    else this.#siftDown(added)
    return true
  }

  finish(slice: Slice): boolean {
    if (!this.#isEmitted && !this.#emit(slice)) return false
    this.#isEmitted = true
    return this.#next.finish(slice)
  }

  #emit(slice: Slice): boolean {
    const heap = this.#heap
    while (heap.length > 0) {
      if (!slice.shouldContinue()) return false
      this.#sorted.push(heap[0] as HeapRow)
      const end = heap.pop() as HeapRow
      if (heap.length > 0) this.#siftDown(end)
    }
    for (;;) {
      if (!slice.shouldContinue()) return false
      const row = this.#sorted.pop()
      if (row === undefined) return true
      this.#context.frame.context.beginRow?.()
      const { values } = this.#options
      const { row: copy } = row
      this.#output.values =
        copy instanceof StoredRow ? evaluateAndRetain(values, copy, this.#context.frame) : copy
      if (!this.#next.add(this.#output)) return true
    }
  }

  #compare(a: HeapRow, b: HeapRow): number {
    return this.#options.order(a.keys, b.keys) || a.number - b.number
  }

  #siftUp(row: HeapRow): void {
    const heap = this.#heap
    let at = heap.length
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (this.#compare(row, heap[parent] as HeapRow) <= 0) break
      heap[at] = heap[parent] as HeapRow
      at = parent
    }
    heap[at] = row
  }

  /** Replaces the root with `row`. */
  #siftDown(row: HeapRow): void {
    const heap = this.#heap
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= heap.length) break
      const right = heap[child + 1]
      if (right !== undefined && this.#compare(right, heap[child] as HeapRow) > 0) child++
      if (this.#compare(heap[child] as HeapRow, row) <= 0) break
      heap[at] = heap[child] as HeapRow
      at = child
    }
    heap[at] = row
  }
}
