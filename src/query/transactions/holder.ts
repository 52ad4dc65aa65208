/** Holder (P13, P18): the locks of one session, and the way in which its writes reach the log. */

import type { ExecuteResult } from '../../api/execute.ts'
import type { StatementError } from '../../api/sql.ts'
import { type LockRequest, modeCovers } from '../../engine/locks/lock-request.ts'
import type { Command } from '../../protocol/commands.ts'
import type { QueryHost, StatementCall } from '../host.ts'
import type { SessionState } from '../session/session-state.ts'

export type HolderCaller = Pick<StatementCall, 'options' | 'control' | 'session' | 'actor' | 'environment'>

/** `nowait` fails with 55P03 instead of waiting. With `skip`, the first so many free requests are granted. */
export type LockWait = 'wait' | 'nowait' | { readonly skip: number }

/** An error means that the command had no effect: it was canceled, or failed, while it waited for a lock. */
export type HeldWriteDone = (result: ExecuteResult | StatementError) => void

export class Holder {
  /** The number of the last command. A savepoint records it. */
  lastCommand = 0
  readonly #host: QueryHost
  #grants: (LockRequest & { readonly command: number })[] = []

  constructor(host: QueryHost) {
    this.#host = host
  }

  /** Whether it has a grant that covers the request. */
  holds({ name, mode }: LockRequest): boolean {
    return this.#grants.some((grant) => grant.name === name && modeCovers(grant.mode, mode))
  }

  /** Takes transaction locks. On success, this node has applied the grants, so no read barrier is needed. */
  lock(
    caller: HolderCaller,
    requests: readonly LockRequest[],
    wait: LockWait,
    done: (error: StatementError | null) => void,
  ): void {
    const command = ++this.lastCommand
    const granted = typeof wait === 'string' ? requests : requests.slice(0, wait.skip)
    this.#grants = this.#grants.concat(granted.map((request) => ({ ...request, command })))
    this.#host.group.readBarrier(caller.options, () => done(null))
  }

  /** Releases the transaction locks that commands after `command` took; all of them for 0. It cannot fail. */
  release(command: number, done: () => void): void {
    this.#grants = this.#grants.filter((grant) => grant.command <= command)
    done()
  }

  /** Sends a write plan, schema change or commit. Its success releases all transaction locks. */
  write(caller: HolderCaller, command: Command, done: HeldWriteDone): void {
    this.#host.group.execute(command, caller.options, (result) => {
      if (result.error === null) this.#grants = []
      done(result)
    })
  }
}

export function holderOf(host: QueryHost, session: SessionState): Holder {
  session.holder ??= new Holder(host)
  return session.holder
}

/** Holder.write(), without creating a holder for a session that needs none. */
export function sendWrite(
  host: QueryHost,
  caller: HolderCaller,
  command: Command,
  done: HeldWriteDone,
): void {
  const { holder } = caller.session
  if (holder === null) host.group.execute(command, caller.options, done)
  else holder.write(caller, command, done)
}
