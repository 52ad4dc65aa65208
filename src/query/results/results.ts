/** Builds the results of a write's statements in sequence. */

import { StatementFailure } from '../../api/command-error.ts'
import type { ResultColumn, StatementError, StatementResult } from '../../api/sql.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { MayPause, Pauses } from '../../sql/expression/pauses.ts'
import { isPauses } from '../../sql/expression/pauses.ts'
import { leastBytes, type ResultRows } from '../../sql/write-format/results-reply.ts'
import type { WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { StatementCall } from '../call.ts'
import { withObjectNames } from '../catalogs/rows.ts'
import { refuseRestart } from '../runtime/attempt-loop.ts'
import { thrownError } from '../runtime/outcome.ts'
import type { SqlReads } from '../scans/reads.ts'

export type MakeResult = () => MayPause<StatementResult>

/**
 * `changed` is the number of rows whose changes are committed, even if building the results fails. A failure has the
 * index of its statement.
 */
export function* makeResults(makers: readonly MakeResult[], changed: number): Pauses<StatementResult[]> {
  const results: StatementResult[] = []
  try {
    for (const make of makers) {
      const made = make()
      results.push(isPauses(made) ? yield* made : made)
    }
    return results
  } catch (thrown) {
    const error = thrownError(
      changed > 0 ? refuseRestart(thrown, 'ANSWER_FAILED', ['the schema has changed']) : thrown,
    )
    if (error === undefined) throw thrown
    throw new StatementFailure(changed === 0 ? error : appliedWithout(error, changed), results.length)
  }
}

/** The error of a write that has no result because of `cause`. */
function appliedWithout(cause: StatementError, changed: number): StatementError {
  if (cause.kind !== 'sql') return applied(new SqlFailure('ANSWER_FAILED', [cause.code]))
  const { failure } = cause
  if (failure.code === 'ROWS_GONE') return applied(new SqlFailure('ROWS_GONE', [`${changed}`]))
  return applied(
    failure.code === 'ANSWER_FAILED' ? failure : new SqlFailure('ANSWER_FAILED', [failure.message]),
  )
}

function applied(failure: SqlFailure): StatementError {
  return { kind: 'sql', failure, effect: 'applied' }
}

export interface ComputedResult {
  readonly kind: WriteTemplate['kind']
  readonly columns: readonly ResultColumn[]
  /** The number of rows that the statement changed. */
  readonly count: number
  readonly rows: ResultRows
}

/** Passes a result that the replicas computed to the frontend. */
export function* deliverResult(
  reads: SqlReads,
  call: StatementCall,
  { kind, columns, count, rows }: ComputedResult,
): Pauses<StatementResult> {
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
  // A small result does not wait for queries.
  if (leastBytes(rows) <= limits.keptReplyBytes) reads.runNow(call, () => ({ step }))
  else yield* reads.run(call, () => ({ step }))
  return kind === 'select' ? { kind: 'rows', ...returned } : { kind: 'changed', verb: kind, count, returned }
}
