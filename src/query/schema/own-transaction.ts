/** Schema changes that need a write set, and are therefore a transaction by themselves outside one (P22). */

import type { StatementResult } from '../../api/sql.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { type StatementCall, type TransactionCall, withNewestSchema } from '../call.ts'
import { SCHEMA_CHANGE } from '../home/home.ts'
import { withNewestGrants } from '../newest-grants.ts'
import { runAttempts } from '../runtime/attempt-loop.ts'
import { AttemptMark, inTransaction } from '../transaction/scope.ts'

export type SchemaStep = (call: TransactionCall) => Pauses<StatementResult>

/** Like inTransaction(), with the newest schema. */
export function* inSchemaTransaction(call: StatementCall, run: SchemaStep): Pauses<StatementResult> {
  const { host, reads, transaction } = call
  if (transaction !== null) return yield* run(withNewestSchema({ ...call, transaction }))
  const record = call.record?.isStoredBySchemaChange ? call.record : null
  let hasChange = false
  const result = yield* inTransaction({ host, reads }, call, SCHEMA_CHANGE, function* (own) {
    own.transaction.schema.idempotency = record?.idempotency ?? null
    const result = yield* runKeepingLocks(own, run)
    hasChange = record !== null && own.transaction.schema.toCommit() !== null
    return result
  })
  // R13: only a change takes the key to the log. The request stores the answer of a statement that had nothing to do.
  if (record !== null && hasChange) record.isChecked = true
  return result
}

/** A schema change starts again after it has taken locks, which a new transaction would not have. */
function runKeepingLocks(own: TransactionCall, run: SchemaStep): Pauses<StatementResult> {
  const mark = new AttemptMark(own)
  return runAttempts({
    attempt: () => {
      const call = withNewestGrants(withNewestSchema(own))
      call.executor.authorizeNames(call, call)
      return run(call)
    },
    restore: () => mark.restore({ keepsLocks: true }),
  })
}
