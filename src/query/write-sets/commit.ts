/** Commit (P11): finishes the private tables of a transaction, and sends its write set. */

import type { StatementError } from '../../api/sql.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { CommittedAnswer } from '../../sql/write-format/commit-request.ts'
import type { StatementCall } from '../call.ts'
import { sharesByGrants } from '../privileges/holders.ts'
import { type FailedOutcome, failed, refusedWith } from '../runtime/outcome.ts'
import type { Transaction } from '../transactions/transaction.ts'
import { succeed } from '../waits.ts'
import { applyOnCommit } from './on-commit.ts'
import { finishPrivateTables } from './private-tables.ts'
import { sendCommit } from './send-commit.ts'
import { workOf } from './work.ts'

/** Ends the transaction, also if it fails. The effect of an error may be unknown (P20). */
export function commitTransactionCallback(
  transaction: Transaction,
  call: StatementCall,
  done: (error: StatementError | null) => void,
  answer: CommittedAnswer | null = null,
): void {
  const { host, state } = transaction
  const send = (failure: FailedOutcome | null): void => {
    if (failure !== null) return transaction.rollBack(() => done(failure.error))
    if (state.notifications.bytes === 0 || !sharesByGrants(call.actor)) return sendAs(call)
    // F27: CONNECT decides who gets the notifications, and a commit does not compare the rules epoch.
    host.hosts.meta.group.readBarrier(call.options, (code) => {
      if (code !== null) return send(refusedWith(code))
      sendAs({ ...call, actor: { ...call.actor, holders: call.executor.currentActor()?.holders } })
    })
  }
  const sendAs = (caller: StatementCall): void =>
    sendCommit(host, caller, transaction.seal(), answer, (outcome) => {
      if (outcome !== 'committed')
        return transaction.rollBack(() => done(outcome === 'empty' ? null : outcome))
      transaction.end()
      done(null)
    })
  const refusal = transaction.commitRefusal()
  const finish = (failure: FailedOutcome | null): void => {
    if (failure !== null || call.session.temporarySchema === null) send(failure)
    else applyOnCommit(workOf({ ...call, transaction }))(send)
  }
  if (refusal !== null || state.writeSet.privateIds.length === 0 || transaction.isExactCopy)
    return finish(refusal && failed(refusal))
  finishPrivateTables(workOf({ ...call, transaction }))(finish)
}

export function commitTransaction(
  transaction: Transaction,
  call: StatementCall,
  answer: CommittedAnswer | null = null,
): Pauses {
  return succeed((done) => commitTransactionCallback(transaction, call, done, answer))
}
