/** RoutineCommits (F6): COMMIT and ROLLBACK in a CALL or DO that is all of its implicit transaction. */

import { actorOf } from '../../api/actor.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import type { EndTransaction } from '../call.ts'
import type { RunControl } from '../runtime/run-control.ts'
import { changeSettings } from '../session/change-settings.ts'
import type { ConnectionState } from './connection-state.ts'

export class RoutineCommits {
  /** The outcome of a commit is not known yet. */
  isCommitting = false
  /** P20: it never became known. The client must get this error, even if it has canceled the statement. */
  fatal: ErrorReport | null = null
  readonly #state: ConnectionState

  constructor(state: ConnectionState) {
    this.#state = state
  }

  readonly end: EndTransaction = (control, isCommit, isChained, done) => {
    const { block, session, host } = this.#state
    const modes = isChained ? block.modes() : []
    this.#close(control, isCommit, (error) => {
      if (error !== null || this.#state.isClosed) return done(error)
      try {
        changeSettings(session, modes)
        block.openTransaction(actorOf(session.principal))
      } catch (thrown) {
        return done(this.#state.reportOf(thrown))
      }
      session.transactionMs = host.hosts.transactionTimeMs(session.principal)
      done(null)
    })
  }

  #close(control: RunControl, isCommit: boolean, done: (error: ErrorReport | null) => void): void {
    const { block } = this.#state
    if (!isCommit) {
      block.endInRoutine(false)
      return block.afterReleases(() => done(null))
    }
    this.isCommitting = true
    this.#state.commit(control, (error) => {
      this.isCommitting = false
      if (error?.severity === 'FATAL') this.fatal = error
      done(error)
    })
  }
}
