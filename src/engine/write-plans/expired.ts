/** Removal of an expired row of a STREAM table, with its index entries and its change log entry (Q15). */

import type { ByteString } from '../../lib/bytes.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import type { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { storedTokens } from './gin-entries.ts'
import { entriesOf, type IndexEntry, isHeld } from './index-entries.ts'
import type { IndexShape, TableShape } from './table-shape.ts'
import type { WriteContext } from './write-context.ts'

export interface ExpiredRow {
  readonly key: ByteString
  readonly seq: number
  /** Null if the row was not read, because the table has no indexes. */
  readonly bytes: Buffer | null
}

/** Emits no row event. */
export function removeExpired(
  { rows, tables, meter, replicated }: WriteContext,
  { table, indexes, btrees, gins }: TableShape,
  keyspace: TableKeyspace,
  { key, seq, bytes }: ExpiredRow,
): void {
  const rowKey = keyspace.row(key)
  if (bytes !== null && indexes.length > 0) {
    const row = new StoredRow(meter).set(table, rowKey, bytes)
    for (const entry of storedTokens(keyspace, gins, row, key, meter).entries) rows.putIndex(entry, null)
    for (const index of btrees) {
      const indexed = indexEntryOrNull(keyspace, index, row, key, meter)
      // An index that was created since may lack this row, and hold another one under the same key.
      if (indexed !== null && (indexed.holder === null || isHeld(rows, indexed))) {
        rows.putIndex(indexed.key, null)
      }
    }
  }
  rows.put(rowKey, null)
  replicated?.rows.putIndex(keyspace.change(seq), null)
  tables.count(table.id, -1)
}

/** Null if the row is too long for the index, and therefore not in it. */
function indexEntryOrNull(
  keyspace: TableKeyspace,
  index: IndexShape,
  row: StoredRow,
  key: ByteString,
  meter: Meter,
): IndexEntry | null {
  // Known without decoding: many indexes may name the same long column.
  const bytes = index.definition.columns.reduce((sum, column) => sum + row.storedBytesOf(column), 0)
  if (bytes > limits.sqlKeyBytes) return null
  try {
    return entriesOf(keyspace, index, row, key, meter)[0] ?? null
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}
