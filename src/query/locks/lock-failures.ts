/** The errors for `lock` commands that did not get what they asked for. They never show a key (P13). */

import type { StatementError } from '../../api/sql.ts'
import { LOCK_KINDS, type LockRequest } from '../../engine/locks/lock-request.ts'
import type { LockLimit, LockResult } from '../../engine/locks/lock-view.ts'
import { readBigEndian32 } from '../../lib/big-endian.ts'
import { limits } from '../../protocol/limits.ts'
import { type SqlErrorName, SqlFailure } from '../../sql/errors/failure.ts'
import { tableAt } from '../../sql/rows/storage-keys.ts'
import type { Definitions, NamespaceMember } from '../../sql/schema/definition.ts'

const LIMITS: Readonly<Record<LockLimit, string>> = {
  holder: `a session may have about ${limits.sqlHolderLocks} locks with ${limits.sqlHolderLockBytes} bytes (limits sqlHolderLocks, sqlHolderLockBytes)`,
  account: `the locks of an account may have ${limits.sqlUserLockBytes} bytes (limit sqlUserLockBytes)`,
  cluster: `the locks of the cluster may have ${limits.sqlLockTableBytes} bytes (limit sqlLockTableBytes)`,
  search: 'so many sessions wait for each other that a deadlock cannot be ruled out',
}

/** Whether the session's own locks were too many. The other limits depend on what other sessions hold. */
export function isHolderLimit({ code, values }: SqlFailure): boolean {
  return code === 'TOO_MANY_LOCKS' && values[0] === LIMITS.holder
}

export function isDeadlock(error: StatementError | null): boolean {
  return error?.kind === 'sql' && error.failure.code === 'DEADLOCK'
}

export function tooManyHolders(): SqlFailure {
  return new SqlFailure('TOO_MANY_LOCKS', [
    'the lock table has no room for another session (limits sqlLockHolders, sqlLockTableBytes, sqlUserLockBytes)',
  ])
}

/** `isLimited` withholds the process ids of a deadlock, which may belong to other users. */
export function failureOfResult(
  { status, cycle }: LockResult,
  request: LockRequest,
  definitions: Definitions,
  isLimited: boolean,
): SqlFailure {
  const target = targetText(request, definitions)
  if (status === 'busy') return new SqlFailure('LOCK_BUSY', [target])
  if (status !== 'deadlock') return new SqlFailure('TOO_MANY_LOCKS', [LIMITS[status as LockLimit]])
  const waits = cycle.slice(1).map((id, at) => `Process ${cycle[at]} is blocked by process ${id}.`)
  const detail = [`This session waits for a lock on ${target}.`, ...(isLimited ? [] : waits)]
  return new SqlFailure('DEADLOCK', [detail.join('\n')])
}

/** The table of a row or owner lock, or the object of an object lock. Null if it is neither, or not committed yet. */
export function lockedObject(
  { name }: LockRequest,
  definitions: Definitions,
): Pick<NamespaceMember, 'namespace' | 'name' | 'oid'> | null {
  if (name[0] === LOCK_KINDS.row || name[0] === LOCK_KINDS.owner)
    return definitions.tableById(tableAt(name.slice(1)))
  if (name[0] !== LOCK_KINDS.object) return null
  const oid = readBigEndian32(name, 1)
  const object = definitions.tableByOid(oid) ?? definitions.objectByOid(oid)
  return object?.kind === 'database' ? null : object
}

function targetText(request: LockRequest, definitions: Definitions): string {
  if (request.name[0] === LOCK_KINDS.advisory) return 'an advisory key'
  if (request.name[0] === LOCK_KINDS.overdraft) return 'the overdraft of the full lock table'
  if (request.name[0] === LOCK_KINDS.layer) return 'the merge of a large transaction'
  if (request.name[0] === LOCK_KINDS.slot) return `replication slot "${request.name.slice(1)}"`
  const object = lockedObject(request, definitions)
  if (object === null) return 'a schema object'
  return `${request.name[0] === LOCK_KINDS.row ? 'row in ' : ''}relation "${object.name}"`
}

export function sqlError(failure: SqlErrorName | SqlFailure): StatementError {
  return { kind: 'sql', failure: typeof failure === 'string' ? new SqlFailure(failure) : failure }
}
