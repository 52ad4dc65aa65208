/**
 * Entry sources (Q22): how a bulk build derives the entries of a row, for each index method. An entry is a record whose
 * key is what follows the index's prefix, up to the primary key. Its value is:
 *
 *   length of the primary key u16, with HOLDER added if no other row may have the entry | primary key
 */

import { EXCLUSION_POSITION, exclusionTokens } from '../../engine/write-plans/exclusion-entries.ts'
import { checkedTokens, indexedValues, mostCountOf } from '../../engine/write-plans/gin-entries.ts'
import { cellColumnsOf, entryValuesOf, hasHolder } from '../../engine/write-plans/index-entries.ts'
import { type IndexShape, shapeOf } from '../../engine/write-plans/table-shape.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { RecordBatch } from '../../lib/record-batch.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import type { OperatorRun } from '../../sql/executor/operators/operator-run.ts'
import { writeEntryColumns } from '../../sql/rows/directed-key.ts'
import { tokensOf, writeToken } from '../../sql/rows/gin-tokens.ts'
import { keySuffix, SHARED_START, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { isGinIndex } from '../../sql/schema/index-keys.ts'
import type { TrainedCells } from '../../sql/schema/trained-cells.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import { extentOf, type Tuple, type Value } from '../../sql/types/value.ts'
import type { BorrowedRow } from '../../storage/lsm/types.ts'

export const HOLDER = 0x8000

/**
 * Adds the entries of a row of a shared table to `out`. It returns false, or throws SqlFailure, to leave the row to the
 * replicas, and may then have begun a record.
 */
export type EntrySource = (out: RecordBatch, row: Tuple, record: BorrowedRow, meter: Meter) => boolean

export function entrySource(table: TableDefinition, index: IndexShape, operator: OperatorRun): EntrySource {
  const { definition } = index
  if (definition.cells !== undefined) return cellSource(index, definition.cells, operator)
  return isGinIndex(definition) ? ginSource(table, index, operator) : btreeSource(index)
}

function keyLengthOf(record: BorrowedRow): number {
  const { keyStart = -1, keyEnd = -1 } = record
  return (keyStart < 0 ? record.key.length : keyEnd - keyStart) - SHARED_START
}

/** The columns of the entry have been written. */
function endEntry(out: RecordBatch, record: BorrowedRow, isUnique: boolean): void {
  const { keyStart = -1, keyEnd = -1 } = record
  out.endKey()
  const at = out.reserve(2)
  out.view.setUint16(at, keyLengthOf(record) + (isUnique ? HOLDER : 0), true)
  if (keyStart < 0) out.byteString(keySuffix(record.key))
  else out.raw(record.bytes, keyStart + SHARED_START, keyEnd)
  out.endValue()
}

function cellSource(index: IndexShape, cells: TrainedCells, { execution }: OperatorRun): EntrySource {
  return (out, row, record, meter) => {
    const columns = cellColumnsOf(cells, entryValuesOf(index, row, meter) ?? [], meter)
    execution.slice.weigh?.(cells.centroids.length)
    if (columns === null) return true
    out.begin()
    out.byteString(columns)
    endEntry(out, record, false)
    return true
  }
}

function btreeSource(index: IndexShape): EntrySource {
  const { types, definition } = index
  return (out, row, record, meter) => {
    const values = entryValuesOf(index, row, meter)
    if (values === null) return true
    for (let at = 0; at < values.length; at++)
      if (extentOf(values[at] as Value) > limits.sqlKeyBytes) return false
    out.begin()
    writeEntryColumns(out, types, definition, values)
    endEntry(out, record, hasHolder(definition, values))
    return true
  }
}

function ginSource(table: TableDefinition, index: IndexShape, { execution }: OperatorRun): EntrySource {
  const { definition, types } = index
  const keyspace = TableKeyspace.of(table, '')
  const otherIndexes = shapeOf(table).gins.filter((other) => other !== index)
  return (out, row, record, meter) => {
    const keyLength = keyLengthOf(record)
    // F19: a row's tokens are limited in all GIN indexes together.
    let count = 0
    if (otherIndexes.length > 0)
      count = checkedTokens(keyspace, otherIndexes, row, keySuffix(record.key), meter).count
    const values = indexedValues(index, row, meter)
    const all = (definition.extractors ?? []).map((extractor, at) => {
      const value = values[at] ?? null
      count += mostCountOf(value, 0, keyLength)
      if (count > limits.sqlRowTokens) return []
      const tokens = tokensOf(extractor, value, types[at] as SqlType, meter)
      count += mostCountOf(null, tokens.length, keyLength)
      return tokens
    })
    if (count > limits.sqlRowTokens) return false
    const excluding = exclusionTokens(index, values, meter)
    if (count + mostCountOf(null, excluding.length, keyLength) > limits.sqlRowTokens) return false
    const add = (tokens: readonly ByteString[], position: number): void => {
      for (const token of tokens) {
        out.begin()
        writeToken(out, position, token)
        endEntry(out, record, false)
      }
    }
    const { size } = out
    all.forEach(add)
    add(excluding, EXCLUSION_POSITION)
    execution.slice.weigh?.(out.size - size)
    return true
  }
}
