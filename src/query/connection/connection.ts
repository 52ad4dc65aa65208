/** ConnectionSession: the implementation of SqlConnection. */

import { clusterError } from '../../api/sql.ts'
import type {
  BoundPrepared,
  ChannelNotification,
  ExecuteDeferral,
  PortalTable,
  PreparedStatement,
  RunOutput,
  SqlConnection,
  SqlConnectionOptions,
  StatementRun,
} from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import { isPauses, type MayPause } from '../../sql/expression/pauses.ts'
import { parseReplicationCommand } from '../../sql/parser/replication-commands.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { parseMessage } from '../parse-message.ts'
import { isPrivileged } from '../privileges/superuser-features.ts'
import { drive, rethrow } from '../runtime/driver.ts'
import { unlessFailed } from '../runtime/outcome.ts'
import { reportOf } from '../runtime/reports.ts'
import { changesBetween, isCustomName, type SettingValues } from '../session/setting-map.ts'
import { SETTINGS } from '../session/setting-table.ts'
import { SessionTextSettings } from '../session/text-settings.ts'
import { deferralOf } from '../statements/grouping.ts'
import { ConnectionRun } from './connection-run.ts'
import { type ConnectionDeps, ConnectionState, type ConnectionStatement } from './connection-state.ts'
import { prepare, validate } from './preparation.ts'
import type { Prepared } from './prepared-statements.ts'
import { ReplicationRun } from './replication-run.ts'

const REPORTED = [...SETTINGS.values()].filter(({ isReported }) => isReported).map(({ name }) => name)
const ENDED: StatementRun = { resume: () => {}, drop: () => {} }
const NO_SETTINGS: ReturnType<SqlConnection['takeChangedSettings']> = []

export class ConnectionSession implements SqlConnection {
  readonly portals: PortalTable
  readonly textSettings: SqlConnection['textSettings']
  readonly #state: ConnectionState
  readonly #isReplication: boolean
  /** The values of REPORTED that the client knows, and the version of the settings that they were taken from. */
  #reported: readonly string[] = []
  #reportedVersion: object | null = null
  #firstSettings: SettingValues | undefined

  /** Throws SqlFailure if a setting is invalid. */
  constructor(deps: ConnectionDeps, client: SqlConnectionOptions) {
    this.#state = new ConnectionState(deps, client, 'postgres')
    this.#isReplication = client.isReplication === true
    this.textSettings = new SessionTextSettings(this.#state)
    this.portals = this.#state.block.portals
  }

  get status(): SqlConnection['status'] {
    return this.#state.block.status
  }

  get endedTransactions(): number {
    return this.#state.block.ended
  }

  get applicationName(): string {
    return this.#state.session.setting('application_name') ?? ''
  }

  get writeProgress(): SqlConnection['writeProgress'] {
    return this.#state.session.writeProgress
  }

  get indexProgress(): SqlConnection['indexProgress'] {
    return this.#state.session.indexProgress
  }

  get usesOwnShard(): boolean {
    return this.#state.session.usesOwnShard
  }

  get idleTimeoutMs(): number {
    return this.#state.session.idleTimeoutMs(this.status !== 'idle')
  }

  get hasUnresolvedWrite(): boolean {
    return this.#state.runs.some((run) => run.hasUnresolvedWrite)
  }

  get isInterruptible(): boolean {
    const { runs } = this.#state
    return runs.length > 0 && !runs.some((run) => run.isWriting)
  }

  get mayCommitChanges(): boolean {
    return this.#state.runs.some((run) => run.mayCommitChanges)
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

  hasOwnState(): boolean {
    const { session, listener } = this.#state
    this.#firstSettings ??= session.version
    // As in PostgreSQL, a custom setting that has been undone remains as an empty one.
    const changes = changesBetween(this.#firstSettings, session.version)
    return (
      changes.some(([name, value]) => value !== '' || !isCustomName(name)) ||
      session.temporarySchema !== null ||
      Boolean(
        session.temporaryRoutines?.length || session.holder?.sessionLocks.size || listener.channels.size,
      )
    )
  }

  takeNotification(): ChannelNotification | null {
    return this.status === 'idle' ? this.#state.listener.take() : null
  }

  query(text: string, output: RunOutput): StatementRun {
    const state = this.#state
    let statements: ConnectionStatement[]
    state.statements.remove('')
    this.portals.close('')
    state.endExport()
    try {
      const command = this.#isReplication ? parseReplicationCommand(text) : null
      if (command !== null) return new ReplicationRun(state, output).start(command)
      statements = parseMessage(text).map(({ statement, text: own, literals, parameters }) => {
        if (parameters > 0) throw new SqlFailure('NO_PARAMETER', [`$${parameters}`])
        // An earlier statement may set the role, which decides the error for a privileged feature.
        if (statement.kind === 'unsupported' && !isPrivileged(statement.what))
          throw notSupported(statement.what, statement.hint, statement.at)
        return {
          statement,
          text: own,
          literals,
          parameters,
          values: [],
          resultType: undefined,
          source: text,
          isOutdated: undefined,
        }
      })
      if (statements.length > limits.sqlStatements)
        throw new SqlFailure('TOO_MANY_STATEMENTS', [`${limits.sqlStatements}`])
    } catch (error) {
      state.block.fail()
      output.end(state.reportOf(error, text), 0)
      return ENDED
    }
    return new ConnectionRun(state, statements, 'query', output).start()
  }

  prepare(
    name: string,
    text: string,
    oids: readonly number[],
    done: (error: ErrorReport | null) => void,
  ): void {
    this.#answer(prepare(this.#state, name, text, oids), done)
  }

  confirmSchema(done: (error: ErrorReport | null) => void): void {
    const state = this.#state
    state.host.group.readBarrier(state.options, (code) => {
      if (!state.isClosed) done(code === null ? null : reportOf(clusterError(code)))
    })
  }

  isCurrent(statement: PreparedStatement): boolean {
    return (statement as Prepared).isCurrent(this.#state)
  }

  statement(name: string): PreparedStatement | null {
    return this.#state.statements.get(name)
  }

  deallocate(name: string): void {
    this.#state.statements.remove(name)
  }

  restore(name: string, statement: PreparedStatement | null): void {
    this.deallocate(name)
    // Other connections may have taken its memory meanwhile. A Bind then reports that it does not exist.
    if (statement !== null) unlessFailed(() => this.#state.statements.add(name, statement as Prepared))
  }

  validate(statement: PreparedStatement, done: (error: ErrorReport | null) => void): void {
    this.#answer(validate(this.#state, statement as Prepared), done)
  }

  /** A connection that has closed meanwhile gets no answer. */
  #answer(work: MayPause<ErrorReport | null>, done: (error: ErrorReport | null) => void): void {
    const state = this.#state
    if (!isPauses(work)) done(work)
    else drive(state.host.scheduler, work, (error) => (state.isClosed ? undefined : done(error)), rethrow)
  }

  deferral(statement: PreparedStatement, isAfterDeferred: boolean): ExecuteDeferral {
    const { session, block } = this.#state
    if (session.transaction !== null || block.status === 'failed') return 'run'
    return deferralOf(statement as Prepared, isAfterDeferred)
  }

  execute(
    bound: readonly BoundPrepared[],
    isLast: boolean,
    output: RunOutput,
    isContinued = false,
  ): StatementRun {
    const statements = bound.map((binding): ConnectionStatement => {
      const { values } = binding
      const prepared = binding.statement as Prepared
      const { parsed, resultType, text: source } = prepared
      const isOutdated: ConnectionStatement['isOutdated'] = binding.isProvisional
        ? (scope) => binding.isProvisional === true && !prepared.isCurrent(scope)
        : undefined
      const { statement, text, literals, parameters } = must(parsed, 'statement to execute')
      return { statement, text, literals, parameters, values, resultType, source, isOutdated }
    })
    this.#state.endExport()
    const kind = isLast ? 'sync' : isContinued ? 'pipeline' : 'open'
    return new ConnectionRun(this.#state, statements, kind, output).start()
  }

  fail(): void {
    this.#state.block.fail()
  }

  sync(): boolean {
    const { block } = this.#state
    if (block.needsCommit) return false
    if (block.status === 'idle') block.end(true)
    return true
  }

  commit(output: RunOutput): StatementRun {
    return new ConnectionRun(this.#state, [], 'query', output).start()
  }

  cancel(): void {
    for (const run of [...this.#state.runs]) run.cancel()
  }

  close(): void {
    const state = this.#state
    state.close()
    state.session.holder?.close()
    while (state.runs.length > 0) state.runs.at(-1)?.drop()
    state.endExport()
    state.block.end(false)
    state.session.temporarySchema?.drop()
    state.block.portals.closeSince(0)
    state.listener.close()
    state.statements.remove(null)
    state.statements.remove('')
  }
}
