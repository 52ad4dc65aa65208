/** Write errors: what the error reply of a write plan or a commit means for its statement. */

import type { StatementError } from '../../api/sql.ts'
import { errorCodeOf } from '../../protocol/kv-reply.ts'
import { readOutcome } from '../../sql/write-format/outcome.ts'

/** For the reply of a command that reports its errors as write plans do. */
export function errorOfReply(reply: Buffer): StatementError {
  const outcome = readOutcome(reply)
  return outcome?.kind === 'failed' ? { kind: 'sql', failure: outcome.failure } : refusalOf(reply)
}

/** An error of the cluster and not of the statement, such as a full disk. */
export function refusalOf(reply: Buffer): StatementError {
  const detail = reply.toString('utf8', 1, reply.length - 2)
  return { kind: 'cluster', code: errorCodeOf(detail) ?? 'BAD_REQUEST', detail }
}
