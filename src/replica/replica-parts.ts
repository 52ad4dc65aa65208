/**
 * Makes the parts of a replica and connects them: each gets what it needs of the others as calls. What they do, and in
 * which order, is the turn's (replica.ts).
 */
import { RaftCore } from '../raft/core.ts'
import { loadAppliedState, saveAppliedState, snapshotMetaOf } from './applied-state.ts'
import { Applier } from './applier.ts'
import { ApplyLag } from './apply-lag.ts'
import { ClientSide } from './clients/client-side.ts'
import { ClusterEntries } from './cluster-entries.ts'
import { LogRetention } from './durable/log-retention.ts'
import { Persister } from './durable/persister.ts'
import { SnapshotIntake } from './durable/snapshot-intake.ts'
import { ElectionLog } from './election-log.ts'
import { EntryStages } from './entry-stages.ts'
import { Reachability } from './guards/reachability.ts'
import { levelOf } from './leader/cluster-version.ts'
import { LeaderSide } from './leader/leader-side.ts'
import { Configuration } from './members/configuration.ts'
import { ReadsAhead } from './reads-ahead.ts'
import { leaderLink, originLink, wireHandlers } from './replica-links.ts'
import type { ReplicaOptions } from './replica-options.ts'
import { LogTime } from './time/log-time.ts'
import { SlicedQueue } from './time-slice.ts'
import { coreTicks } from './timing.ts'
import { Wire } from './wire.ts'

/** What the parts ask of the turn, or tell it. */
export interface Turn {
  /** There is something to do: a turn comes. */
  schedule(): void
  /** The core has something to do that cannot wait for the next turn. */
  pump(): void
  /** Everything up to the Ready of this number is durable, with its newest entry (0: it has none). */
  durable(number: number, lastIndex: number): void
  /** The entry at `index` is applied. */
  applied(index: number): void
}

export class ReplicaParts {
  readonly configuration: Configuration
  readonly reachability: Reachability
  readonly core: RaftCore
  readonly elections: ElectionLog
  readonly stages = new EntryStages()
  readonly wire: Wire
  readonly persister: Persister
  readonly readsAhead: ReadsAhead
  readonly time: LogTime
  readonly clients: ClientSide
  readonly leaderSide: LeaderSide
  readonly retention: LogRetention
  readonly entries: ClusterEntries
  readonly applier: Applier
  readonly lag: ApplyLag
  readonly intake: SnapshotIntake
  readonly #options: ReplicaOptions
  readonly #turn: Turn

  constructor(options: ReplicaOptions, turn: Turn) {
    const { group, self, clock, log, logger, transport, initial, timing } = options
    this.#options = options
    this.#turn = turn
    this.configuration = new Configuration(initial.confState, initial.members)
    this.reachability = this.#makeReachability()
    loadAppliedState({ ...options, configuration: this.configuration })
    this.core = this.#makeCore()
    this.elections = new ElectionLog(
      logger,
      (peer) => this.configuration.member(peer)?.name ?? '',
      () => clock.monotonicMs(),
    )
    const handlers = wireHandlers(this, clock)
    this.wire = new Wire({ group, self: self.peerId, transport, logger, handlers })
    this.persister = new Persister(log.group(group), (number, lastIndex) => turn.durable(number, lastIndex))
    this.readsAhead = new ReadsAhead(options.engine, options.store)
    this.time = this.#makeTime()
    this.clients = this.#makeClientSide()
    this.leaderSide = this.#makeLeaderSide()
    this.retention = this.#makeRetention()
    this.entries = this.#makeEntries()
    this.applier = this.#makeApplier()
    this.lag = new ApplyLag(
      { core: this.core, applier: this.applier, stalledMs: timing.holdMs },
      clock.monotonicMs(),
    )
    this.intake = this.#makeIntake()
    this.#connectStorage()
    this.entries.keepLevel()
  }

  #makeReachability(): Reachability {
    const { self, transport, timing } = this.#options
    return new Reachability({
      self: self.peerId,
      configuration: this.configuration,
      lastHeardMs: (peer) => transport.lastHeardMs(peer),
      silenceMs: timing.silenceMs,
      firstMs: timing.holdMs,
    })
  }

  #makeCore(): RaftCore {
    const { group, self, random, log, store, timing, coreLimits = {} } = this.#options
    return new RaftCore({
      group,
      peerId: self.peerId,
      log: log.group(group),
      random: random.fork('raft'),
      hardState: log.recovered(group).hardState,
      confState: this.configuration.confState,
      appliedIndex: store.manifestIndex,
      ...coreTicks(timing),
      limits: coreLimits,
    })
  }

  #makeTime(): LogTime {
    const { self, transport } = this.#options
    return new LogTime({
      ...this.#options,
      self: self.peerId,
      core: this.core,
      configuration: this.configuration,
      send: (to, frame) => this.wire.clock(to, frame),
      levelOf: (peer) => levelOf(transport, peer),
      level: () => this.leaderSide.reign.level,
      proposeTick: () => this.leaderSide.reign.proposeTick(),
    })
  }

  #makeClientSide(): ClientSide {
    const { self, clock, timing } = this.#options
    return new ClientSide({
      ...this.#options,
      self: self.peerId,
      link: leaderLink(this, this.#options),
      readQueue: new SlicedQueue({ clock, onOverrun: () => this.#sendHeartbeats() }),
      hasQuorum: () => this.reachability.hasQuorum(),
      nowMs: clock.monotonicMs(),
      holdMs: timing.holdMs,
      staleMs: () => this.time.staleMs(),
      schedule: () => this.#turn.schedule(),
    })
  }

  #makeLeaderSide(): LeaderSide {
    const { self, timing, engineLevelMax, transport } = this.#options
    return new LeaderSide({
      ...this.#options,
      self: self.peerId,
      core: this.core,
      configuration: this.configuration,
      time: this.time,
      link: originLink(this, this.#options),
      holdMs: timing.holdMs,
      levelMax: engineLevelMax,
      levelOf: (peer) => levelOf(transport, peer),
      schedule: () => this.#turn.schedule(),
      pump: () => this.#turn.pump(),
    })
  }

  #makeRetention(): LogRetention {
    const { engine, trailingLogBytes, archivedIndex } = this.#options
    return new LogRetention({
      ...this.#options,
      trailingBytes: trailingLogBytes,
      neededIndex: () => Math.min(this.leaderSide.sender.lowestIndex(), archivedIndex()),
      appliedMs: () => this.applier.busyMs,
      meta: () => saveAppliedState({ engine, configuration: this.configuration }),
    })
  }

  #makeEntries(): ClusterEntries {
    const { core, configuration, clients, leaderSide } = this
    return new ClusterEntries({ ...this.#options, core, configuration, clients, leaderSide })
  }

  #makeApplier(): Applier {
    const { group, clock, log, store, logger } = this.#options
    const { origin, runner } = this.clients
    const applier = new Applier({
      ...this.#options,
      log: log.group(group),
      ownSession: () => origin.session,
      authorOf: (sequence) => origin.authorOf(sequence),
      readsBefore: (sequence) => origin.readsBefore(sequence),
      serveRead: (read, resume) => runner.serveNow(read, resume),
      resolve: (sequence, reply, index) => {
        this.stages.onReply()
        origin.resolve(sequence, reply, index, this.clients.ranMs(clock.monotonicMs()))
      },
      applyOther: (entry) => this.entries.apply(entry),
      onApplied: (index) => this.#turn.applied(index),
      mustWait: () => this.intake.isInstalling || this.retention.mustWait(),
      onCrash: (error, { index, command }) => {
        logger.error('Applying a log entry threw an exception', { entry: index, command })
        throw error
      },
      onOverrun: (ms) => {
        this.reachability.expectSilence(clock.monotonicMs(), ms)
        this.leaderSide.commitNews.expectSlowCommands()
        this.#sendHeartbeats()
      },
    })
    applier.reset(store.manifestIndex)
    return applier
  }

  #sendHeartbeats(): void {
    this.core.heartbeatNow()
    this.#turn.schedule()
  }

  #makeIntake(): SnapshotIntake {
    const { core, configuration, clients, applier, entries } = this
    return new SnapshotIntake({
      ...this.#options,
      core,
      configuration,
      clients,
      applier,
      entries,
      request: (to, request) => this.wire.snapshotRequest(to, request),
      schedule: () => this.#turn.schedule(),
    })
  }

  #connectStorage(): void {
    const { group, log, store } = this.#options
    const groupLog = log.group(group)
    groupLog.setSnapshotProvider(() => snapshotMetaOf(store))
    groupLog.onFetched(() => {
      this.core.entriesFetched()
      this.#turn.schedule()
    })
    store.onManifest((index) => {
      this.retention.compact(index)
      this.core.snapshotReady()
      this.applier.resume()
      this.clients.waiters.applied()
      this.#turn.schedule()
    })
  }
}
