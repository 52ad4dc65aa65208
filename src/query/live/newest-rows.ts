/** NewestRows: finds a table's newest matching rows in a pinned state by reading its change index backward. */

import type { ByteString } from '../../lib/bytes.ts'
import type { Slice } from '../../lib/slice.ts'
import { readChange } from '../../sql/rows/changes.ts'
import type { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { SlicedRead, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { lookUp } from '../reads/index-scan.ts'
import { guardKeyspace, type ReadableState } from '../reads/keyspace-guard.ts'
import type { QueryExecution } from '../reads/query-task.ts'
import { RangeScan } from '../reads/range-scan.ts'

/** The size of a batch of lookups. It starts small, because only a few rows may be needed. */
const LOOKUPS_MIN = 16
const LOOKUPS_MAX = 1_024

export class NewestRows implements QueryExecution {
  readonly #state: ReadableState
  readonly #ready: () => void
  readonly #visit: VisitBorrowedRow
  readonly #changes: RangeScan
  #found: ByteString[] = []
  #lookups = LOOKUPS_MIN
  #rows: SlicedRead | null = null
  #isRead = false
  #isEnded = false
  /** The number of tombstones passed so far. */
  tombstones = 0

  /** `visit` gets the rows from newest to oldest, and returns false to stop. */
  constructor(state: ReadableState, keyspace: TableKeyspace, visit: VisitBorrowedRow, ready: () => void) {
    this.#state = guardKeyspace(keyspace, state)
    this.#ready = ready
    this.#visit = (row) => {
      this.#isEnded = !visit(row)
      return !this.#isEnded
    }
    const take: VisitBorrowedRow = ({ value }) => {
      const { isDeletion, key } = readChange(value)
      if (isDeletion) this.tombstones++
      else this.#found.push(keyspace.row(key))
      return true
    }
    this.#changes = new RangeScan(this.#state, [{ ...keyspace.changes(0), reverse: true }], take, ready)
  }

  step(slice: Slice): 'again' | 'waiting' | 'done' | Error {
    while (!this.#isEnded) {
      if (this.#rows !== null) {
        const outcome = this.#rows.step(slice)
        if (outcome !== 'done') return outcome
        this.#rows = null
        this.#lookups = Math.min(2 * this.#lookups, LOOKUPS_MAX)
        continue
      }
      if (!this.#isRead && this.#found.length < this.#lookups) {
        const isShort = {
          shouldContinue: (): boolean => this.#found.length < this.#lookups && slice.shouldContinue(),
        }
        const outcome = this.#changes.step(isShort)
        if (outcome === 'waiting' || outcome instanceof Error) return outcome
        this.#isRead = outcome === 'done'
        if (!this.#isRead && this.#found.length < this.#lookups) return 'again'
      }
      if (this.#found.length === 0) return 'done'
      const found = this.#found
      this.#found = []
      this.#rows = lookUp({ state: this.#state, ready: this.#ready }, found, this.#visit)
    }
    return 'done'
  }
}
