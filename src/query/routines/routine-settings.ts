/** RoutineSettings (F26): what one call of a routine changes in the settings of its session, and what outlasts it. */

import { isAtLeast } from '../../engine/accounts/account.ts'
import type { ResolvedRoutine } from '../../sql/expression/routine-access.ts'
import { databaseOf } from '../../sql/schema/namespace-names.ts'
import type { RoutineFrame, StatementCall } from '../call.ts'
import { isService } from '../privileges/holders.ts'
import type { SessionState } from '../session/session-state.ts'
import { type SavedSettings, type SettingValues, withSavedValue } from '../session/setting-map.ts'
import { DEFAULT_PATH } from '../session/setting-table.ts'
import {
  checkWithholdable,
  SEARCH_PATH,
  withholdAll,
  withholdPath,
  withoutPublicPath,
  withPublicPath,
} from '../session/withheld-settings.ts'
import { exceedsCaller } from './routine-actor.ts'

export class RoutineSettings {
  readonly #call: StatementCall
  readonly #session: SessionState
  readonly #frame: RoutineFrame
  readonly #saved: SavedSettings
  readonly #wasConfined: boolean
  readonly #wasInRoutine: boolean
  /** Merges the routine's settings into those of its caller; null if they just remain. */
  readonly #merge: ((before: SettingValues, after: SettingValues) => SettingValues) | null = null
  /** The settings that begin() has set, which end with the call. */
  readonly #names: string[] = []
  /** The settings with which it began, if its path was replaced by `public`. */
  #pinned: SettingValues | null = null

  /** end() must follow, even if begin() fails. */
  constructor(call: StatementCall, session: SessionState, frame: RoutineFrame, routine: ResolvedRoutine) {
    this.#call = call
    this.#session = session
    this.#frame = frame
    this.#saved = session.saveSettings()
    this.#wasConfined = session.isConfined
    this.#wasInRoutine = session.isInRoutine
    session.isInRoutine = true
    session.isConfined = frame.actor.isConfined === true
    // As in PostgreSQL, nothing outlasts the refresh of a materialized view.
    if (routine.isRefresh) this.#merge = (before) => before
    else if (session.isConfined && !this.#wasConfined) this.#merge = withholdAll
    else if (couldRedirect(frame, call)) this.#merge = withholdPath
    if (this.#merge !== null) session.pushSettings()
  }

  /** Throws SqlFailure. */
  begin(): void {
    const session = this.#session
    const { environment, actor } = this.#call
    const { definition, database } = this.#frame
    if (environment.dialect === 'postgres' && environment.database !== database)
      this.#set(SEARCH_PATH, DEFAULT_PATH)
    // Such a caller could otherwise put its own tables and functions first.
    if (exceedsCaller(this.#frame, actor)) {
      const current = session.saveSettings()
      this.#pinned = withPublicPath(current.values, session.defaultPath)
      session.restoreSettings({ ...current, values: this.#pinned })
    }
    for (const { name, value } of definition.settings) this.#set(name, value)
  }

  #set(name: string, value: string): void {
    this.#names.push(name)
    this.#session.set(name, value, true)
  }

  /** Throws SqlFailure if the routine has returned with a change that can be neither kept nor withheld. */
  end(hasReturned: boolean): void {
    const session = this.#session
    const saved = this.#saved
    session.isConfined = this.#wasConfined
    session.isInRoutine = this.#wasInRoutine
    if (this.#pinned !== null || this.#names.length > 0) {
      const current = session.saveSettings()
      let values = this.#names.reduce(
        (all, name) => withSavedValue(all, name, saved, current),
        current.values,
      )
      if (this.#pinned !== null && !this.#names.includes(SEARCH_PATH))
        values = withoutPublicPath(saved.values, this.#pinned, values)
      session.restoreSettings({ ...current, values })
    }
    if (this.#merge === null) return
    const { values } = session.saveSettings()
    session.popSettings(this.#merge)
    if (hasReturned && this.#merge === withholdAll) checkWithholdable(session.saveSettings().values, values)
  }
}

/**
 * Whether the routine could use the search path to have its caller hand over data that its author may not read. As in
 * PostgreSQL, a role trusts the functions that it calls, but a service and a SECURITY DEFINER routine do not.
 */
function couldRedirect(
  { actor, definition }: RoutineFrame,
  { actor: caller, session }: StatementCall,
): boolean {
  if (isAtLeast(actor.role, 'dba')) return false
  if (isService(caller.role)) return !isAtLeast(actor.role, caller.role)
  const [definer] = caller.holders ?? []
  if (!session.isInRoutine || !definer?.privileges.isAuthor || isService(actor.role)) return false
  const database = databaseOf(definition.namespace)
  return !(actor.holders ?? []).every(
    ({ role, privileges }) => isService(role) || privileges.hasPrivilegesOf(definer.privileges.oid, database),
  )
}
