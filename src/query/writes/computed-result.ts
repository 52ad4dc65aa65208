/** Passes a result that the replicas computed to the frontend. */

import type { ResultColumn } from '../../api/sql.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { leastBytes, type ResultRows } from '../../sql/write-plan/results-reply.ts'
import type { WriteTemplate } from '../../sql/write-plan/write-plan.ts'
import type { StatementCall, StatementOutcome } from '../host.ts'
import type { QueryExecution } from '../reads/query-task.ts'
import type { SqlReadOutcome, SqlReads } from '../reads/reads.ts'

export interface ComputedResult {
  readonly kind: WriteTemplate['kind']
  readonly columns: readonly ResultColumn[]
  /** The number of rows that the statement changed. */
  readonly count: number
  readonly rows: ResultRows
}

export function deliverResult(
  reads: SqlReads,
  call: StatementCall,
  { kind, columns, count, rows }: ComputedResult,
  done: (outcome: StatementOutcome) => void,
): void {
  const returned = { columns, sink: call.rows(columns), count: rows.length }
  const left = rows.values()
  const step = (slice: Slice): 'again' | 'done' => {
    while (slice.shouldContinue()) {
      const { value } = left.next()
      if (value === undefined) return 'done'
      const bytes = returned.sink.add(value)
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
