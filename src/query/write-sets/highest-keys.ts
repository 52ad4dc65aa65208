/**
 * Highest keys (P23): for each unique index of a private table, a key that no stored one exceeds. An append needs no
 * lookup for a higher key. They belong to one version of the table's writes and indexes, so any change drops them.
 */

import type { HighestKeys } from '../../engine/write-plans/append.ts'
import type { TableWrites } from '../../engine/write-plans/write-set.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { endOfPrefix, kinds, SHARED_START, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Transaction } from '../transactions/transaction.ts'

const known = new WeakMap<TableWrites, Pick<TableDefinition, 'indexes'> & { readonly highest: HighestKeys }>()

/** Returns null if they are unknown. */
export function highestKeysOf(
  transaction: Transaction,
  { id, indexes }: TableDefinition,
): HighestKeys | null {
  if (transaction.newestTables.rowsOf(id) === 0) return new Map()
  const found = known.get(transaction.state.writeSet.writesOf(id))
  return found?.indexes === indexes ? found.highest : null
}

/** All records of the table must be staged. */
export function noteHighestKeys(
  transaction: Transaction,
  { id, indexes }: TableDefinition,
  highest: HighestKeys,
): void {
  known.set(transaction.state.writeSet.writesOf(id), { indexes, highest })
}

/** `records` must be all that the table has. */
export function highestKeysIn(table: TableDefinition, records: TableWrites['records']): HighestKeys {
  const keyspace = TableKeyspace.of(table, '')
  const highest = new Map<number, ByteString>()
  const { from, to } = keyspace.range(kinds.row)
  const [row] = records.range(from, to, true)
  if (row !== undefined) highest.set(0, row.key.slice(SHARED_START))
  for (const { id } of table.indexes) {
    const prefix = keyspace.index(id)
    const [entry] = records.range(prefix, endOfPrefix(prefix), true)
    if (entry !== undefined) highest.set(id, entry.key)
  }
  return highest
}
