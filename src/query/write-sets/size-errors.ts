/** Size errors: the failures of a write that may succeed in batches or on a private table (P23). */

import type { StatementError } from '../../api/sql.ts'
import type { SqlErrorName } from '../../sql/errors/failure.ts'
import { WRITE_OPERATOR } from '../../sql/executor/operators/write-rows.ts'
import { isHolderLimit } from '../locks/lock-failures.ts'

const SIZE_ERRORS: ReadonlySet<SqlErrorName> = new Set([
  'TOO_MANY_ROWS',
  'TOO_MANY_COMMIT_ROWS',
  'COMMIT_TOO_EXPENSIVE',
  'TOO_MANY_BYTES',
  'TOO_MANY_INDEX_TOKENS',
  'TOO_MUCH_FOUND',
  'CASCADE_TOO_LARGE',
  'CASCADE_EXCEEDS_COMMIT',
  'COPY_TOO_LARGE',
])

const RESOURCE_ERRORS: ReadonlySet<SqlErrorName> = new Set([
  'CPU_LIMIT',
  'MEMORY_LIMIT',
  'QUERY_TOO_LARGE',
  'QUERIES_TOO_LARGE',
])

/** Whether a write has failed only because of the number or size of its rows. */
export function isSizeError(error: StatementError): boolean {
  if (error.kind !== 'sql') return error.code === 'TOO_LARGE'
  if (isHolderLimit(error.failure)) return true
  const { code, values } = error.failure
  return SIZE_ERRORS.has(code) || (code === 'QUERY_TOO_LARGE' && values[0] === WRITE_OPERATOR)
}

/** O17: whether the write has too many rows for a commit on any route. */
export function exceedsCommit(error: StatementError): boolean {
  const code = error.kind === 'sql' ? error.failure.code : null
  return code === 'TOO_MANY_COMMIT_ROWS' || code === 'CASCADE_EXCEEDS_COMMIT'
}

/** L2: whether the statement itself has too many rows to lock. */
export function hasTooManyRows(error: StatementError): boolean {
  return error.kind === 'sql' && error.failure.code === 'TOO_MANY_COMMIT_ROWS'
}

/** Whether a statement has run out of CPU time or memory. */
export function isResourceError(error: StatementError): boolean {
  return error.kind === 'sql' && RESOURCE_ERRORS.has(error.failure.code)
}

/** F19: the size of a batch does not predict this error. No single row of a private table causes it. */
export function hasTooManyTokens(error: StatementError | undefined): boolean {
  return error?.kind === 'sql' && error.failure.code === 'TOO_MANY_INDEX_TOKENS'
}
