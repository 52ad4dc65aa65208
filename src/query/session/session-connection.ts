/** SessionConnection: what a session asks of the connection that it belongs to. */

import type { SessionSocket } from '../../sql/expression/gateway-state.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import type { Portals } from './portals.ts'

/** What a session has only if it belongs to a connection. */
export interface SessionConnection {
  readonly processId: number
  readonly socket?: SessionSocket | undefined
  readonly terminate: (reason: string) => void
  /** Ends the connection and throws StatementFailure if its database was dropped, even if another has the name now. */
  readonly confirmDatabase?: (() => void) | undefined
  readonly onLockWait: () => void
  /** Null stands for all statements. Returns false if there is no such statement. */
  readonly deallocate: (name: string | null) => boolean
  /** For DISCARD ALL: forgets the prepared statements, cursors and channels. */
  readonly discard: () => void
  /** Sends a notice or warning, unless client_min_messages hides it. */
  readonly notice: (report: ErrorReport) => void
  /** Sends one that was held back. */
  readonly sendNotice: (report: ErrorReport) => void
  /** Counts settings of this total length. Throws SqlFailure. */
  readonly holdSettings: (length: number) => void
  readonly channels: () => readonly string[]
  /** Null for a request, which has none. */
  readonly portals: () => Portals | null
}

export const NO_CONNECTION: SessionConnection = {
  processId: 0,
  deallocate: (name) => name === null,
  terminate: () => {},
  onLockWait: () => {},
  discard: () => {},
  notice: () => {},
  sendNotice: () => {},
  holdSettings: () => {},
  channels: () => [],
  portals: () => null,
}
