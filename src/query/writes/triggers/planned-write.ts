/**
 * Write plans that fire triggers (F3). COPY and batched writes have rows or keys instead of a query. The gateway
 * evaluates their plan, and passes the rows to the same writer as a query write does.
 */

import type { StatementError } from '../../../api/sql.ts'
import {
  type CompiledAssignment,
  type CompiledWritePlan,
  compiledTemplate,
} from '../../../engine/write-plans/compiled.ts'
import { limits } from '../../../protocol/limits.ts'
import type { RowOperation, WrittenCell } from '../../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { NewRowValues, TargetRow } from '../../../sql/executor/operators/row-writer.ts'
import { NO_ROW } from '../../../sql/expression/compile.ts'
import type { Pauses, Waiter } from '../../../sql/expression/suspension.ts'
import { TableKeyspace } from '../../../sql/rows/storage-keys.ts'
import { ROW_KEY_COLUMN, type TableDefinition } from '../../../sql/schema/definition.ts'
import type { Tuple, Value } from '../../../sql/types/value.ts'
import type { WriteInputs, WritePlan, WriteTemplate } from '../../../sql/write-format/write-plan.ts'
import type { RunStatement, StatementCall, TransactionCall } from '../../call.ts'
import { fromRunner } from '../../runtime/bridges.ts'
import { messageResult, type StatementCallback, type StatementOutcome } from '../../runtime/outcome.ts'
import type { RequestFailure } from '../../runtime/query-requests.ts'
import type { ReadDeps } from '../../scans/reads.ts'
import { inTransactionCallback } from '../../write-sets/in-transaction.ts'
import { TransactionWriter } from '../transaction-writer.ts'
import { triggerWaiter } from './trigger-waiter.ts'
import { TriggerWriter } from './trigger-writer.ts'

/** The size of a batch that commits by itself. It leaves room for the rows that its triggers write. */
export function triggerBatchRows(): number {
  return Math.ceil(limits.sqlChangedRows / 5)
}

export interface TriggeredPlan extends WritePlan {
  readonly table: TableDefinition
  readonly nowMs: number
}

interface NumberedRow extends NewRowValues {
  readonly position: number
}

/** One statement: begin(), write() for each part of its input, and end(). close() must follow in any case. */
export class PlannedWrite {
  readonly #call: TransactionCall
  readonly #waiter: Waiter
  readonly #writer: TriggerWriter
  readonly #plan: CompiledWritePlan
  readonly #operation: RowOperation
  #isOneByOne = false

  /** With `isLarge`, the table must be private (P23). */
  constructor(
    call: TransactionCall,
    waiter: Waiter,
    table: TableDefinition,
    template: WriteTemplate,
    isLarge = false,
  ) {
    const query = { ready: waiter.ready, releaseSnapshot: null, heldBytes: () => 0 }
    const store = new TransactionWriter(
      call.transaction,
      call,
      waiter.frame.context,
      query,
      isLarge ? table.id : null,
    )
    const plan = compiledTemplate(template)
    const conflict =
      plan.kind === 'insert' && plan.conflict ? { arbiter: plan.conflict.arbiter, update: null } : null
    this.#call = call
    this.#waiter = waiter
    this.#writer = new TriggerWriter(call, store)
    this.#plan = plan
    this.#operation = {
      verb: plan.kind as RowOperation['verb'],
      table,
      forms: formsOf(plan).map(cellsOf),
      conflict,
    }
  }

  *begin(): Pauses {
    yield* this.#writer.store.lockTable(this.#operation.table)
    this.#isOneByOne = yield* this.#writer.beginWrite(this.#operation, this.#waiter)
  }

  *write(inputs: WriteInputs): Pauses {
    yield* this.#plan.kind === 'insert' ? this.#insert(inputs) : this.#change(inputs)
    if (this.#writer.isLarge) yield* this.#writer.endBatch(this.#waiter)
  }

  /** Returns the number of written rows. */
  *end(): Pauses<number> {
    yield* this.#writer.endWrite(this.#operation)
    yield* this.#writer.finish(this.#waiter)
    return this.#writer.store.countOf(this.#operation)
  }

  close(done: () => void): void {
    this.#writer.close(done)
  }

  /** The cause of a thrown error. If one inserted row has caused it, it has the position of that in its inputs. */
  failureOf(thrown: StatementError): RequestFailure {
    const own = this.#writer.store.requests.failure
    if (own?.kind === 'again') return own
    const error = this.#writer.store.blameSize(own?.error ?? thrown)
    if (error.kind !== 'sql') return { kind: 'error', error }
    const { code, values, at, row } = error.failure
    const rows = this.#writer.current as readonly Partial<NumberedRow>[]
    const position = rows[rows.length === 1 ? 0 : row]?.position ?? -1
    return { kind: 'error', error: { ...error, failure: new SqlFailure(code, values, at, position) } }
  }

  *#insert(inputs: WriteInputs): Pauses {
    const rows: NumberedRow[] = []
    for (const [position, { form, values }] of inputs.rows.entries()) {
      if (!this.#waiter.slice.shouldContinue()) yield 'again'
      rows.push({ ...this.#evaluate(form, NO_ROW, values), position })
    }
    for (const part of this.#partsOf(rows)) yield* this.#writer.insert(this.#operation, part)
  }

  *#change({ keys, values }: WriteInputs): Pauses {
    const { table, verb } = this.#operation
    const { context } = this.#waiter.frame
    const condition = this.#plan.kind === 'insert' ? null : this.#plan.target.condition
    const keyspace = TableKeyspace.visibleTo(this.#call.actor.owner, table)
    const mark = { table, strength: verb === 'update' ? 'no key update' : 'update', wait: 'wait' } as const
    const rows: TargetRow[] = []
    for (const row of yield* this.#writer.store.lock(
      mark,
      keys.map((key) => keyspace.row(key)),
      keys.length,
    )) {
      if (!this.#waiter.slice.shouldContinue()) yield 'again'
      context.beginRow?.()
      if (row !== null && (condition === null || condition(row, { values, context }) === true))
        rows.push({ ...this.#evaluate(0, row, values), key: row.at(ROW_KEY_COLUMN) as string })
    }
    for (const part of this.#partsOf(rows)) {
      const written = yield* this.#writer.change(this.#operation, part)
      // A later batch would find the row again.
      if (written.some((row, i) => row !== null && row.at(ROW_KEY_COLUMN) !== part[i]?.key))
        throw new SqlFailure('NOT_SUPPORTED', [
          'changing the primary key in a statement that runs in batches',
          '',
        ])
    }
  }

  #evaluate(form: number, row: Tuple, values: readonly Value[]): NewRowValues {
    const { context } = this.#waiter.frame
    context.beginRow?.()
    const computed = (formsOf(this.#plan)[form] ?? []).map(
      ({ value }) => value?.(row, { values, context }) ?? null,
    )
    return { cells: this.#operation.forms[form] ?? [], values: this.#writer.store.held(computed) }
  }

  #partsOf<Row>(rows: readonly Row[]): readonly (readonly Row[])[] {
    return this.#isOneByOne ? rows.map((row) => [row]) : [rows]
  }
}

function formsOf(plan: CompiledWritePlan): readonly (readonly CompiledAssignment[])[] {
  return plan.kind === 'insert' ? plan.forms : [plan.kind === 'update' ? plan.assignments : []]
}

function cellsOf(assignments: readonly CompiledAssignment[]): readonly WrittenCell[] {
  return assignments.map(({ column, value }, index) => ({ column, index: value && index }))
}

/** Runs the plan as one statement of the call's transaction. */
export function runWithTriggersCallback(
  call: TransactionCall,
  plan: TriggeredPlan,
  done: StatementCallback,
): void {
  let write: PlannedWrite | null = null
  let count = 0
  function* run(ready: () => void): Pauses {
    write = new PlannedWrite(call, yield* triggerWaiter(call, ready, plan.nowMs), plan.table, plan.template)
    yield* write.begin()
    yield* write.write(plan.inputs)
    count = yield* write.end()
  }
  call.transaction.reads.runCallback(
    call,
    (ready) => {
      const work = run(ready)
      return { step: () => work.next().value ?? 'done' }
    },
    (ended) => {
      const outcome: StatementOutcome =
        ended.kind === 'done'
          ? { kind: 'result', result: { kind: 'done', message: '', count } }
          : ((ended.kind === 'error' ? write?.failureOf(ended.error) : null) ?? ended)
      if (write === null) done(outcome)
      else write.close(() => done(outcome))
    },
  )
}

export type BatchOutcome = RequestFailure | { readonly kind: 'done'; readonly counts: readonly number[] }

/** Runs the plan as a nested statement, in a transaction of its own. `deps` are those of the table's group. */
export function commitWithTriggers(
  deps: ReadDeps,
  call: StatementCall,
  plan: TriggeredPlan,
  done: (outcome: BatchOutcome) => void,
): void {
  let isOutdated = false
  const work: RunStatement = ({ executor, control, definitions }, end) =>
    inTransactionCallback(
      deps,
      { ...call, executor, control, definitions },
      plan.table,
      (own, answer) => runWithTriggersCallback(own, plan, answer),
      (outcome) => {
        // Only the caller can make another plan.
        isOutdated = outcome.kind === 'again'
        end(isOutdated ? messageResult('') : outcome)
      },
    )
  call.executor
    .nested(call.rows)
    .withCallCallback({ ...call.parsed, values: call.parameters }, work, (outcome) => {
      if (outcome.kind === 'error') done(outcome)
      else
        done(
          isOutdated
            ? { kind: 'again' }
            : { kind: 'done', counts: outcome.results.map(({ count }) => count) },
        )
    })
}

/** Returns the number of written rows. */
export function* runWithTriggers(call: TransactionCall, plan: TriggeredPlan): Pauses<number> {
  return (yield* fromRunner((done) => runWithTriggersCallback(call, plan, done))).count
}
