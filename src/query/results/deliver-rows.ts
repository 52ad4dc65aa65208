/** Row delivery: passes the result of a write, or of a query in its command, to the frontend in time slices. */

import type { ResultColumn, StatementResult } from '../../api/sql.ts'
import type { Slice } from '../../lib/slice.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { Value } from '../../sql/types/value.ts'
import type { StatementCall } from '../call.ts'
import { withObjectNames } from '../catalogs/rows.ts'
import type { SqlReads } from '../scans/reads.ts'
import { withoutProvisionalSeq } from '../transaction/state/provisional-seq.ts'

type ChangedResult = Extract<StatementResult, { readonly kind: 'changed' }>

interface RowDelivery {
  readonly columns: readonly ResultColumn[]
  readonly count: number
  readonly rowAt: (at: number) => readonly Value[]
  /** The rows take no longer than a command, so they do not queue behind queries. */
  readonly isSmall: boolean
  /** Set if `rowAt` evaluates expressions. */
  readonly context?: StatementContext
}

/** `write` is null for a SELECT. */
export function* deliverRows(
  reads: SqlReads,
  call: StatementCall,
  { columns, count, rowAt, isSmall, context }: RowDelivery,
  write: Pick<ChangedResult, 'verb' | 'count'> | null,
): Pauses<StatementResult> {
  const sink = call.rows(columns)
  const shown = withoutProvisionalSeq(withObjectNames(sink, columns, call), columns, call)
  let at = 0
  const step = (slice: Slice): 'again' | 'done' => {
    context?.beginSlice?.(slice)
    while (slice.shouldContinue()) {
      if (at === count) return 'done'
      context?.beginRow?.()
      const bytes = shown.add(rowAt(at++))
      slice.weigh?.(bytes)
    }
    return 'again'
  }
  if (isSmall) reads.runNow(call, () => ({ step }))
  else yield* reads.run(call, () => ({ step }))
  if (write === null) return { kind: 'rows', columns, sink, count }
  return { kind: 'changed', verb: write.verb, count: write.count, returned: { columns, sink, count } }
}
