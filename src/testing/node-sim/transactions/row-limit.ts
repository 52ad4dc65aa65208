/** Low limits on rows and locks, so that simulated transactions are large (P23, O16) at little cost. */

import { LockTable } from '../../../engine/locks/lock-table.ts'
import { limits } from '../../../protocol/limits.ts'
import { patchGetter } from '../../patch.ts'

export const LOW_ROW_LIMIT = 12

/** Changes limits for all nodes of this process. Returns a function that restores them. */
export function lowerLimits(lowered: Partial<Record<keyof typeof limits, number>>): () => void {
  const before = Object.keys(lowered).map((name) => [name, limits[name as keyof typeof limits]])
  Object.assign(limits, lowered)
  return () => void Object.assign(limits, Object.fromEntries(before))
}

/** A transaction needs a layer as soon as it has more rows than a short write. */
export function withoutLargeCommits(): () => void {
  return lowerLimits({ sqlCommitRows: limits.sqlChangedRows })
}

/** A transaction with more than LOW_ROW_LIMIT rows needs a layer or a load. */
export function lowerRowLimit(): () => void {
  return lowerLimits({ sqlChangedRows: LOW_ROW_LIMIT, sqlCommitRows: LOW_ROW_LIMIT })
}

/** Holders escalate instead, as on full disks, although they can still write. */
export function withoutStoredLocks(): () => void {
  return patchGetter(LockTable.prototype, 'canStore', () => false)
}

/** Such a transaction is a large commit instead. It may store its locks, and a few of them fill the lock table. */
export function lowerLockLimits(): () => void {
  return lowerLimits({
    sqlChangedRows: LOW_ROW_LIMIT,
    sqlCommitRows: 3 * LOW_ROW_LIMIT,
    sqlHolderLocks: 2 * LOW_ROW_LIMIT,
    sqlLockTableBytes: 3_072,
  })
}

/** A table of a few rows is validated by a scan, and indexed in bulk with one or a few entries in each batch (Q22). */
export function lowerBackfillLimits(seed: number): () => void {
  return lowerLimits({ sqlBackfillRows: 2, sqlEntryBatchBytes: seed % 5 < 2 ? 1 : 80 })
}
