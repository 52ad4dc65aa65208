/** The scope of a statement that needs a write set: the open transaction, or else one of its own. */

import { must } from '../../lib/assert.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { visibleVersion } from '../../sql/schema/temporary.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import { isDeadlock } from '../locks/lock-failures.ts'
import { runAttempts } from '../runtime/attempt-loop.ts'
import { wait } from '../runtime/driver.ts'
import { asFinal, Restart, thrownError } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { lock, releaseLocks, succeed } from '../waits.ts'
import { commitTransaction } from './commit.ts'
import { mayBeLarge } from './obstacles.ts'
import { type HomeAnchor, Transaction, type TransactionState } from './state/transaction.ts'
import { makeRoom } from './work.ts'

type Run<Result> = (call: TransactionCall) => Pauses<Result>

/**
 * If `run` throws, the write set is as before. In an open transaction, its locks remain until the caller rolls back.
 * M14: `anchor` is what it writes or locks. That ties a transaction of its own to `host`, so no routine can move it.
 */
export function inTransaction<Result>(
  deps: ReadDeps,
  given: StatementCall,
  anchor: HomeAnchor | null,
  run: Run<Result>,
): Pauses<Result> {
  // A write must not miss rows, whatever the session has chosen for its reads.
  const call: StatementCall =
    given.options.consistency === 'linearizable'
      ? given
      : { ...given, options: { ...given.options, consistency: 'linearizable' } }
  return call.transaction === null
    ? inOwnTransaction(deps, call, must(anchor, 'anchor of a transaction'), run)
    : inOpenTransaction(call as TransactionCall, run)
}

function* inOpenTransaction<Result>(call: TransactionCall, run: Run<Result>): Pauses<Result> {
  const { transaction } = call
  const { state } = transaction
  const { statement } = call.control
  const { restarted } = statement
  // A nested write must not yield the locks of this one.
  statement.restarted = null
  const isResumed = restarted?.transaction === transaction && restarted.writeSet === state.writeSet
  const mark = new AttemptMark(call, isResumed ? restarted.lastCommand : undefined)
  try {
    const result = yield* runYieldingLocks(call, mark, run)
    yield* makeRoom({ call })
    return result
  } catch (thrown) {
    transaction.restore(state)
    if (thrown instanceof Restart)
      statement.restarted = { transaction, writeSet: state.writeSet, lastCommand: mark.lastCommand }
    throw thrown
  }
}

function* inOwnTransaction<Result>(
  { host, reads }: ReadDeps,
  call: StatementCall,
  anchor: HomeAnchor,
  run: Run<Result>,
): Pauses<Result> {
  const { session, executor, options } = call
  const transaction = new Transaction(host, reads, session)
  transaction.fixHome({ host, reads }, anchor)
  const own = { ...call, transaction, tables: transaction.tables }
  let result: Result
  executor.ownTransaction = transaction
  try {
    yield* succeed((done) => transaction.start(session.isolation, options, done))
    if (visibleVersion({ ...call, definitions: own.tables.definitions }) !== visibleVersion(call))
      throw new Restart('schema')
    result = yield* runYieldingLocks(own, new AttemptMark(own), run)
  } catch (thrown) {
    executor.ownTransaction = null
    yield* wait((done) => transaction.rollBack(done))
    throw asFinal(thrown)
  }
  executor.ownTransaction = null
  yield* commitTransaction(transaction, own)
  return result
}

/**
 * O16: a large statement that has lost a deadlock, or whose escalation would invite one, gives up its own locks and
 * starts again with the table lock. A deadlock remains only if earlier statements are part of it. P15: one whose rows
 * may have got other keys starts again with its locks, so that no row can escape it twice.
 */
function runYieldingLocks<Result>(
  call: TransactionCall,
  mark: AttemptMark,
  run: Run<Result>,
): Pauses<Result> {
  const { transaction, session, control } = call
  transaction.mayUseLayer ||= mayBeLarge(call)
  const hadSessionLocks = Boolean(session.holder?.sessionLocks.size)
  let isFirst = true
  // F6: a second run must not repeat what cannot be undone, such as counting a session lock.
  const mayRestart = (): boolean => isFirst && !hadSessionLocks && session.holder?.sessionLocks.size === 0
  control.statement.mayYieldLocks = () => mark.hasNewLocks() && mayRestart()
  return runAttempts({
    attempt: () => run(call),
    restore: ({ reason }) =>
      (reason === 'keys' || reason === 'stale row') && mark.restore({ keepsLocks: reason === 'keys' }),
    recover: (thrown) => {
      if (!isDeadlock(thrownError(thrown) ?? null) || !mayRestart()) throw thrown
      isFirst = false
      return escalateFromMark(call, mark, thrown)
    },
    end: () => {
      control.statement.mayYieldLocks = null
    },
  })
}

/** Returns to the mark and takes the contested table locks, or throws `deadlock`. */
function* escalateFromMark(call: TransactionCall, mark: AttemptMark, deadlock: unknown): Pauses {
  const { holder } = call.session
  if (!holder?.escalation.contested.length) throw deadlock
  const isSmall = holder.escalation.areForStored && holder.lastStoringCommand <= mark.lastCommand
  if (isSmall || !(yield* mark.restore())) throw deadlock
  yield* lock(holder, call, holder.escalation.contested)
}

/**
 * What a nested attempt loop restores. It must be created before the attempt. A Restart that reaches the statement's
 * outermost loop ends its own transaction, so a statement that must keep that, or its locks, returns to a mark instead.
 */
export class AttemptMark {
  readonly #call: TransactionCall
  readonly #state: TransactionState
  readonly lastCommand: number

  /** The locks that the holder takes after `lastCommand` belong to the attempt. */
  constructor(call: TransactionCall, lastCommand = call.session.holder?.lastCommand ?? 0) {
    this.#call = call
    this.#state = call.transaction.state
    this.lastCommand = lastCommand
  }

  /** Whether the session may have taken locks since the mark. */
  hasNewLocks(): boolean {
    return this.#call.session.holder?.lastCommand !== this.lastCommand
  }

  /**
   * Undoes what the attempt has done to the write set, and its routines to the session, and releases its locks. Returns
   * false, and changes nothing, if some of that cannot be undone.
   */
  *restore({ keepsLocks = false } = {}): Pauses<boolean> {
    const { transaction, session, executor } = this.#call
    if (executor.restartRoutines() !== null) return false
    const { draft } = transaction.state
    // A schema change starts again in order to use the locks and the ids that it has got. An empty draft has only ids.
    transaction.restore(keepsLocks && draft.isEmpty ? { ...this.#state, draft } : this.#state)
    if (!keepsLocks && session.holder !== null) yield* releaseLocks(session.holder, this.lastCommand)
    return true
  }
}
