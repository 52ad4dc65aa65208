/** Applies the changes of SET, or the modes of BEGIN, to a session. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import type { SettingChange } from '../../sql/parser/session-syntax.ts'
import type { SessionState } from './session-state.ts'

export function changeSettings(session: SessionState, changes: readonly SettingChange[]): void {
  for (const { name, values, isLocal } of changes) session.set(name, values && joined(name, values), isLocal)
}

function joined(name: string, values: readonly string[]): string {
  const key = name.toLowerCase()
  if (key === 'search_path') return values.map(quoteName).join(', ')
  if (values.length > 1 && key !== 'datestyle') throw new SqlFailure('SETTING_TAKES_ONE', [name])
  return values.join(', ')
}
