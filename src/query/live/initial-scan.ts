/**
 * Initial scan: reads a subscription's initial rows of a large table from a pinned state. It uses a primary key or
 * index, or finds the newest rows by reading the change index backward.
 */

import type { LiveRow } from '../../api/live.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { ComputedRow, MemoryAccount } from '../../sql/executor/pipeline/operator.ts'
import { QueryPipeline } from '../../sql/executor/pipeline/pipeline.ts'
import { retainValue, sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import type { Expression } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { isOwned, SEQ_COLUMN } from '../../sql/schema/definition.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { lookUp } from '../scans/key-lookups.ts'
import { guardKeyspace, type ReadableState } from '../scans/keyspace-guard.ts'
import type { QueryExecution } from '../scans/query-task.ts'
import { RangeScan } from '../scans/range-scan.ts'
import { ScanStepper } from '../scans/scan-stepper.ts'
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

/** Reads a pinned state, and is called again if that was lost. */
export type InitialScan = (state: ReadableState, ready: () => void) => ScannedRows

export interface ScannedRows extends QueryExecution {
  /** The rows in `_seq` order, once the scan is done. */
  rows(): readonly LiveRow[]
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
  const scan: InitialScan = (state, ready) =>
    byAccess(query.plan, { tableRows, lastRows, memory }, state, ready)
  if (source.access.rows < MAX_SELECTIVITY * tableRows) return scan
  if (lastRows === null) return null
  const tombstonesMax = isOwned(table) ? SMALL_TABLE : tableRows
  return (state, ready) => {
    const newest = byChanges(query, lastRows, memory, state, ready)
    let work: ScannedRows = newest
    const step: ScannedRows['step'] = (slice) => {
      const outcome = work.step(slice)
      // After so many tombstones, a scan of the rows is cheaper and takes over.
      if (outcome === 'again' && work === newest && newest.tombstones() > tombstonesMax)
        work = scan(state, ready)
      return outcome
    }
    return { step, rows: () => work.rows() }
  }
}

function byAccess(
  { form, frame, keyspace }: LivePlan,
  { tableRows, lastRows, memory }: { tableRows: number; lastRows: number | null; memory: MemoryAccount },
  state: ReadableState,
  ready: () => void,
): ScannedRows {
  const { table, access } = form.select
  const rows: LiveRow[] = []
  const isDescending = lastRows !== null
  const pipeline = new QueryPipeline({
    ...form.select,
    order: [{ expression: SEQ, isDescending, nullsFirst: false }],
    limit: lastRows === null ? null : { kind: 'constant', type: BIGINT, value: lastRows },
  })
  const add = (row: ComputedRow): boolean => {
    const values = form.shape.columns.map((_column, at) => retainValue(row.at(at)))
    memory.take(sizeOfValues(values), OPERATOR)
    rows.push(values)
    return true
  }
  const operators = pipeline.open({ frame, memory }, { add, finish: () => true })
  const stored = new StoredRow(frame.context.meter)
  const visit: VisitBorrowedRow = (record) => {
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
    rows: () => (isDescending ? rows.toReversed() : rows),
  }
}

/** Finds the `count` newest matching rows in a pinned state by reading the table's change index backward. */
function byChanges(
  query: LiveQuery,
  count: number,
  memory: MemoryAccount,
  pinned: ReadableState,
  ready: () => void,
): ScannedRows & { tombstones(): number } {
  const { keyspace } = query.plan
  const state = guardKeyspace(keyspace, pinned)
  const stepper = new ScanStepper()
  const rows: LiveRow[] = []
  const keys: ByteString[] = []
  let tombstones = 0
  const visitChange: VisitBorrowedRow = ({ value }) => {
    const { isDeletion, key } = readChange(value)
    if (isDeletion) tombstones++
    else keys.push(keyspace.row(key))
    return true
  }
  const visitRow: VisitBorrowedRow = ({ key, value }) => {
    const row = rows.length < count ? query.project(key, value) : null
    if (row !== null) {
      memory.take(sizeOfValues(row), OPERATOR)
      rows.push(row)
    }
    return rows.length < count
  }
  function* scan(): Pauses {
    const changes = new RangeScan(state, [{ ...keyspace.changes(0), reverse: true }], visitChange, ready)
    for (let lookups = LOOKUPS_MIN; ; lookups = Math.min(2 * lookups, LOOKUPS_MAX)) {
      const isRead = yield* stepper.run(changes, () => keys.length >= lookups)
      yield* stepper.run(lookUp({ state, ready }, keys.splice(0), visitRow))
      if (isRead || rows.length >= count) return
    }
  }
  const steps = scan()
  return {
    step: (slice) => stepper.step(steps, slice),
    rows: () => rows.toReversed(),
    tombstones: () => tombstones,
  }
}
