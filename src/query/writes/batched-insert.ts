/**
 * Batched inserts (P23): with SET wide_statements = 'batches', an INSERT that is too large for one write runs as a
 * query on one snapshot, and commits its rows as they come.
 */

import { assert, must } from '../../lib/assert.ts'
import type { WriteOperation } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { NewRowValues, RowWriter, Waits } from '../../sql/executor/operators/row-writer.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import type { WriteTemplate } from '../../sql/write-format/write-plan.ts'
import type { StatementCall } from '../call.ts'
import { type PreparedQuery, runSelectCallback } from '../reads/select.ts'
import type { OpenWriter } from '../reads/select-run.ts'
import { failed, type StatementOutcome } from '../runtime/outcome.ts'
import { reportOf } from '../runtime/reports.ts'
import { CommittedBatches } from './committed-batches.ts'
import type { WriteDeps } from './statement-part.ts'

type Done = (outcome: StatementOutcome) => void

export class BatchedInsert implements RowWriter {
  readonly hasRivals = false
  readonly isLarge = true
  readonly rowLimit = 'sqlChangedRows'
  readonly isRowByRow = false
  readonly #deps: WriteDeps
  readonly #call: StatementCall
  readonly #query: PreparedQuery
  readonly #done: Done
  readonly #committed: CommittedBatches
  /** Why a batch has failed. The query only learns that it must stop. */
  #failure: Exclude<StatementOutcome, { readonly kind: 'result' }> | null = null
  /** Set while a batch is unanswered: what to call after it. */
  #afterBatch: (() => void) | null = null
  #resumeQuery: () => void = () => {}

  constructor(deps: WriteDeps, call: StatementCall, query: PreparedQuery, done: Done) {
    this.#deps = deps
    this.#call = {
      ...call,
      options: { ...call.options, consistency: 'linearizable' },
      rows: () => ({ add: () => 0 }),
    }
    this.#query = query
    this.#done = done
    this.#committed = new CommittedBatches()
  }

  begin(): void {
    const { host, reads } = this.#deps
    const open: OpenWriter = ({ ready }) => {
      // A query that started again would repeat its rows.
      if (this.#committed.batches > 0 || this.#afterBatch !== null) throw new SqlFailure('SNAPSHOT_TOO_OLD')
      this.#resumeQuery = ready
      return this
    }
    const end: Done = (outcome) => {
      if (this.#afterBatch === null) this.#end(outcome)
      else this.#afterBatch = () => this.#end(outcome)
    }
    runSelectCallback(host, reads, this.#call, this.#query.prepared, this.#query.frame, end, open)
  }

  *insert(write: WriteOperation, given: readonly NewRowValues[]): Waits<readonly never[]> {
    assert(write.checks === undefined, 'A batched insert cannot check policies')
    const numbers = new Map(write.forms.map((cells, form) => [cells, form]))
    const rows = given.map(({ cells, values }) => ({
      form: must(numbers.get(cells), 'form of a row'),
      values,
    }))
    const plan = {
      table: write.table,
      nowMs: this.#query.frame.context.nowMicros / 1000,
      template: templateOf(write),
      inputs: { values: [], rows, keys: [], found: null },
    }
    let isAnswered = false
    this.#committed.insert(this.#deps, this.#call, plan, (failure) => {
      const then = this.#afterBatch
      isAnswered = true
      this.#failure = failure
      this.#afterBatch = null
      then?.()
    })
    if (!isAnswered) this.#afterBatch = this.#resumeQuery
    while (!isAnswered) yield 'waiting'
    if (this.#failure !== null) throw new SqlFailure('CANCELED')
    return []
  }

  // biome-ignore lint/correctness/useYield: each batch fires its own triggers.
  *beginWrite(): Waits<boolean> {
    return false
  }

  *endBatch(): Waits<void> {}

  *endWrite(): Waits<void> {}

  *finish(): Waits<void> {}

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

  #end(ended: StatementOutcome): void {
    const committed = this.#committed
    const outcome = this.#failure ?? ended
    if (outcome.kind === 'result')
      return this.#done({
        kind: 'result',
        result: { kind: 'changed', verb: 'insert', count: committed.rows, returned: null },
      })
    const { error } = outcome.kind === 'again' ? failed(new SqlFailure('SCHEMA_CHANGES')) : outcome
    const failure = committed.endedBy(reportOf(error).message)
    if (failure === null) return this.#done(outcome)
    this.#done({
      kind: 'error',
      error: { kind: 'sql', failure, effect: committed.isInDoubt ? 'unknown' : 'partial' },
    })
  }
}

function templateOf({ table, forms, conflict }: WriteOperation): WriteTemplate {
  return {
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
}
