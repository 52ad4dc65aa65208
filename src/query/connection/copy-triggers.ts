/** COPY FROM into a table with triggers (F3): its rows go through the writer of an INSERT, as one statement. */

import type { RowOperation } from '../../sql/binder/write-operation.ts'
import { zonedDefaults } from '../../sql/binder/zoned-defaults.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { NewRowValues } from '../../sql/executor/operators/row-writer.ts'
import { evaluateOnce } from '../../sql/expression/compile.ts'
import { inputsOf } from '../../sql/expression-binder/inputs.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { TransactionCall } from '../call.ts'
import { type Routine, RoutineError, RoutineRun } from '../routines/routine-run.ts'
import { triggerWaiter } from '../routines/trigger-waiter.ts'
import type { StatementCallback } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { runOnTables, TransactionWriter } from '../writes/transaction-writer.ts'
import { TriggerWriter } from '../writes/triggers/trigger-writer.ts'
import type { CopyBatch } from './copy-input.ts'

export type CopiedRows = Pick<CopyBatch, 'rows' | 'lines'>

interface CopiedRow extends NewRowValues {
  readonly line: number | undefined
}

/** Passes each batch of the input to `write`. */
type CopySource = (write: (batch: CopiedRows) => Routine) => Routine

export interface TriggeredCopy {
  readonly call: TransactionCall
  readonly table: TableDefinition
  /** The ids of the columns in the input. */
  readonly columns: readonly number[]
}

/** Copies rows that fit into one write. The count of the result leaves out those that a trigger has skipped. */
export function copyAtOnce(
  deps: ReadDeps,
  copy: TriggeredCopy,
  batch: CopiedRows,
  done: StatementCallback,
): void {
  const { call, table } = copy
  function* body(run: RoutineRun): Routine<() => void> {
    const count = yield* copyWithTriggers(run, copy, (write) => write(batch), false)
    return () => done({ kind: 'result', result: { kind: 'changed', verb: 'insert', count, returned: null } })
  }
  runOnTables(
    call,
    0,
    (tables) => tables.open(table.id, table.version).lockTable(),
    (outcome) => {
      if (outcome.kind !== 'done') return done(outcome)
      new RoutineRun(deps, call.executor, body, ({ error }) => done({ kind: 'error', error })).schedule()
    },
  )
}

/** Returns the number of stored rows. The table must be locked, and private if `isLarge`. Throws RoutineError. */
export function* copyWithTriggers(
  run: RoutineRun,
  { call, table, columns }: TriggeredCopy,
  source: CopySource,
  isLarge: boolean,
): Routine<number> {
  const waiter = yield* triggerWaiter(run, call)
  const { frame } = waiter
  const inputs = inputsOf([], [], undefined, call.environment, call.definitions)
  const defaults = zonedDefaults(table, inputs, -1).filter(({ column }) => !columns.includes(column))
  const cells = [...columns, ...defaults.map(({ column }) => column)].map((column, index) => ({
    column,
    index,
  }))
  const write: RowOperation = { verb: 'insert', table, forms: [cells], conflict: null }
  const query = { ready: run.ready, releaseSnapshot: () => {}, heldBytes: () => 0 }
  const store = new TransactionWriter(call.transaction, call, frame.context, query, isLarge ? table.id : null)
  const writer = new TriggerWriter(call, store)
  try {
    const isOneByOne = yield* writer.beginWrite(write, waiter)
    yield* source(function* ({ rows, lines }) {
      const copied = rows.map((values, i): CopiedRow => {
        frame.context.beginRow?.()
        const added = defaults.map(({ value }) => evaluateOnce(value, frame))
        return { cells, values: [...values, ...added], line: lines[i] }
      })
      for (const part of isOneByOne ? copied.map((row) => [row]) : [copied]) yield* writer.insert(write, part)
      if (isLarge) yield* writer.endBatch(waiter)
    })
    yield* writer.endWrite(write)
    yield* writer.finish(waiter)
    return store.countOf(write)
  } catch (thrown) {
    const { failure } = store
    if (failure?.kind === 'again') throw new SqlFailure('CONCURRENT_UPDATE', ['schema change'])
    const rows = writer.current as readonly CopiedRow[]
    const row = rows[rows.length === 1 ? 0 : failure?.error.kind === 'sql' ? failure.error.failure.row : -1]
    throw run.errorOf(
      failure === null ? thrown : new RoutineError(failure.error, false),
      row && `COPY ${table.name}, line ${row.line}`,
    )
  } finally {
    writer.close(() => {})
  }
}
