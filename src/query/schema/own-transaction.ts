/** Schema changes that need a write set, and are therefore a transaction by themselves outside one (P22). */

import { errorOf } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { type StatementCall, type TransactionCall, withNewestSchema } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { withNewestGrants } from '../newest-grants.ts'
import { SCHEMA_CHANGE } from '../routing/home.ts'
import { fromRunner, toRunner } from '../runtime/bridges.ts'
import type { StatementCallback } from '../runtime/outcome.ts'
import type { ReadDeps, SqlReads } from '../scans/reads.ts'
import { inTransactionCallback } from '../write-sets/in-transaction.ts'

/**
 * Like inTransaction(), but `run` is repeated while it reports 'again', with the newest schema. A schema change does
 * that after it has taken locks, which a new transaction would not have.
 */
export function inSchemaTransactionCallback(
  host: QueryHost,
  reads: SqlReads,
  call: StatementCall,
  run: (call: TransactionCall, done: StatementCallback) => void,
  done: StatementCallback,
): void {
  const { transaction } = call
  if (transaction !== null) return run(withNewestSchema({ ...call, transaction }), done)
  const record = call.record?.isStoredBySchemaChange ? call.record : null
  let hasChange = false
  const attempt = (own: TransactionCall, end: StatementCallback): void => {
    let isOver = false
    own.transaction.schema.idempotency = record?.idempotency ?? null
    try {
      const current = withNewestGrants(withNewestSchema(own))
      call.executor.authorizeNames(current, current)
      run(current, (outcome) => {
        isOver = true
        if (outcome.kind === 'again') return attempt(own, end)
        hasChange = record !== null && own.transaction.schema.toCommit() !== null
        end(outcome)
      })
    } catch (error) {
      if (isOver) throw error
      end({ kind: 'error', error: errorOf(host, error) })
    }
  }
  inTransactionCallback({ host, reads }, call, SCHEMA_CHANGE, attempt, (outcome) => {
    // R13: only a change takes the key to the log. The request stores the answer of a statement that had nothing to do.
    if (record !== null && hasChange && outcome.kind === 'result') record.isChecked = true
    done(outcome)
  })
}

export function inSchemaTransaction(
  { host, reads }: ReadDeps,
  call: StatementCall,
  run: (call: TransactionCall) => Pauses<StatementResult>,
): Pauses<StatementResult> {
  return fromRunner((done) =>
    inSchemaTransactionCallback(host, reads, call, (own, end) => toRunner(host, run(own), end), done),
  )
}
