/**
 * CommittedBatches (P23): with SET wide_statements = 'batches', a COPY or INSERT outside a transaction commits its rows
 * batch by batch, in their order. It needs no table lock and no copy. An error says how many rows were committed.
 */

import { effectOfError } from '../../api/sql.ts'
import { insertRunsCode } from '../../sql/binder/fired-triggers.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementCall } from '../call.ts'
import { needsFewerKeys, obstacleOf } from '../routing/obstacles.ts'
import { type FailedOutcome, failed } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { mayDrawDefaults } from '../sequences/drawing-writes.ts'
import { isSizeError } from '../write-sets/size-errors.ts'
import { sendWritePlans, type WritePlansOutcome } from './send.ts'
import {
  type BatchOutcome,
  commitWithTriggers,
  type TriggeredPlan,
  triggerBatchRows,
} from './triggers/planned-write.ts'

/** 'again' means that the schema has changed, and that none of the rows was inserted. */
export type BatchDone = (outcome: FailedOutcome | { readonly kind: 'again' } | null) => void

export class CommittedBatches {
  rows = 0
  batches = 0
  /** The batch that failed may still have been committed. */
  isInDoubt = false

  /** Commits the rows of an INSERT plan, in halves if they are too much for one write. */
  insert(home: ReadDeps, call: StatementCall, plan: TriggeredPlan, done: BatchDone): void {
    const { table, template, nowMs } = plan
    const { rows } = plan.inputs
    const { host } = home
    const hasTriggers = insertRunsCode(table)
    if (
      !hasTriggers &&
      host.group.state.sharding.isShard &&
      mayDrawDefaults(table, template, call.definitions)
    ) {
      const what = 'a default from a sequence in a statement that writes a sharded table in batches'
      return done(
        failed(new SqlFailure('NOT_SUPPORTED', [what, 'give the values, or RESET wide_statements'])),
      )
    }
    const batchesBefore = this.batches
    const send = (from: number, size: number): void => {
      // Statement triggers fire even if there are no rows.
      if (from >= rows.length && (!hasTriggers || this.batches > 0)) return done(null)
      const inputs = { ...plan.inputs, rows: rows.slice(from, from + size) }
      const sent = { plans: [{ ...plan, inputs }], wantsRows: false, results: undefined, nowMs, isKept: true }
      const answer = (outcome: BatchOutcome | WritePlansOutcome): void => {
        if (outcome.kind === 'done') {
          this.batches++
          this.rows += outcome.counts[0] ?? 0
          return send(from + size, size)
        }
        if (outcome.kind !== 'error')
          return done(
            this.batches === batchesBefore ? { kind: 'again' } : failed(new SqlFailure('SCHEMA_CHANGES')),
          )
        const { error } = outcome
        // The rows that triggers write count toward the limits of the batch's transaction.
        const isTooLarge = isSizeError(error) || (hasTriggers && needsFewerKeys(obstacleOf(error)))
        if (size > 1 && isTooLarge) return send(from, size >> 1)
        this.isInDoubt = effectOfError(error) !== 'none'
        const row = error.kind !== 'sql' ? -1 : inputs.rows.length === 1 ? 0 : error.failure.row
        done(
          error.kind === 'sql' && row >= 0
            ? { kind: 'error', error: { ...error, failure: error.failure.inRow(from + row) } }
            : { kind: 'error', error },
        )
      }
      if (hasTriggers) commitWithTriggers(home, call, { ...plan, inputs }, answer)
      else sendWritePlans(host, call, sent, answer)
    }
    send(0, hasTriggers ? triggerBatchRows() : rows.length)
  }

  /** The error of a statement that fails for `reason`; null if it has committed nothing. */
  endedBy(reason: string): SqlFailure | null {
    if (this.batches === 0) return null
    return new SqlFailure('INSERTED_IN_PART', [`${this.rows}`, `${this.batches}`, reason])
  }
}
