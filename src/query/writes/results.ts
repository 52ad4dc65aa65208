/** Builds the results of a write's statements in sequence. */

import type { StatementResult } from '../../api/sql.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementOutcome, TransactionOutcome } from '../host.ts'
import { StepLoop } from '../step-loop.ts'

/** Throws SqlFailure. */
export type MakeResult = (done: (outcome: StatementOutcome) => void) => void

/** `changed` is the number of rows whose changes are committed, even if building the results fails. */
export function makeResults(
  makers: readonly MakeResult[],
  changed: number,
  done: (outcome: TransactionOutcome) => void,
): void {
  const results: StatementResult[] = []
  const onOutcome = (outcome: StatementOutcome): void => {
    if (outcome.kind !== 'result') {
      const failed = changed > 0 ? appliedAnyway(outcome, changed) : outcome
      return done(failed.kind === 'error' ? { ...failed, statement: results.length } : failed)
    }
    results.push(outcome.result)
    steps.next()
  }
  const steps = new StepLoop(() => {
    const make = makers[results.length]
    if (make === undefined) return done({ kind: 'results', results })
    try {
      make(onOutcome)
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      onOutcome({ kind: 'error', error: { kind: 'sql', failure: error } })
    }
  })
  steps.next()
}

function appliedAnyway(
  outcome: Exclude<StatementOutcome, { readonly kind: 'result' }>,
  changed: number,
): TransactionOutcome {
  let failure = new SqlFailure('ANSWER_FAILED', ['the schema has changed'])
  if (outcome.kind === 'error') {
    const { error } = outcome
    failure =
      error.kind === 'sql' && error.failure.code === 'ROWS_GONE'
        ? new SqlFailure('ROWS_GONE', [`${changed}`])
        : new SqlFailure('ANSWER_FAILED', [error.kind === 'sql' ? error.failure.message : error.code])
  }
  return { kind: 'error', error: { kind: 'sql', failure, effect: 'applied' } }
}
