/** Plan batches (O16): runs a write plan of a transaction that has many rows or keys, a batch at a time. */

import { StatementFailure } from '../../api/command-error.ts'
import type { CompiledWritePlan } from '../../engine/write-plans/compiled.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import { changeRows } from '../../engine/write-plans/run.ts'
import type { StatementEffect } from '../../engine/write-plans/table-rows.ts'
import type { WritePlanTables } from '../../engine/write-plans/targets.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { isLargeCommit, rowLimitOf, tooExpensive, tooManyRows } from '../../sql/write-format/row-limit.ts'
import type { WriteInputs } from '../../sql/write-format/write-plan.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import { allowsLayers } from '../write-sets/private-tables.ts'
import { rowsPerRun } from './batch-size.ts'
import { failureOfBatch, keyBatches, writeInBatches } from './in-place-batches.ts'
import { noteChanges, postponeKeys, ROW_BYTES, type StoredChange } from './pending-changes.ts'

export type PlanWork<T> = (tables: WritePlanTables, frame: EvalFrame) => T
/** One local run of the statement. */
export type RunPlanWork = <T>(work: PlanWork<T>) => Pauses<T>

/** O15: the memory that is set aside so that a batch need not be computed again once it has its locks. */
export function keptBatchBytes(): number {
  return limits.queryBytes / 16
}

/** Whether a plan of a transaction has too many rows for one local run. */
export function needsBatches(call: StatementCall, rows: number): boolean {
  return allowsLayers(call) ? rows > rowsPerRun() : isLargeCommit(rowLimitOf(call.environment), rows)
}

/** After a failure, the caller must restore the write set. */
export function* runPlanInBatches(
  { transaction, definitions, options }: TransactionCall,
  given: CompiledWritePlan,
  inputs: WriteInputs,
  run: RunPlanWork,
): Pauses<StatementEffect> {
  const { table: id, version } = given.kind === 'insert' ? given : given.target
  const count = inputs.rows.length + inputs.keys.length
  if (given.kind === 'insert' && given.conflict === null && inputs.rows.length > limits.sqlCommitRows)
    throw new StatementFailure(tooManyRows('sqlCommitRows', count))
  // The keys of the rows that earlier batches have written.
  const written = new Set<ByteString>()
  const plan =
    given.kind === 'insert' && given.conflict !== null
      ? { ...given, conflict: { ...given.conflict, written } }
      : given
  const unchecked: StoredChange[] = []
  const memory = transaction.reads.memory.open(options.principal)
  const hold = (bytes: number): void => {
    try {
      memory.take(bytes, 'The written rows')
    } catch (error) {
      throw error instanceof SqlFailure ? new StatementFailure(tooExpensive(count)) : error
    }
  }
  function* write(from: number, to: number): Pauses<StatementEffect> {
    // An earlier batch may have moved a row to a key that is listed, but had no row.
    const keys = inputs.keys.slice(from, to).filter((key) => !written.has(key))
    const batch = { ...inputs, rows: inputs.rows.slice(from, to), keys }
    const { effect, changes } = yield* run((tables, frame) => {
      const changes = postponeKeys(tables.open(id, version))
      return { effect: changeRows(tables, plan, batch, frame), changes }
    })
    for (const { key } of effect.changed) written.add(key)
    for (const change of changes) unchecked.push(change)
    hold(sizeOfRows(effect.returned) + sizeOfRows(effect.replaced ?? []) + ROW_BYTES * changes.length)
    return effect
  }
  function* enforceKeys(): Pauses {
    const table = must(definitions.tableById(id), 'written table')
    try {
      for (const changes of keyBatches(transaction.schema.newest, table, unchecked))
        yield* run((tables, { context }) => {
          noteChanges(tables.open(id, version), changes)
          tables.keys?.endStatement(context)
        })
    } catch (thrown) {
      throw thrown instanceof StatementFailure ? failureOfBatch(thrown, 0, count) : thrown
    }
  }
  try {
    hold(keptBatchBytes())
    const effects = yield* writeInBatches(transaction, count, plan.kind === 'update', write)
    yield* enforceKeys()
    return {
      changed: effects.flatMap(({ changed }) => changed),
      returned: effects.flatMap(({ returned }) => returned),
      ...(plan.kind === 'update' && { replaced: effects.flatMap(({ replaced = [] }) => replaced) }),
    }
  } finally {
    memory.release()
  }
}

function sizeOfRows(rows: readonly ReturnedRow[]): number {
  return rows.reduce((sum, { bytes }) => sum + ROW_BYTES + bytes.length, 0)
}
