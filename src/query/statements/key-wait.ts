/**
 * Waiting for a job after a failure (P12, Q18). A write that needs a foreign key which is not ready is retried, and so
 * is a drop that reaches a table with a pending change.
 */

import type { StatementError } from '../../api/sql.ts'
import { objectLock } from '../../engine/locks/lock-request.ts'
import type { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { waitForChangeCallback } from '../write-sets/table-wait.ts'

/** Returns false if waiting cannot help. Otherwise `then` gets null once the job has ended, or the failure. */
export function waitsForJob(
  host: QueryHost,
  caller: Pick<StatementCall, 'options' | 'control' | 'session'>,
  error: StatementError,
  then: (failure: SqlFailure | null) => void,
): boolean {
  if (error.kind !== 'sql') return false
  const { code, values } = error.failure
  const oid = Number(code === 'KEY_NOT_READY' ? values[2] : code === 'TABLE_BUSY' && values[1])
  if (!oid) return false
  // P21: the backfill skips a table that is locked exclusively.
  if (code === 'KEY_NOT_READY' && caller.session.holder?.holds(objectLock(oid, 'exclusive'))) return false
  waitForChangeCallback(host, caller, (definitions) => definitions.tableByOid(oid), error.failure, then)
  return true
}
