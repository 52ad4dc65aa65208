/** Runs a statement that needs a write set: in the open transaction, or else in one of its own. */

import { errorOf } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { visibleVersion } from '../../sql/schema/temporary.ts'
import { rowLimitOf } from '../../sql/write-format/row-limit.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import { isDeadlock } from '../locks/lock-failures.ts'
import { fromRunner, toRunner } from '../runtime/bridges.ts'
import { message, type StatementOutcome } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { type HomeAnchor, Transaction } from '../transactions/transaction.ts'
import { commitTransactionCallback } from './commit.ts'
import { makeRoom, needsRoom } from './private-tables.ts'
import { isStagingDue, stageAllCallback } from './staging.ts'
import { workOf } from './work.ts'

type Done = (outcome: StatementOutcome) => void
type Run = (call: TransactionCall, done: Done) => void

/**
 * If `run` does not succeed, the write set is as before. Its locks remain until the caller rolls back. M14: `anchor` is
 * what it writes or locks. That ties a transaction of its own to `host`, so that no routine can move it.
 */
export function inTransactionCallback(
  { host, reads }: ReadDeps,
  call: StatementCall,
  anchor: HomeAnchor | null,
  run: Run,
  done: Done,
): void {
  // A write must not miss rows, whatever the session has chosen for its reads.
  const options: StatementCall['options'] =
    call.options.consistency === 'linearizable'
      ? call.options
      : { ...call.options, consistency: 'linearizable' }
  const open = call.transaction
  if (open !== null) {
    const { state } = open
    const inner = (options === call.options ? call : { ...call, options }) as TransactionCall
    // P23: a savepoint outlives this staging, but not one after the statement.
    if (isStagingDue(open))
      return stageAllCallback(workOf(inner))((failure) => done(failure ?? { kind: 'again' }))
    return runWithinLimits(inner, run, (outcome) => {
      if (outcome.kind !== 'result') open.restore(state)
      done(outcome)
    })
  }
  const transaction = new Transaction(host, reads, call.session)
  transaction.fixHome({ host, reads }, must(anchor, 'anchor of a transaction'))
  const own = { ...call, options, transaction, tables: transaction.tables }
  call.executor.ownTransaction = transaction
  const end: Done = (outcome) => {
    call.executor.ownTransaction = null
    if (outcome.kind !== 'result') return transaction.rollBack(() => done(outcome))
    commitTransactionCallback(transaction, own, (error) =>
      done(error === null ? outcome : { kind: 'error', error }),
    )
  }
  transaction.start(call.session.isolation, options, (error) => {
    if (error !== null) return end({ kind: 'error', error })
    if (visibleVersion({ ...call, definitions: own.tables.definitions }) !== visibleVersion(call))
      return end({ kind: 'again' })
    runCatching(own, (inner, then) => runWithinLimits(inner, run, then), end)
  })
}

function runWithinLimits(call: TransactionCall, run: Run, done: Done): void {
  const { transaction, environment } = call
  if (transaction.rowLimit !== 'sqlCommitRows') transaction.rowLimit = rowLimitOf(environment)
  retryingEscalation(call, run, (outcome) =>
    outcome.kind === 'result' && needsRoom(call)
      ? makeRoom(workOf(call))((failure) => done(failure ?? outcome))
      : done(outcome),
  )
}

/**
 * O16: a statement whose escalation has met a deadlock, or would invite one, gives up its own locks and starts again
 * with the table lock. A deadlock remains only if earlier statements are part of it.
 */
function retryingEscalation(call: TransactionCall, run: Run, done: Done): void {
  const { transaction, session, executor, control } = call
  const { state } = transaction
  const lastCommand = session.holder?.lastCommand ?? 0
  const hadSessionLocks = Boolean(session.holder?.sessionLocks.size)
  // F6: a second run must not repeat what cannot be undone, such as counting a session lock.
  const mayRestart = (): boolean =>
    !hadSessionLocks && session.holder?.sessionLocks.size === 0 && transaction.canRestore(state)
  control.mayYieldLocks = () => session.holder?.lastCommand !== lastCommand && mayRestart()
  run(call, (outcome) => {
    control.mayYieldLocks = null
    const { holder } = session
    if (outcome.kind !== 'error' || !isDeadlock(outcome.error) || !holder?.escalation.contested.length)
      return done(outcome)
    if (!mayRestart() || executor.restartRoutines() !== null) return done(outcome)
    transaction.restore(state)
    holder.release(lastCommand, () =>
      holder.lock(call, holder.escalation.contested, 'wait', (error) =>
        error === null ? runCatching(call, run, done) : done({ kind: 'error', error }),
      ),
    )
  })
}

/** Passes what `run` throws before its end to `done`. */
function runCatching(call: TransactionCall, run: Run, done: Done): void {
  let isOver = false
  try {
    run(call, (outcome) => {
      isOver = true
      done(outcome)
    })
  } catch (thrown) {
    if (isOver) throw thrown
    done({ kind: 'error', error: errorOf(call.transaction.host, thrown) })
  }
}

export function* inTransaction<Result>(
  deps: ReadDeps,
  call: StatementCall,
  anchor: HomeAnchor | null,
  run: (call: TransactionCall) => Pauses<Result>,
): Pauses<Result> {
  let result: Result | undefined
  function* body(own: TransactionCall): Pauses<StatementResult> {
    result = yield* run(own)
    return message('')
  }
  yield* fromRunner((done) =>
    inTransactionCallback(deps, call, anchor, (own, end) => toRunner(deps.host, body(own), end), done),
  )
  return result as Result
}
