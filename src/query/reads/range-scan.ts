/** RangeScan: reads several key ranges of a pinned state in sequence. */

import type { Slice } from '../../lib/slice.ts'
import type { ScanRange, SlicedRead, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import type { ReadableState } from './keyspace-guard.ts'
import type { QueryExecution } from './query-task.ts'

export class RangeScan implements QueryExecution {
  readonly #state: ReadableState
  readonly #ranges: readonly ScanRange[]
  readonly #visit: VisitBorrowedRow
  readonly #ready: () => void
  #walk: SlicedRead | null = null
  #next = 0
  #slice: Slice | null = null
  #isEnded = false

  /** `visit` returns false to stop the scan, including the remaining ranges. */
  constructor(
    state: ReadableState,
    ranges: readonly ScanRange[],
    visit: VisitBorrowedRow,
    ready: () => void,
  ) {
    this.#state = state
    this.#ranges = ranges
    this.#ready = ready
    this.#visit = (row) => {
      this.#slice?.weigh?.(row.end - row.start)
      if (visit(row)) return true
      this.#isEnded = true
      return false
    }
    const { span } = visit
    if (span === undefined) return
    this.#visit.span = (rows) => {
      this.#slice?.weigh?.(rows.size)
      return span(rows)
    }
  }

  step(slice: Slice): 'again' | 'waiting' | 'done' | Error {
    this.#slice = slice
    while (!this.#isEnded) {
      if (this.#walk === null) {
        const range = this.#ranges[this.#next++]
        if (range === undefined) break
        this.#walk = this.#state.walk(range, this.#visit, this.#ready)
      }
      const outcome = this.#walk.step(slice)
      if (outcome !== 'done') return outcome
      this.#walk = null
    }
    return 'done'
  }
}
