/** The error of a statement whose command has failed, or which has thrown. */

import { errorCodeOf } from '../protocol/kv-reply.ts'
import { isErrorReply } from '../protocol/reply.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import { readOutcome } from '../sql/write-format/outcome.ts'
import type { ExecuteResult } from './execute.ts'
import { clusterError, type StatementError } from './sql.ts'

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

/**
 * Ends a statement with `error`. A SqlFailure that is thrown before the statement's first wait is a planning error, for
 * which a lagging node plans again. This one is always final.
 */
export class StatementFailure extends Error {
  readonly error: StatementError
  /** In a transaction that runs as one step, the index of the statement that failed. The one after BEGIN is 0. */
  readonly statement: number | undefined

  constructor(cause: StatementError | SqlFailure, statement?: number) {
    const error: StatementError = cause instanceof SqlFailure ? { kind: 'sql', failure: cause } : cause
    super(error.report?.message)
    this.error = error
    this.statement = statement
  }
}

/** No SQL text may crash a node, so a bug becomes INTERNAL. Its effect is unknown, because it may follow a commit. */
export function errorOf(host: { readonly onBug: (error: Error) => void }, error: unknown): StatementError {
  if (error instanceof SqlFailure) return { kind: 'sql', failure: error }
  if (error instanceof StatementFailure) return error.error
  host.onBug(error as Error)
  return clusterError('INTERNAL')
}
