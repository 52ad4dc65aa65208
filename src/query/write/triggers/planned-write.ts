/**
 * Write plans that fire triggers (F3). COPY and batched writes have rows or keys instead of a query. The gateway
 * evaluates their plan, and passes the rows to the same writer as a query write does.
 */

import { StatementFailure } from '../../../api/command-error.ts'
import type { StatementError } from '../../../api/sql.ts'
import {
  type CompiledAssignment,
  type CompiledWritePlan,
  compiledTemplate,
} from '../../../engine/write-plans/compiled.ts'
import type { RowOperation, WrittenCell } from '../../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { NewRowValues, TargetRow } from '../../../sql/executor/operators/row-writer.ts'
import { NO_ROW } from '../../../sql/expression/compile.ts'
import type { Pauses, Waiter } from '../../../sql/expression/suspension.ts'
import { TableKeyspace } from '../../../sql/rows/storage-keys.ts'
import { ROW_KEY_COLUMN, type TableDefinition } from '../../../sql/schema/definition.ts'
import type { Tuple, Value } from '../../../sql/types/value.ts'
import type { WriteInputs, WritePlan, WriteTemplate } from '../../../sql/write-format/write-plan.ts'
import type { StatementCall, TransactionCall } from '../../call.ts'
import { thrownError } from '../../runtime/outcome.ts'
import { NO_QUERY } from '../../runtime/query-requests.ts'
import type { ReadDeps } from '../../scans/reads.ts'
import { inTransaction } from '../../transaction/scope.ts'
import { TransactionWriter } from '../writer.ts'
import { triggerWaiter } from './trigger-waiter.ts'
import { TriggerWriter } from './trigger-writer.ts'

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

  constructor(call: TransactionCall, waiter: Waiter, table: TableDefinition, template: WriteTemplate) {
    const store = new TransactionWriter(call, waiter.frame.context, NO_QUERY)
    const plan = compiledTemplate(template)
    const conflict =
      plan.kind === 'insert' && plan.conflict ? { arbiter: plan.conflict.arbiter, update: null } : null
    store.returnsRows = plan.kind !== 'insert'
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

  /** For input in several parts. With `locksTable`, it has too many rows to lock each. */
  beginLarge(locksTable: boolean): void {
    this.#writer.store.beginLarge(locksTable ? [this.#operation] : [])
  }

  *begin(): Pauses {
    yield* this.#writer.store.lockTable(this.#operation.table)
    this.#isOneByOne = yield* this.#writer.beginWrite(this.#operation, this.#waiter)
  }

  *write(inputs: WriteInputs): Pauses {
    yield* this.#plan.kind === 'insert' ? this.#insert(inputs) : this.#change(inputs)
    if (this.#writer.isLarge) yield* this.#writer.endBatch()
  }

  /** Returns the number of written rows. */
  *end(): Pauses<number> {
    yield* this.#writer.endWrite(this.#operation)
    yield* this.#writer.finish(this.#waiter)
    return this.#writer.store.countOf(this.#operation)
  }

  close(): void {
    this.#writer.close()
  }

  /** If one inserted row has caused the error, the result has the position of that in its inputs. */
  locate(given: StatementError): StatementError {
    const error = this.#writer.store.blameSize(given)
    if (error.kind !== 'sql') return error
    const { code, values, at, row } = error.failure
    const rows = this.#writer.current as readonly Partial<NumberedRow>[]
    const position = rows[rows.length === 1 ? 0 : row]?.position ?? -1
    return { ...error, failure: new SqlFailure(code, values, at, position) }
  }

  *#insert(inputs: WriteInputs): Pauses {
    const rows: NumberedRow[] = []
    for (const [position, { form, values }] of inputs.rows.entries()) {
      if (!this.#waiter.slice.shouldContinue()) yield 'again'
      rows.push({ ...this.#evaluate(form, NO_ROW, values), position })
    }
    for (const part of this.#partsOf(rows)) {
      this.#writer.current = part
      yield* this.#writer.insert(this.#operation, part)
    }
    this.#writer.current = []
  }

  *#change({ keys, values }: WriteInputs): Pauses {
    const { table, verb } = this.#operation
    const { context } = this.#waiter.frame
    const condition = this.#plan.kind === 'insert' ? null : this.#plan.target.condition
    const keyspace = TableKeyspace.visibleTo(this.#call.actor.owner, table)
    const mark = { table, strength: verb === 'update' ? 'no key update' : 'update', wait: 'wait' } as const
    const rows: TargetRow[] = []
    const storageKeys = keys.map((key) => keyspace.row(key))
    for (const row of yield* this.#writer.store.lock(mark, storageKeys, keys.length)) {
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

/** Runs the plan as one statement of the call's transaction, and returns the number of written rows. */
export function* runWithTriggers(call: TransactionCall, plan: TriggeredPlan): Pauses<number> {
  let write = null as PlannedWrite | null
  function* run(): Pauses<number> {
    const waiter = yield* triggerWaiter(call, plan.nowMs)
    write = new PlannedWrite(call, waiter, plan.table, plan.template)
    yield* write.begin()
    yield* write.write(plan.inputs)
    return yield* write.end()
  }
  try {
    return yield* call.transaction.reads.inSlices(call, run())
  } catch (thrown) {
    const error = thrownError(thrown)
    throw write === null || error === undefined ? thrown : new StatementFailure(write.locate(error))
  } finally {
    write?.close()
  }
}

/** Like runWithTriggers(), as a nested statement in a transaction of its own. `deps` are those of the table's group. */
export function commitWithTriggers(deps: ReadDeps, call: StatementCall, plan: TriggeredPlan): Pauses<number> {
  const commit = ({ executor, control, definitions }: StatementCall): Pauses<number> =>
    inTransaction(deps, { ...call, executor, control, definitions }, plan.table, (own) =>
      runWithTriggers(own, plan),
    )
  const statement = { ...call.parsed, values: call.parameters }
  // Only the caller can make another plan, so the nested executor must not try again.
  return call.executor.nested(call.rows).withCall(statement, commit, { mayRestart: false })
}
