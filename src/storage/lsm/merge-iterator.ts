/** Merge iterator: a k-way merge that yields the newest record of each key, for scans. */
import type { ByteString } from '../../lib/bytes.ts'

/** A cursor over distinct keys in order. An exhausted source must not be passed to a merge. */
export interface MergeSource {
  /** The key of the current record. */
  readonly key: ByteString
  /** Lower is newer; sources with equal age never hold the same key. */
  readonly age: number
  version(): number
  /** Null for a tombstone. */
  value(): Buffer | null
  /** Advances, and returns false at the end. May throw MISS, after which the merge is unusable. */
  next(): boolean
}

export class MergeIterator {
  /** Binary heap by key, then age. */
  readonly #heap: MergeSource[] = []

  constructor(sources: readonly MergeSource[]) {
    this.#heap.push(...sources)
    for (let i = (this.#heap.length >>> 1) - 1; i >= 0; i--) this.#sink(i)
  }

  /** The source with the newest record of the lowest key; null at the end. */
  get top(): MergeSource | null {
    return this.#heap[0] ?? null
  }

  /** Moves past every record of the current key. */
  next(): void {
    const heap = this.#heap
    const first = heap[0]
    if (first === undefined) return
    const key = first.key
    do this.#step(heap[0] as MergeSource)
    while (heap[0]?.key === key)
  }

  #step(top: MergeSource): void {
    const heap = this.#heap
    if (!top.next()) {
      const last = heap.pop()
      if (last === undefined || last === top) return
      heap[0] = last
    }
    this.#sink(0)
  }

  #sink(start: number): void {
    const heap = this.#heap
    const source = heap[start] as MergeSource
    let at = start
    for (;;) {
      let child = 2 * at + 1
      if (child >= heap.length) break
      if (child + 1 < heap.length && isBefore(heap[child + 1] as MergeSource, heap[child] as MergeSource))
        child++
      if (!isBefore(heap[child] as MergeSource, source)) break
      heap[at] = heap[child] as MergeSource
      at = child
    }
    heap[at] = source
  }
}

function isBefore(a: MergeSource, b: MergeSource): boolean {
  return a.key === b.key ? a.age < b.age : a.key < b.key
}
