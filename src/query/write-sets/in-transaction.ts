/** Runs a statement that needs a write set: in the open transaction, or else in one of its own. */

import { errorOf } from '../../api/command-error.ts'
import { must } from '../../lib/assert.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import type { StatementOutcome } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { type HomeAnchor, Transaction } from '../transactions/transaction.ts'
import { commitTransaction } from './commit.ts'
import { makeRoom, needsRoom } from './private-tables.ts'
import { isStagingDue, stageAll } from './staging.ts'
import { workOf } from './work.ts'

type Done = (outcome: StatementOutcome) => void

/**
 * If `run` does not succeed, the write set is as before. Its locks remain until the caller rolls back. M14: `anchor` is
 * what it writes or locks. That ties a transaction of its own to `host`, so that no routine can move it.
 */
export function inTransaction(
  { host, reads }: ReadDeps,
  call: StatementCall,
  anchor: HomeAnchor | null,
  run: (call: TransactionCall, done: Done) => void,
  done: Done,
): void {
  // A write must not miss rows, whatever the session has chosen for its reads.
  const options = { ...call.options, consistency: 'linearizable' } as const
  const open = call.transaction
  const runWithinLimits = (inner: TransactionCall, end: Done): void =>
    run(inner, (outcome) =>
      outcome.kind === 'result' && needsRoom(inner)
        ? makeRoom(workOf(inner))((failure) => end(failure ?? outcome))
        : end(outcome),
    )
  if (open !== null) {
    const { state } = open
    const inner = { ...call, options, transaction: open }
    // P23: a savepoint outlives this staging, but not one after the statement.
    if (isStagingDue(open)) return stageAll(workOf(inner))((failure) => done(failure ?? { kind: 'again' }))
    return runWithinLimits(inner, (outcome) => {
      if (outcome.kind !== 'result') open.restore(state)
      done(outcome)
    })
  }
  const transaction = new Transaction(host, reads, call.session)
  transaction.fixHome({ host, reads }, must(anchor, 'anchor of a transaction'))
  const own = { ...call, options, transaction, tables: transaction.tables }
  let isOver = false
  call.executor.ownTransaction = transaction
  const end: Done = (outcome) => {
    isOver = true
    call.executor.ownTransaction = null
    if (outcome.kind !== 'result') return transaction.rollBack(() => done(outcome))
    commitTransaction(transaction, own, (error) => done(error === null ? outcome : { kind: 'error', error }))
  }
  transaction.start(call.session.isolation, options, (error) => {
    if (error !== null) return end({ kind: 'error', error })
    if (own.tables.definitions !== call.definitions) return end({ kind: 'again' })
    try {
      runWithinLimits(own, end)
    } catch (thrown) {
      if (isOver) throw thrown
      end({ kind: 'error', error: errorOf(host, thrown) })
    }
  })
}
