/**
 * Replica: one Raft group on this node. It drives the pure Raft core with ticks and messages and performs what the core
 * asks for (send, persist, apply, confirm reads, install), once per event-loop iteration. The parts own their state;
 * this class connects them. The node's ReplicaLoop calls the phases of a drain: begin() to apply().
 */

import type { RetainedLog } from '../api/group.ts'
import { initialHolders } from '../engine/shards/placement.ts'
import { assert } from '../lib/assert.ts'
import { codedError } from '../lib/coded-error.ts'
import type { Entry } from '../protocol/entry.ts'
import { limits } from '../protocol/limits.ts'
import type { PeerId } from '../protocol/members.ts'
import { RaftCore } from '../raft/core.ts'
import { EMPTY_CONF } from '../raft/membership.ts'
import { encodeMessage } from '../raft/message-codec.ts'
import type { Message } from '../raft/messages.ts'
import { FrameType, type HeartbeatFrame, type Lane, type PeerInfo } from '../transport/types.ts'
import { loadAppliedState, saveAppliedState, snapshotMetaOf } from './applied-state.ts'
import { Applier } from './applier.ts'
import { ApplyLag } from './apply-lag.ts'
import { ClientSide, type LeaderLink } from './clients/client-side.ts'
import { ClusterEntries } from './cluster-entries.ts'
import { hasOnlyLocks } from './durable/lock-entries.ts'
import { LogRetention } from './durable/log-retention.ts'
import { Persister } from './durable/persister.ts'
import { SnapshotInstaller } from './durable/snapshot-installer.ts'
import { ElectionLog } from './election-log.ts'
import { EntryStages } from './entry-stages.ts'
import { Reachability } from './guards/reachability.ts'
import { levelOf } from './leader/cluster-version.ts'
import { type GatewayLink, LeaderSide } from './leader/leader-side.ts'
import { Configuration } from './members/configuration.ts'
import { RecordPrefetcher } from './prefetcher.ts'
import type { ReplicaOptions } from './replica-options.ts'
import { bufferShare } from './shards/buffer-share.ts'
import { CatalogOrder } from './shards/catalog-order.ts'
import { ShardTransport } from './shards/shard-transport.ts'
import { LogTime } from './time/log-time.ts'
import { blockedFollowerTicks, coreTicks } from './timing.ts'
import { Wire, type WireHandlers } from './wire.ts'

const nothing = (): null => null

export class Replica {
  readonly configuration: Configuration
  readonly reachability: Reachability
  readonly core: RaftCore
  readonly elections: ElectionLog
  readonly stages = new EntryStages()
  readonly #wire: Wire
  readonly #persister: Persister
  readonly prefetcher: RecordPrefetcher
  readonly time: LogTime
  readonly clients: ClientSide
  readonly leaderSide: LeaderSide
  readonly #retention: LogRetention
  readonly #entries: ClusterEntries
  /** Null in the meta group. */
  readonly order: CatalogOrder | null
  readonly applier: Applier
  readonly lag: ApplyLag
  readonly installer: SnapshotInstaller
  readonly #options: ReplicaOptions
  #scheduled = false
  #stopped = false
  /** The arrays of a Ready are valid until the next one is taken. */
  #isPumping = false
  /** From the last Ready. Whatever advances it schedules a drain. */
  #applyTo = 0
  #role = 'follower'
  #leader: PeerId = 0
  #term = 0

  constructor(options: ReplicaOptions) {
    const { group, self, clock, log, store, engine, logger, transport, initialMembers, timing } = options
    this.#options = options
    const members = initialHolders(initialMembers, group)
    const voters = members.map(({ peerId }) => peerId)
    this.configuration = new Configuration({ ...EMPTY_CONF, voters }, members)
    this.reachability = this.#makeReachability()
    loadAppliedState({ store, engine, configuration: this.configuration })
    this.core = this.#makeCore()
    this.elections = new ElectionLog(
      logger,
      (peer) => this.configuration.member(peer)?.name ?? '',
      () => clock.monotonicMs(),
    )
    const handlers = this.#wireHandlers()
    this.#wire = new Wire({ group, self: self.peerId, transport, logger, handlers })
    this.#persister = new Persister(log.group(group), (number, lastIndex) => this.#durable(number, lastIndex))
    this.prefetcher = new RecordPrefetcher(engine, store)
    this.time = this.#makeTime()
    this.clients = this.#makeClientSide()
    this.leaderSide = this.#makeLeaderSide()
    this.#retention = this.#makeRetention()
    const { core, configuration, clients, leaderSide } = this
    this.#entries = new ClusterEntries({ ...options, core, configuration, clients, leaderSide })
    this.order = this.#makeOrder()
    this.applier = this.#makeApplier()
    this.lag = new ApplyLag({ core, applier: this.applier, stalledMs: timing.holdMs }, clock.monotonicMs())
    this.installer = this.#makeInstaller()
    this.#connectStorage()
    this.#entries.persistLevel()
  }

  /** True when this node leads and has applied the first entry of its term. */
  get leading(): boolean {
    return this.leaderSide.leaderState.leading
  }

  /** Schedules a drain at the end of this event-loop iteration. */
  schedule(): void {
    if (this.#scheduled || this.#stopped) return
    this.#scheduled = true
    this.#options.loop.schedule(this)
  }

  /** R6: space is short, so deleted data must leave the disk. */
  sealEarly(): void {
    if (this.#maySeal()) this.#retention.sealEarly(this.applier.index)
  }

  /** Whether a durable manifest holds the applied state up to `index`. If not, starts a flush when possible. */
  isPersisted(index: number): boolean {
    if (this.#options.store.manifestIndex >= index) return true
    if (this.#maySeal()) this.#retention.sealUpTo(index, this.applier.index)
    return false
  }

  /** Discards the log up to `index` if nothing needs it, without the trailing window for followers. */
  discardLog(index: number): void {
    this.#retention.compact(Math.min(index, this.#options.store.manifestIndex), 0)
  }

  retainLog(): RetainedLog {
    const { log, group } = this.#options
    return {
      currentIndex: () => (this.installer.isInstalling ? null : this.applier.index + 1),
      read: (low, high, maxBytes, done) => {
        if (this.#stopped) done(codedError('SHUTTING_DOWN', 'the node is stopping'), [])
        else log.group(group).read(low, high, maxBytes, done)
      },
      release: this.#retention.retainAfter(this.applier.index),
    }
  }

  #maySeal(): boolean {
    return this.applier.atBoundary && !this.installer.isInstalling
  }

  /** Ticks the core `ticks` times, and the parts once. */
  tick(ticks: number, nowMs: number): void {
    this.schedule()
    this.reachability.tick(nowMs)
    for (let i = 0; i < ticks; i++) this.core.tick()
    this.order?.tick(ticks)
    this.time.tick()
    this.lag.tick(nowMs)
    this.clients.tick(nowMs, this.lag.graceMs(nowMs))
    this.leaderSide.sender.tick(nowMs)
    this.leaderSide.upgrader.tick(nowMs)
    this.installer.receiver.tick(nowMs, this.applier.index)
    this.#retention.freeSegments(this.applier.index, this.#maySeal())
  }

  stop(): void {
    this.#stopped = true
    this.leaderSide.commitNotifier.stop()
    this.applier.stop()
    this.order?.stop()
    this.installer.receiver.stop()
    this.clients.stop()
    // The log outlives a deleted replica, and must not keep it in memory.
    const groupLog = this.#options.log.group(this.#options.group)
    groupLog.setSnapshotProvider(nothing)
    groupLog.onFetched(nothing)
  }

  onFrame(from: PeerInfo, type: FrameType, payload: Buffer): void {
    if (this.#stopped) return
    this.#wire.receive(from, type, payload)
    if (type !== FrameType.raft || this.#isDue()) this.schedule()
  }

  /** Frames to `peer` use a new connection from now on. */
  onReconnected(peer: PeerId, lane: Lane): void {
    this.clients.reconnected(peer, lane)
    this.schedule()
  }

  /** Fast failover: the peer's control connection broke. */
  onControlLost(peer: PeerId): void {
    this.core.reportUnreachable(peer)
    if (peer === this.core.leader) {
      this.elections.connectionLost()
      this.core.forgetLeader()
    }
    this.schedule()
  }

  /** A drain begins. Whatever is scheduled from now on gets another. */
  begin(nowMs: number): void {
    this.#scheduled = false
    this.stages.onIteration(nowMs)
  }

  /** Forwards writes and requests reads. Returns the ms for which writes wait for group commit, or 0. */
  forward(nowMs: number): number {
    return this.#stopped ? 0 : this.clients.flush(nowMs)
  }

  /** Cuts entries. Returns the ms for which commands wait for group commit, or 0. */
  cut(nowMs: number): number {
    return this.#stopped || this.order?.isFull === true ? 0 : this.leaderSide.cut(nowMs)
  }

  /** Queues messages and log writes. */
  replicate(nowMs: number): void {
    if (this.#stopped) return
    this.#pump(nowMs)
    this.leaderSide.commitNotifier.beforeApplying(!this.leading, nowMs)
  }

  /** Applies committed entries, and queues the commit index for followers. */
  apply(): void {
    if (this.#stopped) return
    this.applier.advance(this.#applyTo)
    this.leaderSide.commitNotifier.notifyWaiting()
    this.leaderSide.commitNotifier.notifyIfDue()
    // An applied configuration change may have ended this node's leadership.
    this.#noteRole()
  }

  /** The core has a Ready, or its role has changed. */
  #isDue(): boolean {
    return this.core.hasReady() || this.#hasNewRole()
  }

  /** Takes every Ready: sends its messages and queues its entries for the log. */
  #pump(nowMs: number): void {
    assert(!this.#isPumping, 'A Ready was taken while another is being processed')
    this.#isPumping = true
    while (this.core.hasReady()) {
      const ready = this.core.takeReady()
      this.#noteRole()
      for (const message of ready.messages) this.#sendMessage(message)
      this.prefetcher.onEntries(ready.entries)
      const [first] = ready.entries
      if (first !== undefined) this.stages.onAppended(first.index, ready.entries.at(-1)?.index ?? 0, nowMs)
      this.#persister.take(ready, first !== undefined && this.mayDefer(ready.entries))
      this.stages.onCommitted(this.core.commitIndex, nowMs)
      this.leaderSide.announcer.committed(nowMs)
      for (const read of ready.reads) this.leaderSide.readIndex.confirmed(read)
      const offer = ready.installSnapshot
      if (offer !== null) this.installer.offered(offer.from, offer.meta.index, nowMs)
      this.#applyTo = ready.applyTo
    }
    this.#isPumping = false
    this.#noteRole()
  }

  /**
   * R23: whether new entries may be applied before they are synced. No other replica may learn of them, and with
   * shards the groups rely on each other's state. Nothing is proposed while a configuration entry is pending.
   */
  mayDefer(entries: readonly Entry[]): boolean {
    const { voters, votersOutgoing, learners } = this.core.confState
    const isAlone = voters.length + votersOutgoing.length + learners.length === 1
    return isAlone && this.leading && this.#options.engine.sharding.count === 0 && entries.every(hasOnlyLocks)
  }

  #hasNewRole(): boolean {
    const { core } = this
    return core.role !== this.#role || core.leader !== this.#leader || core.term !== this.#term
  }

  #noteRole(): void {
    if (!this.#hasNewRole()) return
    const { core } = this
    const leads = core.role === 'leader'
    assert(core.term >= this.#term, () => `The term decreased from ${this.#term} to ${core.term}`)
    assert(
      !leads || core.leader === this.#options.self.peerId,
      () => `This node is the leader, but its Raft state names ${core.leader} as the leader`,
    )
    const sameLeadership = leads && this.#role === 'leader' && core.term === this.#term
    const leaderChanged = core.leader !== this.#leader || core.term !== this.#term
    this.elections.note(core)
    this.#role = core.role
    this.#leader = core.leader
    this.#term = core.term
    if (!sameLeadership) this.leaderSide.restart(leads ? core.lastIndex : 0, this.applier.index)
    if (leaderChanged) {
      this.clients.setLeader(core.leader)
      this.#options.onLeaderChange?.()
    }
    this.#options.onChange()
    this.schedule()
  }

  #durable(number: number, lastIndex: number): void {
    if (this.#stopped) return
    const nowMs = this.#options.clock.monotonicMs()
    this.stages.onSynced(lastIndex, nowMs)
    this.core.persisted(number)
    this.leaderSide.announcer.synced(nowMs)
    if (this.#isDue()) this.schedule()
  }

  #applied(index: number): void {
    const nowMs = this.#options.clock.monotonicMs()
    this.stages.onApplied(index, nowMs)
    this.leaderSide.proposer.applied(index, nowMs)
    this.core.appliedTo(index)
    this.#retention.afterEntry(index)
    this.leaderSide.leaderState.applied(index)
    this.clients.applied(index)
    // Commands and reads may have waited for this.
    if (this.leading || !this.clients.isIdle || this.#isDue()) this.schedule()
  }

  #sendMessage(message: Message): void {
    if (!this.#wire.message(message)) this.core.reportUnreachable(message.to)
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
    const { group, self, random, log, store, engine, timing, coreLimits } = this.#options
    return new RaftCore({
      group,
      peerId: self.peerId,
      log: log.group(group),
      random: random.fork('raft'),
      hardState: log.recovered(group).hardState,
      confState: this.configuration.confState,
      appliedIndex: store.manifestIndex,
      ...coreTicks(timing),
      limits: {
        inflightBytes: bufferShare(limits.inflightBytes, engine.sharding),
        appendBytes: bufferShare(limits.appendBytes, engine.sharding),
        uncommittedBytes: bufferShare(limits.uncommittedBytes, engine.sharding),
        ...coreLimits,
      },
    })
  }

  #makeTime(): LogTime {
    const { self, clock, logger, engine, transport, confirmOutageUntil } = this.#options
    return new LogTime({
      clock,
      logger,
      engine,
      confirmOutageUntil,
      elapsed: this.#options.loop.elapsed,
      self: self.peerId,
      core: this.core,
      configuration: this.configuration,
      send: (to, frame) => this.#wire.clock(to, frame),
      isConnected: (peer) => levelOf(transport, peer) !== null,
      proposeTick: () => this.leaderSide.leaderState.proposeTick(),
    })
  }

  #makeClientSide(): ClientSide {
    const { self, bootId, loop, engine, store, transport, timing, slicedReplyBytes } = this.#options
    return new ClientSide({
      bootId,
      engine,
      store,
      transport,
      slicedReplyBytes,
      self: self.peerId,
      link: this.#leaderLink(),
      readQueue: loop.readQueue,
      hasQuorum: () => this.reachability.hasQuorum(),
      running: loop.running,
      rounds: loop.forwards,
      holdMs: timing.holdMs,
      staleMs: () => this.time.staleMs(),
      schedule: () => this.schedule(),
    })
  }

  #makeLeaderSide(): LeaderSide {
    const { self, clock, timing, engineLevelMax, transport } = this.#options
    return new LeaderSide({
      ...this.#options,
      self: self.peerId,
      core: this.core,
      configuration: this.configuration,
      time: this.time,
      link: this.#gatewayLink(),
      holdMs: timing.holdMs,
      // M6: only catalog records raise a shard's cluster version.
      levelMax: this.#options.meta === null ? engineLevelMax : 0,
      levelOf: (peer) => levelOf(transport, peer),
      schedule: () => this.schedule(),
      pump: () => this.#pump(clock.monotonicMs()),
    })
  }

  #makeRetention(): LogRetention {
    const { group, log, store, engine, trailingLogBytes, archivedIndex } = this.#options
    return new LogRetention({
      group,
      log,
      store,
      trailingBytes: trailingLogBytes,
      neededIndex: () => Math.min(this.leaderSide.sender.lowestIndex(), archivedIndex()),
      appliedMs: () => this.applier.busyMs,
      meta: () => saveAppliedState({ engine, configuration: this.configuration }),
    })
  }

  #makeOrder(): CatalogOrder | null {
    const { meta, group, clock, log, engine } = this.#options
    if (meta === null) return null
    return new CatalogOrder({
      meta,
      shard: engine.sharding,
      unappliedBytes: () => log.bytesSince(group, this.applier.index + 1),
      onProgress: () => clock.defer(() => this.applier.resume()),
    })
  }

  #makeApplier(): Applier {
    const { group, clock, log, store, engine, effects, trace, logger, onFatal } = this.#options
    const { forwarder: gateway, runner } = this.clients
    const applier = new Applier({
      clock,
      store,
      engine,
      effects,
      trace,
      onFatal,
      log: log.group(group),
      slice: this.#options.loop.applySlice,
      ownSession: () => gateway.session,
      authorOf: (sequence) => gateway.authorOf(sequence),
      readsBefore: (sequence) => gateway.readsBefore(sequence),
      serveRead: (read, resume) => runner.serveNow(read, resume),
      resolve: (sequence, reply, index) => {
        this.stages.onReply()
        gateway.resolve(sequence, reply, index, this.clients.ranMs(clock.monotonicMs()))
      },
      applyOther: (entry) => this.#entries.apply(entry),
      onApplied: (index) => this.#applied(index),
      mustWait: () => this.installer.isInstalling || this.#retention.mustWait(),
      mayBegin: (entry) => this.order?.mayApply(entry) ?? true,
      onCrash: (error, { index, command }) => {
        logger.error('Applying a log entry threw an exception', {
          event: 'apply_failed',
          entry: index,
          command,
        })
        throw error
      },
      onOverrun: (ms) => {
        this.leaderSide.commitNotifier.expectSlowCommands()
        this.#options.loop.afterOverrun(ms)
      },
    })
    engine.onProgress(() => this.sendHeartbeats())
    applier.reset(store.manifestIndex)
    return applier
  }

  /** The event loop was blocked: for `appliedMs` by a command that the other nodes run too, or (0) by a read. */
  afterOverrun(appliedMs: number): void {
    if (appliedMs > 0) this.reachability.expectSilence(this.#options.clock.monotonicMs(), appliedMs)
    this.core.expectSilence(blockedFollowerTicks(appliedMs))
    this.core.heartbeatNow()
    this.schedule()
  }

  sendHeartbeats(): void {
    this.#options.loop.sendHeartbeats()
  }

  /** It takes no Ready, so it is safe in the middle of a command. */
  takeHeartbeats(): HeartbeatFrame[] {
    const { group, transport } = this.#options
    const messages = this.#stopped ? [] : this.core.takeHeartbeats()
    const frames = messages.map((message) => ({ to: message.to, group, chunks: encodeMessage(message) }))
    return transport instanceof ShardTransport ? frames.flatMap((frame) => transport.forNode(frame)) : frames
  }

  #makeInstaller(): SnapshotInstaller {
    const { core, configuration, clients, applier } = this
    return new SnapshotInstaller(this.#options, {
      core,
      configuration,
      clients,
      applier,
      order: this.order,
      entries: this.#entries,
      request: (to, request) => this.#wire.snapshotRequest(to, request),
      schedule: () => this.schedule(),
    })
  }

  #connectStorage(): void {
    const { group, log, store } = this.#options
    const groupLog = log.group(group)
    groupLog.setSnapshotProvider(() => snapshotMetaOf(store))
    groupLog.onFetched(() => {
      this.core.entriesFetched()
      this.schedule()
    })
    store.onBudget(() => {
      if (this.#stopped) return
      if (this.#maySeal()) this.#retention.afterEntry(this.applier.index)
      this.applier.resume()
      // A checkpoint may have been unable to seal.
      this.clients.waiters.applied()
    })
    store.onManifest((index) => {
      this.#retention.compact(index)
      this.core.snapshotReady()
      this.applier.resume()
      this.clients.waiters.applied()
      this.schedule()
    })
  }

  /** Routes the frames of other nodes to the parts. */
  #wireHandlers(): WireHandlers {
    const { clock } = this.#options
    return {
      onMessage: (message) => {
        if (message.kind === 'appendEntries') this.lag.heard(message.commitIndex)
        else if (message.kind === 'installSnapshot') this.lag.heard(message.meta.index)
        // M10: the leader probes a follower that does not acknowledge, and so resends what was dropped.
        if (message.kind !== 'appendEntries' || this.order?.isFull !== true) this.core.step(message)
      },
      onForward: (from, payload) => this.leaderSide.proposer.receive(from, payload, clock.monotonicMs()),
      onRefuse: ({ stream, frame }) => this.clients.forwarder.refused(stream, frame),
      onReadRequest: (from, request) => this.leaderSide.readRequested(from, request),
      onReadResponse: (response) => this.clients.gate.confirmed(response, this.applier.index),
      onOpenSession: (from, bootId) => this.leaderSide.leaderState.proposeSession(from, bootId),
      onClock: (from, frame) => this.time.receive(from, frame),
      onSnapshotRequest: (from, request) =>
        this.leaderSide.sender.receive(from, request, clock.monotonicMs()),
      onSnapshotReply: (from, reply, bytes) =>
        this.installer.receiver.receive(from, reply, bytes, clock.monotonicMs()),
    }
  }

  /** From this node's clients to the leader, which may be this node. */
  #leaderLink(): LeaderLink {
    const { self, bootId, clock, engine } = this.#options
    // M4: the groups that this node leads can keep the connection's queue full, which must not starve this one.
    const mayWait = (): boolean => engine.sharding.count === 0 || this.clients.forwarder.hasFramesInFlight
    return {
      term: () => this.core.term,
      forward: (leader, chunks) => {
        if (leader !== self.peerId) return this.#wire.forward(leader, chunks)
        return this.leaderSide.proposer.receive(leader, Buffer.concat(chunks), clock.monotonicMs())
      },
      isCongested: (leader) => leader !== self.peerId && this.#wire.isForwardCongested(leader) && mayWait(),
      requestReadIndex: (leader, request) => {
        if (leader !== self.peerId) return this.#wire.readRequest(leader, request)
        return this.leaderSide.readRequested(leader, request)
      },
      openSession: (leader) => {
        if (leader !== self.peerId) return this.#wire.openSession(leader, bootId)
        this.leaderSide.leaderState.proposeSession(leader, bootId)
        return this.leaderSide.leaderState.leading
      },
    }
  }

  /** From the leader to the gateway nodes, including this node. */
  #gatewayLink(): GatewayLink {
    const { self } = this.#options
    return {
      refuse: (gateway, header, reason) => {
        if (gateway === self.peerId) this.clients.forwarder.refused(header.stream, header.frame)
        else this.#wire.refuse(gateway, header, reason)
      },
      respond: (gateway, response) => {
        if (gateway === self.peerId) this.clients.gate.confirmed(response, this.applier.index)
        else this.#wire.readResponse(gateway, response)
      },
      snapshot: (to, reply, bytes) => this.#wire.snapshotReply(to, reply, bytes),
    }
  }
}
