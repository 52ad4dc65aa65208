/**
 * CommittedBatches (P23): with SET wide_statements = 'batches', a COPY or INSERT outside a transaction commits its rows
 * batch by batch, in their order. It needs no table lock and no copy. An error says how many rows were committed.
 */

import { StatementFailure } from '../../api/command-error.ts'
import { effectOfError, type StatementError } from '../../api/sql.ts'
import { insertRunsCode } from '../../sql/binder/fired-triggers.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { StatementCall } from '../call.ts'
import { needsFewerKeys, obstacleOf } from '../routing/obstacles.ts'
import { refuseRestart } from '../runtime/attempt-loop.ts'
import { Restart, thrownError } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { mayDrawDefaults } from '../sequences/drawing-writes.ts'
import { halveUntilFit } from '../write-sets/halves.ts'
import { isSizeError } from '../write-sets/size-errors.ts'
import { sendWritePlans } from './send.ts'
import { commitWithTriggers, type TriggeredPlan, triggerBatchRows } from './triggers/planned-write.ts'

/**
 * Commits one batch, and returns the number of its written rows. Throws Restart if the plan is outdated, and the batch
 * has then had no effect. `home` is the table's group.
 */
export function* commitBatch(
  home: ReadDeps,
  call: StatementCall,
  plan: TriggeredPlan,
  hasTriggers: boolean,
): Pauses<number> {
  if (hasTriggers) return yield* commitWithTriggers(home, call, plan)
  const batch = { plans: [plan], wantsRows: false, results: undefined, nowMs: plan.nowMs, isKept: true }
  const outcome = yield* sendWritePlans(home.host, call, batch)
  if (outcome.kind !== 'done') throw new Restart('schema')
  return outcome.counts[0] ?? 0
}

/** Replaces a Restart after a committed batch. The error must not advise a retry, which would repeat that batch. */
export function afterBatch(thrown: unknown): unknown {
  return refuseRestart(thrown, 'CONCURRENT_UPDATE', ['schema or privilege change'])
}

export class CommittedBatches {
  rows = 0
  batches = 0
  /** The batch that failed may still have been committed. */
  isInDoubt = false;

  /** Commits the rows of an INSERT plan, in halves if they are too large. After Restart, none is inserted. */
  *insert(home: ReadDeps, call: StatementCall, plan: TriggeredPlan): Pauses {
    const { table, template, inputs } = plan
    const hasTriggers = insertRunsCode(table)
    const { isShard } = home.host.group.state.sharding
    if (!hasTriggers && isShard && mayDrawDefaults(table, template, call.definitions)) {
      const what = 'a default from a sequence in a statement that writes a sharded table in batches'
      throw new StatementFailure(
        new SqlFailure('NOT_SUPPORTED', [what, 'give the values, or RESET wide_statements']),
      )
    }
    // The rows that triggers write count toward the limits of the batch's transaction.
    const isTooLarge = (error: StatementError): boolean =>
      isSizeError(error) || (hasTriggers && needsFewerKeys(obstacleOf(error)))
    let from = 0
    let size = hasTriggers ? triggerBatchRows() : inputs.rows.length
    try {
      // Statement triggers fire even if there are no rows.
      for (; from < inputs.rows.length || (hasTriggers && this.batches === 0); from += size) {
        const count = yield* halveUntilFit(size, isTooLarge, (tried) => {
          size = tried
          const rows = inputs.rows.slice(from, from + size)
          return commitBatch(home, call, { ...plan, inputs: { ...inputs, rows } }, hasTriggers)
        })
        this.batches++
        this.rows += count
      }
    } catch (thrown) {
      const error = thrownError(from > 0 ? afterBatch(thrown) : thrown)
      if (error === undefined) throw thrown
      this.isInDoubt = effectOfError(error) !== 'none'
      if (error.kind !== 'sql') throw new StatementFailure(error)
      const isOfOneRow = Math.min(size, inputs.rows.length - from) === 1 && !(thrown instanceof Restart)
      const row = isOfOneRow ? 0 : error.failure.row
      throw new StatementFailure(row < 0 ? error : { ...error, failure: error.failure.inRow(from + row) })
    }
  }

  /** The error of a statement that fails for `reason`; null if it has committed nothing. */
  endedBy(reason: string): SqlFailure | null {
    if (this.batches === 0) return null
    return new SqlFailure('INSERTED_IN_PART', [`${this.rows}`, `${this.batches}`, reason])
  }
}
