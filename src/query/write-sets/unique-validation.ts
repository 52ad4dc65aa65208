/**
 * Validation of a deferrable unique constraint (F14) by a scan of its index, in which equal values are adjacent. It is
 * for new constraints and for tables whose changes are not known one by one. The table must be locked exclusively.
 */

import { duplicateFailure } from '../../engine/write-plans/append.ts'
import { splitEntry } from '../../engine/write-plans/deferrable-keys.ts'
import { shapeOf } from '../../engine/write-plans/table-shape.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { ownerAt, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { type IndexDefinition, isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import { TableWalk } from './table-walk.ts'
import { currentTable, locally, type TransactionWork } from './work.ts'

export function* validateUnique(
  run: TransactionWork,
  planned: TableDefinition,
  { id }: IndexDefinition,
): Pauses {
  const table = currentTable(run, planned)
  const shape = shapeOf(table)
  const index = must(
    shape.btrees.find(({ definition }) => definition.id === id),
    'index of a constraint',
  )
  let previous: ByteString | null = null
  let duplicate: ByteString | null = null
  yield* new TableWalk(run, table, { index: id }).eachKey((entry) => {
    const { prefix, rowKey } = splitEntry(index, entry)
    if (prefix !== null && prefix === previous)
      duplicate = TableKeyspace.visibleTo(isOwned(table) ? ownerAt(entry) : '', table).row(rowKey)
    previous = prefix
    return duplicate === null
  })
  const key = duplicate
  if (key === null) return
  // A key does not keep the exact form of every value.
  yield* locally(run, (context) => {
    const row = new StoredRow(context.meter).set(table, key, must(context.rows.get(key), 'indexed row'))
    throw duplicateFailure(context, shape, index, row)
  })
}
