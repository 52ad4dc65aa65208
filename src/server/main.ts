/**
 * The composition root: turns a configuration into a running node. It builds the real seams, opens the node and its
 * frontends, and owns the ways in which the process may exit: gracefully on a signal or SHUTDOWN (R17), and immediately
 * on a second signal, when the log cannot be written (R6), or when its disk hangs for good (R4).
 */
import { closeSync, openSync } from 'node:fs'
import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { isatty } from 'node:tty'
import type { BackupPlan } from '../api/backup-plan.ts'
import type { Executor } from '../api/executor.ts'
import type { MachineMetrics } from '../api/machine-metrics.ts'
import { MemoryCeiling } from '../api/memory-ceiling.ts'
import { type Frontends, openFrontends } from '../frontends/frontends.ts'
import type { Credentials } from '../frontends/security/credentials.ts'
import { defaultFrontendConfig } from '../frontends/settings/config.ts'
import type { Clock } from '../lib/clock.ts'
import { errorCode } from '../lib/coded-error.ts'
import { bracketed, formatHostPort, parseHostPort } from '../lib/host-port.ts'
import type { Logger } from '../lib/logger.ts'
import type { Node } from '../node/node.ts'
import type { NodeSettings } from '../node/node-options.ts'
import { openNode } from '../node/open-node.ts'
import type { Timing } from '../replica/timing.ts'
import { backupPlans, backupRootOf } from './backup-plan.ts'
import { CACHE_FIELDS } from './cache-fields.ts'
import { CacheFlags } from './cache-flags.ts'
import type { NodeConfig } from './config.ts'
import { ownPeerAddress } from './config-compat.ts'
import { ConfigFile, type FileValues } from './config-rewrite.ts'
import { fileKey, settings } from './config-settings.ts'
import { dnsNameIn } from './config-values.ts'
import { writeContainerPorts } from './container-ports.ts'
import {
  allocateYoung,
  budgetCheck,
  collectWithin,
  hasHeapRoom,
  letHeapGrow,
  shrinkWhenIdle,
  useSmallSlabs,
} from './gc-tuning.ts'
import { keepCodeThroughPauses, tuneCompilers } from './jit-tuning.ts'
import { fileJobCatalogModule, jobCatalogModule } from './job-catalog.ts'
import { LiveConfig, type LiveParts } from './live-config.ts'
import { type NodeLog, type NodeLogLevel, openLog } from './logging.ts'
import { buildDate, packageFile, packageVersion } from './package-file.ts'
import { lostPasswordProblem, recordPassword } from './password-marker.ts'
import { warnOfPasswordlessRoot } from './passwordless-root.ts'
import type { ImagePorts } from './postgres-image.ts'
import { forbidDiscarding } from './postgres-volume.ts'
import { exportStore } from './s3/s3-object-store.ts'
import { killSelf } from './seams/kill-self.ts'
import { realPasswordWork } from './seams/password-work.ts'
import { RealClock } from './seams/real-clock.ts'
import { RealConnection } from './seams/real-connection.ts'
import { RealDisk } from './seams/real-disk.ts'
import { RealJobs } from './seams/real-jobs.ts'
import { RealNetwork } from './seams/real-network.ts'
import { RealRandom } from './seams/real-random.ts'
import { RealResolver } from './seams/real-resolver.ts'
import { startFailure } from './start-failure.ts'
import { NodeTls } from './tls/node-tls.ts'

/** R17: how long another node has to take over leadership. */
const LEADER_TRANSFER_MS = 1_000
/** A shutdown that hangs is cut short after this long. */
const SHUTDOWN_MS = 8_000
/** How long the ports of a single node stay closed for a change of its cache flags. */
const CACHE_FLAGS_MS = 5_000
const EXIT_FAILED = 1

/** Hooks for a node that runs for a host application (embedded-main.ts). */
export interface Embedding {
  /** Receives the log instead of standard output. */
  readonly writeLog: (line: string) => void
  /** Called when all ports are open. */
  readonly onListening: (node: Node, frontends: Frontends) => void
}

/** Hooks for a container that replaces PostgreSQL's or Redis'. If one rejects, the node does not start. */
export interface NodeInitializer {
  readonly trustsPostgresClients: boolean
  readonly postgresDefaults?: Readonly<Record<string, string>>
  readonly ports: ImagePorts
  /** Called before the data directory is opened. */
  prepare(logger: Logger): Promise<void>
  /** Called before the client ports are opened. */
  run(node: Executor, clock: Clock, logger: Logger): Promise<void>
}

export interface RunningNode {
  readonly logger: Logger
  /** Resolves to the HTTP port once it is open, and otherwise never. */
  readonly httpPort: Promise<number>
  /** Whether a change of the cache flags has yet to reach the cluster. */
  hasPendingFlags(): boolean
  /** R17. With `now`, leadership is not transferred first. */
  shutDown(reason: string, now: boolean): void
}

/**
 * Runs one node until the process exits. `read` reloads its configuration on SIGHUP (live-config.ts). `configFile` is
 * the file that CONFIG REWRITE changes, or ''. A startup error is logged, and the process exits with status 1.
 */
export function runNode(
  config: NodeConfig,
  read: LiveParts['read'],
  configFile = '',
  embedding: Embedding | null = null,
  initializer: NodeInitializer | null = null,
): RunningNode {
  return new NodeProcess(config, read, configFile, embedding, initializer).start()
}

class NodeProcess {
  readonly #config: NodeConfig
  readonly #read: LiveParts['read']
  /** An absolute path, or ''. */
  readonly #configFile: string
  readonly #embedding: Embedding | null
  readonly #initializer: NodeInitializer | null
  readonly #log: NodeLog
  readonly #clock = new RealClock()
  #memoryCeiling: MemoryCeiling | undefined
  #node: Node | null = null
  #frontends: Frontends | null = null
  #cacheFlags: CacheFlags | null = null
  #isShuttingDown = false
  #onHttpPort: (port: number) => void = () => {}
  #movablePorts: ImagePorts['movable'] = []
  /** Sampled at startup, because a closed terminal no longer counts as one. */
  readonly #isInTerminal = isatty(0)
  readonly #logsToTerminal = isatty(1)
  /** The log went to a terminal that has been closed. */
  #isLogLost = false

  constructor(
    config: NodeConfig,
    read: LiveParts['read'],
    configFile: string,
    embedding: Embedding | null,
    initializer: NodeInitializer | null,
  ) {
    this.#initializer = initializer
    this.#embedding = embedding
    this.#config = config
    this.#read = read
    this.#configFile = configFile === '' ? '' : resolve(configFile)
    this.#log = openLog({
      level: config.logLevel,
      format: config.logFormat,
      node: config.nodeId || hostname(),
      write: embedding?.writeLog,
    })
  }

  start(): RunningNode {
    process.title = `kvorum ${this.#config.nodeId}`.trim()
    useSmallSlabs()
    // With --memory, accept more frequent garbage collections to use less memory.
    const { memory } = this.#config
    if (memory !== 0) {
      collectWithin(memory)
      this.#memoryCeiling = new MemoryCeiling(memory, budgetCheck(memory))
    }
    for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => this.#onSignal(signal))
    void this.#prepareAndOpen()
    return {
      logger: this.#log.logger,
      httpPort: new Promise((resolve) => {
        this.#onHttpPort = resolve
      }),
      hasPendingFlags: () => this.#cacheFlags?.isPending === true,
      shutDown: (reason, now) => this.#shutDown(reason, now),
    }
  }

  async #prepareAndOpen(): Promise<void> {
    try {
      const movable = this.#initializer?.ports.movable ?? []
      // Without the file, the health check would ask whichever server has the default port.
      if (movable.length > 0 && writeContainerPorts({})) this.#movablePorts = movable
      if (this.#initializer !== null) await this.#initializer.prepare(this.#log.logger)
      this.#open()
    } catch (error) {
      this.#failToStart(error as Error)
    }
  }

  /** Throws if the password is lost, or if the certificate or the S3 settings cannot be used. */
  #open(): void {
    const { logger } = this.#log
    const setLogLevel = (level: NodeLogLevel): void => {
      this.#log.level = level
    }
    const config = this.#config
    const problem = lostPasswordProblem(config)
    if (problem !== null) throw new Error(problem)
    const tls = config.tlsCert === '' ? null : new NodeTls(config, this.#clock, logger)
    const credentials = (): Credentials | null => this.#frontends?.frontend.credentials ?? null
    const live = new LiveConfig(config, { logger, setLogLevel, tls, credentials, read: this.#read })
    process.on('SIGHUP', () => this.#onHangUp(live))
    const seams = {
      clock: this.#clock,
      random: new RealRandom(),
      disk: new RealDisk(),
      network: new RealNetwork(tls?.peers ?? null, new RealResolver(config.dnsServers)),
      jobs: new RealJobs(jobCatalogModule),
      logJobs: new RealJobs(jobCatalogModule),
      cryptJobs: new RealJobs(jobCatalogModule),
      fileJobs: new RealJobs(fileJobCatalogModule),
      passwordWork: realPasswordWork(),
      objects: exportStore(config.storageS3, new RealRandom()),
    }
    seams.disk.prepare()
    const backupPlan = backupPlans(() => live.config, seams)
    openNode(
      {
        settings: {
          ...nodeSettings(config),
          ...(this.#isClosed('peerPort') && { peerListen: null }),
          clusterSecrets: live.clusterSecrets,
          backups: backupPlan,
          requestedBackups: () => backupRootOf(live.config, seams),
          passwordRules: () => live.config,
          memoryCeiling: this.#memoryCeiling,
        },
        seams,
        logger: this.#log.logger,
        version: packageVersion(),
        machine: machineMetrics,
        onFatal: (error) => this.#fail(error),
        onDead: () => this.#die(),
        onShutdown: (now) => this.#shutDown(now ? 'SHUTDOWN NOW' : 'SHUTDOWN', now),
      },
      (error, node) => {
        if (error !== null) return this.#failToStart(error)
        this.#node = node
        void this.#openFrontends(node, live, tls, backupPlan, seams.disk)
      },
    )
  }

  async #openFrontends(
    node: Node,
    live: LiveConfig,
    tls: NodeTls | null,
    backupPlan: () => BackupPlan | null,
    disk: RealDisk,
  ): Promise<void> {
    const { host, advertiseRedis, advertiseHttp } = this.#config
    const { logger } = this.#log
    try {
      await (this.#initializer?.run(node, this.#clock, logger) ?? forbidDiscarding(this.#config.data))
      recordPassword(live.config, logger)
      await this.#applyCacheFlags(node, live, disk)
      if (this.#isShuttingDown) return
      const frontends = await openFrontends({
        executor: node,
        clock: this.#clock,
        config: {
          ...defaultFrontendConfig,
          ...this.#config,
          password: live.config.password,
          previousPassword: live.config.previousPassword,
          memoryCeiling: this.#memoryCeiling,
          hasHeapRoom,
          trustsPostgresClients: this.#initializer?.trustsPostgresClients ?? false,
          postgresDefaults: this.#initializer?.postgresDefaults ?? {},
          hasHttpPort: !this.#isClosed('httpPort'),
          parameters: frontendParameters(this.#config),
          configFile: this.#configFile,
          dataDirectory: resolve(this.#config.data),
          commandTimeoutMs: 2 * this.#config.holdMs,
          buildDate: buildDate(),
          consoleDirectory: packageFile('dist/program/console'),
        },
        log: (level, message, fields) => logger[level](message, fields),
        logLevel: this.#log,
        backupPlan,
        movablePorts: this.#movablePorts,
        onListenFailure: (error) => this.#failToStart(error),
        ...(this.#configFile === '' ? {} : { rewriteConfig: this.#configRewriter(live) }),
        ...(tls === null ? {} : { tls: tls.ports, certificateEndsMs: () => tls.endsAtMs }),
        acceptPeer: this.#config.hasPeerPort ? null : (socket) => node.acceptPeer(new RealConnection(socket)),
      })
      this.#frontends = frontends
      if (this.#movablePorts.length > 0) writeContainerPorts(frontends)
      this.#tuneRuntime(node, frontends)
      node.setAddresses(
        advertiseRedis || `${bracketed(host)}:${frontends.redisPort}`,
        this.#isClosed('httpPort') ? '' : advertiseHttp || `${bracketed(host)}:${frontends.httpPort}`,
        sentinelAddress(this.#config, frontends),
      )
      logger.info('Node is up', {
        event: 'node_started',
        redis: frontends.redisPort,
        ...(this.#isClosed('httpPort') ? {} : { http: frontends.httpPort }),
        ...(frontends.postgresPort === null ? {} : { postgres: frontends.postgresPort }),
        ...(frontends.sentinelPort === null ? {} : { sentinel: frontends.sentinelPort }),
        ...(this.#isClosed('peerPort') ? {} : { peer: node.peerPort }),
        pid: process.pid,
      })
      if (frontends.postgresPort === null && this.#initializer === null)
        logger.info('The PostgreSQL port is off. To turn it on, start with --postgres-port 5432', {
          event: 'postgres_port_off',
        })
      if (!this.#isClosed('httpPort')) this.#onHttpPort(frontends.httpPort)
      this.#embedding?.onListening(node, frontends)
      if (live.config.password === '')
        warnOfPasswordlessRoot(node, this.#clock, (message) =>
          logger.warn(message, { event: 'root_password_missing' }),
        )
    } catch (error) {
      this.#failToStart(error as Error)
    }
  }

  /** Once a flag has changed, V8 rejects the bytecode built into Node.js, which doubles the cost of a new thread. */
  #tuneRuntime({ groups }: Node, { frontend }: Frontends): void {
    allocateYoung()
    tuneCompilers()
    keepCodeThroughPauses()
    // A follower is in use even if it has no clients.
    const applied = (): number => groups.all.reduce((sum, group) => sum + group.position().appliedIndex, 0)
    shrinkWhenIdle(() => frontend.gate.inFlight.admitted + applied())
    if (this.#config.memory === 0) letHeapGrow()
  }

  /** The first client of a single node sees the new limit. A member of a cluster cannot wait for the others. */
  async #applyCacheFlags(node: Node, { config }: LiveConfig, disk: RealDisk): Promise<void> {
    const clock = this.#clock
    this.#cacheFlags = new CacheFlags({ node, folder: config.data, disk, clock, logger: this.#log.logger })
    const applied = this.#cacheFlags.apply(config)
    if (config.cluster.length > 0) return
    await Promise.race([applied, new Promise<void>((done) => clock.setTimer(CACHE_FLAGS_MS, done))])
  }

  #configRewriter(live: LiveConfig): (values: FileValues) => Promise<void> {
    const file = new ConfigFile(this.#configFile)
    return async (values) => {
      await file.rewrite(values)
      if (!CACHE_FIELDS.some((name) => values.has(fileKey(settings[name].flag)))) return
      live.reloadCacheFlags()
      void this.#cacheFlags?.apply(live.config)
    }
  }

  #isClosed(port: ImagePorts['closed'][number]): boolean {
    return this.#initializer?.ports.closed.includes(port) === true
  }

  #onSignal(signal: string): void {
    if (this.#isShuttingDown) return this.#exit(0)
    this.#shutDown(signal, false)
  }

  /** A daemon reloads its configuration. A node whose terminal was closed exits, as it would by default. */
  #onHangUp(live: LiveConfig): void {
    if (this.#isShuttingDown) return
    if (!this.#isInTerminal || hasTerminal()) {
      live.reload()
      void this.#cacheFlags?.apply(live.config)
      return
    }
    this.#isLogLost = this.#logsToTerminal
    this.#shutDown('the terminal was closed', false)
  }

  /** R17: transfers leadership first, then closes the frontends, then everything else. */
  #shutDown(reason: string, now: boolean): void {
    if (this.#isShuttingDown) return
    this.#isShuttingDown = true
    this.#log.logger.info('Shutting down', { event: 'shutting_down', reason })
    const node = this.#node
    if (node === null) return this.#exit(0)
    setTimeout(() => this.#exit(0), SHUTDOWN_MS).unref()
    this.#frontends?.drain()
    node.leave(now ? 0 : LEADER_TRANSFER_MS, () =>
      this.#closeFrontends(() => node.close(() => this.#exit(0))),
    )
  }

  #closeFrontends(done: () => void): void {
    if (this.#frontends === null) done()
    else this.#frontends.close(done)
  }

  #failToStart(error: Error): void {
    this.#end('start_failed', 'The node cannot start', startFailure(error, this.#config), errorCode(error))
  }

  #fail(error: Error): void {
    this.#end('fatal_error', 'The node is stopping after a fatal error', error.message, errorCode(error))
  }

  #end(event: string, message: string, error: string, code: string): void {
    this.#log.logger.error(message, { event, error, ...(code === '' ? {} : { code }) })
    this.#exit(EXIT_FAILED)
  }

  #die(): void {
    this.#log.logger.error('The log disk has not responded for 30 s; exiting', { event: 'log_disk_hung' })
    this.#log.flush()
    this.#node?.closeSockets()
    killSelf()
  }

  #exit(status: number): void {
    // A normal exit would also retry writing the log forever.
    if (this.#isLogLost) killSelf()
    this.#log.flush()
    if (this.#node?.isExitBlocked === true) killSelf()
    process.exit(status)
  }
}

/** Clients that reach the Redis port under an advertised host need that host for the Sentinel port too. */
function sentinelAddress(config: NodeConfig, { sentinelPort }: Frontends): string | undefined {
  if (sentinelPort === null) return undefined
  const host = parseHostPort(config.advertiseRedis)?.host ?? config.host
  return config.advertiseSentinel || formatHostPort(host, sentinelPort)
}

/** The initial CONFIG parameters, by their Redis names. */
function frontendParameters(config: NodeConfig): Record<string, string> {
  return {
    timeout: config.clientTimeout,
    'client-output-buffer-limit': config.clientOutputBufferLimit,
    'slowlog-log-slower-than': config.slowlogLogSlowerThan,
    'slowlog-max-len': config.slowlogMaxLen,
    'log-min-duration-statement': config.logMinDurationStatement,
    'latency-monitor-threshold': config.latencyMonitorThreshold,
  }
}

export function nodeSettings(config: NodeConfig): NodeSettings {
  const found = dnsNameIn(config.cluster)
  return {
    ...config,
    cluster: found === null ? config.cluster : [],
    discovery:
      found === null ? null : { ...found, port: found.port ?? config.peerPort, expect: config.expect },
    name: config.nodeId,
    failureDomain: config.failureDomain || hostname(),
    folder: config.data,
    storageRoot: resolve(config.storageRoot === '' ? `${config.data}/storage` : config.storageRoot),
    peerListen: config.hasPeerPort ? { host: config.host, port: config.peerPort } : null,
    peerAddress: ownPeerAddress(config),
    redisAddress: config.advertiseRedis,
    httpAddress: config.advertiseHttp,
    slotKeepBytes: config.maxSlotWalKeepSize,
    timing: timingOf(config),
  }
}

/** A silence that is too short to start an election must not cause commands to be rejected. */
function timingOf({ electionTimeoutMs, heartbeatMs, silenceMs, holdMs }: NodeConfig): Timing {
  return {
    electionMs: electionTimeoutMs,
    heartbeatMs,
    silenceMs: Math.max(silenceMs, 2 * electionTimeoutMs),
    holdMs,
  }
}

/** Whether the process still has a controlling terminal. */
function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'))
    return true
  } catch {
    return false
  }
}

function machineMetrics(): MachineMetrics {
  return {
    hostname: hostname(),
    os: process.platform,
    arch: process.arch,
    memoryBytes: process.memoryUsage.rss(),
    uptimeSeconds: process.uptime(),
  }
}
