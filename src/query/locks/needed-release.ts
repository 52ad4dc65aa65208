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
  const { grants, waiting, transactionId } = record
  const isReleased = releasedBy(wanted)
  if (wanted.kind === 'end' || (!keepsId && grants.every(isReleased))) return { kind: 'end' }
  const endsId =
    !keepsId &&
    transactionId !== 0 &&
    wanted.kind === 'transaction' &&
    grants.every((grant) => grant.scope === 'session' || isReleased(grant))
  if (endsId) return { kind: 'transaction', from: 0 }
  return waiting !== null || grants.some(isReleased) ? wanted : null
}
