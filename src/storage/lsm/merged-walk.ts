/** Merged walk: a walk of stored rows, in which written records from elsewhere take precedence. */

import type { ByteString } from '../../lib/bytes.ts'
import type { Slice } from '../../lib/slice.ts'
import { RowView } from './row-view.ts'
import type { BorrowedRow, Row, SlicedRead, VisitBorrowedRow } from './types.ts'

/** Null bytes hide the stored row. */
interface OverlayRecord {
  readonly key: ByteString
  readonly value: { readonly bytes: Buffer | null }
}

export class MergedWalk implements SlicedRead {
  /** Null once it has ended. */
  #stored: SlicedRead | null
  /** Stored rows that wait until the written ones before them have been visited. The store is paused meanwhile. */
  readonly #waiting: Row[] = []
  #next: OverlayRecord | undefined
  #isStopped = false
  readonly #written: Iterator<OverlayRecord, undefined>
  readonly #isReverse: boolean
  readonly #visit: VisitBorrowedRow
  readonly #view = new RowView()

  constructor(
    walk: (visit: VisitBorrowedRow) => SlicedRead,
    first: OverlayRecord,
    rest: Iterator<OverlayRecord, undefined>,
    isReverse: boolean,
    visit: VisitBorrowedRow,
  ) {
    this.#next = first
    this.#written = rest
    this.#isReverse = isReverse
    this.#visit = visit
    this.#stored = walk((row) => this.#onStored(row))
  }

  /** The consumer's slice also ends when its batch is full, so it is asked before every row. */
  step(slice: Slice): ReturnType<SlicedRead['step']> {
    const pausing: Slice = {
      shouldContinue: () => this.#waiting.length === 0 && slice.shouldContinue(),
      weigh: (bytes) => slice.weigh?.(bytes),
    }
    while (!this.#isStopped) {
      const [stored] = this.#waiting
      if (stored === undefined && this.#stored !== null) {
        const outcome = this.#stored.step(pausing)
        if (outcome === 'done') this.#stored = null
        else if (outcome !== 'again' || this.#waiting.length === 0) return outcome
        continue
      }
      const next = this.#next
      if (stored === undefined && next === undefined) break
      if (!slice.shouldContinue()) return 'again'
      if (next !== undefined && (stored === undefined || !this.#precedes(stored.key, next.key))) {
        if (stored?.key === next.key) this.#waiting.shift()
        this.#next = this.#written.next().value
        this.#emit(next.key, next.value.bytes)
      } else if (stored !== undefined) {
        this.#waiting.shift()
        this.#emit(stored.key, stored.value)
      }
    }
    return 'done'
  }

  #onStored(row: BorrowedRow): boolean {
    const next = this.#next
    const isFirst = this.#waiting.length === 0
    if (isFirst && (next === undefined || this.#precedes(row.key, next.key)))
      this.#isStopped = !this.#visit(row)
    else if (isFirst && next?.key === row.key) {
      // After a large update this is every row, which is too often to pause the store.
      this.#next = this.#written.next().value
      this.#emit(next.key, next.value.bytes)
    } else this.#waiting.push({ key: row.key, value: row.value })
    return !this.#isStopped
  }

  #emit(key: ByteString, value: Buffer | null): void {
    if (value !== null) this.#isStopped = !this.#visit(this.#view.set(key, value))
  }

  #precedes(a: ByteString, b: ByteString): boolean {
    return this.#isReverse ? a > b : a < b
  }
}
