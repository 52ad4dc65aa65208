/** Visibility of expired rows of STREAM tables to reads (Q15). */

import type { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { CommandContext } from '../context.ts'

/**
 * Rows up to this `_seq` have expired by the time of the read. If one of them is still visible at the applied stamp,
 * the read requires a tick (R12), so that the next leader cannot show the row again.
 */
export function hiddenSeq(context: CommandContext, table: TableDefinition, keyspace: TableKeyspace): number {
  const { rows, tables, nowMs, stampMs } = context
  const hidden = tables.expiredSeq(table, nowMs)
  const gone = tables.expiredSeq(table, stampMs)
  if (hidden > gone && !context.needsTick) {
    const { from, to } = keyspace.changes(gone, hidden)
    context.needsTick = rows.range(from, to, 1, 1).length > 0
  }
  return hidden
}
