/**
 * Expensive writes (Q21): when a write plan gives way to a query write, and when the statement comes back. A query
 * write needs locks and memory, and their limits must not refuse what would succeed at apply.
 */

import { effectOfError } from '../../api/sql.ts'
import type { StatementCall } from '../call.ts'
import { hasServiceLimits } from '../privileges/holders.ts'
import type { StatementOutcome, StepOutcome } from '../runtime/outcome.ts'
import type { RunControl } from '../runtime/run-control.ts'
import { isResourceError, isSizeError } from '../write-sets/size-errors.ts'

const INSUFFICIENT_RESOURCES = '53'

/** A connection cannot come back from a transaction that it has opened, so there the account needs room for locks. */
export function mayLeaveApply(call: StatementCall, statements: number): boolean {
  if (call.control.expensiveWrite === 'apply') return false
  return call.isRequest || (statements === 1 && !call.executor.isInBlock) || hasServiceLimits(call.actor)
}

/** Whether the statement must run again with its write plan. Its transaction must have been rolled back. */
export function returnsToApply(control: RunControl, outcome: StatementOutcome | StepOutcome): boolean {
  if (control.expensiveWrite !== 'query' || outcome.kind !== 'error') return false
  const { error } = outcome
  const lacksRoom =
    isSizeError(error) ||
    isResourceError(error) ||
    (error.kind === 'sql' && error.failure.form.state.startsWith(INSUFFICIENT_RESOURCES))
  if (!lacksRoom || effectOfError(error) !== 'none') return false
  control.expensiveWrite = 'apply'
  return true
}
