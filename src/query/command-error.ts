/** The error of a statement whose command has failed. */

import type { ExecuteResult } from '../api/execute.ts'
import { clusterError, type StatementError } from '../api/sql.ts'
import { errorCodeOf } from '../protocol/kv-reply.ts'
import { isErrorReply } from '../protocol/reply.ts'
import { readOutcome } from '../sql/write-plan/outcome.ts'

/** The error that the cluster or the command returned, or null. */
export function errorOfResult({ reply, error }: ExecuteResult): StatementError | null {
  if (error !== null) return clusterError(error)
  if (!isErrorReply(reply)) return null
  const text = reply.toString('utf8', 1, reply.length - 2)
  const refusal = { kind: 'cluster', code: errorCodeOf(text) ?? 'INTERNAL', detail: text } as const
  // The lost reply may have been a refusal, or have named a job that can still fail.
  return refusal.code === 'REPLY_NOT_KEPT' ? { ...refusal, effect: 'unknown' } : refusal
}

/** Like errorOfResult(), for a command that can also fail with a SQL error. */
export function errorOfAnyResult(result: ExecuteResult): StatementError | null {
  const outcome = isErrorReply(result.reply) ? readOutcome(result.reply) : null
  return outcome?.kind === 'failed' ? { kind: 'sql', failure: outcome.failure } : errorOfResult(result)
}

/** For a command that only reserves ids. Whether or not it was applied, the statement has had no effect. */
export function errorOfReservation(result: ExecuteResult): StatementError | null {
  const error = errorOfAnyResult(result)
  const isLost = error?.kind === 'cluster' && ['UNKNOWN_OUTCOME', 'REPLY_NOT_KEPT'].includes(error.code)
  return isLost ? clusterError('NO_QUORUM') : error
}
