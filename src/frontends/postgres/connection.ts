/**
 * A PostgreSQL connection after its login. It moves bytes between the socket and the query protocol, applies the gate
 * and the memory budgets (R20), and ends the session. The replies to everything that arrived together share one write.
 */

import type { Socket } from 'node:net'
import { hasUserRole, type PoolClaim } from '../../api/account-pool.ts'
import type { Backend, BackendActivity, BackendKey, BackendSignal } from '../../api/backends.ts'
import { afterCatalogWait } from '../../api/catalog-wait.ts'
import type { Principal, Session } from '../../api/execute.ts'
import type { SqlConnection } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import type { Timer } from '../../lib/clock.ts'
import { LazyTimer } from '../../lib/lazy-timer.ts'
import type { Priority, Task } from '../../lib/scheduler.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type ErrorReport, reportOfFailure } from '../../sql/printer/error-report.ts'
import { hostOf } from '../../transport/address.ts'
import { Backpressure } from '../connection/backpressure.ts'
import type { ConnectedClient } from '../connection/client.ts'
import { LingeringClose } from '../connection/lingering-close.ts'
import { readShared } from '../connection/shared-reads.ts'
import type { FrontendContext } from '../context.ts'
import type { BudgetHolder } from '../gate/byte-budget.ts'
import { watchIdentity } from '../security/identity.ts'
import { ActivityTracker } from './activity.ts'
import { DisconnectProbe } from './disconnect-probe.ts'
import { ClientMessage, type MessageReader, protocolViolation } from './message-reader.ts'
import { type MessageWriter, ServerMessage } from './message-writer.ts'
import { ConnectionOutput } from './output.ts'
import { type ProtocolHost, QueryProtocol } from './query-protocol.ts'
import { fatalReport, type LoggedIn } from './startup.ts'
import type { TunnelSocket } from './tunnel-socket.ts'
import { groupOfAccount } from './tunneled-login.ts'

/** Less input than this is not counted: the number of connections bounds it. */
const FREE_BYTES = 32 * 1024
/** How long a pipeline of messages may run before other work does. */
const SLICE_MS = 10
const SYNC_BYTES = 5
const CANNOT_RUN_NOW = '57P03'
const SHUTTING_DOWN = 'because the node is shutting down'
const SHARD_ELSEWHERE = "because another node now serves the account's shard; connect again"
const MESSAGE_TYPES: ReadonlySet<number> = new Set(
  Object.values(ClientMessage).filter((type) => type !== ClientMessage.password),
)

export class PostgresConnection implements ConnectedClient, Backend, BudgetHolder, ProtocolHost {
  readonly id: number
  readonly speaks = 'postgres'
  readonly principal: Principal
  readonly peer: string
  readonly local: string
  readonly connectedAtMs: number
  lastActiveMs: number
  lastCommand = 'NULL'
  /** The bytes of input and portals that are charged to the budget. */
  held = 0
  readonly out: MessageWriter
  /** The group of the account's own rows. */
  readonly shard: number

  readonly #frontend: FrontendContext
  readonly #socket: Socket
  readonly #tunneled: TunnelSocket | null
  readonly #session: Session
  readonly #key: BackendKey
  readonly #activity: ActivityTracker
  readonly #input: MessageReader
  readonly #output: ConnectionOutput
  readonly #backpressure: Backpressure
  readonly #close: LingeringClose
  readonly #probe: DisconnectProbe
  readonly #unwatch: () => void
  readonly #onClosed: () => void
  /** Both are null until the SQL session is open. */
  #sql: SqlConnection | null = null
  #protocol: QueryProtocol | null = null
  /** `finishing`: the session has ended, and the last output is being sent. */
  #stage: 'open' | 'finishing' | 'closed' = 'open'
  #isPumping = false
  #isDirty = false
  /** The remaining input waits for the next time slice. */
  #isYielding = false
  /** The statement that counts as in flight, and its size. */
  #inFlight: PoolClaim | null = null
  #inFlightBytes = 0
  /** The size of the statement that is no longer in flight because it has waited for a lock. */
  #waitingBytes = 0
  /** When the running statement was received, or -1. */
  #startedAtMs = -1
  #isWrite = false
  /** The running statement is a replication stream, whose duration says nothing about latency. */
  #isStream = false
  readonly #idleTimer: LazyTimer
  /** Limits how long the role `user` can keep a session without a socket. */
  #orphanTimer: Timer | null = null

  constructor(frontend: FrontendContext, login: LoggedIn, onClosed: () => void) {
    const { socket, identity } = login
    this.#frontend = frontend
    this.#socket = socket
    this.#tunneled = login.tunneled ?? null
    this.shard = groupOfAccount(frontend.executor, identity.principal)
    this.#input = login.input
    this.#onClosed = onClosed
    this.id = frontend.clients.nextId()
    this.principal = identity.principal
    this.peer = login.origin.peer
    this.local = login.origin.local
    this.connectedAtMs = frontend.clock.monotonicMs()
    this.lastActiveMs = this.connectedAtMs
    this.#activity = new ActivityTracker(frontend.clock, login.database, this.peer, login.isReplication)
    this.#idleTimer = new LazyTimer(frontend.clock)
    this.#session = frontend.executor.openSession()
    this.#key = frontend.executor.backends.add(this)
    this.#output = new ConnectionOutput(frontend, socket, this.principal, () => this.destroy())
    this.out = this.#output.writer
    this.#backpressure = new Backpressure(socket, frontend, this.#output, this, this.principal)
    this.#close = new LingeringClose(socket, frontend.clock, () => this.destroy())
    this.#probe = new DisconnectProbe(
      socket,
      frontend.clock,
      () => this.#startedAtMs,
      () => this.#checkClient(),
    )
    this.#unwatch = watchIdentity(
      identity,
      () => {},
      () =>
        afterCatalogWait(this.#session, () =>
          this.#terminate('because its account or password is no longer valid'),
        ),
    )
    if (this.#tunneled !== null) this.#tunneled.onHold = () => this.#holdTunneledInput()
    frontend.clients.add(this)
    frontend.stats.postgres.connections++
    readShared(socket, (length, buffer) => this.#data(buffer, length))
    socket.on('data', (chunk: Buffer) => this.#data(chunk, chunk.length))
    socket.on('end', () => this.finish())
    socket.on('drain', () => this.#drained())
    socket.on('error', (error: NodeJS.ErrnoException) => {
      // EPIPE means that the reset came after a FIN, which the socket may not have reported yet.
      if (error.code === 'EPIPE') this.#backpressure.end()
      socket.destroy()
    })
    socket.on('close', () => this.#socketClosed())
  }

  get pendingCommands(): number {
    return this.#protocol?.pendingStatements ?? 1
  }

  get replyBytes(): number {
    return this.#output.bytes
  }

  get isFull(): boolean {
    return this.#output.isFull
  }

  /** Opens the SQL session, and then serves the client. */
  open({ database, settings, origin, isReplication }: LoggedIn, isOverLimit: boolean): void {
    const { executor } = this.#frontend
    const options = {
      session: this.#session,
      principal: this.principal,
      database,
      settings,
      isReplication,
      postgresVersion: this.#frontend.config.postgresVersion,
      defaults: this.#frontend.config.postgresDefaults,
      address: hostOf(this.peer),
      socket: {
        client: this.peer,
        server: this.local,
        maxConnections: () => this.#frontend.tuning.maxClients,
        dataDirectory: this.#frontend.config.dataDirectory,
      },
      isRootOpen: origin.isRootOpen,
      isSecure: origin.isSecure,
      processId: this.#key.processId,
      terminate: (reason: string) => this.#terminate(reason),
      onLockWait: () => this.#onLockWait(),
      onNotification: () => this.#notify(),
    }
    this.#backpressure.stop()
    this.#socket.resume()
    if (isOverLimit || !this.#frontend.clients.admit(this, this.principal))
      return this.report({ ...reportOfFailure(new SqlFailure('TOO_MANY_CONNECTIONS')), severity: 'FATAL' })
    executor.sql.connect(options, (sql, error) => {
      if (this.#stage !== 'open') return sql?.close()
      if (sql === null) return this.report({ ...must(error, 'reason'), severity: 'FATAL' })
      this.#sql = sql
      this.#protocol = new QueryProtocol(this, sql, this.#input, origin.isEditor)
      this.#greet(this.#protocol)
    })
  }

  /** After a FIN (R15) and at shutdown (R17): answers what was already read, and then closes. */
  finish(): void {
    if (this.#output.isDiscarding && this.#frontend.isClosing) return this.destroy()
    this.#backpressure.end()
    this.scheduleFlush()
  }

  activity(): BackendActivity | null {
    return this.#sql && this.#activity.describe(this.#sql, this.#protocol?.copy)
  }

  signal(action: BackendSignal): void {
    if (action === 'terminate') this.#terminate('due to administrator command')
    else if (this.#stage === 'open' && this.#protocol?.isBusy === true) this.#sql?.cancel()
  }

  destroy(): void {
    if (this.#stage === 'closed') return
    this.#endSession()
    this.#stage = 'closed'
    this.#close.onClosed()
    this.#output.abandon()
    this.#frontend.clients.delete(this)
    this.#frontend.stats.postgres.connections--
    this.#socket.destroy()
    this.#onClosed()
  }

  /** Called after a statement has ended outside a read, or when the in-flight limit has room again. */
  flush(): void {
    this.#isDirty = false
    this.#pump()
  }

  hasRoom(bytes: number): boolean {
    const added = this.#chargeFor(bytes) - this.held
    return added <= 0 || added <= this.#frontend.gate.lines.roomFor(this.principal)
  }

  admit(text: string, isWrite: boolean | null, bytes: number, start: () => void): void {
    const { gate, stats } = this.#frontend
    // The commit at a Sync follows a deferred batch without a call of idle().
    this.#leaveFlight()
    stats.commands++
    stats.postgres.requests++
    this.lastCommand = isWrite === null ? 'query' : 'execute'
    this.#isWrite = isWrite ?? !gate.isReadOnlySql(text)
    this.#startedAtMs = this.lastActiveMs
    this.#activity.begin(text, this.#startedAtMs, this.#sql)
    // A read sends the cluster nothing of its size, and may run for long.
    this.#inFlightBytes = this.#isWrite ? bytes : 0
    this.#inFlight = gate.inFlight.addStatement(this.principal, this.#inFlightBytes)
    if (!gate.pause.isActive) return start()
    gate.whenSqlAllowed(text, this.#isWrite, this.#session, () => {
      if (this.#stage === 'open') start()
    })
  }

  runInSteps(step: () => boolean, priority: Priority = 'low'): void {
    const task: Task = {
      step: (slice) => {
        try {
          while (this.#stage === 'open' && step()) {
            this.#charge()
            if (!slice.hasTime()) return 'again'
          }
        } catch (error) {
          this.report(fatalReport(this.#frontend, error))
        }
        return 'done'
      },
    }
    this.#frontend.executor.scheduler.wake(task, priority)
  }

  limitIdleTime(ms: number, error: 'IDLE_SESSION' | 'IDLE_IN_TRANSACTION'): void {
    this.#idleTimer.start(ms, () => {
      // The client is not to blame if its next message has arrived and waits for this node.
      const isHeldUp = this.#backpressure.isCongested && !this.#output.isFull
      if (isHeldUp) this.limitIdleTime(ms, error)
      else this.#endWith(new SqlFailure(error))
    })
  }

  idle(): void {
    if (this.#startedAtMs >= 0) {
      const { commands, clock } = this.#frontend
      const nowMs = clock.monotonicMs()
      const seconds = (nowMs - this.#startedAtMs) / 1000
      this.#activity.end(nowMs)
      this.#waitingBytes = 0
      if (!this.#isStream) commands.durations.of(this.#isWrite ? 'write' : 'read').record(seconds)
      this.#isStream = false
      this.#startedAtMs = -1
      this.#leaveFlight()
    }
    if (!this.#isPumping) this.scheduleFlush()
  }

  awaitInput(): void {
    this.#isStream ||= this.#protocol?.copy.isStreaming === true
    this.#onLockWait()
    this.scheduleFlush()
  }

  wrote(): void {
    this.#output.sendIfLarge()
    // A client that does not read must not use up the in-flight limit of the others.
    if (this.#output.isFull) this.#leaveFlight()
  }

  worked(text: string, workMs: number): void {
    const { slow } = this.#frontend
    if (workMs >= slow.workFromMs) slow.noteSql(text, { peer: this.peer, user: this.principal.name }, workMs)
  }

  report(error: ErrorReport): void {
    if (this.#stage !== 'open') return
    if (error.code === CANNOT_RUN_NOW && this.#mustReconnect()) return this.#endForShard()
    this.#frontend.stats.postgres.errors.add(error.code)
    this.out.report(error)
    if (error.severity === 'FATAL') this.#closeAfterOutput()
  }

  #greet(protocol: QueryProtocol): void {
    protocol.reportSettings()
    const at = this.out.begin(ServerMessage.backendKey)
    this.out.int32(this.#key.processId)
    this.out.int32(this.#key.secret)
    this.out.end(at)
    protocol.ready()
    this.scheduleFlush()
  }

  #data(chunk: Buffer, length: number): void {
    this.#frontend.stats.bytesIn += length
    if (this.#stage !== 'open' || this.#backpressure.hasEnded) return
    this.#input.push(chunk, length)
    this.#pump()
    this.#input.keep()
    this.#backpressure.onBytes(length)
  }

  /** R15: what a client has sent before it closed in order still runs, although nobody takes the replies. */
  #socketClosed(): void {
    if (this.#tunneled?.isBroken) return this.destroy()
    const isOrderly = this.#backpressure.hasEnded || this.#input.pendingTypes().has(ClientMessage.terminate)
    if (!isOrderly || this.#stage !== 'open' || this.#frontend.isClosing) return this.destroy()
    this.#backpressure.end()
    this.#output.discard()
    const { clock, config } = this.#frontend
    if (hasUserRole(this.principal))
      this.#orphanTimer = clock.setTimer(config.sqlTimeoutMs, () => this.destroy())
    this.#drained()
  }

  /** R15: a long statement ends with its connection, unless it leads to a write that a Terminate follows. */
  #checkClient(): void {
    if (!this.#output.isDiscarding) return this.#sendProbe()
    if (this.#sql?.isInterruptible !== true) return
    const pending = this.#input.pendingTypes()
    const mayWrite =
      this.#sql.mayCommitChanges || pending.has(ClientMessage.query) || pending.has(ClientMessage.execute)
    if (!mayWrite || !pending.has(ClientMessage.terminate)) this.destroy()
  }

  /** The protocol allows a ParameterStatus at any time, but not every driver expects one during COPY. */
  #sendProbe(): void {
    const isCopying = this.#isStream || this.#protocol?.copy.progress !== undefined
    if (this.#output.isFull || (isCopying && this.#socket.readable)) return
    this.out.message(ServerMessage.parameterStatus, 'server_encoding', 'UTF8')
    this.#output.send()
  }

  scheduleFlush(): void {
    if (this.#isDirty) return
    this.#isDirty = true
    this.#frontend.flushes.add(this)
  }

  #drained(): void {
    this.#output.review()
    if (this.#stage === 'open' && !this.#output.isFull) this.#protocol?.resume()
    this.#notify()
    this.scheduleFlush()
  }

  /** Q11: one commit can have thousands of notifications for each of thousands of listeners. */
  #notify(): void {
    this.runInSteps(() => {
      this.#protocol?.notify()
      this.scheduleFlush()
      return false
    }, 'high')
  }

  /** Handles messages for as long as allowed, then sends what the client may be waiting for. */
  #pump(): void {
    const protocol = this.#protocol
    if (this.#stage !== 'open' || this.#isPumping || protocol === null) return
    this.#isPumping = true
    this.lastActiveMs = this.#frontend.clock.monotonicMs()
    try {
      this.#handleMessages(protocol)
    } catch (error) {
      this.report(fatalReport(this.#frontend, error))
    }
    this.#isPumping = false
    if (this.#stage !== 'open') return
    if (protocol.isFlushDue) {
      if (protocol.isReady && this.#input.pendingBytes === 0) this.#tunneled?.markAnswered()
      this.#output.send()
    }
    protocol.isFlushDue = false
    this.#backpressure.regulate(
      !protocol.wantsInput || this.#isYielding || (this.#output.isFull && !protocol.copy.isStreaming),
      this.#pumpIfInput,
    )
  }

  readonly #pumpIfInput = (): void => {
    if (this.#input.pendingBytes > 0 || this.#backpressure.hasEnded) this.#pump()
  }

  #handleMessages(protocol: QueryProtocol): void {
    const input = this.#input
    while (
      this.#stage === 'open' &&
      protocol.wantsInput &&
      !this.#isYielding &&
      this.#mayHandle(input.nextType)
    ) {
      if (protocol.isReady && this.#mustReconnect() && this.#sql?.status === 'idle')
        return this.#endForShard()
      const type = input.nextType
      if (type >= 0 && !MESSAGE_TYPES.has(type))
        throw protocolViolation(`invalid frontend message type ${type}`)
      if (type === ClientMessage.terminate && protocol.copy.isStreaming) return this.#endStream(protocol)
      if (!input.next()) {
        if (!this.#backpressure.hasEnded) break
        return protocol.copy.isStreaming ? this.#endStream(protocol) : this.#inputEnded()
      }
      if (type === ClientMessage.terminate) return this.#closeAfterOutput()
      this.#idleTimer.stop()
      protocol.handle()
      this.#output.sendIfLarge()
      if (protocol.wantsInput && input.pendingBytes > SYNC_BYTES) this.#yieldIfDue()
    }
    if (this.#stage !== 'open') return
    input.keep()
    // Input that arrives while a statement runs is bounded by backpressure.
    if (protocol.wantsInput && input.pendingBytes > FREE_BYTES && !this.hasRoom(0))
      throw new SqlFailure('NO_INPUT_MEMORY')
    this.#charge()
  }

  /** D7: the connection closes only after the stream has stored its last confirmation. */
  #endStream({ copy }: QueryProtocol): void {
    const reason = this.#frontend.isClosing ? SHUTTING_DOWN : 'because the client has closed it'
    copy.endInput(new SqlFailure('CONNECTION_TERMINATED', [reason]))
  }

  /** M26: the session uses a shard that this node does not keep, and which a new connection would reach. */
  #mustReconnect(): boolean {
    if (this.#sql?.usesOwnShard !== true) return false
    const { shardMap } = this.#frontend.executor
    const state = shardMap.localState(this.shard)
    return state === 'departing' || (state === 'absent' && shardMap.gateways(this.shard).length > 0)
  }

  /** No write may be in progress. The client still gets all earlier results. */
  #endForShard(): void {
    this.report(fatalReport(this.#frontend, new SqlFailure('CONNECTION_TERMINATED', [SHARD_ELSEWHERE])))
  }

  #yieldIfDue(): void {
    if (this.#frontend.clock.monotonicMs() - this.lastActiveMs < SLICE_MS) return
    this.#isYielding = true
    this.runInSteps(() => {
      this.#isYielding = false
      this.scheduleFlush()
      return false
    })
  }

  #mayHandle(type: number): boolean {
    // A status update adds no output, and shows that a client which is behind is still alive.
    if (this.#protocol?.copy.isStreaming === true) return true
    // A Sync that only confirms finished statements adds no load, and its client has a right to their results.
    if (type === ClientMessage.sync && this.pendingCommands === 0) return !this.#output.isFull
    return !this.#output.isFull && !this.#backpressure.isCongested
  }

  #holdTunneledInput(): void {
    if (this.#stage !== 'open') return
    if (this.hasRoom(0)) this.#charge()
    else this.#terminate('because the node has no memory for more of its input')
  }

  #charge(): void {
    this.#frontend.gate.lines.hold(this, this.#chargeFor(0))
  }

  #chargeFor(added: number): number {
    const input = this.#input.pendingBytes + (this.#tunneled?.heldBytes ?? 0)
    const bytes = input + (this.#protocol?.heldBytes ?? 0) + this.#waitingBytes + added
    return bytes > FREE_BYTES ? bytes : 0
  }

  #leaveFlight(): void {
    if (this.#inFlight !== null) this.#frontend.gate.inFlight.removeStatement(this.#inFlight)
    this.#inFlight = null
  }

  /** Waiting statements must not use up the in-flight limit, or the COMMIT that they wait for would never be read. */
  #onLockWait(): void {
    if (this.#inFlight === null) return
    this.#waitingBytes = this.#inFlightBytes
    this.#leaveFlight()
    this.#charge()
  }

  #inputEnded(): void {
    if (!this.#frontend.isClosing && !this.#tunneled?.isProxyClosing) return this.#closeAfterOutput()
    this.report(fatalReport(this.#frontend, new SqlFailure('CONNECTION_TERMINATED', [SHUTTING_DOWN])))
  }

  /** R16: the error must not suggest that a write in progress has failed. */
  #terminate(reason: string): void {
    if (this.#stage !== 'open') return
    const code = this.#sql?.hasUnresolvedWrite === true ? 'TERMINATED_DURING_WRITE' : 'CONNECTION_TERMINATED'
    this.#endWith(new SqlFailure(code, [reason]))
  }

  #endWith(failure: SqlFailure): void {
    this.report({ ...reportOfFailure(failure), severity: 'FATAL' })
    if (this.#output.isFull) this.destroy()
  }

  #closeAfterOutput(): void {
    if (this.#output.isDiscarding) return this.destroy()
    this.#endSession()
    this.#output.send()
    this.#close.begin()
  }

  /** Releases everything but the socket and its unsent output. */
  #endSession(): void {
    if (this.#stage !== 'open') return
    this.#stage = 'finishing'
    const { executor, gate } = this.#frontend
    this.#unwatch()
    this.#idleTimer.close()
    this.#probe.stop()
    this.#orphanTimer?.cancel()
    this.#sql?.close()
    this.#protocol = null
    this.#input.discard()
    executor.closeSession(this.#session)
    executor.backends.remove(this.#key)
    this.#leaveFlight()
    gate.lines.hold(this, 0)
    gate.inFlight.forget(this)
  }
}
