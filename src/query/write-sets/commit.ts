/** Commit (P11): finishes a transaction's private tables, stages its layer, and sends the rest of its write set. */

import type { Pauses } from '../../sql/expression/pauses.ts'
import type { CommittedAnswer, StagedLayer } from '../../sql/write-format/commit-request.ts'
import type { StatementCall } from '../call.ts'
import { sharesByGrants } from '../privileges/holders.ts'
import { wait } from '../runtime/driver.ts'
import { asFinal } from '../runtime/outcome.ts'
import type { Transaction } from '../transactions/transaction.ts'
import { readBarrier } from '../waits.ts'
import { awaitMerge, layeredTables, stageLayer } from './layers/commit-layer.ts'
import { applyOnCommit } from './on-commit.ts'
import { finishPrivateTables } from './private-tables.ts'
import { sendCommit } from './send-commit.ts'
import { workOf } from './work.ts'

/** Ends the transaction, also if it fails. The effect of an error may be unknown (P20). */
export function* commitTransaction(
  transaction: Transaction,
  call: StatementCall,
  answer: CommittedAnswer | null = null,
): Pauses {
  const { host } = transaction
  let isCommitted = false
  let layer: StagedLayer | null = null
  try {
    if (transaction.state.deferred !== null) yield* call.executor.fireDeferred({ ...call, transaction })
    const { state } = transaction
    const refusal = transaction.commitRefusal()
    if (refusal !== null) throw refusal
    if (state.writeSet.privateIds.length > 0 && !transaction.isExactCopy)
      yield* finishPrivateTables(workOf({ ...call, transaction }))
    if (call.session.temporarySchema !== null) yield* applyOnCommit(workOf({ ...call, transaction }))
    const layered = layeredTables(transaction)
    if (layered.length > 0) layer = yield* stageLayer(workOf({ ...call, transaction }), layered)
    let caller = call
    if (state.notifications.bytes > 0 && sharesByGrants(call.actor)) {
      // F27: CONNECT decides who gets the notifications, and a commit does not compare the rules epoch.
      yield* readBarrier(host.hosts.meta.group, call.options)
      caller = { ...call, actor: { ...call.actor, holders: call.executor.currentActor()?.holders } }
    }
    isCommitted = yield* sendCommit(host, caller, transaction.seal(layer), answer)
  } catch (thrown) {
    throw asFinal(thrown)
  } finally {
    if (isCommitted) transaction.end()
    else yield* wait((done) => transaction.rollBack(done))
  }
  if (layer !== null) yield* awaitMerge(transaction, call, layer)
}
