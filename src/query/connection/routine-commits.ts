/** RoutineCommits (F6): COMMIT and ROLLBACK in a CALL or DO that is all of its implicit transaction. */

import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { wait } from '../runtime/driver.ts'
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

  /** See EndTransaction. */
  *end(control: RunControl, isCommit: boolean, isChained: boolean): Pauses<ErrorReport | null> {
    const state = this.#state
    const { block, session, host } = state
    const modes = isChained ? block.modes() : []
    if (isCommit) {
      this.isCommitting = true
      const error = yield* state.commit(control)
      this.isCommitting = false
      if (error?.severity === 'FATAL') this.fatal = error
      if (error !== null) return error
    } else {
      block.endInRoutine(false)
      yield* wait((done) => block.afterReleases(done))
    }
    if (state.isClosed) return null
    try {
      changeSettings(session, modes)
      block.openTransaction()
    } catch (thrown) {
      return state.reportOf(thrown)
    }
    session.transactionMs = host.hosts.transactionTimeMs(session.principal)
    return null
  }
}
