/** The AFTER triggers of a local run (F3). A write that has no other triggers needs neither a query nor a snapshot. */

import { errorOf, StatementFailure } from '../../../api/command-error.ts'
import type { ReturnedRow } from '../../../engine/write-plans/returned-rows.ts'
import type { StatementEffect } from '../../../engine/write-plans/table-rows.ts'
import type { TableEvent } from '../../../sql/binder/fired-triggers.ts'
import type { Pauses } from '../../../sql/expression/suspension.ts'
import { StoredRow } from '../../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../../sql/rows/storage-keys.ts'
import type { TransactionCall } from '../../call.ts'
import { endLastTrigger, type LastTrigger, noteLastTrigger } from './final-insert.ts'
import { TriggerRun } from './trigger-run.ts'
import { triggerWaiter } from './trigger-waiter.ts'

export function* fireAfterLocalRun(
  call: TransactionCall,
  change: TableEvent,
  { returned, replaced }: StatementEffect,
  nowMs: number,
): Pauses {
  const { transaction } = call
  const keyspace = TableKeyspace.visibleTo(call.actor.owner, change.table)
  const rowOf = (row?: ReturnedRow): StoredRow | null =>
    row === undefined ? null : new StoredRow().set(change.table, keyspace.row(row.key), row.bytes)
  const [oldRows, newRows] = change.event === 'delete' ? [returned, undefined] : [replaced, returned]
  // A QueryTask would wait for the scheduler twice, and so miss the group commit that its next command could join.
  const triggers = new TriggerRun(call, yield* triggerWaiter(call, nowMs))
  let last: LastTrigger | null = null
  try {
    const event = yield* triggers.begin(change)
    for (let at = 0; at < returned.length && event.needsRows; at++)
      yield* triggers.afterRow(event, rowOf(oldRows?.[at]), rowOf(newRows?.[at]))
    yield* triggers.end(event)
    if (returned.length === 1) last = noteLastTrigger(call, event)
    yield* triggers.fireQueued()
  } catch (thrown) {
    const error = errorOf(transaction.host, thrown)
    if (last?.outcome == null) throw new StatementFailure(error)
  } finally {
    triggers.close()
    endLastTrigger(call)
  }
  if (last?.outcome == null) return
  // The last trigger has sent the commit, which leaves the caller nothing to commit.
  transaction.end()
  if (last.outcome !== 'committed') throw new StatementFailure(last.outcome)
}
