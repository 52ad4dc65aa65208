/**
 * Attempt marks: how a statement starts again without leaving its transaction. A Restart that reaches the executor ends
 * the statement's own transaction, so a statement that must keep that, or its locks, returns to a mark instead.
 */

import type { Pauses } from '../../sql/expression/pauses.ts'
import type { TransactionCall } from '../call.ts'
import { releaseLocks } from '../waits.ts'

export interface AttemptMark {
  /** Whether the session may have taken locks since the mark. */
  hasNewLocks(): boolean
  /** P23: false once rows have been staged since the mark. */
  canRestore(): boolean
  /**
   * Undoes what the attempt has done to the write set, and its routines to the session, and releases its locks. Returns
   * false, and changes nothing, if some of that cannot be undone (F6, P23).
   */
  restore(options?: { readonly keepsLocks: boolean }): Pauses<boolean>
}

/** Must be called before the attempt. */
export function markAttempt({ transaction, session, executor }: TransactionCall): AttemptMark {
  const { state } = transaction
  const lastCommand = session.holder?.lastCommand ?? 0
  return {
    hasNewLocks: () => session.holder?.lastCommand !== lastCommand,
    canRestore: () => transaction.canRestore(state),
    *restore(options) {
      if (!transaction.canRestore(state) || executor.restartRoutines() !== null) return false
      transaction.restore(state)
      if (!options?.keepsLocks && session.holder !== null) yield* releaseLocks(session.holder, lastCommand)
      return true
    },
  }
}
