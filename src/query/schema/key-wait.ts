/**
 * Waiting for a job after a failure (P12, Q18). A write that needs a foreign key which is not ready is retried, and so
 * is a drop that reaches a table with a pending change.
 */

import type { StatementError } from '../../api/sql.ts'
import { objectLock } from '../../engine/locks/lock-request.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import type { QueryHost, StatementCall } from '../host.ts'
import { poll } from './table-wait.ts'

/** Returns false if waiting cannot help. Otherwise `then` is told whether the job has ended in time. */
export function waitsForJob(
  host: QueryHost,
  caller: Pick<StatementCall, 'options' | 'control' | 'session'>,
  error: StatementError,
  then: (isReady: boolean) => void,
): boolean {
  if (error.kind !== 'sql') return false
  const { code, values } = error.failure
  const oid = Number(code === 'KEY_NOT_READY' ? values[2] : code === 'TABLE_BUSY' && values[1])
  if (!oid) return false
  const isReady = (): boolean => {
    const table = host.group.state.tables.catalogue.tableByOid(oid)
    return table === null || !isBeingChanged(table)
  }
  // P21: the backfill skips a table that is locked exclusively.
  if (code === 'KEY_NOT_READY' && caller.session.holder?.holds(objectLock(oid, 'exclusive'))) return false
  poll(host, caller, isReady, () => then(isReady()))
  return true
}
