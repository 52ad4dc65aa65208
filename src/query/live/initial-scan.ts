/**
 * Initial scan: reads a subscription's initial rows of a large table from a pinned state. It uses a primary key or
 * index, or finds the newest rows by reading the change index backward.
 */

import type { LiveRow } from '../../api/live.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Slice } from '../../lib/slice.ts'
import type { ComputedRow, MemoryAccount, Operator } from '../../sql/executor/pipeline/operator.ts'
import { QueryPipeline } from '../../sql/executor/pipeline/pipeline.ts'
import { retainValue, sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import type { Expression } from '../../sql/expression/expression.ts'
import type { TableQuery } from '../../sql/planner/plan.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned, SEQ_COLUMN } from '../../sql/schema/definition.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { SlicedRead, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { lookUp } from '../scans/key-lookups.ts'
import { guardKeyspace, type ReadableState } from '../scans/keyspace-guard.ts'
import type { QueryExecution } from '../scans/query-task.ts'
import { RangeScan } from '../scans/range-scan.ts'
import { scanByAccess } from '../scans/table-scan.ts'
import type { LivePlan } from './live-plan.ts'
import type { LiveQuery } from './live-query.ts'

/** Smaller tables are read in full. */
const SMALL_TABLE = 200
/** An access path is used if it selects less than this fraction of the rows. */
const MAX_SELECTIVITY = 0.1
const OPERATOR = 'A live query'
const BIGINT: SqlType = { kind: 'bigint' }
const SEQ: Expression = { kind: 'column', type: BIGINT, column: SEQ_COLUMN }
/** The size of a batch of lookups. It starts small, because only a few rows may be needed. */
const LOOKUPS_MIN = 16
const LOOKUPS_MAX = 1_024

export interface InitialScan {
  /** May be called again if the previous pinned state was lost. */
  begin(state: ReadableState, ready: () => void): QueryExecution
  /** The rows in `_seq` order, once the scan is done. */
  readonly rows: readonly LiveRow[]
}

/** Returns null if the whole change index should be read instead. */
export function initialScanOf(
  query: LiveQuery,
  tableRows: number,
  lastRows: number | null,
  memory: MemoryAccount,
): InitialScan | null {
  const { select: source, table } = query.plan.form
  // An owner's row count is not known here, and most owners have few rows.
  if (tableRows <= SMALL_TABLE || (isOwned(table) && lastRows === null)) return null
  const scan = (): InitialScan => byAccess(query.plan, source, tableRows, lastRows, memory)
  if (source.access.rows < MAX_SELECTIVITY * tableRows) return scan()
  return lastRows === null
    ? null
    : byChanges(query, lastRows, memory, isOwned(table) ? SMALL_TABLE : tableRows, scan)
}

function byAccess(
  { form, frame, keyspace }: LivePlan,
  { table, access }: TableQuery,
  tableRows: number,
  lastRows: number | null,
  memory: MemoryAccount,
): InitialScan {
  let rows: LiveRow[] = []
  const isDescending = lastRows !== null
  const pipeline = new QueryPipeline({
    ...form.select,
    order: [{ expression: SEQ, isDescending, nullsFirst: false }],
    limit: lastRows === null ? null : { kind: 'constant', type: BIGINT, value: lastRows },
  })
  const output: Operator<ComputedRow> = {
    add: (row) => {
      const values = form.shape.columns.map((_column, at) => retainValue(row.at(at)))
      memory.take(sizeOfValues(values), OPERATOR)
      rows.push(values)
      return true
    },
    finish: () => true,
  }
  return {
    begin: (state, ready) => {
      rows = []
      const operators = pipeline.open({ frame, memory }, output)
      const stored = new StoredRow(frame.context.meter)
      const visit = (record: Parameters<StoredRow['read']>[1]): boolean => {
        frame.context.beginRow?.()
        return operators.add(stored.read(table, record))
      }
      const source = scanByAccess({ table, keyspace, access, tableRows, frame, memory, visit }, state, ready)
      let isRead = false
      return {
        step: (slice) => {
          frame.context.beginSlice?.(slice)
          const outcome = isRead ? 'done' : source.step(slice)
          isRead = outcome === 'done'
          if (!isRead) return outcome
          return operators.finish(slice) ? 'done' : 'again'
        },
      }
    },
    get rows() {
      return isDescending ? rows.toReversed() : rows
    },
  }
}

/** After more than `tombstonesMax` tombstones, a `scan` of the rows is cheaper and takes over. */
function byChanges(
  query: LiveQuery,
  count: number,
  memory: MemoryAccount,
  tombstonesMax: number,
  scan: () => InitialScan,
): InitialScan {
  let rows: LiveRow[] = []
  let scanned: InitialScan | null = null
  return {
    begin: (state, ready) => {
      rows = []
      scanned = null
      const visit = (storageKey: string, value: Buffer): boolean => {
        const row = rows.length < count ? query.project(storageKey, value) : null
        if (row !== null) {
          memory.take(sizeOfValues(row), OPERATOR)
          rows.push(row)
        }
        return rows.length < count
      }
      const newest = new NewestRows(state, query.plan.keyspace, ({ key, value }) => visit(key, value), ready)
      let work: QueryExecution = newest
      return {
        step: (slice) => {
          const outcome = work.step(slice)
          if (outcome === 'again' && scanned === null && newest.tombstones > tombstonesMax) {
            scanned = scan()
            work = scanned.begin(state, ready)
          }
          return outcome
        },
      }
    },
    get rows() {
      return scanned?.rows ?? rows.toReversed()
    },
  }
}

/** Finds a table's newest matching rows in a pinned state by reading its change index backward. */
class NewestRows implements QueryExecution {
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
