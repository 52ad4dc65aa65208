/** Written batches (L2): walk the records of a write set in parts, each of which is the work of one local run. */

import type { WriteSet, WrittenEntry } from '../../engine/write-plans/write-set.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { spillIfDue } from './spill.ts'
import { batchLimitsOf } from './table-walk.ts'
import { checkCanceled, type TransactionWork } from './work.ts'

/** Those that the transaction has inserted, updated or deleted. It writes only rows that `owner` can see. */
export function writtenRows(
  writeSet: WriteSet,
  table: TableDefinition,
  owner: string,
): Iterable<WrittenEntry> {
  const { from, to } = TableKeyspace.visibleTo(owner, table).range(kinds.row)
  return writeSet.range(from, to)
}

/**
 * Calls `handle` with each batch of `entries`, which belong to `tables`, and leaves out rows that were inserted and
 * deleted again. A transaction that cannot use a layer fits into one command, and so needs only one batch.
 */
export function* eachWrittenBatch(
  run: Pick<TransactionWork, 'call'>,
  tables: readonly TableDefinition[],
  entries: Iterable<WrittenEntry>,
  handle: (batch: readonly WrittenEntry[]) => Pauses<unknown>,
): Pauses {
  const most = { rows: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY }
  for (const { rows, bytes } of run.call.transaction.mayUseLayer ? tables.map(batchLimitsOf) : []) {
    most.rows = Math.min(most.rows, rows)
    most.bytes = Math.min(most.bytes, bytes)
  }
  let batch: WrittenEntry[] = []
  let [seen, size] = [0, 0]
  for (const entry of entries) {
    const { bytes, replacedSeq, replacedBytes = 0 } = entry.value
    if (bytes !== null || replacedSeq > 0) batch.push(entry)
    size += (bytes?.length ?? 0) + replacedBytes
    if (++seen < most.rows && size < most.bytes) continue
    if (batch.length > 0) yield* handle(batch)
    yield* spillIfDue(run)
    // A local run that lacks nothing does not wait.
    yield 'again'
    checkCanceled(run.call)
    batch = []
    seen = size = 0
  }
  if (batch.length > 0) yield* handle(batch)
}
