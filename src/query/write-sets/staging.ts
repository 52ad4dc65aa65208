/** Staging (P23): moves the records of private tables from the write set to the store, through `stage` commands. */

import { errorOfAnyResult } from '../../api/command-error.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { encodeStages } from '../../engine/write-plans/stage.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { withWrittenRows } from '../transactions/rewrites.ts'
import type { Transaction } from '../transactions/transaction.ts'
import { highestKeysIn, noteHighestKeys } from './highest-keys.ts'
import { spillIfDue } from './spill.ts'
import { checkCanceled, type TransactionWork, withoutEffect, writeUncommitted } from './work.ts'

/** Stages all private tables. */
export function* stageAll(run: TransactionWork): Pauses {
  const { transaction } = run.call
  for (const table of transaction.state.writeSet.privateIds) {
    const writes = transaction.state.writeSet.writesOf(table)
    if (writes.heldBytes === 0) continue
    const finish = transaction.stagings.begin(table, writes)
    yield* sendStages(run, encodeStages(table, writes.records.range('', null)))
    finish()
    transaction.forgetStaged()
    const definition = writes.stagings === 0 ? transaction.schema.newest.tableById(table) : null
    if (definition !== null)
      noteHighestKeys(transaction, definition, highestKeysIn(definition, writes.records))
  }
}

/**
 * Staging is due when the private records exceed the limits of one command, and at half of those if it costs no
 * savepoint. A transaction can thus return to its last savepoint unless it has written much since.
 */
export function isStagingDue(transaction: Transaction): boolean {
  const { writeSet } = transaction.state
  const bytes = writeSet.total('heldBytes', true)
  if (bytes === 0) return false
  const share = Math.max(
    writeSet.total('changedRows', true) / limits.sqlChangedRows,
    bytes / limits.sqlChangedBytes,
  )
  // If there is no room for another version of the records, earlier savepoints give up theirs.
  const isUseful = share > 0.5 || bytes > transaction.freeBytes
  return share > 1 || (isUseful && !transaction.hasWrittenSinceSavepoint)
}

/** Also spills the tables that are not private. */
export function* stageIfDue(run: TransactionWork): Pauses {
  if (isStagingDue(run.call.transaction)) yield* stageAll(run)
  yield* spillIfDue(run)
}

/** Stages rows that were never in the write set, so no earlier version of that is of use afterward. */
export function* stageNewRows(
  run: TransactionWork,
  table: number,
  rows: number,
  commands: readonly Buffer[][],
): Pauses {
  const { transaction } = run.call
  const writes = transaction.state.writeSet.writesOf(table)
  transaction.stagings.begin(table, writes)
  // The state changes before the first pause, because the caller may go on while the rows are being sent.
  const stagings = must(writes.stagings, 'stagings of a private table') + 1
  const next = { ...writes, addedRows: writes.addedRows + rows, stagings }
  const { state } = transaction
  const rewrites = withWrittenRows(state.rewrites, transaction.schema.newest, [table])
  transaction.restore({ ...state, rewrites, writeSet: state.writeSet.withWrites(table, next) })
  yield* sendStages(run, commands)
}

export function* sendStages(run: TransactionWork, commands: Iterable<Buffer[]>): Pauses {
  checkCanceled(run.call)
  for (const args of commands) {
    const result = yield* writeUncommitted(run, { spec: writePlanCommands.stage, database: 0, args })
    const error = errorOfAnyResult(result)
    if (error !== null) throw withoutEffect(error)
    checkCanceled(run.call)
  }
}
