/**
 * QueryService: the entry point for SQL requests and connections. It waits until the cluster version supports SQL,
 * parses the request, and runs its statements here or on a node that serves their shard (M26).
 */

import { actorOf, roleOf } from '../api/actor.ts'
import { errorOf } from '../api/command-error.ts'
import type { ExecuteOptions } from '../api/execute.ts'
import {
  clusterError,
  failedRequest,
  type SqlExecutor,
  type SqlRequest,
  type SqlRunResult,
  type StatementError,
} from '../api/sql.ts'
import type { ConnectDone, SqlConnectionOptions } from '../api/sql-connection.ts'
import { POSTGRES_LEVEL, SQL_LEVEL, TRANSACTIONS_LEVEL } from '../protocol/cluster-versions.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import { canonicalDatabase, hasDatabase } from '../sql/schema/namespace-names.ts'
import { authorizeDatabase } from './authorization.ts'
import type { ExecutableStatement } from './call.ts'
import { ConnectionSession } from './connection/connection.ts'
import { type ConnectionDeps, executeOptionsOf } from './connection/connection-state.ts'
import { PreparedPools } from './connection/prepared-statements.ts'
import { UnnamedCache } from './connection/unnamed-cache.ts'
import { destinationOf, fallbackOf, isUnavailable, onlyReads } from './forwarding/destination.ts'
import { ForwardingServer, type SessionSource } from './forwarding/forwarding-server.ts'
import { RemoteRun } from './forwarding/remote-run.ts'
import { RemoteTransactions } from './forwarding/remote-transactions.ts'
import type { ReplyStream } from './forwarding/reply-stream.ts'
import type { QueryHost } from './host.ts'
import { withGrants } from './privileges/holders.ts'
import { roleMayEnter } from './privileges/object-access.ts'
import { InteractiveTransactions } from './request/interactive-transactions.ts'
import { parseRequest } from './request/parse-request.ts'
import { type AnswerCallback, isRepeatable, RequestRun } from './request/request-run.ts'
import { COUNTED_BYTES, SYNTAX_BYTES } from './runtime/kept-values.ts'
import { outcomeOfThrown } from './runtime/outcome.ts'
import { reportOf } from './runtime/reports.ts'
import { ResultType } from './runtime/result-type.ts'
import type { SqlReads } from './scans/reads.ts'
import { NotificationHub } from './session/notification-hub.ts'
import { OpenTransactions } from './session/open-transactions.ts'
import { Describer } from './statements/describe.ts'
import { mayCallVolatileRoutine } from './statements/grouping.ts'
import { type StatementServices, statementServices } from './statements/services.ts'
import { specOf } from './statements/table.ts'

/** How long a request waits for a newly bootstrapped or upgraded cluster to support SQL. */
const VERSION_WAIT_MS = 1_000
const POLL_MS = 20

export class QueryService implements SqlExecutor {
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
    const prepared = new PreparedPools(host.clientBytes)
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

  run(request: SqlRequest, options: ExecuteOptions, done: AnswerCallback, reply?: ReplyStream): void {
    const { clock, group } = this.#host
    const level = levelOf(request)
    clock.defer(() => {
      if (group.state.engineLevel >= level) return this.#begin(request, options, done, reply)
      this.#catchUp(level, options, (error) =>
        error === null ? this.#begin(request, options, done, reply) : done(refused(request, error)),
      )
    })
  }

  mayCallVolatileRoutine(text: string): boolean {
    return mayCallVolatileRoutine(text, this.#host.hosts.tables.definitions)
  }

  connect(client: SqlConnectionOptions, done: ConnectDone): void {
    const { state } = this.#host.group
    const hasItsDatabase = (): boolean => hasDatabase(state.tables.definitions, client.database)
    const refuse = (error: StatementError): void => done(null, { ...reportOf(error), severity: 'FATAL' })
    const open = (error: StatementError | null): void => {
      if (error !== null) return refuse(error)
      let connection: ConnectionSession
      try {
        if (!hasItsDatabase()) throw new SqlFailure('UNKNOWN_DATABASE', [client.database])
        const { definitions } = state.tables
        const account = actorOf(client.principal)
        if (account !== null)
          authorizeDatabase(withGrants(account, definitions), definitions, client.database)
        connection = new ConnectionSession(this.#connections, client)
      } catch (thrown) {
        return refuse(errorOf(this.#host, thrown))
      }
      done(connection, null)
    }
    // A denial is final only after a read barrier, and so is an unknown role in the startup packet.
    const needsGrants =
      !roleMayEnter(roleOf(client.principal), state.tables.definitions, canonicalDatabase(client.database)) ||
      client.settings.has('role')
    if (state.engineLevel >= POSTGRES_LEVEL && hasItsDatabase() && !needsGrants) open(null)
    else this.#catchUp(POSTGRES_LEVEL, executeOptionsOf(client), open)
  }

  /** R7: this node may lag. After the barrier, the cluster version that all members support follows shortly. */
  #catchUp(level: number, options: ExecuteOptions, done: (error: StatementError | null) => void): void {
    const { clock, group } = this.#host
    group.readBarrier(options, (error) => {
      if (error !== null) return done(clusterError(error))
      this.#whenSupported(level, clock.monotonicMs() + VERSION_WAIT_MS, () =>
        done(group.state.engineLevel < level ? clusterError('UPGRADING') : null),
      )
    })
  }

  #whenSupported(level: number, untilMs: number, then: () => void): void {
    const { clock, group } = this.#host
    if (group.state.engineLevel >= level || clock.monotonicMs() >= untilMs) then()
    else clock.setTimer(POLL_MS, () => this.#whenSupported(level, untilMs, then))
  }

  /** A request that has come through a tunnel has a `reply`, and is not forwarded again. */
  #begin(request: SqlRequest, options: ExecuteOptions, done: AnswerCallback, reply?: ReplyStream): void {
    const mayForward = reply === undefined && this.#host.hosts.hasShards
    const { transaction } = request
    if (transaction !== undefined) {
      const runHere = (): void => this.#interactive.run(request, transaction, options, done)
      return mayForward
        ? this.#remoteTransactions.run(request, transaction, options, runHere, done)
        : runHere()
    }
    const beganMs = this.#host.clock.monotonicMs()
    let statements: readonly ExecutableStatement[]
    let answer: AnswerCallback
    try {
      statements = parseRequest(request)
      answer = this.#holdSyntax(statements, options, done)
    } catch (thrown) {
      const { error, statement } = outcomeOfThrown(this.#host, thrown)
      return done(refused(request, error, statement))
    }
    const columns = reply?.step?.columns
    if (columns !== undefined)
      statements = statements.map((parsed) => ({ ...parsed, resultType: new ResultType(columns) }))
    if (mayForward) this.#route(request, options, statements, beganMs, answer)
    else new RequestRun(this.#services, request, options, statements, reply).begin(beganMs, answer)
  }

  #route(
    request: SqlRequest,
    options: ExecuteOptions,
    statements: readonly ExecutableStatement[],
    beganMs: number,
    done: AnswerCallback,
  ): void {
    const host = this.#host
    const runHere = (sinceMs: number, end: AnswerCallback): void =>
      new RequestRun(this.#services, request, options, statements).begin(sinceMs, end)
    const forward = (shard: number, onRefused: () => void): void => {
      const mayWrite = (): boolean => {
        const isEnforced = isRepeatable(request, statements)
        return !statements.every((parsed) => onlyReads(host, parsed, isEnforced))
      }
      new RemoteRun(
        this.#services,
        { shard, request, rows: request.rows, options, mayWrite },
        (answer, source) => {
          if (typeof source === 'object') done(answer)
          else if (source === 'refused' && isUnavailable(answer.error)) onRefused()
          else done({ ...answer, statements: statements.length })
        },
      ).start()
    }
    const shard = destinationOf(this.#services, options.principal, statements)
    if (shard !== null) return forward(shard, () => runHere(host.clock.monotonicMs(), done))
    runHere(beganMs, (answer) => {
      // The replica has left meanwhile, or the names did not show that it is needed.
      const isRefused = isUnavailable(answer.error) && answer.effect === 'none' && answer.results.length === 0
      const moved = isRefused ? fallbackOf(this.#services, options.principal, statements) : null
      if (moved === null) done(answer)
      else forward(moved, () => done(answer))
    })
  }

  /** Q11: a query counts its own plan, but also keeps the other statements while it runs. Throws SqlFailure. */
  #holdSyntax(
    statements: readonly ExecutableStatement[],
    { principal }: ExecuteOptions,
    done: AnswerCallback,
  ): AnswerCallback {
    if (statements.length === 1 || statements.every(({ statement }) => !specOf(statement).mayPause))
      return done
    let length = 0
    // The statements of a batch may share one tree.
    for (const text of new Map(statements.map((one) => [one.statement, one.text])).values())
      length += text.length
    if (SYNTAX_BYTES * length < COUNTED_BYTES) return done
    const memory = this.#services.reads.memory.open(principal)
    memory.take(SYNTAX_BYTES * length, 'The request')
    return (answer) => {
      memory.release()
      done(answer)
    }
  }
}

function levelOf({ dialect, transaction }: SqlRequest): number {
  if (transaction !== undefined) return TRANSACTIONS_LEVEL
  return dialect === 'postgres' ? POSTGRES_LEVEL : SQL_LEVEL
}

function refused({ batch }: SqlRequest, error: StatementError, statement = -1): SqlRunResult {
  return { ...failedRequest(error, batch === undefined ? 0 : statement), effect: 'none' }
}
