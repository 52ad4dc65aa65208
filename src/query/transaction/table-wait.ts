/** Waits for pending schema changes. Their jobs run on the leader, so a statement polls its node's applied state. */

import { StatementFailure } from '../../api/command-error.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { type LockRequest, objectLock } from '../../engine/locks/lock-request.ts'
import { encodeStep } from '../../engine/tables/maintenance/job-steps.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { Definitions, TableDefinition } from '../../sql/schema/definition.ts'
import { isBeingChanged, isBuildingInBackground } from '../../sql/schema/pending-change.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import type { Holder } from '../locks/holder.ts'
import { Restart } from '../runtime/outcome.ts'
import { poll } from '../waits.ts'

/** Q18: waits for another statement's change of `table` to end, then has the statement planned again. */
export function* waitForTable(call: StatementCall, table: TableDefinition): Pauses<never> {
  yield* waitForChangeOf(call.host, call, table)
  throw new Restart('schema')
}

export function waitForChangeOf(host: QueryHost, call: StatementCall, table: TableDefinition): Pauses {
  const busy = new SqlFailure('TABLE_BUSY', [`${table.namespace}.${table.name}`])
  return waitForChange(host, call, (definitions) => definitions.tableById(table.id), busy)
}

/**
 * Waits until the table is gone or no longer being changed. To the client, this is a wait for a lock. It fails with
 * `busy` if the statement times out or may be in a deadlock.
 */
export function* waitForChange(
  host: QueryHost,
  caller: Pick<StatementCall, 'options' | 'control' | 'session'>,
  find: (definitions: Definitions) => TableDefinition | null,
  busy: SqlFailure,
  isBusy = isBeingChanged,
): Pauses {
  const { clock, group } = host
  const { session, control } = caller
  const untilMs = clock.monotonicMs() + (session.lockTimeoutMs || Number.POSITIVE_INFINITY)
  let failure: SqlFailure | null = busy
  let isCanceling = false
  const isOver = (): boolean => {
    const table = find(group.state.tables.definitions)
    if (table !== null && isBusy(table) && isBuildingInBackground(table) && !isCanceling) {
      isCanceling = true
      cancelBuild(host, table, () => {
        isCanceling = false
      })
    }
    if (table === null || !isBusy(table)) failure = null
    else if (control.failure?.code === 'CANCELED') failure = control.failure
    else if (clock.monotonicMs() >= untilMs) failure = new SqlFailure('LOCK_TIMEOUT')
    else return mayDeadlock(host, session.holder, table)
    return true
  }
  yield* poll(clock, caller, isOver)
  if (failure !== null) throw new StatementFailure(failure)
}

/** D33: nobody waits for a background build. */
function cancelBuild({ group }: QueryHost, table: TableDefinition, done: () => void): void {
  const job = group.state.tables.maintenance.schemaJobOf(table.id)
  if (job === null) return done()
  const message = 'Canceled for a statement that needed the table'
  const step = encodeStep({ kind: 'end', job: job.number, file: -1, state: 'cancelled', message })
  group.submit({ code: internalCommands.stepJob.code, args: [step] }, done)
}

/**
 * An exclusive lock stops a backfill that has no job (P21), and the deadlock search sees no cycle through that. In such
 * a cycle, either the holder of that lock waits for another, or the caller stops a backfill too.
 */
function mayDeadlock({ group }: QueryHost, holder: Holder | null, table: TableDefinition): boolean {
  const { locks, tables } = group.state
  const exclusive = ({ oid = 0 }: TableDefinition): LockRequest => objectLock(oid, 'exclusive')
  if (
    table.pending !== undefined ||
    !holder?.lockCount ||
    !locks.conflicts(objectLock(table.oid ?? 0, 'shared'))
  )
    return false
  return (
    locks.holders().some((other) => other.waiting !== null && locks.holds(other, exclusive(table))) ||
    tables.definitions.tables.some((each) => isBeingChanged(each) && holder.holds(exclusive(each)))
  )
}
