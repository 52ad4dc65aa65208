/** Builds the results of a write's statements in sequence. */

import type { ResultColumn, StatementResult } from '../../api/sql.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { leastBytes, type ResultRows } from '../../sql/write-format/results-reply.ts'
import type { WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { StatementCall } from '../call.ts'
import { withObjectNames } from '../catalogs/rows.ts'
import { failed, type StatementOutcome, type TransactionOutcome } from '../runtime/outcome.ts'
import { StepLoop } from '../runtime/step-loop.ts'
import type { QueryExecution } from '../scans/query-task.ts'
import type { SqlReadOutcome, SqlReads } from '../scans/reads.ts'

/** Throws SqlFailure. */
export type MakeResult = (done: (outcome: StatementOutcome) => void) => void

/** `changed` is the number of rows whose changes are committed, even if building the results fails. */
export function makeResultsCallback(
  makers: readonly MakeResult[],
  changed: number,
  done: (outcome: TransactionOutcome) => void,
): void {
  const results: StatementResult[] = []
  const onOutcome = (outcome: StatementOutcome): void => {
    if (outcome.kind !== 'result') {
      const reported = changed > 0 ? appliedAnyway(outcome, changed) : outcome
      return done(reported.kind === 'error' ? { ...reported, statement: results.length } : reported)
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
      onOutcome(failed(error))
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

export interface ComputedResult {
  readonly kind: WriteTemplate['kind']
  readonly columns: readonly ResultColumn[]
  /** The number of rows that the statement changed. */
  readonly count: number
  readonly rows: ResultRows
}

/** Passes a result that the replicas computed to the frontend. */
export function deliverResultCallback(
  reads: SqlReads,
  call: StatementCall,
  { kind, columns, count, rows }: ComputedResult,
  done: (outcome: StatementOutcome) => void,
): void {
  const returned = { columns, sink: call.rows(columns), count: rows.length }
  const sink = withObjectNames(returned.sink, columns, call)
  const left = rows.values()
  const step = (slice: Slice): 'again' | 'done' => {
    while (slice.shouldContinue()) {
      const { value } = left.next()
      if (value === undefined) return 'done'
      const bytes = sink.add(value)
      slice.weigh?.(bytes)
    }
    return 'again'
  }
  const work = (): QueryExecution => ({ step })
  const end = (outcome: SqlReadOutcome): void => {
    if (outcome.kind !== 'done') done(outcome)
    else if (kind === 'select') done({ kind: 'result', result: { kind: 'rows', ...returned } })
    else done({ kind: 'result', result: { kind: 'changed', verb: kind, count, returned } })
  }
  // A small result does not wait for queries.
  if (leastBytes(rows) <= limits.keptReplyBytes) end(reads.runNow(call, work))
  else reads.run(call, work, end)
}
