/**
 * Batched inserts (P23): with SET wide_statements = 'batches', an INSERT that is too large for one write runs as a
 * query on one snapshot, and commits its rows as they come.
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { clusterError, effectOfError } from '../../api/sql.ts'
import { assert, must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { WriteOperation } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { NewRowValues, RowWriter } from '../../sql/executor/operators/row-writer.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import type { WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { StatementCall } from '../call.ts'
import { type PreparedQuery, runSelect } from '../reads/select.ts'
import type { OpenWriter } from '../reads/select-run.ts'
import { thrownError } from '../runtime/outcome.ts'
import { NO_QUERY, QueryRequests } from '../runtime/query-requests.ts'
import { reportOf } from '../runtime/reports.ts'
import { BATCH_ROWS } from './batch-size.ts'
import { afterBatch, CommittedBatches } from './committed-batches.ts'
import type { WriteDeps } from './statement-part.ts'
import type { TriggeredPlan } from './triggers/planned-write.ts'

export function* runBatchedInsert(
  deps: WriteDeps,
  given: StatementCall,
  { prepared, frame }: PreparedQuery,
): Pauses<StatementResult> {
  const options = { ...given.options, consistency: 'linearizable' } as const
  const call = { ...given, options, rows: () => ({ add: () => 0 }) }
  const committed = new CommittedBatches()
  const requests = new QueryRequests(deps.reads.paused, call, NO_QUERY)
  const open: OpenWriter = () => {
    // A query that started again would repeat its rows.
    if (committed.batches > 0 || committed.isInDoubt) throw new SqlFailure('SNAPSHOT_TOO_OLD')
    const nowMs = frame.context.nowMicros / 1000
    return new BatchWriter((write, rows) =>
      requests.perform(committed.insert(deps, call, planOf(write, rows, nowMs))),
    )
  }
  try {
    yield* runSelect(deps.host, deps.reads, call, prepared, frame, open)
  } catch (thrown) {
    let error = thrownError(afterBatch(thrown))
    if (error === undefined) throw thrown
    // P20: the query may have timed out before it saw the failure of a batch that can still be committed.
    if (committed.isInDoubt && effectOfError(error) === 'none') error = clusterError('UNKNOWN_OUTCOME')
    const failure = committed.endedBy(reportOf(error).message)
    if (failure === null) throw committed.isInDoubt ? new StatementFailure(error) : thrown
    throw new StatementFailure({ kind: 'sql', failure, effect: committed.isInDoubt ? 'unknown' : 'partial' })
  }
  return { kind: 'changed', verb: 'insert', count: committed.rows, returned: null }
}

type CommitRows = (write: WriteOperation, rows: readonly NewRowValues[]) => Pauses

class BatchWriter implements RowWriter {
  readonly hasRivals = false
  readonly isLarge = true
  readonly batchRows = Math.min(BATCH_ROWS, limits.sqlChangedRows)
  readonly isRowByRow = false
  readonly #commit: CommitRows

  constructor(commit: CommitRows) {
    this.#commit = commit
  }

  mayReadAllRows(): boolean {
    return false
  }

  *insert(write: WriteOperation, rows: readonly NewRowValues[]): Pauses<readonly never[]> {
    assert(write.checks === undefined, 'A batched insert cannot check policies')
    yield* this.#commit(write, rows)
    return []
  }

  // biome-ignore lint/correctness/useYield: each batch fires its own triggers.
  *beginWrite(): Pauses<boolean> {
    return false
  }

  *endBatch(): Pauses {}

  *endWrite(): Pauses {}

  *finish(): Pauses {}

  admit(): void {}

  needsLocks(): boolean {
    return true
  }

  hasWritten(): boolean {
    return false
  }

  lock(): never {
    throw new SqlFailure('NOT_SUPPORTED', ['A locking clause in a statement that runs in batches', ''])
  }

  change(): never {
    throw new Error('A batched insert cannot change rows')
  }
}

function planOf(
  { table, forms, conflict }: WriteOperation,
  given: readonly NewRowValues[],
  nowMs: number,
): TriggeredPlan {
  const numbers = new Map(forms.map((cells, form) => [cells, form]))
  const rows = given.map(({ cells, values }) => ({ form: must(numbers.get(cells), 'form of a row'), values }))
  const template: WriteTemplate = {
    kind: 'insert',
    table: table.id,
    version: table.version,
    forms: forms.map((cells) =>
      cells.map(({ column, index }) => ({
        column,
        value: index === null ? null : { kind: 'value', type: columnOf(table, column).type, index },
      })),
    ),
    conflict: conflict && { arbiter: conflict.arbiter, assignments: null, condition: null },
    source: null,
    basis: null,
  }
  return { table, nowMs, template, inputs: { values: [], rows, keys: [], found: null } }
}
