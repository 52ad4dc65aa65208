/**
 * Expensive writes (Q21): when a write plan gives way to a query write, and when the statement comes back. A query
 * write needs locks and memory, and can meet a conflict. Neither must refuse what would succeed at apply.
 */

import { effectOfError, type StatementError } from '../../api/sql.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import type { PlanHints, StatementCall } from '../call.ts'
import { hasServiceLimits } from '../privileges/holders.ts'
import { isConflict } from '../runtime/outcome.ts'
import { isResourceError, isSizeError } from '../write-sets/size-errors.ts'

const INSUFFICIENT_RESOURCES = '53'

/**
 * A query write has no final `_seq` to show. It would also repeat the side effects of a query that has already run to
 * find the rows, and so would a return to apply.
 */
export function fitsEitherRoute({ rowVersions, sideEffects }: StatementUses): boolean {
  return !rowVersions && !sideEffects
}

/** A connection cannot come back from a transaction that it has opened, so there the account needs room for locks. */
export function mayLeaveApply(call: StatementCall, statements: number): boolean {
  if (call.hints.expensiveWrite === 'apply') return false
  return call.isRequest || (statements === 1 && !call.executor.isInBlock) || hasServiceLimits(call.actor)
}

/** Whether the statement must run again with its write plan. Its transaction must have been rolled back. */
export function returnsToApply(hints: PlanHints, error: StatementError | undefined): boolean {
  if (hints.expensiveWrite !== 'query' || error === undefined) return false
  const mayPassAtApply =
    isSizeError(error) ||
    isResourceError(error) ||
    (error.kind === 'sql' &&
      (isConflict(error.failure) || error.failure.form.state.startsWith(INSUFFICIENT_RESOURCES)))
  if (!mayPassAtApply || effectOfError(error) !== 'none') return false
  hints.expensiveWrite = 'apply'
  return true
}
