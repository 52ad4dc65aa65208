/** The way from a session to its lock holder, which it gets only when it first needs a lock (P13, P14). */

import type { ExecuteResult } from '../../api/execute.ts'
import { readConflicts } from '../../engine/locks/lock-codec.ts'
import type { Command } from '../../protocol/commands.ts'
import type { SqlEnvironment } from '../../sql/environment.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QueryHost } from '../host.ts'
import { Holder, type LockCaller } from '../locks/holder.ts'
import { heldWrite, obtain } from '../waits.ts'
import type { SessionState } from './session-state.ts'

export interface HolderCaller extends LockCaller {
  readonly session: SessionState
  readonly environment: SqlEnvironment
}

/** M14: a session locks in one group at a time, so a holder in another is left from an earlier transaction. */
export function holderOf(host: QueryHost, session: SessionState): Holder {
  const { holder, transaction } = session
  if (holder !== null && (holder.group === host.group || holder.isEnded)) return holder
  // A canceled query can outlast its answer. It gets no locks, and must not release those of later statements.
  if ((transaction?.host ?? host) !== host || holder?.sessionLocks.size) {
    const closed = newHolder(host, session)
    closed.close()
    return closed
  }
  holder?.release(0, () => {})
  session.holder = newHolder(host, session)
  return session.holder
}

/** Its command numbers continue those of the session's holder, which savepoints have recorded. */
export function newHolder(host: QueryHost, session: SessionState): Holder {
  const owner = {
    processId: session.processId,
    scheduler: host.scheduler,
    memory: host.transactionMemory.open(session.principal, Number.POSITIVE_INFINITY),
    lockTimeoutMs: () => session.lockTimeoutMs,
    beforeLock: (then: () => void) =>
      session.returnUnusedValues === null ? then() : session.returnUnusedValues(then),
    terminate: session.connection.terminate,
    onLockWait: session.connection.onLockWait,
  }
  return new Holder(host.holders, owner, session.holder?.lastCommand)
}

/** Like Holder.write(), but a session without a holder gets one only if the write meets a lock. */
export function sendWrite(host: QueryHost, caller: HolderCaller, command: Command): Pauses<ExecuteResult> {
  const { session } = caller
  if (session.holder?.isIdle === false) return heldWrite(holderOf(host, session), caller, command)
  return obtain<ExecuteResult>((done) =>
    host.group.execute(command, caller.options, (result) => {
      const conflicts = readConflicts(result.reply)
      if (conflicts === null) done(result)
      else holderOf(host, session).write(caller, command, done, conflicts)
    }),
  )
}
