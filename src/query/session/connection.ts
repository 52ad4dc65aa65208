/** ConnectionSession: the implementation of SqlConnection. */

import { clusterError, type StatementError } from '../../api/sql.ts'
import type {
  BoundPrepared,
  PreparedStatement,
  RunOutput,
  SqlConnection,
  SqlConnectionOptions,
  StatementRun,
} from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { isSameEnvironment, type SqlEnvironment } from '../../sql/environment.ts'
import type { ErrorReport } from '../../sql/errors/error-report.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { oidOfType } from '../../sql/types/postgres/builtin-types.ts'
import { errorOf } from '../effect.ts'
import type { QueryHost, RunStatement } from '../host.ts'
import { ENDS, parseMessage } from '../parse-request.ts'
import { RunControl } from '../run-control.ts'
import type { Runners } from '../runners.ts'
import { ConnectionRun, type ConnectionStatement } from './connection-run.ts'
import { ConnectionState } from './connection-state.ts'
import type { Describer, Description } from './describe.ts'
import { Prepared, PreparedStatements, type PreparedTotals } from './prepared-statements.ts'
import { reportOf } from './reports.ts'
import { SessionState } from './session-state.ts'
import { SETTINGS } from './setting-table.ts'

/** What all connections of a node share. */
export interface ConnectionDeps {
  readonly host: QueryHost
  readonly runners: Runners
  readonly describer: Describer
  readonly prepared: PreparedTotals
}

type ReportDone = (error: ErrorReport | null) => void

const REPORTED = [...SETTINGS.values()].filter(({ isReported }) => isReported).map(({ name }) => name)
const ENDED: StatementRun = { resume: () => {}, skip: () => {} }
const NO_SETTINGS: ReturnType<SqlConnection['takeChangedSettings']> = []

export class ConnectionSession implements SqlConnection {
  readonly #deps: ConnectionDeps
  readonly #client: SqlConnectionOptions
  readonly #state: ConnectionState
  readonly #statements: PreparedStatements
  /** The values of REPORTED that the client knows, and the version of the settings that they were taken from. */
  #reported: readonly string[] = []
  #reportedVersion: object | null = null
  #isClosed = false

  /** Throws SqlFailure if a setting is invalid. */
  constructor(deps: ConnectionDeps, client: SqlConnectionOptions) {
    const statements = new PreparedStatements(deps.prepared)
    const { processId, signal } = client
    const session = new SessionState(client.principal, {
      processId,
      signal,
      deallocate: (name) => statements.remove(name),
    })
    for (const [name, value] of client.settings) session.set(name, value, false)
    session.keepAsDefaults()
    this.#deps = deps
    this.#client = client
    this.#statements = statements
    this.#state = new ConnectionState(deps.host, deps.runners, client, session)
  }

  get status(): SqlConnection['status'] {
    return this.#state.status
  }

  get timeZone(): string {
    return this.#state.session.timeZone
  }

  get applicationName(): string {
    return this.#state.session.setting('application_name') ?? ''
  }

  get hasUnresolvedWrite(): boolean {
    return this.#state.runs.some((run) => run.hasUnresolvedWrite)
  }

  takeChangedSettings(): ReturnType<SqlConnection['takeChangedSettings']> {
    const { session } = this.#state
    if (session.version === this.#reportedVersion) return NO_SETTINGS
    const known = this.#reported
    const all = REPORTED.map((name) => [name, session.setting(name) ?? ''] as const)
    this.#reported = all.map(([, value]) => value)
    this.#reportedVersion = session.version
    return all.filter(([, value], at) => value !== known[at])
  }

  query(text: string, output: RunOutput): StatementRun {
    let statements: ConnectionStatement[]
    this.#statements.remove('')
    try {
      statements = parseMessage(text).map(({ statement, text: own, literals, parameters }) => {
        if (parameters > 0) throw new SqlFailure('NO_PARAMETER', [`$${parameters}`])
        return { statement, text: own, literals, parameters, values: [], resultType: undefined, source: text }
      })
    } catch (error) {
      this.#state.endTransaction(false)
      output.end(this.#reportOf(error, text), 0)
      return ENDED
    }
    return new ConnectionRun(this.#state, statements, 'query', output).start()
  }

  prepare(name: string, text: string, oids: readonly number[], done: ReportDone): void {
    const statements = this.#statements
    let parsed: ParsedStatement | undefined
    if (name === '') statements.remove(name)
    try {
      const all = parseMessage(text)
      if (all.length > 1) throw new SqlFailure('PREPARED_SEVERAL')
      parsed = all[0]
      this.#state.checkUsable(parsed)
      if (statements.get(name) !== null) throw new SqlFailure('PREPARED_EXISTS', [name])
    } catch (error) {
      return done(this.#reportOf(error, text))
    }
    const keep = (description: Description): void =>
      statements.add(name, new Prepared(text, parsed, description))
    const { group } = this.#deps.host
    // The description of a follower that lags behind a schema change would make the first execution fail.
    if (
      group.leaderTimeMs() !== null ||
      (this.#state.session.consistency ?? 'linearizable') !== 'linearizable'
    )
      return this.#describe(text, parsed, oids, keep, done)
    group.readBarrier(this.#state.options, (code) => {
      if (code === null) this.#describe(text, parsed, oids, keep, done)
      else done(reportOf(clusterError(code)))
    })
  }

  statement(name: string): PreparedStatement | null {
    return this.#statements.get(name)
  }

  deallocate(name: string): void {
    this.#statements.remove(name)
  }

  validate(given: PreparedStatement, done: ReportDone): void {
    const statement = given as Prepared
    if (this.#state.status === 'failed' && !ENDS.has(statement.parsed?.statement.kind ?? 'commit'))
      return done(this.#reportOf(new SqlFailure('TRANSACTION_FAILED')))
    const { catalogue, environment, parameters } = statement.description
    const isCurrent = catalogue === this.#deps.host.group.state.tables.catalogue
    if (isCurrent && isSameEnvironment(environment, this.#environment())) return done(null)
    const replace = (description: Description): void => {
      statement.resultType?.check(description.columns ?? [])
      statement.description = description
    }
    this.#describe(statement.text, statement.parsed, parameters.map(oidOfType), replace, done)
  }

  execute(
    bound: readonly BoundPrepared[],
    isLast: boolean,
    output: RunOutput,
    lateError?: ErrorReport,
  ): StatementRun {
    const statements = bound.map(({ statement: prepared, values }): ConnectionStatement => {
      const { parsed, resultType, text: source } = prepared as Prepared
      const { statement, text, literals, parameters } = must(parsed, 'statement to execute')
      return { statement, text, literals, parameters, values, resultType, source }
    })
    return new ConnectionRun(this.#state, statements, isLast ? 'sync' : 'open', output).start(lateError)
  }

  sync(hasFailed: boolean): void {
    const state = this.#state
    while (state.runs.length > 0) state.runs.at(-1)?.drop()
    state.endTransaction(!hasFailed)
  }

  cancel(): void {
    for (const run of [...this.#state.runs]) run.cancel()
  }

  close(): void {
    this.#isClosed = true
    this.sync(true)
    this.#statements.remove(null)
    this.#statements.remove('')
  }

  /** `use` may throw SqlFailure. */
  #describe(
    text: string,
    parsed: ParsedStatement | undefined,
    oids: readonly number[],
    use: (description: Description) => void,
    done: ReportDone,
  ): void {
    const { host, describer } = this.#deps
    const { catalogue } = host.group.state.tables
    let found: Description = { parameters: [], columns: null, catalogue, environment: this.#environment() }
    const finish = ({ error }: { readonly error: StatementError | null }): void => {
      if (this.#isClosed) return
      if (error !== null) return done(reportOf(error, text))
      try {
        use(found)
      } catch (thrown) {
        return done(this.#reportOf(thrown))
      }
      done(null)
    }
    const kind = parsed?.statement.kind
    if (parsed === undefined || kind === 'begin' || kind === 'use namespace' || ENDS.has(kind ?? ''))
      return finish({ error: null })
    const keep = (description: Description): void => {
      found = description
    }
    const describe: RunStatement = (call, onOutcome) => describer.describe(call, oids, keep, onOutcome)
    this.#state.run([{ ...parsed, values: [] }], new RunControl(), () => ({ add: () => 0 }), finish, describe)
  }

  #environment(): SqlEnvironment {
    const { engineLevel } = this.#deps.host.group.state
    return this.#state.session.environment('postgres', this.#client.database, 'default', engineLevel)
  }

  #reportOf(thrown: unknown, text = ''): ErrorReport {
    return reportOf(errorOf(this.#deps.host, thrown), text)
  }
}
