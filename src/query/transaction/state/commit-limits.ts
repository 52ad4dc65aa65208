/** Commit limits (Q8, O16): whether one command can carry a write set. It is asked after each statement. */

import type { TableWrites, WriteMeasure } from '../../../engine/write-plans/write-set.ts'
import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { tooExpensive } from '../../../sql/write-format/row-limit.ts'

/** A large commit leaves the rest of its transaction's memory for the next statement. */
const MEMORY_SHARE = 0.85
/** The gateway passes over such rows in one step, unless it stages them. They may also be kept as lost rows (P12). */
const DISCARDED_ROW_COST = 10_000

/** L4: the CPU time that replicas would need to commit these changes in one command. */
export function commitCostOf(writes: readonly TableWrites[]): number {
  return writes.reduce(
    (sum, each) =>
      sum +
      Math.min(each.commitCost, limits.commandCost * each.commitShare) +
      DISCARDED_ROW_COST * each.discardedRows,
    0,
  )
}

/** Why these changes do not fit into one commit; null if they do. */
export function excessOf(writes: readonly TableWrites[]): SqlFailure | null {
  const rows = total(writes, 'changedRows')
  if (rows > limits.sqlCommitRows) return exceeded('sqlCommitRows', 'rows')
  if (total(writes, 'changedBytes') > limits.sqlChangedBytes) return exceeded('sqlChangedBytes', 'bytes')
  if (total(writes, 'changedTokens') > limits.sqlChangedTokens)
    return exceeded('sqlChangedTokens', 'GIN tokens')
  // The forecast errs on the high side, so it must not refuse the rows of a short write.
  if (rows <= limits.sqlChangedRows) return null
  const fits =
    total(writes, 'commitShare') <= 1 && total(writes, 'heldBytes') <= MEMORY_SHARE * limits.queryBytes
  return fits ? null : tooExpensive(rows)
}

function exceeded(limit: keyof typeof limits, unit: string): SqlFailure {
  return new SqlFailure('TRANSACTION_TOO_LARGE', [`${limits[limit]}`, unit, limit])
}

function total(all: readonly TableWrites[], measure: WriteMeasure): number {
  return all.reduce((sum, writes) => sum + writes[measure], 0)
}
