/** Commit limits (Q8, O16): whether one command can carry a write set. It is asked after each statement. */

import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { isLargeCommit, type RowLimitName, tooExpensive } from '../../sql/write-format/row-limit.ts'

/** A large commit leaves the rest of its transaction's memory for the batches of a copy. */
const MEMORY_SHARE = 0.85

/** Why the tables that are not private do not fit into one commit; null if they do. */
export function excessOf(writeSet: WriteSet, rowLimit: RowLimitName): SqlFailure | null {
  const rows = writeSet.total('changedRows', false)
  if (rows > limits[rowLimit]) return exceeded(rowLimit, 'rows')
  if (writeSet.total('changedBytes', false) > limits.sqlChangedBytes)
    return exceeded('sqlChangedBytes', 'bytes')
  if (writeSet.total('changedTokens', false) > limits.sqlChangedTokens)
    return exceeded('sqlChangedTokens', 'GIN tokens')
  // The forecast errs on the high side, so it must not refuse a commit that Q8 alone allows.
  if (!isLargeCommit(rowLimit, rows)) return null
  const fits =
    writeSet.total('commitShare', false) <= 1 &&
    writeSet.total('heldBytes', false) <= MEMORY_SHARE * limits.queryBytes
  return fits ? null : tooExpensive(rows)
}

function exceeded(limit: keyof typeof limits, unit: string): SqlFailure {
  return new SqlFailure('TRANSACTION_TOO_LARGE', [`${limits[limit]}`, unit, limit])
}
