/** StatementRuns: the local runs and other requests of one attempt of a query write. Its task waits meanwhile. */

import type { LockRequest } from '../../engine/locks/lock-request.ts'
import { WriteBudget } from '../../engine/write-plans/budget.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import { copyToKeep } from '../../lib/bytes.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { type RowLimitName, rowLimitOf } from '../../sql/write-format/row-limit.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { QueryRequests, type WaitingQuery } from '../runtime/query-requests.ts'
import { type LocalWork, runLocally } from '../write-sets/local-run.ts'
import { allowsLayers } from '../write-sets/private-tables.ts'
import { spillIfDue } from '../write-sets/spill.ts'
import { checkCanceled, planTables } from '../write-sets/work.ts'
import type { LateTableLocks } from './late-table-locks.ts'
import { ChangeSpace, ROW_BYTES, WRITTEN_ROWS } from './pending-changes.ts'
import type { PlanWork } from './plan-batches.ts'
import { WrittenRows } from './written-rows.ts'

/** L2: where a statement can go on in batches, no run needs to be large. */
export function runRowLimit(call: StatementCall): RowLimitName {
  return allowsLayers(call) ? 'sqlChangedRows' : rowLimitOf(call.environment)
}

/** Runs `work` locally, with the clock of the statement, which has passed a read barrier or is about to. */
export function runOnTables<T>(
  call: TransactionCall,
  nowMicros: number,
  work: PlanWork<T>,
  keptBytes: number | null = null,
): Pauses<T> {
  const run: LocalWork<T> = (context, statement) => {
    const tables = planTables(context, call, new WriteBudget(runRowLimit(call)))
    return work(tables, { values: [], context: { ...statement, nowMicros } })
  }
  return runLocally(call, run, true, keptBytes)
}

export class StatementRuns {
  /** The table locks that the statement has yet to take. They go with its first request. */
  tableLocks: LateTableLocks | null = null
  /** P15: the last `_seq` in the snapshot in which it finds its rows; null if it cannot search again. */
  snapshotSeq: number | null = null
  readonly call: TransactionCall
  readonly written: WrittenRows
  /** That of the rows which it has handed out. */
  readonly memory: QueryMemory
  readonly #context: StatementContext
  readonly #requests: QueryRequests
  /** P23: it writes a copy, which Transaction.batchedTable closes to all other statements. */
  readonly #isOnCopy: boolean
  #changes: ChangeSpace | null = null

  constructor(
    call: TransactionCall,
    context: StatementContext,
    query: WaitingQuery,
    isCopy: ((table: TableDefinition) => boolean) | null,
  ) {
    const { reads } = call.transaction
    this.call = call
    this.written = new WrittenRows(call.transaction, isCopy)
    this.memory = reads.memory.open(call.options.principal)
    this.#context = context
    this.#requests = new QueryRequests(reads.paused, call, query)
    this.#isOnCopy = isCopy !== null
  }

  get changes(): ChangeSpace {
    this.#changes ??= new ChangeSpace(this.call, allowsLayers(this.call) && !this.#isOnCopy)
    return this.#changes
  }

  close(): void {
    this.memory.release()
    this.#changes?.close()
  }

  keyspaceOf(table: TableDefinition): TableKeyspace {
    return TableKeyspace.visibleTo(this.call.actor.owner, table)
  }

  /** A copy of the row, which counts until the batch ends. Throws SqlFailure. */
  kept(table: TableDefinition, row: ReturnedRow): Tuple {
    this.memory.take(ROW_BYTES + row.key.length + row.bytes.length, WRITTEN_ROWS)
    return this.copied(table, row)
  }

  copied(table: TableDefinition, { key, bytes }: ReturnedRow): Tuple {
    return new StoredRow().set(table, this.keyspaceOf(table).row(key), copyToKeep(bytes, 0, bytes.length))
  }

  *lockTables(rows: readonly LockRequest[]): Pauses {
    if (this.tableLocks === null) return
    yield* this.request(this.tableLocks.take(this.call, rows))
    this.tableLocks = null
  }

  *run<T>(work: PlanWork<T>, keptBytes: number | null = null): Pauses<T> {
    if (this.tableLocks !== null) yield* this.lockTables([])
    const { transaction } = this.call
    const { batchedTable } = transaction
    if (this.#isOnCopy) transaction.batchedTable = null
    this.written.beforeRun()
    try {
      return yield* this.request(runOnTables(this.call, this.#context.nowMicros, work, keptBytes))
    } finally {
      this.written.afterRun()
      transaction.batchedTable = batchedTable
    }
  }

  /** L1: spills what has grown too large. */
  *makeRoom(): Pauses {
    if (this.#changes?.isSpillDue) yield* this.#changes.spill()
    if (this.call.transaction.isSpillDue) yield* this.request(spillIfDue(this))
  }

  /** Must come between the runs of a long series. It frees memory, and lets other clients run. */
  *pause(): Pauses {
    yield* this.makeRoom()
    yield 'again'
    checkCanceled(this.call)
  }

  request<T>(request: Pauses<T>): Pauses<T> {
    return this.#requests.perform(request, this.memory.bytes + (this.#changes?.heldBytes ?? 0))
  }
}
