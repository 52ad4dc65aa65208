/** Record merge: a binary heap of cursors over sorted runs, which compares their keys as bytes. */

import { compareRanges } from './byte-ranges.ts'

/** A position in a sorted run. Its key is the bytes [keyStart, keyEnd) of `view`. */
export interface SortedCursor {
  readonly view: DataView
  readonly keyStart: number
  readonly keyEnd: number
  /** Among cursors with equal keys, that of the lowest rank comes first. */
  readonly rank: number
}

function compareCursors(a: SortedCursor, b: SortedCursor): number {
  return compareRanges(a.view, a.keyStart, a.keyEnd, b.view, b.keyStart, b.keyEnd)
}

/** The caller moves the cursors, so it can wait for the disk in between. */
export class RecordMerge<Cursor extends SortedCursor> {
  readonly #heap: Cursor[]
  readonly #sign: number

  /** Each cursor must be at a record. In reverse, they move down, and the highest key comes first. */
  constructor(cursors: readonly Cursor[], isReverse = false) {
    this.#sign = isReverse ? -1 : 1
    this.#heap = cursors.toSorted((a, b) => (this.#precedes(a, b) ? -1 : 1))
  }

  /** The number of cursors that have not ended. */
  get size(): number {
    return this.#heap.length
  }

  /** The cursor with the lowest key, or undefined at the end. */
  get top(): Cursor | undefined {
    return this.#heap[0]
  }

  /** The cursor that would be the top without it. */
  get second(): Cursor | undefined {
    const [, left, right] = this.#heap
    return right !== undefined && this.#precedes(right, left as Cursor) ? right : left
  }

  /** Restores the order once the top cursor has moved: to another record, or else to the end of its run. */
  moved(hasRecord: boolean): void {
    const heap = this.#heap
    const cursor = (hasRecord ? heap[0] : heap.pop()) as Cursor
    if (heap.length === 0) return
    let at = 0
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && this.#precedes(heap[child + 1] as Cursor, heap[child] as Cursor)) child++
      if (this.#precedes(cursor, heap[child] as Cursor)) break
      heap[at] = heap[child] as Cursor
      at = child
    }
    heap[at] = cursor
  }

  #precedes(a: SortedCursor, b: SortedCursor): boolean {
    return (this.#sign * compareCursors(a, b) || a.rank - b.rank) < 0
  }
}
