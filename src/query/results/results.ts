/** Builds the results of a write's statements in sequence. */

import { StatementFailure } from '../../api/command-error.ts'
import type { ResultColumn, StatementError, StatementResult } from '../../api/sql.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { leastBytes, type ResultRows } from '../../sql/write-format/results-reply.ts'
import type { WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { StatementCall } from '../call.ts'
import { withObjectNames } from '../catalogs/rows.ts'
import { fromRunner } from '../runtime/bridges.ts'
import { resultOf } from '../runtime/driver.ts'
import { failed, Restart, type StatementOutcome, type TransactionOutcome } from '../runtime/outcome.ts'
import { StepLoop } from '../runtime/step-loop.ts'
import type { QueryExecution } from '../scans/query-task.ts'
import type { SqlReadOutcome, SqlReads } from '../scans/reads.ts'

export type MakeResult = () => Pauses<StatementResult> | StatementResult

/**
 * `changed` is the number of rows whose changes are committed, even if building the results fails. A failure has the
 * index of its statement.
 */
export function* makeResults(makers: readonly MakeResult[], changed: number): Pauses<StatementResult[]> {
  const results: StatementResult[] = []
  try {
    for (const make of makers) results.push(yield* resultOf(make()))
    return results
  } catch (thrown) {
    if (thrown instanceof Restart && changed > 0)
      throw new StatementFailure(appliedWithout(null, changed), results.length)
    const failure = thrown instanceof SqlFailure ? new StatementFailure(thrown) : thrown
    if (!(failure instanceof StatementFailure)) throw thrown
    throw new StatementFailure(
      changed > 0 ? appliedWithout(failure.error, changed) : failure.error,
      results.length,
    )
  }
}

/** The error of a write that has no result because of `cause`, which is null for a schema change. */
function appliedWithout(cause: StatementError | null, changed: number): StatementError {
  const reason = cause?.kind === 'sql' ? cause.failure.message : (cause?.code ?? 'the schema has changed')
  const failure =
    cause?.kind === 'sql' && cause.failure.code === 'ROWS_GONE'
      ? new SqlFailure('ROWS_GONE', [`${changed}`])
      : new SqlFailure('ANSWER_FAILED', [reason])
  return { kind: 'sql', failure, effect: 'applied' }
}

/** Throws SqlFailure. */
export type MakeResultCallback = (done: (outcome: StatementOutcome) => void) => void

/** `changed` is the number of rows whose changes are committed, even if building the results fails. */
export function makeResultsCallback(
  makers: readonly MakeResultCallback[],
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
  return { kind: 'error', error: appliedWithout(outcome.kind === 'error' ? outcome.error : null, changed) }
}

export interface ComputedResult {
  readonly kind: WriteTemplate['kind']
  readonly columns: readonly ResultColumn[]
  /** The number of rows that the statement changed. */
  readonly count: number
  readonly rows: ResultRows
}

/** Passes a result that the replicas computed to the frontend. */
export function deliverResult(
  reads: SqlReads,
  call: StatementCall,
  computed: ComputedResult,
): Pauses<StatementResult> {
  return fromRunner((done) => deliverResultCallback(reads, call, computed, done))
}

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
  if (leastBytes(rows) <= limits.keptReplyBytes) end(reads.runNowCallback(call, work))
  else reads.runCallback(call, work, end)
}
