/** Row sources: how a plan reads tables. Each table has its own, so operators do not know where rows are stored. */

import type { RowSpan } from '../../../lib/row-span.ts'
import type { Slice } from '../../../lib/slice.ts'
import type { EvalFrame } from '../../expression/expression.ts'
import type { AccessPath } from '../../planner/access-path.ts'
import type { VectorPath } from '../../planner/plan.ts'
import type { IndexDefinition, TableDefinition } from '../../schema/definition.ts'
import type { Tuple } from '../../types/value.ts'
import type { AccessRange } from '../key-ranges.ts'
import type { MemoryAccount } from '../pipeline/operator.ts'

export interface ReadRequest {
  readonly access: AccessPath
  /** The ranges to read, in key order. If absent, they follow from `access` and `frame`. */
  readonly ranges: readonly AccessRange[] | undefined
  /** D34: if set, it replaces `access`. */
  readonly search?: CellSearch | undefined
  readonly isDeleted: boolean
  readonly frame: EvalFrame
  readonly memory: MemoryAccount
  /** A source of stored rows may offer some in spans. This consumes the first rows of one, and returns their number. */
  readonly visitSpan?: (span: RowSpan) => number
  /** How many rows the consumer expects to need. */
  readonly wanted?: number | undefined
  readonly entries?: EntryVisitor | undefined
  /** Is told the index on which a scan continues, or null for the table (O4). */
  readonly onSwitch?: ((index: IndexDefinition | null) => void) | undefined
  /** Is told how many entries of GIN indexes a scan has read or searched for (F20). */
  readonly onEntries?: ((count: number) => void) | undefined
}

/** D34: a vector index cannot supply the next row fast enough. The restart above it runs the exact plan instead. */
export class SearchAbandoned extends Error {
  /** The rows that the search has passed without finding them; null if it has not begun. */
  readonly missed: MissedRows | null

  constructor(missed: MissedRows | null = null) {
    super()
    this.missed = missed
  }
}

export interface MissedRows {
  readonly relation: number
  has(row: Tuple): boolean
}

export interface SearchCounts {
  readonly cells: number
  readonly entries: number
  /** The rows whose distances were computed. */
  readonly rows: number
}

/** D34: what a scan asks of a vector index. */
export interface CellSearch {
  readonly path: VectorPath
  readonly query: Float32Array
  /** The search reads this many times as many cells as usual. It is at least 1. */
  readonly effort: number
  /** It reads at least this share of the cells. */
  readonly leastShare: number
  /** The value of the sort key for a row with this vector. */
  distanceTo(vector: Float32Array): number
  onRead(counts: SearchCounts): void
}

/** O6: a source may offer the entries in the ranges of the path's index here, and so avoid fetching their rows. */
export interface EntryVisitor {
  /** take() consumes every entry. */
  readonly isCovering: boolean
  /** False if the row cannot match. */
  mayMatch(entry: Tuple): boolean
  /** Consumes the next entry that may match, in place of its row. Once it returns false, it always does. */
  take(entry: Tuple): boolean
  /** Consumes up to `count` entries without a look at them, and returns their number. */
  takeUnseen(count: number): number
}

/** step() returns 'again' as soon as the slice ends. After 'waiting', the source wakes the query when it is ready. */
export interface RowReader {
  step(slice: Slice): 'again' | 'waiting' | 'done' | Error
}

/** The rows of one table that the caller may see, in the statement's snapshot (P10, Q12). */
export interface RowSource {
  /** The stored row count. */
  readonly rowCount: number
  /** Visits the rows in the order of the access path. It may visit rows outside the ranges, and may reuse `row`. */
  read(request: ReadRequest, visit: (row: Tuple) => void): RowReader
}

/** A scan also passes its relation, because a statement may use a table several times. */
export type RowSources = (table: TableDefinition, relation?: number) => RowSource

export class InMemoryRows<Item> implements RowReader {
  readonly #items: Iterator<Item>
  readonly #visit: (item: Item) => void

  constructor(items: Iterable<Item>, visit: (item: Item) => void) {
    this.#items = items[Symbol.iterator]()
    this.#visit = visit
  }

  step(slice: Slice): 'again' | 'done' {
    while (slice.shouldContinue()) {
      const { done, value } = this.#items.next()
      if (done === true) return 'done'
      this.#visit(value)
    }
    return 'again'
  }
}
