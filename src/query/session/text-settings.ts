/** The text settings of a session, for values that are read or printed outside an expression. */

import type { IntervalStyle } from '../../sql/environment.ts'
import type { SessionClock, TextSettings } from '../../sql/types/postgres/text-settings.ts'
import type { QueryHost } from '../host.ts'
import type { SessionState } from './session-state.ts'

interface HostedSession {
  readonly session: SessionState
  readonly host: QueryHost
}

/** Every parameter and result reads these. V8 keeps an object literal with getters as a slow dictionary. */
export class SessionTextSettings implements TextSettings, SessionClock {
  readonly clock: SessionClock = this
  readonly #session: SessionState
  readonly #hosts: QueryHost['hosts']

  constructor({ session, host }: HostedSession) {
    this.#session = session
    this.#hosts = host.hosts
  }

  get timeZone(): string {
    return this.#session.timeZone
  }

  get intervalStyle(): IntervalStyle {
    return this.#session.intervalStyle
  }

  get clusterVersion(): number {
    return this.#hosts.meta.group.state.engineLevel
  }

  readClock(): ReturnType<SessionClock['readClock']> {
    const { transactionMs, principal, timeZone } = this.#session
    const logTimeMs = transactionMs ?? this.#hosts.transactionTimeMs(principal)
    return { micros: this.#hosts.meta.group.state.wallTime.toWall(Math.floor(logTimeMs)) * 1000, timeZone }
  }
}
