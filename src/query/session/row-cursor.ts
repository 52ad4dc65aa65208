/** RowCursor (F41): a cursor that PL/pgSQL has opened. It holds all its rows, so it can move in both directions. */

import type { DescribedColumn, OpenPortal } from '../../api/sql-connection.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Value } from '../../sql/types/value.ts'

export interface CursorMove {
  readonly direction: 'forward' | 'absolute' | 'relative'
  /** A negative count goes backward, or for `absolute` counts from the end. */
  readonly count: number
}

export interface CursorContents {
  readonly text: string
  readonly columns: readonly DescribedColumn[]
  readonly rows: readonly (readonly Value[])[]
  readonly isScrollable: boolean
  /** F26: the author of the routine that has opened it, and the privileges that its query had. */
  readonly author: number | undefined
  readonly privileges: string
  /** Frees the memory of the rows. */
  readonly release: () => void
}

export class RowCursor implements OpenPortal {
  readonly contents: CursorContents
  /** Set while a FOR loop reads it, whose body may commit. */
  isHoldable = false
  /** The number of the current row, from 1. It is 0 before the first row, and their number plus 1 after the last. */
  #position = 0

  constructor(contents: CursorContents) {
    this.contents = contents
  }

  get text(): string {
    return this.contents.text
  }

  get columns(): readonly DescribedColumn[] {
    return this.contents.columns
  }

  get hasNext(): boolean {
    return this.#position < this.contents.rows.length
  }

  /** Returns the rows that FETCH would return. Throws SqlFailure. */
  move({ direction, count }: CursorMove): CursorContents['rows'] {
    const { rows, isScrollable } = this.contents
    const from = this.#position
    const end = rows.length + 1
    const isFromEnd = direction === 'absolute' && count < 0
    const to = direction === 'absolute' ? (isFromEnd ? end : 0) + count : from + count
    if (!isScrollable && (isFromEnd || to < from || (to === from && from > 0 && from < end)))
      throw new SqlFailure('CURSOR_FORWARD_ONLY')
    this.#position = Math.max(0, Math.min(to, end))
    if (direction !== 'forward' || count === 0) return to < 1 ? [] : rows.slice(to - 1, to)
    return count > 0 ? rows.slice(from, to) : rows.slice(Math.max(to, 1) - 1, Math.max(from, 1) - 1).reverse()
  }

  close(): void {
    this.contents.release()
  }
}
