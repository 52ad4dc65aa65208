/**
 * QueryService: the entry point for SQL requests and connections. It waits for the minimum cluster version,
 * parses the request, and runs its statements here or on a node that serves their shard (M26).
 */

import { actorOf, roleOf } from '../api/actor.ts'
import { errorOf } from '../api/command-error.ts'
import type { ExecuteOptions } from '../api/execute.ts'
import { isBelowMinimum } from '../api/group.ts'
import { failedRequest, type SqlExecutor, type SqlRequest, type SqlRunResult } from '../api/sql.ts'
import type { ConnectDone, SqlConnectionOptions } from '../api/sql-connection.ts'
import { missingCompanions } from '../sql/ddl/companions.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import type { Pauses } from '../sql/expression/pauses.ts'
import { canonicalDatabase, hasDatabase } from '../sql/schema/namespace-names.ts'
import { authorizeDatabase } from './authorization.ts'
import { BackgroundBuilds } from './backfill/background-builds.ts'
import type { ExecutableStatement } from './call.ts'
import { ConnectionSession } from './connection/connection.ts'
import { type ConnectionDeps, executeOptionsOf } from './connection/connection-state.ts'
import { PreparedPools } from './connection/prepared-statements.ts'
import { UnnamedCache } from './connection/unnamed-cache.ts'
import { destinationOf, fallbackOf, isUnavailable, onlyReads } from './forwarding/destination.ts'
import { ForwardingServer, type SessionSource } from './forwarding/forwarding-server.ts'
import { runRemotely, withOwnReason } from './forwarding/remote-run.ts'
import { RemoteTransactions } from './forwarding/remote-transactions.ts'
import type { ReplyStream } from './forwarding/reply-stream.ts'
import type { QueryHost } from './host.ts'
import { DEFAULT_NAMESPACE } from './live/live-plan.ts'
import type { PlannedRequest } from './live/policy-view.ts'
import { LiveFilters } from './policies/live-filters.ts'
import { withGrants } from './privileges/holders.ts'
import { roleMayEnter } from './privileges/object-access.ts'
import { requireReplication } from './replication/access.ts'
import { InteractiveTransactions } from './request/interactive-transactions.ts'
import { parseRequest } from './request/parse-request.ts'
import { RequestBackend } from './request/request-backend.ts'
import { isRepeatable, RequestRun } from './request/request-run.ts'
import { drive, rethrow, wait } from './runtime/driver.ts'
import { COUNTED_BYTES, syntaxBytesOf } from './runtime/kept-values.ts'
import { type FailedStep, outcomeOfThrown } from './runtime/outcome.ts'
import type { QueryMemory } from './runtime/query-memory.ts'
import { reportOf } from './runtime/reports.ts'
import { ResultType } from './runtime/result-type.ts'
import { RunControl } from './runtime/run-control.ts'
import type { SqlReads } from './scans/reads.ts'
import { NotificationHub } from './session/notification-hub.ts'
import { OpenTransactions } from './session/open-transactions.ts'
import { SessionState } from './session/session-state.ts'
import { Describer } from './statements/describe.ts'
import { StatementExecutor } from './statements/executor.ts'
import { mayCallVolatileRoutine } from './statements/grouping.ts'
import { type StatementServices, statementServices } from './statements/services.ts'
import { specOf } from './statements/table.ts'
import { readBarrier } from './waits.ts'

const POLL_MS = 20

export class QueryService implements SqlExecutor {
  /** For live queries. */
  readonly policies = new LiveFilters((request, options) => this.#executorOf(request, options))
  readonly builds: BackgroundBuilds
  readonly #host: QueryHost
  readonly #services: StatementServices
  readonly #connections: ConnectionDeps
  readonly #interactive: InteractiveTransactions
  readonly #remoteTransactions: RemoteTransactions
  readonly #forwarded: ForwardingServer

  constructor(host: QueryHost, sessions: SessionSource) {
    this.#host = host
    const services = statementServices(host, specOf)
    this.#services = services
    this.builds = new BackgroundBuilds(host)
    host.hosts.requestCompanion = (id, index) =>
      this.builds.request(id, `companion of ${index}`, (table) =>
        missingCompanions(host.hosts.tables.definitions, table, host.group.state.engineLevel).find(
          ({ companionOf }) => companionOf === index,
        ),
      )
    const prepared = new PreparedPools(host.clientBytes, host.memoryCeiling)
    this.#connections = {
      host,
      services,
      describer: new Describer(services),
      unnamed: new UnnamedCache(),
      prepared,
      open: new OpenTransactions(),
      hub: new NotificationHub(host),
    }
    this.#interactive = new InteractiveTransactions(this.#connections)
    this.#remoteTransactions = new RemoteTransactions(services)
    this.#forwarded = new ForwardingServer(services, sessions, this.run.bind(this))
  }

  /** Whether other nodes are waiting for answers from this one. */
  get hasForwardedWork(): boolean {
    return this.#forwarded.inFlightBytes > 0
  }

  /** The query memory (Q11) that this node's statements and transactions hold. */
  get memoryBytes(): number {
    return this.#services.reads.memory.bytes
  }

  /** Live queries read through this too, so that a node has one pool for queries. */
  get reads(): SqlReads {
    return this.#services.reads
  }

  /** All memory that is counted for SQL clients: also that of transactions, sessions and prepared statements. */
  get countedBytes(): number {
    return this.memoryBytes + this.#host.transactionMemory.bytes + this.#connections.prepared.bytes.used
  }

  run(
    request: SqlRequest,
    options: ExecuteOptions,
    done: (answer: SqlRunResult) => void,
    reply?: ReplyStream,
  ): void {
    const { clock, scheduler } = this.#host
    clock.defer(() => drive(scheduler, this.#answer(request, options, reply), done, rethrow))
  }

  mayCallVolatileRoutine(text: string): boolean {
    return mayCallVolatileRoutine(text, this.#host.hosts.tables.definitions)
  }

  connect(client: SqlConnectionOptions, done: ConnectDone): void {
    const host = this.#host
    const refuse = (thrown: unknown): void =>
      done(null, { ...reportOf(errorOf(host, thrown)), severity: 'FATAL' })
    drive(host.scheduler, this.#connect(client), (connection) => done(connection, null), refuse)
  }

  #executorOf(request: PlannedRequest, options: ExecuteOptions): StatementExecutor {
    const { sessionDefaults, tables } = this.#host.hosts
    const session = new SessionState(options.principal, sessionDefaults, tables)
    session.changeDefaults(request.settings)
    const client = { ...request, namespace: request.namespace || DEFAULT_NAMESPACE }
    const scope = { services: this.#services, session, client, options, isRequest: true }
    return new StatementExecutor(scope, new RunControl(), () => ({ add: () => 0 }))
  }

  *#connect(client: SqlConnectionOptions): Pauses<ConnectionSession> {
    const { backends, clock, group } = this.#host
    const { state } = group
    const { database, principal, settings, isReplication } = client
    if (isBelowMinimum(group)) yield* readBarrier(group, executeOptionsOf(client))
    const hasItsDatabase = (): boolean => hasDatabase(state.tables.definitions, database)
    // A denial is final only after a read barrier, and so is an unknown role in the startup packet.
    const needsGrants =
      !roleMayEnter(roleOf(principal), state.tables.definitions, canonicalDatabase(database)) ||
      settings.has('role')
    if (!hasItsDatabase() || needsGrants || isReplication) yield* readBarrier(group, executeOptionsOf(client))
    // A DROP DATABASE that has counted the sessions must not miss this one, which waits for its outcome instead.
    for (let isKnown = backends.databaseState(database) === 'open'; !isKnown && !client.session.closed;) {
      if (backends.databaseState(database) === 'closed') yield* wait((done) => clock.setTimer(POLL_MS, done))
      else {
        yield* readBarrier(group, executeOptionsOf(client))
        isKnown = backends.databaseState(database) !== 'closed'
      }
    }
    if (!hasItsDatabase()) throw new SqlFailure('UNKNOWN_DATABASE', [database])
    const { definitions } = state.tables
    const account = actorOf(principal)
    if (account !== null) authorizeDatabase(withGrants(account, definitions), definitions, database)
    if (account !== null && isReplication) requireReplication({ actor: withGrants(account, definitions) })
    return new ConnectionSession(this.#connections, client)
  }

  /** A request that has come through a tunnel has a `reply`, and is not forwarded again. */
  *#answer(request: SqlRequest, options: ExecuteOptions, reply?: ReplyStream): Pauses<SqlRunResult> {
    const host = this.#host
    const { transaction } = request
    try {
      // F27: a transaction keeps the stored settings that it begins with, and this node may lag.
      if (isBelowMinimum(host.group) || (transaction?.isNew && request.dialect === 'postgres'))
        yield* readBarrier(host.group, options)
    } catch (thrown) {
      return refused(request, outcomeOfThrown(host, thrown))
    }
    const mayForward = reply === undefined && host.hosts.hasShards
    if (transaction !== undefined) {
      const remote = mayForward ? yield* this.#remoteTransactions.run(request, transaction, options) : null
      return (
        remote ??
        (yield* wait<SqlRunResult>((done) => this.#interactive.run(request, transaction, options, done)))
      )
    }
    const beganMs = host.clock.monotonicMs()
    let statements: readonly ExecutableStatement[]
    let memory: QueryMemory | null
    try {
      statements = parseRequest(request)
      memory = this.#holdSyntax(statements, options)
    } catch (thrown) {
      return refused(request, outcomeOfThrown(host, thrown))
    }
    const columns = reply?.step?.columns
    if (columns !== undefined)
      statements = statements.map((parsed) => ({ ...parsed, resultType: new ResultType(columns) }))
    let backend: RequestBackend | undefined
    try {
      if (reply !== undefined)
        return yield* new RequestRun(this.#services, request, options, statements, reply).run(beganMs)
      backend = new RequestBackend(host, request, options.principal, beganMs)
      return yield* mayForward
        ? this.#route(request, options, statements, backend, beganMs)
        : new RequestRun(this.#services, request, options, statements, backend).run(beganMs)
    } finally {
      if (backend !== undefined) host.backends.remove(backend)
      memory?.release()
    }
  }

  *#route(
    request: SqlRequest,
    options: ExecuteOptions,
    statements: readonly ExecutableStatement[],
    backend: RequestBackend,
    beganMs: number,
  ): Pauses<SqlRunResult> {
    const services = this.#services
    const runHere = (sinceMs: number): Pauses<SqlRunResult> =>
      new RequestRun(services, request, options, statements, backend).run(sinceMs)
    const shard = destinationOf(services, options.principal, statements)
    if (shard !== null) {
      const remote = yield* this.#forward(shard, request, options, statements, backend)
      return remote ?? (yield* runHere(this.#host.clock.monotonicMs()))
    }
    const answer = yield* runHere(beganMs)
    // The replica has left meanwhile, or the names did not show that it is needed.
    const isRefused = isUnavailable(answer.error) && answer.effect === 'none' && answer.results.length === 0
    const moved = isRefused ? fallbackOf(services, options.principal, statements) : null
    if (moved === null) return answer
    return (yield* this.#forward(moved, request, options, statements, backend)) ?? answer
  }

  /** Returns null if no node of the shard is available. */
  *#forward(
    shard: number,
    request: SqlRequest,
    options: ExecuteOptions,
    statements: readonly ExecutableStatement[],
    { control, processId }: RequestBackend,
  ): Pauses<SqlRunResult | null> {
    const mayWrite = (): boolean => {
      const isEnforced = isRepeatable(request, statements)
      return !statements.every((parsed) => onlyReads(this.#host, parsed, isEnforced))
    }
    const work = { shard, request: { processId, ...request }, options, mayWrite, control }
    const { answer, source } = yield* runRemotely(this.#services, work)
    if (source === 'unavailable') return null
    if (source === 'failed') return { ...answer, statements: statements.length }
    return answer.error === null ? answer : { ...answer, error: withOwnReason(answer.error, control) }
  }

  /** Q11: a query counts its own plan, but also keeps the other statements while it runs. Throws SqlFailure. */
  #holdSyntax(statements: readonly ExecutableStatement[], { principal }: ExecuteOptions): QueryMemory | null {
    if (statements.length === 1 || statements.every(({ statement }) => !specOf(statement).mayPause))
      return null
    let length = 0
    // The statements of a batch may share one tree.
    for (const text of new Map(statements.map((one) => [one.statement, one.text])).values())
      length += text.length
    if (syntaxBytesOf(length) < COUNTED_BYTES) return null
    const memory = this.#services.reads.memory.open(principal)
    memory.take(syntaxBytesOf(length), 'The request')
    return memory
  }
}

function refused({ batch }: SqlRequest, { error, statement = -1 }: FailedStep): SqlRunResult {
  return { ...failedRequest(error, batch === undefined ? 0 : statement), effect: 'none' }
}
