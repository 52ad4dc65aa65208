/** The text settings of a session, for values that are read or printed outside an expression. */

import type { IntervalStyle } from '../../sql/environment.ts'
import type { SessionClock, TextSettings } from '../../sql/types/postgres/text-settings.ts'
import type { QueryHost } from '../host.ts'
import type { SessionState } from './session-state.ts'

export function textSettingsOf({
  session,
  host,
}: {
  readonly session: SessionState
  readonly host: QueryHost
}): TextSettings {
  const readClock: SessionClock['readClock'] = () => {
    const logTimeMs = session.transactionMs ?? host.hosts.transactionTimeMs(session.principal)
    const micros = host.hosts.meta.group.state.wallTime.toWall(Math.floor(logTimeMs)) * 1000
    return { micros, timeZone: session.timeZone }
  }
  return {
    get timeZone(): string {
      return session.timeZone
    },
    get intervalStyle(): IntervalStyle {
      return session.intervalStyle
    },
    clock: { readClock },
  }
}
