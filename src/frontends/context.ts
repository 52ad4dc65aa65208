/**
 * FrontendContext: the state that all connections of a node share, such as the executor, the command index, statistics
 * and the client registry. openFrontends() creates one. It does no socket I/O.
 */

import type { Socket } from 'node:net'
import type { Session } from '../api/execute.ts'
import type { Executor } from '../api/executor.ts'
import { must } from '../lib/assert.ts'
import type { Clock, Timer } from '../lib/clock.ts'
import { SerialQueue } from '../lib/serial-queue.ts'
import { RefusalReporter } from '../transport/refusal-reporter.ts'
import { ClusterTopology } from './cluster/topology.ts'
import { CommandIndex, type LocalCommandOf } from './command-index.ts'
import { BackupLeases } from './commands/backup-leases.ts'
import { BackupList } from './commands/backup-list.ts'
import type { RedisClient } from './connection/client.ts'
import { ClientLimit } from './connection/client-limit.ts'
import { Clients } from './connection/clients.ts'
import { FlushList } from './connection/flush-list.ts'
import { Gate, type Requester } from './gate/gate.ts'
import { ResponseBudget } from './http/responses/response-budget.ts'
import { PushServices } from './push/push-services.ts'
import { ScanCursors } from './scan-cursors.ts'
import { ConsoleSessions } from './security/console-session.ts'
import { Credentials } from './security/credentials.ts'
import { AS_ROOT, AS_UNAUTHENTICATED, type Identity } from './security/identity.ts'
import { ProviderLogins } from './security/oidc/provider-logins.ts'
import { StreamChecks } from './security/stream-checks.ts'
import { AuthTokens } from './security/tokens.ts'
import type { FrontendConfig, FrontendOptions, LevelSwitch, LogFunction } from './settings/config.ts'
import { Tuning } from './settings/tuning.ts'
import { LoopClock } from './stats/loop-clock.ts'
import { RuntimeMonitor } from './stats/runtime-monitor.ts'
import { SlowCommands, slowStatementFields } from './stats/slow-commands.ts'
import { FrontendStats } from './stats/stats.ts'

const SAMPLE_MS = 100
/** The number of samples between two counts of the open files. */
const FILES_EVERY = 50

export class FrontendContext {
  readonly executor: Executor
  readonly clock: Clock
  readonly config: FrontendConfig
  readonly log: LogFunction
  readonly logLevel: LevelSwitch
  /** NaN without TLS. */
  readonly certificateEndsMs: () => number
  readonly acceptPeer: ((socket: Socket) => void) | null
  readonly commands: CommandIndex<FrontendContext>
  readonly slow: SlowCommands
  readonly gate: Gate
  readonly pushes: PushServices
  readonly topology: ClusterTopology
  readonly backups: BackupLeases
  readonly backupList: BackupList
  readonly clientLimit: ClientLimit
  readonly tuning: Tuning
  readonly loopClock: LoopClock
  readonly stats = new FrontendStats()
  readonly runtime: RuntimeMonitor
  readonly flushes = new FlushList()
  readonly responseBudget: ResponseBudget
  readonly clients = new Clients(() => this.clientLimit.clients)
  readonly cursors: ScanCursors
  readonly startedAtMs: number
  readonly credentials: Credentials
  readonly tokens: AuthTokens
  readonly streamChecks: StreamChecks
  readonly providers: ProviderLogins
  readonly consoleSessions = new ConsoleSessions(this)
  /** The node-local parameters that CONFIG SET has changed since startup. */
  readonly changedParameters = new Set<string>()
  readonly rewriteConfig: (values: ReadonlyMap<string, string | number>) => Promise<void>
  /** The Redis port speaks TLS. */
  readonly hasRedisTls: boolean
  readonly hasPostgresTls: boolean
  readonly #refusals: RefusalReporter
  #authSession: Session | null = null
  #sampler: Timer | null = null
  #sampledAtMs: number
  #samples = 0
  /** The bound ports, known once the listeners are open. */
  redisPort = 0
  httpPort = 0
  postgresPort: number | null = null
  sentinelPort: number | null = null
  /** That of shard K is at index K - 1. It is empty until all are open. */
  redisClusterPorts: readonly number[] = []
  /** The open client connections of all ports. */
  sockets: ReadonlySet<unknown> = new Set()
  /** The node reports that it is not ready, but still serves. */
  isDraining = false
  /** No new work is started (R17). */
  isClosing = false
  /** R17: called when the frontends close, to end streaming responses. */
  readonly closeHooks: (() => void)[] = []
  /** Called when the last connection is gone, or the listeners could not be opened. */
  readonly stopHooks: (() => void)[] = []
  /** The long JSON texts that wait to be parsed. */
  readonly longJson = new SerialQueue((run) => this.executor.scheduler.enqueue(run))

  constructor(options: FrontendOptions, local: readonly LocalCommandOf<FrontendContext>[]) {
    this.executor = options.executor
    this.clock = options.clock
    this.config = options.config
    this.log = options.log
    this.logLevel = options.logLevel ?? { level: 'info' }
    this.certificateEndsMs = options.certificateEndsMs ?? (() => Number.NaN)
    this.acceptPeer = options.acceptPeer ?? null
    this.#refusals = new RefusalReporter(options.clock, (client, reason) =>
      this.log('warn', 'Client connection refused', { event: 'client_refused', client, reason }),
    )
    this.loopClock = new LoopClock(options.clock)
    this.runtime = new RuntimeMonitor(options.clock)
    this.slow = new SlowCommands(options.clock)
    this.executor.backends.statements.onSlow = (execution, processId) =>
      this.log('warn', 'Slow statement', slowStatementFields(execution, processId))
    this.gate = new Gate({
      executor: this.executor,
      clock: this.clock,
      timeoutMs: this.config.commandTimeoutMs,
      clientBytes: this.config.clientBytes,
      memoryCeiling: this.config.memoryCeiling,
      hasHeapRoom: this.config.hasHeapRoom,
      loopClock: this.loopClock,
      flushes: this.flushes,
      statsOf: (name) => this.commands.find(name)?.stats ?? null,
      durationsOf: (kind) => this.commands.durations.of(kind),
      onPause: () => this.#pauseChanged(),
    })
    this.responseBudget = new ResponseBudget(
      this.clock,
      this.executor.scheduler,
      this.config,
      this.gate.budget,
    )
    this.pushes = new PushServices(options, this.clients.resp)
    this.topology = new ClusterTopology(this.executor, this.clock)
    this.backups = new BackupLeases(this)
    this.backupList = new BackupList(this.clock, options.backupPlan ?? (() => null))
    this.clientLimit = new ClientLimit(options.config.maxClients, options.log)
    this.tuning = new Tuning(this.clientLimit)
    this.commands = new CommandIndex<FrontendContext>(
      options.executor.commands.values(),
      local,
      this.loopClock,
      this.slow,
    )
    this.cursors = new ScanCursors(options.executor.status().bootId)
    this.startedAtMs = options.clock.monotonicMs()
    const { password, previousPassword } = options.config
    this.hasPostgresTls = (options.tls?.postgres ?? null) !== null
    this.hasRedisTls = (options.tls?.redis ?? null) !== null
    this.credentials = new Credentials(options.clock, password, previousPassword)
    this.streamChecks = new StreamChecks(this.clock)
    this.tokens = new AuthTokens(options.clock, this.credentials, () => this.executor.status().clusterId)
    this.providers = new ProviderLogins(this, options.config)
    this.rewriteConfig =
      options.rewriteConfig ?? (() => Promise.reject(new Error('rewriting is not supported on this node')))
    this.#sampledAtMs = this.startedAtMs
    this.#sample()
  }

  /** The identity of a client that has not authenticated. */
  get defaultIdentity(): Identity {
    return this.hasPassword ? AS_UNAUTHENTICATED : AS_ROOT
  }

  /** The session in which authentication reads accounts from the cluster. */
  get authSession(): Session {
    this.#authSession ??= this.executor.openSession()
    return this.#authSession
  }

  /** Authorizes an operation that is equivalent to the command `name` without arguments; see Gate.authorize(). */
  authorize(requester: Requester, name: string): Buffer | null {
    return this.gate.authorize(requester, must(this.commands.find(name), name).spec, [])
  }

  get hasPassword(): boolean {
    return this.credentials.hasPassword
  }

  /** Records a rejected client. Each one is counted; logging is rate-limited by host and reason. */
  refused(client: string, reason: string): void {
    this.stats.connectionsRejected++
    this.#refusals.refused(client, reason)
  }

  /** Releases the state of a disconnected RESP client. */
  forget(client: RedisClient): void {
    this.clients.delete(client)
    this.pushes.forget(client)
    this.backups.forget(client)
  }

  /** Makes /readyz report that this node is shutting down. */
  drain(): void {
    this.isDraining = true
  }

  stop(): void {
    this.runtime.stop()
    this.providers.stop()
    for (const hook of this.stopHooks) hook()
    if (this.#authSession !== null) this.executor.closeSession(this.#authSession)
    this.#sampler?.cancel()
    this.#sampler = null
  }

  #pauseChanged(): void {
    for (const client of this.clients.resp.values()) client.review()
  }

  #sample(): void {
    const nowMs = this.clock.monotonicMs()
    this.stats.sample(nowMs)
    this.slow.loopWasLate(nowMs - this.#sampledAtMs - SAMPLE_MS)
    this.#sampledAtMs = nowMs
    // Run after pending input is read: a client that sent something while this process stalled was not idle.
    this.clock.defer(() => this.tuning.enforce(this.clients, this.gate.replies, nowMs))
    // While too much is in flight, it is the node that keeps its clients from sending.
    if (!this.gate.inFlight.isFull) this.gate.arriving.check()
    if (++this.#samples % FILES_EVERY === 0) void this.clientLimit.refresh(this.sockets)
    this.#sampler = this.clock.setTimer(SAMPLE_MS, () => this.#sample())
  }
}
