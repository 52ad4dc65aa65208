/**
 * The `fillhidden` command (F16): stores the values that a gateway node has computed for the new hidden columns of old
 * rows. A row keeps its `_seq` and its visible values, so nobody is notified, and its lock does not matter: whoever
 * replaces it has computed those values too.
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { OK_REPLY } from '../../protocol/reply.ts'
import { schemaVersionAt } from '../../sql/rows/row-codec.ts'
import { withTrailer } from '../../sql/rows/row-trailer.ts'
import type { ColumnDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import type { CommandContext } from '../context.ts'
import { privateTableLock, tableLock } from '../locks/lock-request.ts'
import { COST } from './budget.ts'

export interface RowFill {
  readonly storageKey: ByteString
  /** The offset at which the row's trailer begins. */
  readonly start: number
  readonly entries: Buffer
}

/** `columns` are the new hidden columns of `table`. */
export function encodeFill(
  table: TableDefinition,
  columns: readonly ColumnDefinition[],
  fills: readonly RowFill[],
): Buffer[] {
  const { addedIn, trailerId = 0 } = columns[0] as ColumnDefinition
  const writer = new ByteWriter()
  writer.u32(table.id)
  writer.u32(addedIn)
  writer.u32(trailerId)
  writer.list(columns, ({ id }) => writer.u32(id))
  writer.list(fills, ({ storageKey, start, entries }) => {
    writer.byteString(storageKey)
    writer.u32(start)
    writer.bytes(entries)
  })
  return [writer.finish()]
}

/** It does nothing once the columns have been dropped, which the gateway node sees in the schema. */
export function fillHidden(
  { rows, tables, locks, meter }: CommandContext,
  [bytes]: readonly Buffer[],
): Buffer {
  meter.charge(COST.inputByte * (bytes as Buffer).length)
  const reader = new ByteReader(bytes as Buffer)
  const [id, addedIn, trailerId] = [reader.u32(), reader.u32(), reader.u32()]
  const added = reader.list(() => reader.u32())
  const fills = reader.list(
    (): RowFill => ({ storageKey: reader.byteString(), start: reader.u32(), entries: reader.bytes() }),
  )
  const table = tables.definitions.tableById(id)
  const committed = new Map(table?.columns.map((column) => [column.id, column.trailerId]))
  const isDue =
    committed.get(added[0] as number) === trailerId ||
    locks.holds(table === null ? privateTableLock(id) : tableLock(table, 'exclusive'))
  if (!isDue) return OK_REPLY
  // The entries of a column that is not committed may belong to an open transaction.
  const isObsolete = (column: number, own: number): boolean =>
    added.includes(column) || (committed.has(column) && committed.get(column) !== own)
  rows.needEach(fills, ({ storageKey, start, entries }) => {
    const row = rows.get(storageKey)
    // A row that has changed since it was read has the new columns in its layout.
    if (row !== null && schemaVersionAt(row, 0) < addedIn)
      rows.put(storageKey, withTrailer(row, start, entries, isObsolete))
  })
  return OK_REPLY
}
