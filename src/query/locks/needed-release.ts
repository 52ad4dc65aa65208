/** Release planning (P18): the command that a holder must send in order to free some of its locks. */

import type { LockRelease } from '../../engine/locks/lock-codec.ts'
import { releasedBy } from '../../engine/locks/lock-table.ts'
import type { HolderRecord } from '../../engine/locks/lock-view.ts'

/**
 * Null if nothing would change. A record ends with its last lock. D21: so does the transaction's id,
 * unless `keepsId` says that the transaction relies on it.
 */
export function neededRelease(
  record: HolderRecord,
  wanted: LockRelease,
  keepsId: boolean,
): LockRelease | null {
  const { grants, stored, waiting, transactionId } = record
  const isReleased = releasedBy(wanted)
  const from = wanted.kind === 'transaction' ? wanted.from : Number.POSITIVE_INFINITY
  const mayEnd = !keepsId && (stored === null || from <= stored.firstCommand)
  if (wanted.kind === 'end' || (mayEnd && grants.every(isReleased))) return { kind: 'end' }
  const endsId =
    mayEnd &&
    transactionId !== 0 &&
    wanted.kind === 'transaction' &&
    grants.every((grant) => grant.scope === 'session' || isReleased(grant))
  if (endsId) return { kind: 'transaction', from: 0 }
  const mayFreeStored = stored !== null && (wanted.kind === 'unneeded' || from <= stored.lastCommand)
  return mayFreeStored || waiting !== null || grants.some(isReleased) ? wanted : null
}
