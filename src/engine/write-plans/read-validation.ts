/**
 * Read validation (P17): a serializable transaction commits only if all that it has read is unchanged, so that it
 * could have run at the moment of its commit.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { lowerBound } from '../../lib/lower-bound.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { indexAt, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableReads } from '../../sql/write-format/commit-request.ts'
import type { CommandContext } from '../context.ts'
import { checkOwnRows } from '../shards/own-rows.ts'
import { COST, OBJECT_BYTES, WriteBudget } from './budget.ts'
import { entriesOf } from './index-entries.ts'
import { TableRows } from './table-rows.ts'
import { shapeOf } from './table-shape.ts'
import { floorOf } from './tombstone-gc.ts'

/** F19: rather than spend more than this on the tokens of other transactions' rows, a commit assumes a conflict. */
const EXTRACTION_COST = 500_000_000

/** Throws SqlFailure. */
export function checkReads(context: CommandContext, owner: string, reads: TableReads): void {
  if (hasChanged(context, owner, reads)) throw new SqlFailure('READS_CHANGED')
}

function hasChanged(context: CommandContext, owner: string, { table: id, seq, ranges }: TableReads): boolean {
  const { rows, tables, meter } = context
  const table = tables.definitions.tableById(id)
  if (table === null) return true
  // F23: the transaction has not read the partitions that were attached since.
  if (table.partitioning !== undefined) return table.floorSeq > seq
  checkOwnRows(context.sharding, table, owner)
  const keyspace = TableKeyspace.visibleTo(owner, table)
  // Tombstone GC may have removed the only trace of a deletion.
  if (floorOf(rows.get(keyspace.metadataKey)) > seq) return true
  const { from, to } = keyspace.changes(seq)
  const most = ranges === null ? 0 : limits.sqlChangesSince
  const changes = rows
    .range(from, to, most + 1, Number.POSITIVE_INFINITY)
    .map(({ value }) => readChange(value))
  if (ranges === null || changes.length === 0 || changes.length > most) return changes.length > 0
  meter.charge(COST.foundRow * (ranges.length + changes.length) + COST.tableColumn * table.columns.length)
  meter.hold(2 * OBJECT_BYTES * ranges.length)
  const ends = ranges.map((range) => range.to)
  const wasRead = (key: ByteString): boolean => {
    const range = ranges[lowerBound(ends, `${key}\0`)]
    return range !== undefined && range.from <= key
  }
  if (changes.some(({ key }) => wasRead(keyspace.row(key)))) return true
  // A row that has left an index range was read by its key. What remains are rows that have entered one.
  const scanned = new Set(ranges.flatMap((range) => indexAt(range.from) ?? []))
  if (scanned.size === 0) return false
  const shape = shapeOf(table)
  const indexes = shape.indexes.filter(({ definition }) => scanned.has(definition.id))
  if (indexes.length < scanned.size) return true
  const stored = new TableRows(context, shape, keyspace, new WriteBudget())
  const keys = changes.filter(({ isDeletion }) => !isDeletion).map(({ key }) => key)
  stored.needSome(keys)
  const row = new StoredRow(meter)
  const hasGin = indexes.some((index) => shape.gins.includes(index))
  return keys.some((key) => {
    if (hasGin && meter.cost > EXTRACTION_COST) return true
    const bytes = stored.get(key)
    if (bytes === null) return false
    row.set(table, keyspace.row(key), bytes)
    return indexes.some((index) =>
      entriesOf(keyspace, index, row, key, meter).some((entry) => wasRead(entry.key)),
    )
  })
}
