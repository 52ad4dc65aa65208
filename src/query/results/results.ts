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
import { Restart, thrownError } from '../runtime/outcome.ts'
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
    const error = thrown instanceof Restart && changed > 0 ? null : thrownError(thrown)
    if (error === undefined) throw thrown
    throw new StatementFailure(
      error !== null && changed === 0 ? error : appliedWithout(error, changed),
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
