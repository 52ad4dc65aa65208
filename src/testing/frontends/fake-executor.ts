/**
 * Fake executor for frontend tests: the real engine on an in-memory store, without a cluster. Every write is its own
 * entry. Replies come at once, or when the test releases them.
 */

import type { BackupMetrics } from '../../api/backup-metrics.ts'
import type { BlockingApi } from '../../api/blocking.ts'
import { NO_CACHE } from '../../api/cache-status.ts'
import type {
  AdminRequest,
  EffectsListener,
  ExecuteDone,
  ExecuteOptions,
  ExecuteResult,
  NodeMetrics,
  NodePosition,
  NodeStatus,
  Principal,
  Session,
} from '../../api/execute.ts'
import { type BackupApi, type RandomKeyRange, ROOT, rulesOf } from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'
import type { FileService } from '../../api/files.ts'
import type { Group } from '../../api/group.ts'
import type { ListingDone, ListingOptions } from '../../api/listing.ts'
import type { MemoryCeiling } from '../../api/memory-ceiling.ts'
import type { TopicApi } from '../../api/topics.ts'
import type { WatchCursor, WatchRequest } from '../../api/watch.ts'
import { expireCommand } from '../../engine/cluster/housekeeping.ts'
import type { SettingName } from '../../engine/cluster/settings.ts'
import { commandTable } from '../../engine/commands/command-table.ts'
import { KvEngine } from '../../engine/engine.ts'
import { expiryRangeUntil } from '../../engine/keyspace/expiry-index.ts'
import { stateCommand } from '../../engine/kv/kv-command.ts'
import { mergeCommand } from '../../engine/layers/commands.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import type { Clock } from '../../lib/clock.ts'
import { codedError } from '../../lib/coded-error.ts'
import { Histogram } from '../../lib/histogram.ts'
import { SeededRandom } from '../../lib/random.ts'
import { Scheduler } from '../../lib/scheduler.ts'
import { NodeServices } from '../../node/node-services.ts'
import { type BackupStatus, UNKNOWN_BACKUPS } from '../../protocol/backup-status.ts'
import { type Command, type CommandSpec, decodeCommand } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import type { LiveService } from '../../query/live/live-service.ts'
import type { QueryService } from '../../query/query-service.ts'
import { slotMetrics } from '../../query/replication/slot-metrics.ts'
import { encodeWrite, reportingAccountChange } from '../../replica/authorization-stamps.ts'
import { EffectsHub } from '../../replica/effects-hub.ts'
import { withLayers } from '../../replica/layered-state.ts'
import { randomKeyPosition } from '../../replica/random-key.ts'
import type { AccountService } from '../../services/accounts/account-service.ts'
import type { PasswordRules } from '../../services/accounts/password-rules.ts'
import { BackendRegistry } from '../../services/backend-registry.ts'
import type { Listings } from '../../services/listings.ts'
import type { WatchHub } from '../../services/watches/watch-hub.ts'
import { TunnelLinks } from '../../transport/tunnel-links.ts'
import { SpillDisk } from '../queries/spill-disk.ts'
import { inlineCryptJobs, quickPasswords } from '../sim/password-work.ts'
import { MapStore } from '../storage/map-store.ts'
import { realClock } from './real-clock.ts'

export interface FakeExecutorOptions {
  /** Holds replies until release(). */
  readonly isHolding?: boolean
  readonly watchHistoryBytes?: number
  readonly engineLevel?: number
  readonly memoryCeiling?: MemoryCeiling | undefined
  readonly passwordRules?: () => PasswordRules
  /** By default time does not advance. */
  readonly clock?: Clock
}

export class FakeExecutor implements Executor {
  readonly commands: ReadonlyMap<string, CommandSpec> = commandTable
  readonly scheduler: Scheduler
  readonly engine: KvEngine
  readonly store = new MapStore()
  readonly effects: EffectsHub
  readonly watches: WatchHub
  readonly listings: Listings
  readonly hosts: NodeServices['hosts']
  readonly sql: QueryService
  readonly group: Group
  readonly live: LiveService
  readonly topics: TopicApi
  readonly fileStore: FileService
  readonly accounts: AccountService
  readonly waiting: BlockingApi
  readonly shardMap: Executor['shardMap'] = {
    localState: () => 'serving',
    gateways: () => [],
    onChange: () => () => {},
    status: () => null,
    report: () => null,
  }
  readonly tunnels: Executor['tunnels']
  readonly backends = new BackendRegistry({
    clock: realClock,
    random: new SeededRandom(2),
    self: 1,
    nodeName: 'n1',
    peers: () => [],
    send: () => false,
  })
  /** The commands received while `isRecording`, oldest first. */
  readonly seen: { command: Command; options: ExecuteOptions }[] = []
  isRecording = false
  isHolding: boolean
  /** Committed layers wait for mergeStep(), instead of being merged at once. */
  holdsMerges = false
  /** Overrides of status(). */
  readonly spillDisk = new SpillDisk(setImmediate)
  overrides: Partial<NodeStatus> = {}
  /** What position() reports while this node is not the leader. */
  sinceLedMs = Infinity
  hasCaughtUp = true
  shutdowns: boolean[] = []
  /** A store in memory has no files. */
  backups: BackupApi = {
    open: (_options, done) => done(codedError('NOT_READY', 'it has no tables'), undefined),
  }
  openSessions = 0
  replicas = 0
  /** What takeExecutedMs() returns next. */
  executedMs = 0
  #held: (() => void)[] = []
  readonly #leaderListeners = new Set<() => void>()
  #lastSession = 0
  #sequence = 0
  #nowMs = 1_700_000_000_000

  constructor(options: FakeExecutorOptions = {}) {
    this.isHolding = options.isHolding ?? false
    this.engine = new KvEngine(this.store)
    this.engine.raiseLevel(options.engineLevel ?? ENGINE_LEVEL)
    this.engine.openSession(1, 1, 'boot')
    this.effects = new EffectsHub(this.engine)
    const clock = options.clock ?? {
      monotonicMs: () => 0,
      wallMs: () => 0,
      uptimeMs: () => 0,
      setTimer: () => ({ cancel() {} }),
      defer: setImmediate,
    }
    this.scheduler = new Scheduler(clock)
    this.group = this.#group()
    const services = new NodeServices(this.group, {
      self: 1,
      clock,
      blockingClock: realClock,
      scheduler: this.scheduler,
      random: new SeededRandom(1),
      passwordWork: quickPasswords(clock),
      cryptJobs: inlineCryptJobs(clock),
      passwordRules: options.passwordRules,
      watchHistoryBytes: options.watchHistoryBytes ?? limits.watchHistoryBytes,
      memoryCeiling: options.memoryCeiling,
      temporaryFiles: this.spillDisk.options,
      backends: this.backends,
      shardMap: this.shardMap,
      peers: new TunnelLinks(realClock, (_, done) => realClock.defer(() => done(null))),
      sessions: this,
      status: () => this.status(),
      files: () => null,
      onBug: (error) => {
        throw error
      },
    })
    this.hosts = services.hosts
    this.tunnels = services.tunnels
    this.hosts.statistics.isAutomatic = false
    this.watches = services.watches
    this.listings = services.listings
    this.accounts = services.accounts
    this.sql = services.sql
    this.fileStore = services.fileStore
    this.live = services.live
    this.topics = services.topics
    this.waiting = services.waiting
  }

  /** A group that is always between two entries, and runs no leader jobs. */
  #group(): Group {
    const { engine, store } = this
    return {
      id: 0,
      state: engine,
      cluster: { members: [], voters: [1], leader: 1, appliedIndex: 0 },
      nodeSession: 1,
      returnedRows: engine.returned,
      logTimeMs: () => engine.stampMs,
      leaderTimeMs: () => engine.stampMs,
      execute: (command, options, done) => this.execute(command, options, done),
      submit: ({ code, args }, done) => {
        this.effects.setAuthor(null)
        done({ reply: engine.executeWrite({ code, database: 0, args }, 1, ++this.#sequence), error: null })
      },
      ownReadOptions: (consistency) => {
        const session = { id: 0, closed: false, lastWrite: 0 }
        return { session, consistency, deadlineMs: Number.POSITIVE_INFINITY, principal: ROOT }
      },
      hasPendingWrite: () => false,
      sendHeartbeats: () => {},
      syncLocks: (done) => done(),
      readBarrier: (options, done) => this.execute(stateCommand(0), options, ({ error }) => done(error)),
      snapshot: (options, done) =>
        this.execute(options.barrier ?? stateCommand(0), options, ({ error }) =>
          done(error ?? withLayers(store.pin(), engine.layers.merging, this.scheduler)),
        ),
      pinAfterEntry: (done) =>
        queueMicrotask(() => done(withLayers(store.pin(), engine.layers.merging, this.scheduler))),
      seek: ({ from }) => from,
      sizeOf: ({ from, to }, onSample) => store.sizeOf(from, to, onSample),
      readRange: ({ from, to }, limit, done) => done(null, store.range(from, to, limit)),
      checkpoint: (done) => done(null),
      retainLog: () => {
        throw new Error('A fake group has no log')
      },
      discardLog: () => 0,
      admin: (request, done) => this.admin(request, done),
      listen: (listener) => this.listen(listener),
      wantRows: (tables) => engine.wantRows(tables),
      addLeaderJob: () => {},
    }
  }

  /** The clock skew that measurements() reports. */
  clockSkewMs = 0
  backupStatus: BackupStatus = UNKNOWN_BACKUPS
  /** The backup metrics that measurements() reports. */
  backupFigures: BackupMetrics = {
    everyMs: 3_600_000,
    isRunning: false,
    isFailing: false,
    lastMs: 1_700_000_000_000,
    durationMs: 12_000,
    failures: 0,
    damaged: 0,
    logMs: 1_700_000_060_000,
  }

  get held(): number {
    return this.#held.length
  }

  execute(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    if (this.isRecording) this.seen.push({ command, options })
    const answer = reportingAccountChange(options.principal, done)
    const run = (): void => answer(this.#run(command, options))
    if (this.isHolding) this.#held.push(run)
    else run()
  }

  /** Runs what is held: the oldest `count`, or all. */
  release(count = this.#held.length): void {
    for (const run of this.#held.splice(0, count)) run()
  }

  /** Runs what was held last. */
  releaseLast(): void {
    this.#held.pop()?.()
  }

  /** Advances log time. */
  pass(ms: number): void {
    this.#nowMs += ms
    this.engine.beginEntry(this.#nowMs)
  }

  /** Advances time by a millisecond and deletes the expired keys, as the leader would. */
  expireDue(): void {
    this.engine.beginEntry(++this.#nowMs)
    const { from, to } = expiryRangeUntil(this.#nowMs)
    const due = this.store.range(from, to, 1_000)
    this.effects.setAuthor(null)
    this.engine.executeWrite({ database: 0, ...expireCommand(due) }, 1, ++this.#sequence)
  }

  /** Runs one step of a merge, as the leader would. Returns false if there is none. */
  mergeStep(): boolean {
    const [layer] = this.engine.layers.merging
    if (layer !== undefined) this.group.submit(mergeCommand(layer), () => {})
    return layer !== undefined
  }

  readonly shardCount = 0

  whenStarted(listener: () => void): void {
    listener()
  }

  setRedisClusterAddress(): void {
    throw new Error('The fake executor has no shards')
  }

  openSession(): Session {
    this.openSessions++
    return { id: ++this.#lastSession, closed: false, lastWrite: 0 }
  }

  closeSession(session: Session): void {
    session.closed = true
    this.openSessions--
    this.waiting.leave(session)
  }

  listen(listener: EffectsListener): () => void {
    return this.effects.listen(listener)
  }

  wantNotifications(classes: number): void {
    this.engine.wantNotifications(classes)
  }

  awaitShards(_options: ExecuteOptions, done: (behind: null) => void): void {
    done(null)
  }

  setting(name: SettingName): string | null {
    return this.engine.setting(name)
  }

  status(): NodeStatus {
    return {
      ...baseStatus(),
      keyspace: this.engine.keyspace(),
      revision: this.engine.revision,
      quorumLost: this.overrides.quorum === false,
      checks: (this.overrides.reasons ?? []).map((failure) => ({ name: 'fake', failure })),
      ...this.overrides,
    }
  }

  watchLeader(listener: () => void): () => void {
    this.#leaderListeners.add(listener)
    return () => this.#leaderListeners.delete(listener)
  }

  /** Overrides status(), and reports a change of the leader. */
  changeLeader(overrides: Partial<NodeStatus>): void {
    this.overrides = overrides
    for (const listener of this.#leaderListeners) listener()
  }

  randomKeyRange(database: number, fraction: number): RandomKeyRange {
    return randomKeyPosition(this, database, fraction)
  }

  get oldestWatchRevision(): number {
    return this.watches.history.oldestRevision
  }

  position(): NodePosition {
    const { name, leader, term, appliedIndex, revision, engineLevel } = this.status()
    const sinceLedMs = leader === name ? 0 : this.sinceLedMs
    return {
      node: name,
      leader,
      term,
      appliedIndex,
      revision,
      engineLevel,
      sinceLedMs,
      hasCaughtUp: this.hasCaughtUp,
    }
  }

  openListing(options: ListingOptions, done: ListingDone): void {
    this.listings.open(options, done)
  }

  watch(options: WatchRequest, onReady: () => void, principal?: Principal): WatchCursor | null {
    return this.watches.open(options, onReady, principal)
  }

  measurements(): NodeMetrics {
    const backups = this.backupFigures
    const stages = { queued: new Histogram(), applied: new Histogram() }
    const watches = { open: 0, historyBytes: 0, oldestRevision: 0 }
    return {
      stages,
      slots: slotMetrics(this.hosts.meta.group.state),
      spills: this.hosts.meta.temporaryFiles.metrics,
      logSync: new Histogram(),
      peers: [],
      clockSkewMs: this.clockSkewMs,
      uncountedOutageMs: 0,
      jobs: [{ name: 'key_expiry', rowsRead: 0, commands: 0, failures: 0 }],
      watches,
      backups,
      backupStatus: this.backupStatus,
    }
  }

  takeExecutedMs(): number {
    const ms = this.executedMs
    this.executedMs = 0
    return ms
  }

  readonly takeScriptCommands = () => this.engine.takeScriptCommands()

  admin(_request: AdminRequest, done: (error: string | null) => void): void {
    done('a fake executor has no cluster')
  }

  replicasHolding(_session: Session): number {
    return this.replicas
  }

  shutdown(now: boolean): void {
    this.shutdowns.push(now)
  }

  #run(command: Command, options: ExecuteOptions): ExecuteResult {
    if (command.spec.kind === 'read') {
      const outcome = this.engine.executeRead(command, this.engine.stampMs, false, rulesOf(options.principal))
      if (outcome.kind === 'reply') return { reply: outcome.reply, error: null }
      throw new Error('A read at the stamp never needs a tick')
    }
    this.engine.beginEntry(++this.#nowMs)
    const sequence = ++this.#sequence
    this.effects.setAuthor(options.session)
    const write = decodeCommand(encodeWrite(command, options), 0)
    const reply = this.engine.executeWrite(write, 1, sequence, true)
    this.engine.advanceFloor(1, sequence + 1)
    while (!this.holdsMerges && this.mergeStep());
    return { reply, error: null }
  }
}

function baseStatus(): NodeStatus {
  return {
    name: 'node1',
    peerId: 1,
    clusterId: 'c1',
    bootId: 'b1',
    version: '0.0.0-test',
    machine: null,
    role: 'leader',
    term: 3,
    leader: 'node1',
    leaderRedisAddress: '127.0.0.1:6379',
    leaderHttpAddress: '127.0.0.1:8080',
    redisAddress: '127.0.0.1:6379',
    httpAddress: '127.0.0.1:8080',
    commitIndex: 42,
    appliedIndex: 42,
    lastIndex: 42,
    firstIndex: 1,
    revision: 0,
    engineLevel: ENGINE_LEVEL,
    confState: { voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
    peers: [],
    quorum: true,
    quorumLost: false,
    keyspace: [],
    cache: NO_CACHE,
    groups: [
      {
        ...{ id: 0, role: 'leader', term: 3, leader: 'node1', voters: ['node1'], learners: [], quorum: true },
        ...{ firstIndex: 1, lastIndex: 42, commitIndex: 42, appliedIndex: 42, lagEntries: 0, lagMs: 0 },
        ...{ catalogVersion: 0, storeBytes: 0, logBytes: 0, preferredLeader: '', isCaughtUp: true },
        ...{ keyspace: [], cache: NO_CACHE, libraryTotals: { libraries: 0, functions: 0 } },
      },
    ],
    libraryTotals: { libraries: 0, functions: 0 },
    space: 'ok',
    ready: true,
    reasons: [],
    checks: [],
    counters: {},
  }
}
