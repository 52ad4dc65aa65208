/** TransactionWork: work of several steps in a transaction, such as a schema change, a large write or a commit. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { TransactionCall } from '../call.ts'
import { type FailedOutcome, failed } from '../runtime/outcome.ts'
import { StepLoop } from '../runtime/step-loop.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { type LocalWork, runLocallyCallback } from './local-run.ts'
import { hasTooManyTokens } from './size-errors.ts'

/** A step reports null on success. */
export type WorkStep = (done: (failure: FailedOutcome | null) => void) => void

export interface TransactionWork extends ReadDeps {
  readonly call: TransactionCall
}

/** The audit note is recorded by the commit, and by no command before it. */
export function workOf(call: TransactionCall): TransactionWork {
  const { note: _note, ...options } = call.options
  return {
    host: call.transaction.host,
    reads: call.transaction.reads,
    call: { ...call, options: { ...options, consistency: 'linearizable' } },
  }
}

export function inSequence(steps: readonly WorkStep[]): WorkStep {
  return (done) => {
    let at = 0
    const loop = new StepLoop(() => {
      const step = steps[at++]
      if (step === undefined) done(null)
      else step((failure) => (failure ? done(failure) : loop.next()))
    })
    loop.next()
  }
}

/**
 * F19: runs `write` and then `after`, but on each half of the rows if they have too many GIN tokens for one local run.
 * `write` must have no effect if it fails for that reason.
 */
export function inFittingParts<Row>(
  rows: readonly Row[],
  write: (part: readonly Row[]) => WorkStep,
  after: WorkStep,
): WorkStep {
  return (done) =>
    write(rows)((failure) => {
      const half = rows.length >> 1
      if (failure === null) return after(done)
      if (half === 0 || !hasTooManyTokens(failure.error)) return done(failure)
      inSequence([rows.slice(0, half), rows.slice(half)].map((part) => inFittingParts(part, write, after)))(
        done,
      )
    })
}

export function locally({ call }: TransactionWork, work: LocalWork<void>, isFresh = true): WorkStep {
  return (done) =>
    runLocallyCallback(
      call,
      work,
      (outcome) => {
        if (outcome.kind === 'again') done(failed(new SqlFailure('SCHEMA_CONFLICT')))
        else done(outcome.kind === 'done' ? null : outcome)
      },
      isFresh,
    )
}

/** A locked table as it is now. It gets a new id when it becomes private (P23). */
export function currentTable({ call }: TransactionWork, { oid }: TableDefinition): TableDefinition {
  return must(call.transaction.schema.newest.tableByOid(must(oid, 'OID of a table')), 'locked table')
}
