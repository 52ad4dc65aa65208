/**
 * SessionMark (F6): the state of a session before the first routine of a statement ran. A statement that starts again
 * returns to it, so its routines seem to have run once. The write set is restored by whoever runs the statement.
 */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { isCounted, requestOfKey } from '../locks/session-locks.ts'
import { wait } from '../runtime/driver.ts'
import type { RunControl } from '../runtime/run-control.ts'
import type { RoutineMemory } from '../runtime/running-statement.ts'
import type { SqlReads } from '../scans/reads.ts'
import type { Portals } from '../session/portals.ts'
import type { SessionState } from '../session/session-state.ts'
import type { SavedSettings } from '../session/setting-map.ts'
import { openRoutineMemory, portalsOf } from './routine-run.ts'

const NO_LOCKS: ReadonlyMap<string, number> = new Map()

export class SessionMark {
  readonly #session: SessionState
  readonly #control: RunControl
  readonly #settings: SavedSettings
  /** The number of notices that enclosing statements hold back; null if none of them does. */
  readonly #notices: number | null
  readonly #locks: ReadonlyMap<string, number>
  /** The session locks of abandoned attempts. They stay granted until end(), because the next may want them. */
  readonly #undone: string[] = []
  /** Null if the statement is itself part of a routine. */
  readonly #memory: RoutineMemory | null = null
  readonly #portals: Portals
  readonly #portalMark: number
  /** See Portals.watchers. */
  oldestChanged = Number.POSITIVE_INFINITY

  constructor(reads: SqlReads, session: SessionState, control: RunControl) {
    this.#session = session
    this.#control = control
    this.#settings = session.saveSettings()
    this.#notices = session.heldNotices?.length ?? null
    this.#locks = session.holder?.sessionLocks.size ? new Map(session.holder.sessionLocks) : NO_LOCKS
    control.statement.hasCalledRoutine = true
    if (control.statement.routines === null) {
      this.#memory = openRoutineMemory(reads, session)
      control.statement.routines = this.#memory
    }
    this.#portals = portalsOf(session, control.statement.routines)
    this.#portalMark = this.#portals.mark
    this.#portals.watchers.add(this)
    // Other statements of the session may run while a query waits for its client.
    if (!control.mayPause) session.heldNotices ??= []
  }

  /** Returns null, or why the statement cannot start again. */
  restart(): SqlFailure | null {
    if (this.#control.mayPause) return null
    if (this.oldestChanged < this.#portalMark) return new SqlFailure('CURSOR_HAS_MOVED')
    const held = this.#session.holder?.sessionLocks ?? new Map<string, number>()
    for (const [lock, count] of this.#locks)
      if ((held.get(lock) ?? 0) < count) return new SqlFailure('CANNOT_RESTART')
    for (const lock of held.keys()) {
      const count = this.#locks.get(lock)
      if (count !== undefined) held.set(lock, count)
      else {
        held.delete(lock)
        this.#undone.push(lock)
      }
    }
    this.#portals.closeOpenedByRoutines(this.#portalMark)
    this.#session.restoreSettings(this.#settings)
    this.#session.heldNotices?.splice(this.#notices ?? 0)
    return null
  }

  *end(): Pauses {
    const { holder } = this.#session
    this.#portals.watchers.delete(this)
    if (this.#memory !== null) {
      this.#memory.memory.release()
      this.#control.statement.routines = null
    }
    if (this.#notices === null && !this.#control.mayPause) this.#sendNotices()
    if (holder === null) return
    const surplus = this.#undone.map(requestOfKey).filter((lock) => !isCounted(holder.sessionLocks, lock))
    if (surplus.length > 0) yield* wait((done) => holder.unlock(surplus, done))
  }

  #sendNotices(): void {
    const session = this.#session
    const notices = session.heldNotices ?? []
    session.heldNotices = null
    for (const notice of notices) session.connection.sendNotice(notice)
  }
}
