/** The row sources of a query: its tables in a pinned state, system tables, and rows that are already in memory. */

import type { Row } from '../../engine/state/store.ts'
import { must } from '../../lib/assert.ts'
import { InMemoryRows, type RowReader, type RowSource } from '../../sql/executor/operators/row-source.ts'
import { DeletedRow } from '../../sql/rows/changes.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { PG_CATALOG } from '../../sql/schema/namespace-names.ts'
import type { VisitBorrowedRow } from '../../storage/lsm/types.ts'
import type { StatementCall } from '../call.ts'
import { SYSTEM_SCHEMAS } from '../catalogs/objects.ts'
import { ACCOUNT_CATALOGS, rolesTable } from '../catalogs/roles.ts'
import { catalogTuple, readCatalog } from '../catalogs/rows.ts'
import type { ReadableState } from '../scans/keyspace-guard.ts'
import { RangeScan } from '../scans/range-scan.ts'
import { TableReader } from '../scans/table-reader.ts'
import { scanByAccess, scanDeleted } from '../scans/table-scan.ts'
import type { ShardFacts } from '../shards/shard-facts.ts'
import { systemRows, tupleOf } from '../system/rows.ts'
import { StoredSizes } from '../system/stored-sizes.ts'
import { storedTables } from '../system/stored-tables.ts'
import type { ReadLog } from '../transaction/state/snapshot.ts'
import { CellScan } from '../vectors/cell-scan.ts'

/** A pinned state, and the callback that resumes the query after 'waiting'. */
export interface PinnedRows {
  readonly state: ReadableState
  readonly ready: () => void
}

/** The rows of `owner` in a table. `rowCount` is its row counter in the same state. */
export function storedSource(
  table: TableDefinition,
  owner: string,
  rowCount: number,
  { state, ready }: PinnedRows,
  log: ReadLog | null = null,
): RowSource {
  const keyspace = TableKeyspace.visibleTo(owner, table)
  const source: RowSource = {
    rowCount,
    read: (
      { access, ranges, search, isDeleted, frame, memory, visitSpan, wanted, entries, onSwitch, onEntries },
      onRow,
    ) => {
      const row = isDeleted ? new DeletedRow() : new StoredRow(frame.context.meter)
      const visit: VisitBorrowedRow = (record) => {
        onRow(row instanceof StoredRow ? row.read(table, record) : row.set(table, record.key, record.value))
        return true
      }
      if (!isDeleted) visit.span = visitSpan
      const read = {
        table,
        keyspace,
        access,
        ranges,
        tableRows: rowCount,
        frame,
        memory,
        visit,
        wanted,
        onSwitch,
        onEntries,
        entries,
        isLogged: log !== null,
      }
      if (search !== undefined) return new CellScan(read, new TableReader(read, state, ready), search)
      return (isDeleted ? scanDeleted : scanByAccess)(read, state, ready)
    },
  }
  if (log === null) return source
  return {
    get rowCount() {
      log.addTable(table.id)
      return rowCount
    },
    read: source.read,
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
export function isStoredSystemTable({ kind, namespace, name }: TableDefinition): boolean {
  if (kind !== 'system') return false
  return namespace === PG_CATALOG
    ? ACCOUNT_CATALOGS.includes(name)
    : namespace === 'system' && name in storedTables
}

/** Tables about the schema show it as of this call. Those about the node show it as of each scan. */
export function systemSource(
  table: TableDefinition,
  { host, actor, environment, executor, tables }: StatementCall,
  pinned: PinnedRows | null,
  shards: ShardFacts,
): RowSource {
  const isCatalog = SYSTEM_SCHEMAS.includes(table.namespace)
  const { definitions } = tables
  const reader = {
    definitions,
    environment,
    actor,
    // P17: a cursor reads its rows later, in a fork of the session.
    get session() {
      return executor.session
    },
    tables,
    shardedRows: host.hosts.lacksShard ? (id: number) => shards.rowsOf(id) : undefined,
    sizes: new StoredSizes(host, () => shards),
    estimates: host.hosts.estimates,
  }
  if (!isStoredSystemTable(table) || pinned === null) {
    // The column ids of a system table are 1, 2, 3 …
    const read: RowSource['read'] = (request, visit) =>
      isCatalog
        ? readCatalog(table, reader, request, visit)
        : new InMemoryRows(systemRows(table, host, actor, shards, definitions), (row) =>
            visit({ at: (column) => row[column - 1] ?? null }),
          )
    return { rowCount: 0, read }
  }
  const stored = isCatalog
    ? rolesTable(reader, table.name)
    : must(storedTables[table.name as keyof typeof storedTables], 'stored system table')
  const toTuple = isCatalog ? catalogTuple : tupleOf
  const ranges = stored.ranges(host).map((range) => ({ ...range, reverse: false }))
  const first = stored.first(host).map((row) => toTuple(table, row))
  const read: RowSource['read'] = (_request, visit) => {
    const visitStored: VisitBorrowedRow = (row) => {
      const found = stored.rowOf(host, row)
      if (found !== null) visit(toTuple(table, found))
      return true
    }
    const parts: RowReader[] = [
      new InMemoryRows(first, visit),
      new RangeScan(pinned.state, ranges, visitStored, pinned.ready),
      new InMemoryRows(stored.last?.() ?? [], (row) => visit(toTuple(table, row))),
    ]
    return {
      step: (slice) => {
        for (let [part] = parts; part !== undefined; [part] = parts) {
          const outcome = part.step(slice)
          if (outcome !== 'done') return outcome
          parts.shift()
        }
        return 'done'
      },
    }
  }
  return { rowCount: 0, read }
}
