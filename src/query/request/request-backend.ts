/**
 * RequestBackend: an HTTP request as a row of pg_stat_activity. It is registered at the gateway node until it is
 * answered, even if another node runs it. Most requests are never listed, so the row is built only on demand.
 */

import type { Backend, BackendActivity, BackendSignal } from '../../api/backends.ts'
import type { Principal } from '../../api/execute.ts'
import type { SqlRequest } from '../../api/sql.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { redactSql } from '../../sql/parser/redact.ts'
import type { QueryHost } from '../host.ts'
import { RunControl } from '../runtime/run-control.ts'
import type { SessionState } from '../session/session-state.ts'

/** As in PostgreSQL's pg_stat_activity. */
export const SHOWN_LENGTH = 1_024
/** PostgreSQL's limit for a name. */
const BRIEF_LENGTH = 63

export class RequestBackend implements Backend {
  readonly control = new RunControl()
  readonly principal: Principal
  readonly processId: number
  /** Null unless the request runs on this node. */
  session: SessionState | null = null
  readonly #host: QueryHost
  readonly #request: SqlRequest
  readonly #beganMs: number
  /** It is read once, because clients recognize a statement by its start time. */
  #wallOffsetMs: number | undefined

  /** The caller must remove it from the registry. */
  constructor(host: QueryHost, request: SqlRequest, principal: Principal, beganMs: number) {
    this.principal = principal
    this.#host = host
    this.#request = request
    this.#beganMs = beganMs
    this.processId = host.backends.addRequest(this)
  }

  /** A write that has been sent is not affected, and still gets its true answer (P20). */
  signal(action: BackendSignal): void {
    this.control.cancel(
      action === 'cancel'
        ? new SqlFailure('CANCELED')
        : new SqlFailure('TRANSACTION_TERMINATED', ['due to administrator command']),
    )
  }

  activity(isBrief = false): BackendActivity {
    const { clock } = this.#host
    const { session } = this
    const { text, database = DEFAULT_DATABASE, peer = '' } = this.#request
    this.#wallOffsetMs ??= clock.wallMs() - clock.monotonicMs()
    const beganMs = this.#beganMs + this.#wallOffsetMs
    return {
      database: database.slice(0, BRIEF_LENGTH),
      application: session?.setting('application_name') ?? '',
      peer,
      state: 'active',
      query: redactSql(text.slice(0, isBrief ? BRIEF_LENGTH : SHOWN_LENGTH)),
      connectedMs: beganMs,
      transactionMs: beganMs,
      queryMs: beganMs,
      stateMs: beganMs,
      write: session?.writeProgress && { ...session.writeProgress },
      index: session?.indexProgress,
    }
  }
}
