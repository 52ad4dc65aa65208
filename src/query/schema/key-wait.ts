/** Waiting for a foreign key (P12): a write that needs one whose validation or backfill is running is retried. */

import type { StatementError } from '../../api/sql.ts'
import { objectLock } from '../../engine/locks/lock-request.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import type { QueryHost, StatementCall } from '../host.ts'
import { poll } from './table-wait.ts'

/** Returns false if waiting cannot help. Otherwise `then` is told whether the key became ready in time. */
export function waitsForKey(
  host: QueryHost,
  caller: Pick<StatementCall, 'options' | 'control' | 'session'>,
  error: StatementError,
  then: (isReady: boolean) => void,
): boolean {
  if (error.kind !== 'sql' || error.failure.code !== 'KEY_NOT_READY') return false
  const oid = Number(error.failure.values[2])
  const isReady = (): boolean => {
    const table = host.group.state.tables.catalogue.tableByOid(oid)
    return table === null || !isBeingChanged(table)
  }
  // P21: the backfill skips a table that is locked exclusively.
  if (caller.session.holder?.holds(objectLock(oid, 'exclusive')) === true) return false
  poll(host, caller, isReady, () => then(isReady()))
  return true
}
