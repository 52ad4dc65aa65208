/** Applies the changes of SET, or the modes of BEGIN, to a session. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import type { SettingChange } from '../../sql/parser/session-syntax.ts'
import type { SessionState } from './session-state.ts'

export function changeSettings(session: SessionState, changes: readonly SettingChange[]): void {
  for (const { name, values, isLocal } of changes)
    session.set(name, values && settingText(name, values), isLocal)
}

/** The values of SET as the one text that set_config() takes. */
export function settingText(name: string, values: readonly string[]): string {
  const key = name.toLowerCase()
  if (key === 'search_path') return values.map(quoteName).join(', ')
  if (values.length > 1 && key !== 'datestyle') throw new SqlFailure('SETTING_TAKES_ONE', [name])
  return values.join(', ')
}
