/** Obstacles: the failures of an attempt that another route may not have. */

import { effectOfError, type StatementError } from '../../api/sql.ts'
import { isSizeError } from '../write-sets/size-errors.ts'

/**
 * - too many rows: they exceed a limit of one write (Q8).
 * - too large: the write does not fit into a log entry, its holder's locks or its query's memory.
 * - too much work: it exceeds another limit on a statement as a whole, such as that on CPU time.
 * - overtaken: the table changes faster than it can be searched without locks.
 * - unconvertible value: a write plan has met a value that replicas cannot convert, such as a named time zone.
 */
export type Obstacle = 'too many rows' | 'too large' | 'too much work' | 'overtaken' | 'unconvertible value'

/**
 * The replies of replicas are frozen, so a value that only the gateway node can read has no error of its own. To them,
 * a time with the zone SGT is just invalid. One that really is invalid fails again on the other route.
 */
const UNCONVERTIBLE: ReadonlySet<string> = new Set([
  'NOT_SUPPORTED',
  'INVALID_TIME_TEXT',
  'UNKNOWN_TIME_ZONE',
])

/** `error` comes from execution, never from binding. Returns null if it is final, as it is after any effect. */
export function obstacleOf(error: StatementError): Obstacle | null {
  if (effectOfError(error) !== 'none') return null
  const failure = error.kind === 'sql' ? error.failure : null
  const isStatementLimit = failure?.form.isStatementLevel === true
  if (isSizeError(error)) return isStatementLimit ? 'too many rows' : 'too large'
  if (isStatementLimit) return 'too much work'
  if (failure?.code === 'SEARCH_OVERTAKEN') return 'overtaken'
  return failure !== null && UNCONVERTIBLE.has(failure.code) ? 'unconvertible value' : null
}

/** Whether a write plan with fewer keys may get past it. */
export function needsFewerKeys(obstacle: Obstacle | null): boolean {
  return obstacle === 'too many rows' || obstacle === 'too much work'
}
