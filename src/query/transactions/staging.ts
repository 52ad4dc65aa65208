/** Staging (P23): moves the records of private tables from the write set to the store, through `stage` commands. */

import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { encodeStages } from '../../engine/write-plans/stage.ts'
import { limits } from '../../protocol/limits.ts'
import { errorOfAnyResult } from '../command-error.ts'
import { failed } from '../host.ts'
import { type DdlRun, type DdlStep, inSequence } from '../schema/table-walk.ts'
import { holderOf } from './holder.ts'
import type { Transaction } from './transaction.ts'

/** Stages all private tables. */
export function stageAll(run: DdlRun): DdlStep {
  return (done) =>
    inSequence(run.call.transaction.state.writeSet.privateIds.map((id) => stage(run, id)))(done)
}

/**
 * Staging is due when the private records exceed the limits of one command, and at half of those if it costs no
 * savepoint. A transaction can thus return to its last savepoint unless it has written much since.
 */
export function isStagingDue(transaction: Transaction): boolean {
  const { writeSet } = transaction.state
  const share = Math.max(
    writeSet.total('changedRows', true) / limits.sqlChangedRows,
    writeSet.total('heldBytes', true) / limits.sqlChangedBytes,
  )
  return share > 1 || (share > 0.5 && !transaction.hasWrittenSinceSavepoint)
}

export function stageIfDue(run: DdlRun): DdlStep {
  return (done) => (isStagingDue(run.call.transaction) ? stageAll(run)(done) : done(null))
}

function stage({ host, call }: DdlRun, table: number): DdlStep {
  const { transaction, control } = call
  return (done) => {
    const writes = transaction.state.writeSet.writesOf(table)
    if (writes.heldBytes === 0) return done(null)
    const commands = encodeStages(table, writes.records.range('', null))
    const finish = transaction.stagings.begin(table, writes)
    const next = (): void => {
      if (control.failure !== null) return done(failed(control.failure))
      const args = commands.next().value
      if (args === undefined) {
        finish()
        transaction.restore(transaction.state)
        return done(null)
      }
      const command = { spec: writePlanCommands.stage, database: 0, args }
      holderOf(host, call.session).writeKeepingLocks(call, command, (result) => {
        const error = 'kind' in result ? result : errorOfAnyResult(result)
        if (error === null) next()
        else done({ kind: 'error', error: { ...error, effect: 'none' } })
      })
    }
    next()
  }
}
