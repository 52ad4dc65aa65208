/** Obstacles: the failures of a write that has had no effect, and may succeed with operators or in smaller batches. */

import { effectOfError, type StatementError } from '../../api/sql.ts'
import type { SqlErrorName } from '../../sql/errors/failure.ts'
import { WRITE_OPERATOR } from '../../sql/executor/operators/write-rows.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { StatementCall } from '../call.ts'
import { isHolderLimit } from '../locks/lock-failures.ts'
import { hasServiceLimits } from '../privileges/holders.ts'

/** These limit a short write, and are lower than those of a commit. */
const SHORT_LIMITS: ReadonlySet<SqlErrorName> = new Set([
  'TOO_MANY_ROWS',
  'TOO_MANY_READ',
  'CASCADE_TOO_LARGE',
  'COMMIT_TOO_EXPENSIVE',
])

const SIZE_ERRORS: ReadonlySet<SqlErrorName> = new Set([
  ...SHORT_LIMITS,
  'TOO_MANY_COMMIT_ROWS',
  'TOO_MANY_BYTES',
  'TOO_MANY_INDEX_TOKENS',
  'TOO_MUCH_FOUND',
  'CASCADE_EXCEEDS_COMMIT',
])

const RESOURCE_ERRORS: ReadonlySet<SqlErrorName> = new Set([
  'CPU_LIMIT',
  'MEMORY_LIMIT',
  'QUERY_TOO_LARGE',
  'QUERIES_TOO_LARGE',
])

/**
 * The replies of replicas are frozen, so a value that only the gateway node can read has no error of its own. To them,
 * a time with the zone SGT is just invalid. One that really is invalid fails again with operators.
 */
const UNCONVERTIBLE: ReadonlySet<SqlErrorName> = new Set([
  'NOT_SUPPORTED',
  'INVALID_TIME_TEXT',
  'UNKNOWN_TIME_ZONE',
])

/**
 * Whether the write may outgrow one commit. The role `user` must not lock a table against its other writers, and a
 * layer cannot take the rows of a stream.
 */
export function mayBeLarge({ actor }: Pick<StatementCall, 'actor'>, table?: TableDefinition): boolean {
  return hasServiceLimits(actor) && table?.kind !== 'stream'
}

/** Whether a write has failed only because of the number or size of its rows. */
export function isSizeError(error: StatementError): boolean {
  if (error.kind !== 'sql') return error.code === 'TOO_LARGE'
  if (isHolderLimit(error.failure)) return true
  const { code, values } = error.failure
  return SIZE_ERRORS.has(code) || (code === 'QUERY_TOO_LARGE' && values[0] === WRITE_OPERATOR)
}

/** Whether it is a size error that the batches of a transaction get past. */
export function fitsInBatches(error: StatementError, isLargeAllowed: boolean): boolean {
  if (effectOfError(error) !== 'none') return false
  return isLargeAllowed ? isSizeError(error) : error.kind === 'sql' && SHORT_LIMITS.has(error.failure.code)
}

/** Whether a write plan has failed where operators need not: at a value, or in a search that writes have overtaken. */
export function isOfWritePlan(error: StatementError): boolean {
  if (error.kind !== 'sql' || effectOfError(error) !== 'none') return false
  return error.failure.code === 'SEARCH_OVERTAKEN' || UNCONVERTIBLE.has(error.failure.code)
}

/** Whether it is a limit on a statement as a whole, so that a write plan with fewer keys may get past it. */
export function needsFewerKeys(error: StatementError): boolean {
  return (
    error.kind === 'sql' && effectOfError(error) === 'none' && error.failure.form.isStatementLevel === true
  )
}

/** Whether the statement itself has too many rows to lock. */
export function hasTooManyRows(error: StatementError): boolean {
  return error.kind === 'sql' && error.failure.code === 'TOO_MANY_COMMIT_ROWS'
}

/** Whether a statement has run out of CPU time or memory. */
export function isResourceError(error: StatementError): boolean {
  return error.kind === 'sql' && RESOURCE_ERRORS.has(error.failure.code)
}

/** The size of a batch does not predict the number of its GIN tokens. No single row has too many. */
export function hasTooManyTokens(error: StatementError): boolean {
  return error.kind === 'sql' && error.failure.code === 'TOO_MANY_INDEX_TOKENS'
}
