/** ConnectionState: what the runs of one PostgreSQL connection share. */

import { actorOf } from '../../api/actor.ts'
import { StatementFailure } from '../../api/command-error.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import { effectOfError, type SqlRequest } from '../../api/sql.ts'
import type { RunOutput, SqlConnectionOptions } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { DEFAULT_POSTGRES_VERSION } from '../../protocol/postgres-versions.ts'
import type { Dialect, SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { SettingChange } from '../../sql/parser/session-syntax.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { ExecutableStatement } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { parseMessage } from '../parse-message.ts'
import { sessionActor } from '../privileges/holders.ts'
import { deniedIfPrivileged } from '../privileges/superuser-features.ts'
import { bytesOfReport } from '../routines/routine-run.ts'
import { outcomeOfThrown, settle, unlessFailed } from '../runtime/outcome.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { reportOf, reportOfWrite, warning } from '../runtime/reports.ts'
import type { RunControl } from '../runtime/run-control.ts'
import { ChannelListener } from '../session/channel-listener.ts'
import { applyStoredSettings } from '../session/initial-settings.ts'
import type { NotificationHub } from '../session/notification-hub.ts'
import type { OpenTransactions } from '../session/open-transactions.ts'
import { SessionState } from '../session/session-state.ts'
import { POSTGRES_VERSION } from '../session/setting-table.ts'
import { TransactionBlock } from '../session/transaction-block.ts'
import { COMMIT } from '../session-statements/transaction-control.ts'
import type { Describer } from '../statements/describe.ts'
import { StatementExecutor } from '../statements/executor.ts'
import type { ExecutionScope, StatementServices } from '../statements/services.ts'
import { specOf } from '../statements/table.ts'
import { scopeOf } from '../transaction/state/notifications.ts'
import type { Transaction } from '../transaction/state/transaction.ts'
import { type PreparedPools, PreparedStatements } from './prepared-statements.ts'
import type { UnnamedCache } from './unnamed-cache.ts'

/** What all connections of a node share. */
export interface ConnectionDeps {
  readonly host: QueryHost
  readonly services: StatementServices
  readonly describer: Describer
  readonly unnamed: UnnamedCache
  readonly prepared: PreparedPools
  readonly open: OpenTransactions
  readonly hub: NotificationHub
}

export interface ConnectionStatement extends ExecutableStatement {
  /** The text of its message, which positions refer to; '' if they would mean nothing to the client. */
  readonly source: string
}

export interface OpenRun {
  readonly hasUnresolvedWrite: boolean
  readonly isWriting: boolean
  readonly mayCommitChanges: boolean
  keepSettings(): void
  cancel(): void
  drop(): void
}

/** Settings or functions up to this length are not counted: the number of connections bounds them. */
const FREE_LENGTH = 8 * 1024
/** Sending more notices at once would stall the node. A statement that starts again repeats those that were sent. */
const HELD_NOTICES = 500
const HELD_NOTICE_BYTES = 16 * 1024
const NO_ROWS: SqlRequest['rows'] = () => ({ add: () => 0 })

export class ConnectionState {
  readonly host: QueryHost
  readonly services: StatementServices
  readonly describer: Describer
  readonly unnamed: UnnamedCache
  readonly session: SessionState
  readonly block: TransactionBlock
  readonly statements: PreparedStatements
  readonly listener: ChannelListener
  readonly options: ExecuteOptions
  readonly scope: ExecutionScope
  /** The run in progress, and those that are paused. A Set would reallocate its table for nearly every run. */
  readonly runs: OpenRun[] = []
  /** The output of the message that is being answered, for notices. */
  output: Pick<RunOutput, 'notice' | 'copy'> | null = null
  /** D6: it holds the snapshot that a new slot has exported, until the connection's next statement. */
  exporter: Transaction | null = null
  isClosed = false
  /** It is null while the settings of the startup message are made, which are short. */
  #memory: QueryMemory | null = null
  readonly #lengths = { settings: 0, functions: 0 }

  /** Throws SqlFailure if a setting is invalid. The settings of the cluster do not apply in `classic`. */
  constructor(
    { host, services, describer, unnamed, prepared, open, hub }: ConnectionDeps,
    client: SqlConnectionOptions,
    dialect: Dialect,
  ) {
    this.host = host
    this.services = services
    this.describer = describer
    this.unnamed = unnamed
    this.options = executeOptionsOf(client)
    this.statements = new PreparedStatements(prepared, client.principal)
    const session = new SessionState(client.principal, host.hosts.sessionDefaults, host.hosts.tables, {
      processId: client.processId,
      socket: client.socket,
      terminate: client.terminate,
      confirmDatabase: databaseGuard(host, client),
      onLockWait: client.onLockWait,
      deallocate: (name) => this.statements.remove(name),
      discard: () => this.#discard(),
      notice: (report) => this.notice(report),
      sendNotice: (report) => this.output?.notice(report),
      holdSettings: (length) => this.hold('settings', length),
      channels: () => [...this.listener.channels],
      portals: () => this.block.portals,
    })
    if (client.postgresVersion !== undefined && client.postgresVersion !== `${DEFAULT_POSTGRES_VERSION}`)
      session.set(POSTGRES_VERSION, client.postgresVersion, false)
    for (const [name, value] of Object.entries(client.defaults ?? {}))
      unlessFailed(() => session.set(name, value, false))
    applyStoredSettings(session, host.hosts.tables.definitions, client.database, dialect === 'postgres')
    for (const [name, value] of client.settings) session.set(name, value, false)
    session.keepAsDefaults()
    this.session = session
    this.scope = {
      services,
      session,
      client: { ...client, dialect: 'postgres', namespace: 'default' },
      options: this.options,
      isRequest: false,
    }
    this.#memory = host.transactionMemory.open(client.principal)
    const { database } = this.environment
    this.listener = new ChannelListener(
      hub,
      client,
      () => {
        const account = actorOf(client.principal)
        const { definitions } = host.hosts.tables
        return account === null ? '' : scopeOf(database, sessionActor(account, session.role, definitions))
      },
      host.transactionMemory.open(client.principal),
    )
    this.block = new TransactionBlock({ host, session, listener: this.listener, reads: services.reads, open })
  }

  get definitions(): Definitions {
    return (this.session.transaction?.tables ?? this.host.group.state.tables).definitions
  }

  get environment(): SqlEnvironment {
    const { engineLevel } = this.host.group.state
    return this.session.environment('postgres', this.scope.client.database, 'default', engineLevel)
  }

  /** Throws SqlFailure in a failed transaction, unless the statement ends the failure. */
  checkUsable(parsed: ParsedStatement | undefined): void {
    if (this.block.status === 'failed' && parsed !== undefined && !specOf(parsed.statement).endsFailure)
      throw new SqlFailure('TRANSACTION_FAILED')
  }

  /** A rollback can bring earlier values back, so the largest length stays counted. Throws SqlFailure. */
  hold(kind: 'settings' | 'functions', length: number): void {
    const added = length - FREE_LENGTH - this.#lengths[kind]
    if (added <= 0 || this.#memory === null || this.isClosed) return
    this.#memory.take(2 * added, 'The session')
    this.#lengths[kind] += added
  }

  close(): void {
    this.isClosed = true
    this.#memory?.release()
  }

  /** The holder releases the snapshot before it takes any lock of a later statement. */
  endExport(): void {
    this.exporter?.rollBack(() => {})
    this.exporter = null
  }

  notice(report: ErrorReport): void {
    const { session } = this
    if (!session.wants(report.severity)) return
    if (session.heldNotices === null) this.output?.notice(report)
    else if (session.heldNotices.push(report) > HELD_NOTICES || bytesOfReport(report) > HELD_NOTICE_BYTES)
      for (const held of session.heldNotices.splice(0)) this.output?.notice(held)
  }

  /** For a SET outside a transaction block. */
  warnIfLocal(change: SettingChange | undefined): void {
    if (change?.isLocal !== true) return
    const what = change.name.startsWith('transaction_') ? 'TRANSACTION' : 'LOCAL'
    this.notice(warning('25P01', `SET ${what} can only be used in transaction blocks`))
  }

  reportOf(thrown: unknown, text = ''): ErrorReport {
    // The parser refuses some features before any statement runs.
    const shown = deniedIfPrivileged(this.session.isSuperuser, thrown)
    return reportOf(outcomeOfThrown(this.host, shown).error, text)
  }

  /** P17: `run` is about to start or continue, and may change the settings under the others. */
  isolateOthers(run: OpenRun): void {
    for (const other of this.runs) if (other !== run) other.keepSettings()
  }

  removeRun(run: OpenRun): void {
    const { runs } = this
    const at = runs.indexOf(run)
    if (at < 0) return
    runs[at] = runs.at(-1) as OpenRun
    runs.pop()
  }

  executor(control: RunControl, rows = NO_ROWS): StatementExecutor {
    return new StatementExecutor(this.scope, control, rows)
  }

  /** Commits `session.transaction`. The transaction block ends even if that fails. */
  *commit(control: RunControl): Pauses<ErrorReport | null> {
    this.listener.beforeCommit()
    const outcome = yield* settle(this.host, this.executor(control).execute([COMMIT]))
    const error = outcome.kind === 'error' ? outcome.error : null
    if (control.statement.outer !== null) this.block.endInRoutine(error === null)
    else if (!this.isClosed) this.block.end(error === null)
    return error && reportOfWrite(reportOf(error), effectOfError(error))
  }

  #discard(): void {
    this.statements.remove(null)
    this.block.portals.closeSince(0)
    this.listener.unlisten(null)
    this.session.temporaryRoutines = undefined
  }
}

/** Only a node that was cut off during a DROP DATABASE still has sessions there. Built-in databases need no guard. */
function databaseGuard(
  host: QueryHost,
  { database, terminate }: SqlConnectionOptions,
): (() => void) | undefined {
  const currentOid = (): number | undefined => host.hosts.tables.definitions.database(database)?.oid
  const oid = currentOid()
  if (oid === undefined) return undefined
  return () => {
    if (currentOid() === oid) return
    host.clock.defer(() => terminate('because its database has been dropped'))
    throw new StatementFailure(new SqlFailure('UNKNOWN_DATABASE', [database]))
  }
}

/** Parses a statement that is part of another. Throws SqlFailure. */
export function innerStatement(text: string, values: ExecutableStatement['values']): ConnectionStatement {
  const parsed = must(parseMessage(text)[0], 'inner statement')
  if (parsed.parameters > values.length) throw new SqlFailure('NO_PARAMETER', [`$${parsed.parameters}`])
  return { ...parsed, values, source: '' }
}

/** Statements have no deadline but statement_timeout. Each wait for the cluster still ends at the hold limit (R15). */
export function executeOptionsOf({ session, principal }: SqlConnectionOptions): ExecuteOptions {
  return { session, principal, consistency: 'linearizable', deadlineMs: Number.POSITIVE_INFINITY }
}
