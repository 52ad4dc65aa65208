/** Invariant checker for the rows of a SQL table. The invariants hold between any two commands. */

import assert from 'node:assert/strict'
import type { TablesView } from '../../engine/tables/tables.ts'
import { entriesOf } from '../../engine/write-plans/index-entries.ts'
import { shapeOf } from '../../engine/write-plans/table-shape.ts'
import { type ByteString, toByteString } from '../../lib/bytes.ts'
import { CostMeter } from '../../protocol/cost-meter.ts'
import { readChange, readTombstone } from '../../sql/rows/changes.ts'
import { encodeIndexColumns } from '../../sql/rows/key-codec.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import {
  keySuffix,
  kinds,
  SHARED_START,
  seqOfChange,
  TableKeyspace,
  type TableRecordKind,
  tableAt,
} from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Row } from '../../storage/lsm/types.ts'
import type { MapStore } from '../storage/map-store.ts'

/**
 * Every live row and every tombstone has exactly one change row with its `_seq`, no key has both, and the indexes match
 * the rows exactly. Returns the number of the owner's rows.
 */
export function checkTable(store: Pick<MapStore, 'range'>, table: TableDefinition, owner = ''): number {
  const keyspace = TableKeyspace.of(table, owner)
  const rowsOf = (kind: TableRecordKind): Row[] => {
    const { from, to } = keyspace.range(kind)
    return store.range(from, to, Number.POSITIVE_INFINITY)
  }
  const expected = new Map<number, string>()
  const indexed = new Map<ByteString, ByteString>()
  const row = new StoredRow()
  const liveRows = rowsOf(kinds.row)
  for (const { key, value } of liveRows) {
    row.set(table, key, value)
    expected.set(row.seq, `lives ${keySuffix(key)}`)
    for (const index of shapeOf(table).gins)
      for (const entry of entriesOf(keyspace, index, row, keySuffix(key), new CostMeter()))
        indexed.set(entry.key, '')
    for (const { definition, types } of shapeOf(table).btrees) {
      const values = definition.columns.map((column) => row.at(column))
      const indexKey = keyspace.index(definition.id) + encodeIndexColumns(types, values)
      assert.ok(!indexed.has(indexKey), `A value occurs twice in index ${definition.name}`)
      if (definition.isUnique && (definition.isNullUnique || !values.includes(null)))
        indexed.set(indexKey, keySuffix(key))
      else indexed.set(indexKey + keySuffix(key), '')
    }
  }
  for (const { key, value } of rowsOf(kinds.deleted)) {
    expected.set(readTombstone(value).seq, `deleted ${keySuffix(key)}`)
  }
  const changes = rowsOf(kinds.change).map(({ key, value }): [number, string] => {
    const change = readChange(value)
    return [seqOfChange(key), `${change.isDeletion ? 'deleted' : 'lives'} ${change.key}`]
  })
  assert.deepEqual(
    changes,
    [...expected].sort(([a], [b]) => a - b),
  )
  const found = rowsOf(kinds.index).map(({ key, value }): [ByteString, ByteString] => [
    key,
    toByteString(value),
  ])
  assert.deepEqual(
    found,
    [...indexed].sort(([a], [b]) => (a < b ? -1 : 1)),
  )
  return liveRows.length
}

/**
 * Checks all records of a store whose tables are shared and unlocked: each table is consistent and has its row count,
 * and no staged record is left (P23). Returns the records of the tables.
 */
export function checkAllTables(records: readonly Row[], tables: TablesView): readonly Row[] {
  const shared = records.filter(({ key }) => key.startsWith(TableKeyspace.ofRecord(tableAt(key), '').prefix))
  const range = (from: string, to: string | null): Row[] =>
    shared.filter(({ key }) => key >= from && (to === null || key < to))
  for (const { key } of shared) {
    const [id, kind] = [tableAt(key), key.charCodeAt(SHARED_START - 1)]
    assert.ok(
      tables.definitions.tableById(id) !== null,
      `A record of kind ${kind} belongs to no table: id ${id}`,
    )
  }
  for (const table of tables.definitions.tables)
    assert.equal(
      checkTable({ range }, table),
      tables.rowsOf(table.id),
      `Table ${table.name} has a wrong row count`,
    )
  return shared
}
