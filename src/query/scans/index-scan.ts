/**
 * Index scans: index entries yield primary keys, which are then looked up. Unless the query requires the index's order,
 * all keys are collected and sorted first, so rows come in primary key order. If there are so many that a full table
 * scan is faster, that is done instead.
 */

import { type ByteString, toByteString } from '../../lib/bytes.ts'
import type { Slice } from '../../lib/slice.ts'
import { StepSort } from '../../lib/step-sort.ts'
import type { MemoryAccount } from '../../sql/executor/pipeline/operator.ts'
import { decodeIndexColumns } from '../../sql/rows/key-codec.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import type { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { IndexDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import { RowView } from '../../storage/lsm/row-view.ts'
import type { Row, ScanRange, SlicedRead, VisitBorrowedRow, VisitValue } from '../../storage/lsm/types.ts'
import type { ReadableState } from './keyspace-guard.ts'
import type { QueryExecution } from './query-task.ts'
import { RangeScan } from './range-scan.ts'

/** The size of a batch of lookups in an ordered scan. It starts small, for LIMIT. */
const BATCH_MIN = 16
const BATCH_MAX = 1_024
/** The keys of one read of the store, which are prepared without a look at the time slice. */
const LOOKUP_KEYS = 512
/** The memory overhead of one collected key. */
const KEY_BYTES = 40

const OPERATOR = 'An index scan'

interface IndexRead {
  readonly state: ReadableState
  readonly ready: () => void
  readonly table: TableDefinition
  readonly keyspace: TableKeyspace
  readonly index: IndexDefinition
  /** Ranges of the index. */
  readonly ranges: Iterable<ScanRange>
  /** Rows with lower storage keys are skipped. */
  readonly lowest: ByteString
  readonly memory: MemoryAccount
  readonly visit: VisitBorrowedRow
}

/** Returns a function that extracts the primary key from an index entry. */
function indexedKey({ table, keyspace, index }: IndexRead): (row: Row) => ByteString {
  if (index.keys !== undefined) return ({ value }) => toByteString(value)
  const types = index.columns.map((column) => columnOf(table, column).type)
  const start = keyspace.index(index.id).length
  // In a unique index, an entry without NULL columns stores the primary key as its value.
  return ({ key, value }) =>
    value.length > 0 ? toByteString(value) : key.slice(decodeIndexColumns(types, key, start).end)
}

/** Yields rows in index order. */
export class OrderedIndexScan implements QueryExecution {
  readonly #read: IndexRead
  readonly #index: RangeScan
  #keys: ByteString[] = []
  #batch = BATCH_MIN
  #rows: SlicedRead | null = null
  #isEnded = false
  #isRead = false

  constructor(read: IndexRead) {
    this.#read = read
    const keyOf = indexedKey(read)
    this.#index = new RangeScan(
      read.state,
      read.ranges,
      (row) => {
        const key = read.keyspace.row(keyOf(row))
        if (key >= read.lowest) this.#keys.push(key)
        return true
      },
      read.ready,
    )
  }

  step(slice: Slice): 'again' | 'waiting' | 'done' | Error {
    for (;;) {
      if (this.#rows !== null) {
        const outcome = this.#rows.step(slice)
        if (outcome !== 'done') return outcome
        this.#rows = null
        this.#batch = Math.min(2 * this.#batch, BATCH_MAX)
      }
      if (this.#isEnded || (this.#isRead && this.#keys.length === 0)) return 'done'
      if (!this.#isRead && this.#keys.length < this.#batch) {
        const left = this.#batch - this.#keys.length
        const outcome = this.#index.step(new LimitedSlice(slice, left))
        if (outcome === 'waiting' || outcome instanceof Error) return outcome
        this.#isRead = outcome === 'done'
        if (!this.#isRead && !slice.shouldContinue()) return 'again'
      }
      const keys = this.#keys
      this.#keys = []
      this.#rows = lookUp(this.#read, keys, (row) => {
        this.#isEnded = !this.#read.visit(row)
        return !this.#isEnded
      })
    }
  }
}

/** Yields rows in primary key order. */
export class SortedKeyIndexScan implements QueryExecution {
  readonly #read: IndexRead
  readonly #index: RangeScan
  /** Null once there are too many. */
  #keys: StepSort<ByteString> | null = new StepSort<ByteString>((a, b) => (a < b ? -1 : a > b ? 1 : 0))
  #count = 0
  #bytes = 0
  readonly #fullScan: () => QueryExecution
  /** Set once the index has been read. */
  #rows: QueryExecution | null = null
  #isRead = false

  /** Falls back to `fullScan`, which visits every row of the table, if the keys exceed a limit in `most`. */
  constructor(
    read: IndexRead,
    most: { readonly keys: number; readonly bytes: number },
    fullScan: () => QueryExecution,
  ) {
    this.#read = read
    this.#fullScan = fullScan
    const keyOf = indexedKey(read)
    this.#index = new RangeScan(
      read.state,
      read.ranges,
      (row) => {
        if (++this.#count > most.keys || this.#bytes > most.bytes) {
          read.memory.take(-this.#bytes, OPERATOR)
          this.#bytes = 0
          this.#keys = null
          return false
        }
        const key = read.keyspace.row(keyOf(row))
        if (key < read.lowest) return true
        read.memory.take(KEY_BYTES + key.length, OPERATOR)
        this.#bytes += KEY_BYTES + key.length
        this.#keys?.add(key)
        return true
      },
      read.ready,
    )
  }

  step(slice: Slice): 'again' | 'waiting' | 'done' | Error {
    if (!this.#isRead) {
      const outcome = this.#index.step(slice)
      if (outcome !== 'done') return outcome
      this.#isRead = true
    }
    if (this.#keys === null) this.#rows ??= this.#fullScan()
    else if (this.#rows === null) {
      const keys = this.#keys.finish(slice)
      if (keys === null) return 'again'
      this.#rows = lookUp(this.#read, keys, this.#read.visit)
    }
    return this.#rows.step(slice)
  }
}

/** Reads the rows at the given storage keys, in that order. */
export function lookUp(
  { state, ready }: Pick<IndexRead, 'state' | 'ready'>,
  all: Iterable<ByteString>,
  visit: VisitBorrowedRow,
): SlicedRead {
  const rest: Iterator<ByteString, undefined> = all[Symbol.iterator]()
  const view = new RowView()
  let keys: ByteString[] = []
  let walk: SlicedRead | null = null
  let slice: Slice | null = null
  let goesOn = true
  const found: VisitValue = (value, at) => {
    if (value === null) return true
    slice?.weigh?.(value.length)
    slice?.keep?.(value.length)
    goesOn = visit(view.set(keys[at] as ByteString, value))
    return goesOn
  }
  return {
    step: (next) => {
      slice = next
      while (goesOn) {
        if (walk === null) {
          keys = take(rest, LOOKUP_KEYS)
          if (keys.length === 0) break
          next.weigh?.(KEY_BYTES * keys.length)
          walk = state.get(keys, found, ready)
        }
        const outcome = walk.step(next)
        if (outcome !== 'done') return outcome
        walk = null
      }
      return 'done'
    },
  }
}

function take(keys: Iterator<ByteString, undefined>, count: number): ByteString[] {
  const taken: ByteString[] = []
  while (taken.length < count) {
    const { value } = keys.next()
    if (value === undefined) break
    taken.push(value)
  }
  return taken
}

/** A slice that is limited to a number of steps. */
class LimitedSlice implements Slice {
  readonly #slice: Slice
  #left: number

  constructor(slice: Slice, steps: number) {
    this.#slice = slice
    this.#left = steps
  }

  shouldContinue(): boolean {
    return this.#left > 0 && this.#left-- > 0 && this.#slice.shouldContinue()
  }
}
