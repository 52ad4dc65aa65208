/**
 * SessionMark (F6): the state of a session before the first routine of a statement ran. A statement that starts again
 * returns to it, so its routines seem to have run once. The write set is restored by whoever runs the statement.
 */

import type { SqlFailure } from '../../sql/errors/failure.ts'
import type { RoutineMemory, RunControl } from '../runtime/run-control.ts'
import type { SqlReads } from '../scans/reads.ts'
import type { SavedSettings, SessionState } from '../session/session-state.ts'

export class SessionMark {
  readonly #session: SessionState
  readonly #control: RunControl
  readonly #settings: SavedSettings
  /** The number of notices that enclosing statements hold back; null if none of them does. */
  readonly #notices: number | null
  /** Null if the statement is itself part of a routine. */
  readonly #memory: RoutineMemory | null = null

  constructor(reads: SqlReads, session: SessionState, control: RunControl) {
    this.#session = session
    this.#control = control
    this.#settings = session.saveSettings()
    this.#notices = session.heldNotices?.length ?? null
    control.hasCalledRoutine = true
    if (control.routines === null) {
      this.#memory = {
        memory: reads.memory.open(session.principal),
        noticeBytes: 0,
        onStack: 0,
        callStack: [],
      }
      control.routines = this.#memory
    }
    // Other statements of the session may run while a query waits for its client.
    if (!control.mayPause) session.heldNotices ??= []
  }

  /** Returns null, or why the statement cannot start again. */
  restart(): SqlFailure | null {
    if (this.#control.mayPause) return null
    this.#session.restoreSettings(this.#settings)
    this.#session.heldNotices?.splice(this.#notices ?? 0)
    return null
  }

  end(): void {
    const session = this.#session
    if (this.#memory !== null) {
      this.#memory.memory.release()
      this.#control.routines = null
    }
    if (this.#notices !== null || this.#control.mayPause) return
    const notices = session.heldNotices ?? []
    session.heldNotices = null
    for (const notice of notices) session.connection.sendNotice(notice)
  }
}
