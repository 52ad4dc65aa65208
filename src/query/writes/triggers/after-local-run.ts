/** The AFTER triggers of a local run (F3). A write that has no other triggers needs neither a query nor a snapshot. */

import { errorOf } from '../../../api/command-error.ts'
import type { ReturnedRow } from '../../../engine/write-plans/returned-rows.ts'
import type { StatementEffect } from '../../../engine/write-plans/table-rows.ts'
import type { TableEvent } from '../../../sql/binder/fired-triggers.ts'
import type { Pauses } from '../../../sql/expression/suspension.ts'
import { StoredRow } from '../../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../../sql/rows/storage-keys.ts'
import type { TransactionCall } from '../../call.ts'
import { StepLoop } from '../../runtime/step-loop.ts'
import type { SqlReadOutcome } from '../../scans/reads.ts'
import { endLastTrigger, noteLastTrigger } from './final-insert.ts'
import { TriggerRun } from './trigger-run.ts'
import { triggerWaiter } from './trigger-waiter.ts'

export function fireAfterLocalRun(
  call: TransactionCall,
  change: TableEvent,
  { returned, replaced }: StatementEffect,
  nowMs: number,
  done: (outcome: SqlReadOutcome) => void,
): void {
  const keyspace = TableKeyspace.visibleTo(call.actor.owner, change.table)
  const rowOf = (row?: ReturnedRow): StoredRow | null =>
    row === undefined ? null : new StoredRow().set(change.table, keyspace.row(row.key), row.bytes)
  const [oldRows, newRows] = change.event === 'delete' ? [returned, undefined] : [replaced, returned]
  let triggers: TriggerRun | null = null
  function* fire(ready: () => void): Pauses {
    triggers = new TriggerRun(call, yield* triggerWaiter(call, ready, nowMs))
    const event = yield* triggers.begin(change)
    for (let at = 0; at < returned.length && event.afterRow.length > 0; at++)
      yield* triggers.afterRow(event, rowOf(oldRows?.[at]), rowOf(newRows?.[at]))
    yield* triggers.end(event)
    if (returned.length === 1) noteLastTrigger(call, event)
    yield* triggers.fireQueued()
  }
  const { host } = call.transaction
  // A QueryTask would wait for the scheduler twice, and so miss the group commit that its next command could join.
  const steps = new StepLoop(() => {
    let outcome: SqlReadOutcome = { kind: 'done' }
    try {
      const { value } = work.next()
      if (value === 'again') host.scheduler.wake({ step: resume }, 'low')
      if (value !== undefined) return
    } catch (thrown) {
      outcome = { kind: 'error', error: errorOf(host, thrown) }
    }
    call.control.ready = null
    triggers?.close()
    const commit = endLastTrigger(call)
    if (commit === null) return done(outcome)
    // This leaves the caller nothing to commit.
    call.transaction.end()
    done(commit === 'committed' ? { kind: 'done' } : { kind: 'error', error: commit })
  })
  const resume = (): 'done' => {
    if (call.control.ready === resume) steps.next()
    return 'done'
  }
  const work = fire(resume)
  call.control.ready = resume
  resume()
}
