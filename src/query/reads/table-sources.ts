/** The row sources of a query: its tables in a pinned state, system tables, and rows that are already in memory. */

import type { Row } from '../../engine/state/store.ts'
import { InMemoryRows, type RowReader, type RowSource } from '../../sql/executor/operators/row-source.ts'
import { DeletedRow } from '../../sql/rows/changes.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import type { PinnedState, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { type StoredSystemTable, storedTables } from '../accounts/stored-tables.ts'
import type { Actor } from '../actor.ts'
import type { QueryHost } from '../host.ts'
import { systemTuples, tupleOf } from '../system/rows.ts'
import { RangeScan } from './range-scan.ts'
import { scanByAccess, scanDeleted } from './table-scan.ts'

/** A pinned state, and the callback that resumes the query after 'waiting'. */
export interface PinnedRows {
  readonly state: PinnedState
  readonly ready: () => void
}

/** The rows of `owner` in a table. `rowCount` is its row counter in the same state. */
export function storedSource(
  table: TableDefinition,
  owner: string,
  rowCount: number,
  { state, ready }: PinnedRows,
): RowSource {
  const keyspace = TableKeyspace.visibleTo(owner, table)
  return {
    rowCount,
    read: ({ access, ranges, isDeleted, frame, memory, visitSpan }, onRow) => {
      const row = isDeleted ? new DeletedRow() : new StoredRow(frame.context.meter)
      const visit: VisitBorrowedRow = (record) => {
        onRow(row instanceof StoredRow ? row.read(table, record) : row.set(table, record.key, record.value))
        return true
      }
      if (!isDeleted) visit.span = visitSpan
      const read = { table, keyspace, access, ranges, tableRows: rowCount, frame, memory, visit }
      return (isDeleted ? scanDeleted : scanByAccess)(read, state, ready)
    },
  }
}

/** The rows that a point read has returned, in key order. */
export function fetchedSource(table: TableDefinition, rows: readonly Row[], rowCount = 0): RowSource {
  return {
    rowCount,
    read: ({ access, frame }, visit) => {
      const row = new StoredRow(frame.context.meter)
      const ordered = access.isReverse ? rows.toReversed() : rows
      return new InMemoryRows(ordered, ({ key, value }) => visit(row.set(table, key, value)))
    },
  }
}

/** The system tables that are read from the store need a pinned state. */
export function storedSystemTable({ kind, namespace, name }: TableDefinition): StoredSystemTable | undefined {
  return kind === 'system' && namespace === 'system'
    ? storedTables[name as keyof typeof storedTables]
    : undefined
}

/** Tables about the schema show it as of this call. Those about the node show it as of each scan. */
export function systemSource(
  table: TableDefinition,
  host: QueryHost,
  actor: Actor,
  pinned: PinnedRows | null,
): RowSource {
  const stored = storedSystemTable(table)
  if (stored === undefined || pinned === null) {
    const { catalogue } = host.group.state.tables
    return {
      rowCount: 0,
      read: (_request, visit) => new InMemoryRows(systemTuples(table, host, actor, catalogue), visit),
    }
  }
  const first = stored.first(host).map((row) => tupleOf(table, row))
  const read = (visit: (row: Tuple) => void): RowReader => {
    const visitStored: VisitBorrowedRow = (row) => {
      visit(tupleOf(table, stored.rowOf(host, row)))
      return true
    }
    const before = new InMemoryRows(first, visit)
    const rest = new RangeScan(pinned.state, [{ ...stored.range, reverse: false }], visitStored, pinned.ready)
    let isAtRest = false
    return {
      step: (slice) => {
        isAtRest ||= before.step(slice) === 'done'
        return isAtRest ? rest.step(slice) : 'again'
      },
    }
  }
  return { rowCount: 0, read: (_request, visit) => read(visit) }
}
