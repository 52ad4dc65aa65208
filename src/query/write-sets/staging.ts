/** Staging (P23): moves the records of private tables from the write set to the store, through `stage` commands. */

import { errorOfAnyResult } from '../../api/command-error.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { encodeStages } from '../../engine/write-plans/stage.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { fromCallback } from '../runtime/bridges.ts'
import { failed } from '../runtime/outcome.ts'
import { holderOf } from '../session/session-holder.ts'
import type { Transaction } from '../transactions/transaction.ts'
import { inSequence, type TransactionWork, type WorkStep } from './work.ts'

/** Stages all private tables. */
export function stageAllCallback(run: TransactionWork): WorkStep {
  return (done) =>
    inSequence(run.call.transaction.state.writeSet.privateIds.map((id) => stage(run, id)))(done)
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

export function stageIfDueCallback(run: TransactionWork): WorkStep {
  return (done) => (isStagingDue(run.call.transaction) ? stageAllCallback(run)(done) : done(null))
}

function stage(run: TransactionWork, table: number): WorkStep {
  const { transaction } = run.call
  return (done) => {
    const writes = transaction.state.writeSet.writesOf(table)
    if (writes.heldBytes === 0) return done(null)
    const finish = transaction.stagings.begin(table, writes)
    sendStages(
      run,
      encodeStages(table, writes.records.range('', null)),
    )((failure) => {
      if (failure !== null) return done(failure)
      finish()
      transaction.forgetStaged()
      done(null)
    })
  }
}

/** Stages rows that were never in the write set, so no earlier version of that is of use afterward. */
export function stageNewRows(
  run: TransactionWork,
  table: number,
  rows: number,
  commands: readonly Buffer[][],
): WorkStep {
  const { transaction } = run.call
  return (done) => {
    const writes = transaction.state.writeSet.writesOf(table)
    transaction.stagings.begin(table, writes)
    sendStages(
      run,
      commands.values(),
    )((failure) => {
      if (failure !== null) return done(failure)
      const stagings = must(writes.stagings, 'stagings of a private table') + 1
      const next = { ...writes, addedRows: writes.addedRows + rows, stagings }
      const { state } = transaction
      transaction.restore({ ...state, writeSet: state.writeSet.withWrites(table, next) })
      done(null)
    })
  }
}

export function sendStages(
  { host, call }: TransactionWork,
  commands: Iterator<Buffer[], undefined>,
): WorkStep {
  const next: WorkStep = (done) => {
    if (call.control.failure !== null) return done(failed(call.control.failure))
    const args = commands.next().value
    if (args === undefined) return done(null)
    const command = { spec: writePlanCommands.stage, database: 0, args }
    holderOf(host, call.session).writeKeepingLocks(call, command, (result) => {
      const error = 'kind' in result ? result : errorOfAnyResult(result)
      if (error === null) next(done)
      else done({ kind: 'error', error: { ...error, effect: 'none' } })
    })
  }
  return next
}

export function* stageAll(run: TransactionWork): Pauses {
  yield* fromCallback<null>(stageAllCallback(run))
}

export function* stageIfDue(run: TransactionWork): Pauses {
  yield* fromCallback<null>(stageIfDueCallback(run))
}
