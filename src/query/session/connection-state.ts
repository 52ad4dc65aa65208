/** ConnectionState: what the runs of one PostgreSQL connection share. */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { SqlRequest } from '../../api/sql.ts'
import type { SqlConnection, SqlConnectionOptions } from '../../api/sql-connection.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { QueryHost, RunStatement } from '../host.ts'
import { ENDS, type RequestStatement } from '../parse-request.ts'
import { type AnswerCallback, RequestRun } from '../request-run.ts'
import type { RunControl } from '../run-control.ts'
import type { Runners } from '../runners.ts'
import type { SessionState } from './session-state.ts'

export interface OpenRun {
  readonly hasUnresolvedWrite: boolean
  cancel(): void
  drop(): void
}

const NO_PARAMETERS: SqlRequest['parameters'] = []

export class ConnectionState {
  readonly host: QueryHost
  readonly session: SessionState
  readonly options: ExecuteOptions
  /** The run in progress, and those that are paused. A Set would reallocate its table for nearly every run. */
  readonly runs: OpenRun[] = []
  status: SqlConnection['status'] = 'idle'
  /** The transaction must see one snapshot, and has already used it. */
  hasSnapshot = false
  readonly runners: Runners
  readonly #client: SqlConnectionOptions

  constructor(host: QueryHost, runners: Runners, client: SqlConnectionOptions, session: SessionState) {
    this.host = host
    this.session = session
    this.options = executeOptionsOf(client)
    this.runners = runners
    this.#client = client
  }

  /** Throws SqlFailure in a failed transaction, unless the statement ends it. */
  checkUsable(parsed: ParsedStatement | undefined): void {
    if (this.status === 'failed' && parsed !== undefined && !ENDS.has(parsed.statement.kind))
      throw new SqlFailure('TRANSACTION_FAILED')
  }

  removeRun(run: OpenRun): void {
    const { runs } = this
    const at = runs.indexOf(run)
    if (at < 0) return
    runs[at] = runs.at(-1) as OpenRun
    runs.pop()
  }

  endTransaction(isCommitted: boolean): void {
    this.hasSnapshot = false
    this.session.endTransaction(isCommitted)
  }

  /** Runs a statement or a transaction. With `describe`, that is called in place of the statement's runner. */
  run(
    statements: readonly RequestStatement[],
    control: RunControl,
    rows: SqlRequest['rows'],
    done: AnswerCallback,
    describe: RunStatement | null = null,
  ): void {
    const { database, address, isRootOpen, isSecure } = this.#client
    const request: SqlRequest = {
      text: '',
      parameters: NO_PARAMETERS,
      dialect: 'postgres',
      database,
      namespace: 'default',
      idempotency: null,
      address,
      isRootOpen,
      isSecure,
      rows,
    }
    const scope = { session: this.session, control, describe }
    new RequestRun(this.host, this.runners, request, this.options, statements, done, scope).begin()
  }
}

/** Statements have no deadline but statement_timeout. Each wait for the cluster still ends at the hold limit (R15). */
export function executeOptionsOf({ session, principal }: SqlConnectionOptions): ExecuteOptions {
  return { session, principal, consistency: 'linearizable', deadlineMs: Number.POSITIVE_INFINITY }
}
