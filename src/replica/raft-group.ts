/**
 * RaftGroup: one Raft group on this node, and the only entrance to replica/. It implements Group for the layers above,
 * and offers node/ the rest: start and stop, frames from other nodes, administration and status.
 */

import type {
  AdminRequest,
  Consistency,
  EffectsListener,
  ExecuteDone,
  ExecuteOptions,
  GroupMetrics,
  GroupStatus,
  NodePosition,
  NodeStatus,
  RandomKeyRange,
  Session,
} from '../api/execute.ts'
import { ROOT } from '../api/execute.ts'
import type {
  AppliedState,
  Checkpoint,
  ClusterView,
  Group,
  LeaderJob,
  OwnCommand,
  RetainedLog,
  RowBounds,
  SnapshotOptions,
} from '../api/group.ts'
import { isBelowMinimum } from '../api/group.ts'
import type { ReplicaReport } from '../api/node-reports.ts'
import type { ShardMap } from '../api/shard-map.ts'
import { stateCommand } from '../engine/kv/kv-command.ts'
import { NO_PLACEMENT, type Placement, replicaId } from '../engine/shards/placement.ts'
import type { Row } from '../engine/state/store.ts'
import { isTooNew } from '../engine/too-new.ts'
import type { ReturnedRows } from '../engine/write-plans/returned-rows.ts'
import { must } from '../lib/assert.ts'
import type { ByteString } from '../lib/bytes.ts'
import { codedError } from '../lib/coded-error.ts'
import type { Command } from '../protocol/commands.ts'
import { entryChecksum } from '../protocol/entry.ts'
import type { ErrorCode } from '../protocol/errors.ts'
import { limits } from '../protocol/limits.ts'
import type { Member, PeerId } from '../protocol/members.ts'
import { errorCodeReply } from '../protocol/reply.ts'
import type { Callback } from '../storage/disk.ts'
import type { PinnedState, PinRank, SizeSample } from '../storage/lsm/types.ts'
import { FrameType, type GroupTransport, type Lane, type PeerInfo } from '../transport/types.ts'
import { EarlyCommands } from './clients/early-commands.ts'
import { newSession, sessionIn } from './clients/pending.ts'
import { addCounters, workCounters } from './counters.ts'
import { Dispatcher } from './dispatcher.ts'
import { decodeMeta } from './durable/meta.ts'
import { EffectsHub } from './effects-hub.ts'
import { groupStatus } from './group-status.ts'
import { withLayers } from './layered-state.ts'
import { olderBinaryError } from './leader/cluster-version.ts'
import { LeaderJobRunner } from './leader/job-runner.ts'
import { AdminService } from './members/admin-service.ts'
import { RemovalGuard, removalRefusal } from './members/removal-guard.ts'
import { randomKeyPosition } from './random-key.ts'
import type { Replica } from './replica.ts'
import { ReplicaLoop } from './replica-loop.ts'
import type { GroupOptions, GroupStart, NodeGroupOptions } from './replica-options.ts'
import { isBalanced } from './shards/balancer.ts'
import { placementIn } from './shards/shard-placement.ts'
import { ShardTransport } from './shards/shard-transport.ts'
import { bootstrappingStatus, type NodeIdentity, nodeStatus, positionOf } from './status.ts'
import { Supervisor } from './supervisor.ts'

/** How long a checkpoint waits for its flush before the disk counts as stuck. */
const CHECKPOINT_MS = 60_000
/** How often a waiting snapshot() checks whether another read snapshot can be pinned. */
const PIN_ROOM_MS = 20

export class RaftGroup implements Group {
  readonly id: number
  readonly state: AppliedState
  readonly returnedRows: ReturnedRows
  /** Both name replicas, whose peer ids can differ from those of their nodes (M25). */
  readonly self: Member
  readonly transport: GroupTransport
  readonly #node: NodeGroupOptions
  readonly #options: GroupOptions
  readonly #shardTransport: ShardTransport | null
  readonly #meta: RaftGroup | null
  /** The node's running shards, in the order of their ids. Empty in a shard. */
  #shards: readonly RaftGroup[] = []
  readonly #deletedWork: Record<string, number> = {}
  #placement = (): Placement => NO_PLACEMENT
  readonly #effects: EffectsHub
  readonly #early: EarlyCommands
  readonly #admin: AdminService
  /** All groups of a node share that of the meta group. */
  readonly #removal: RemovalGuard
  readonly #jobs = new LeaderJobRunner(this)
  /** Both are null until start(). */
  #supervisor: Supervisor | null = null
  #dispatcher: Dispatcher | null = null
  /** While it is false, commands wait: for start(), and in the meta group for the minimum cluster version (R7). */
  #isServing = false
  #isStopped = false
  #checkReplay: (() => void) | null = null

  /**
   * `whyNotReady` gives the reason with which commands are refused before start() and after stop(). A shard is given
   * its node's `meta` group, which must start first.
   */
  constructor(options: NodeGroupOptions, whyNotReady: () => string | undefined, meta: RaftGroup | null) {
    const { group, generation, clock, engine, timing } = options
    this.#shardTransport =
      meta && new ShardTransport(options.transport, generation, () => this.cluster.members)
    const transport = this.#shardTransport ?? options.transport
    const self = { ...options.self, peerId: replicaId({ node: options.self.peerId, generation }) }
    this.self = self
    this.transport = transport
    this.id = group
    this.state = engine
    this.returnedRows = engine.returned
    this.#node = options
    this.#options = { ...options, self, transport }
    this.#meta = meta
    if (meta !== null) meta.#shards = [...meta.#shards, this].sort((a, b) => a.id - b.id)
    this.#removal = meta === null ? this.#makeRemovalGuard() : meta.#removal
    this.#effects = new EffectsHub(engine)
    this.#early = new EarlyCommands(clock, timing.holdMs, whyNotReady)
    this.#admin = new AdminService({
      clock,
      self: self.peerId,
      leader: () => this.cluster.leader,
      send: (to, payload) => transport.send(to, 'control', FrameType.admin, group, [payload]),
      reply: (to, payload) => transport.send(to, 'control', FrameType.adminReply, group, [payload]),
      perform: (request, done) => this.#supervisor?.perform(request, done),
    })
  }

  #makeRemovalGuard(): RemovalGuard {
    const { clock, logger } = this.#options
    return new RemovalGuard({
      clock,
      readMeta: (done) =>
        this.readBarrier(this.ownReadOptions('linearizable'), (error) => done(error === null)),
      hasAppliedRemoval: () => this.replica?.configuration.removed.includes(this.self.peerId) === true,
      hearsMetaQuorum: () => this.replica?.reachability.isHeard() === true,
      onRefused: () =>
        logger.warn(
          'This node was removed from the cluster. Stop it; it can rejoin only with an empty data directory',
          { event: 'node_removed' },
        ),
    })
  }

  /** Null until start(). Only for tests and the simulation's checkers. */
  get replica(): Replica | null {
    return this.#supervisor?.replica ?? null
  }

  get cluster(): ClusterView {
    const { replica } = this
    if (replica === null) return { members: [], voters: [], leader: 0, appliedIndex: 0 }
    const { members, confState, removed } = replica.configuration
    return {
      members,
      voters: confState.voters,
      leader: replica.core.leader,
      appliedIndex: replica.applier.index,
      isRemoved: removed.includes(this.#options.self.peerId),
    }
  }

  /** The placement in this group's catalog. It has no shards before start(). */
  get placement(): Placement {
    return this.#placement()
  }

  /** The same before start(), when it is the initial placement. */
  placementOf(cluster: Pick<GroupStart, 'clusterId' | 'initialMembers'>): () => Placement {
    return placementIn({ ...cluster, engine: this.#options.engine })
  }

  get isVoter(): boolean {
    return this.replica?.configuration.confState.voters.includes(this.self.peerId) === true
  }

  /** The node has the disk space and the intact files that another replica needs. */
  get isEligible(): boolean {
    return this.#supervisor?.space.state === 'ok' && this.#options.damage.count === 0
  }

  member(peer: PeerId): Member | undefined {
    return this.replica?.configuration.member(peer)
  }

  report(): ReplicaReport {
    const { core, applier, installer } = this.#started.replica
    const { tableBytes, memtableBytes } = this.#options.store.status()
    return {
      shard: this.id,
      generation: this.#node.generation,
      leaderTerm: core.role === 'leader' ? core.term : 0,
      appliedIndex: applier.index,
      storeBytes: tableBytes + memtableBytes,
      receivedBytes: installer.receiver.bytesReceived,
    }
  }

  /** M24, in the meta group: the balancer has nothing left to do. */
  get isBalanced(): boolean {
    return isBalanced(this.placement, this.state.sharding.reports)
  }

  get nodeSession(): number {
    const { engine, self, bootId } = this.#options
    return engine.sessionOf(self.peerId, bootId) ?? 0
  }

  logTimeMs(): number {
    return this.replica?.time.staleMs() ?? 0
  }

  leaderTimeMs(): number | null {
    const { replica } = this
    return replica?.leading === true && !this.#isStopped ? replica.time.nowMs() : null
  }

  execute(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    if (this.#isServing && !this.#isStopped) this.#dispatcher?.execute(command, options, done)
    else this.#early.take(command, options, done)
  }

  submit(command: OwnCommand, done: ExecuteDone, awaitsOutcome = false): void {
    if (this.#isStopped) done({ reply: errorCodeReply('SHUTTING_DOWN'), error: 'SHUTTING_DOWN' })
    else if (this.#isServing) must(this.#dispatcher, 'dispatcher').submit(command, done, awaitsOutcome)
    else {
      const { clients } = this.#started.replica
      const deadlineMs = clients.deadline(this.#options.clock.monotonicMs(), Number.POSITIVE_INFINITY)
      clients.waiters.wait(this.#mayServe, deadlineMs, (inTime) => {
        if (inTime) must(this.#dispatcher, 'dispatcher').submit(command, done, awaitsOutcome)
        else done({ reply: errorCodeReply('NOT_READY'), error: 'NOT_READY' })
      })
    }
  }

  /** In a shard, the catalog hold waits for the minimum version, because it must let the relay's commands pass. */
  readonly #mayServe = (): boolean => this.#meta !== null || !isBelowMinimum(this)

  openSession(id: number, shard?: number): Session {
    return newSession(id, shard)
  }

  ownReadOptions(consistency: Consistency): ExecuteOptions {
    const deadlineMs = this.#options.clock.monotonicMs() + limits.holdMs
    return { session: newSession(0), consistency, deadlineMs, principal: ROOT }
  }

  hasPendingWrite(session: Session): boolean {
    return (
      sessionIn(this.id, session).newestWrite !== null || this.#dispatcher?.hold?.hasWriteOf(session) === true
    )
  }

  readonly sendHeartbeats = (): void => this.replica?.sendHeartbeats()

  readBarrier(options: ExecuteOptions, done: (error: ErrorCode | null) => void): void {
    this.execute(stateCommand(0), options, ({ error }) => done(error))
  }

  syncLocks(done: () => void): void {
    this.#options.log.syncDeferred(done)
  }

  snapshot(options: SnapshotOptions, done: (snapshot: PinnedState | ErrorCode) => void): void {
    const { isProtected = false, barrier = stateCommand(0) } = options
    const { clock, store } = this.#options
    const pinWhenRoom = (): void => {
      const { applier, clients } = this.#started.replica
      const deadlineMs = clients.deadline(clock.monotonicMs(), options.deadlineMs)
      clients.waiters.wait(
        () => applier.atBoundary,
        deadlineMs,
        (inTime) => {
          if (!inTime) done('BEHIND')
          else if (!isProtected || options.hasRoom || store.hasPinRoom)
            done(this.pin(isProtected ? 'protected' : 'plain'))
          else if (options.makeRoom?.() === true)
            clock.defer(() => (this.#isStopped ? done('SHUTTING_DOWN') : pinWhenRoom()))
          else if (options.session.closed || clock.monotonicMs() >= options.deadlineMs) done('OVERLOADED')
          else clock.setTimer(PIN_ROOM_MS, () => (this.#isStopped ? done('SHUTTING_DOWN') : pinWhenRoom()))
        },
      )
    }
    this.execute(barrier, options, ({ error }) => (error === null ? pinWhenRoom() : done(error)))
  }

  pinAfterEntry(done: (snapshot: PinnedState | null) => void): void {
    const { applier, clients } = this.#started.replica
    const index = applier.index + 1
    clients.waiters.wait(
      () => applier.index >= index,
      Number.POSITIVE_INFINITY,
      // A Raft snapshot may have replaced the state in the middle of the entry.
      (inTime) => done(inTime && applier.index === index ? this.pin('lasting') : null),
    )
  }

  /** Like snapshot(), without a barrier. It must not be called inside an entry. */
  pin(rank: PinRank = 'plain'): PinnedState {
    const { store, scheduler } = this.#options
    return withLayers(store.pin(rank), this.state.layers.merging, scheduler)
  }

  readRange({ from, to }: RowBounds, limit: number, done: Callback<Row[]>, valueBytes?: number): void {
    const { clock, store } = this.#options
    if (this.#isStopped) return clock.defer(() => done(codedError('CLOSED', 'the replica has stopped'), []))
    const checked: Callback<Row[]> = (...completion) => {
      if (this.state.layers.overlapping(from, to) === undefined) done(...completion)
      else done(codedError('MERGING', 'a layer is being merged into the range'), [])
    }
    store.fetchRange(from, to, limit, checked, valueBytes)
  }

  seek({ from, to }: RowBounds, fraction: number): ByteString | null {
    return this.#options.store.seek(from, to, fraction)?.from ?? null
  }

  sizeOf({ from, to }: RowBounds, onSample?: SizeSample): number {
    return this.#options.store.sizeOf(from, to, onSample)
  }

  checkpoint(done: (checkpoint: Checkpoint | null) => void): void {
    const { clock, log, store } = this.#options
    if (this.#isStopped) return clock.defer(() => done(null))
    const { replica } = this.#started
    const { applier, clients } = replica
    // The caller may have read the effects of an entry that is only partly applied. Index 0 has no manifest.
    const index = Math.max(1, applier.atBoundary ? applier.index : applier.index + 1)
    const deadlineMs = clients.ranMs(clock.monotonicMs()) + CHECKPOINT_MS
    clients.waiters.wait(
      () => replica.isPersisted(index),
      deadlineMs,
      (isDurable) => {
        if (!isDurable) return done(null)
        const snapshot = store.snapshot()
        const engineState = decodeMeta(store.manifestMeta).engine
        log.group(this.id).read(snapshot.index, snapshot.index + 1, 1, (error, entries) => {
          const entry = error === null ? entries[0] : undefined
          const lastChecksum = entry === undefined ? null : entryChecksum(entry)
          done({ snapshot, engineState, lastChecksum, read: store.readFile.bind(store) })
        })
      },
    )
  }

  retainLog(): RetainedLog {
    return this.#started.replica.retainLog()
  }

  discardLog(index: number): number {
    if (this.#isStopped) return 0
    this.#started.replica.discardLog(index)
    return this.#options.log.group(this.id).firstIndex() - 1
  }

  listen(listener: EffectsListener): () => void {
    return this.#effects.listen(listener)
  }

  wantRows(tables: ReadonlySet<number>): void {
    this.#options.engine.wantRows(tables)
  }

  addLeaderJob(job: LeaderJob): void {
    this.#jobs.add(job)
  }

  /**
   * Loads the applied state and joins the Raft group. `onStarted` runs before the commands that have been waiting. If
   * only a later version can read the data directory (R7), onFatal is called instead.
   */
  start(start: GroupStart, onStarted: () => void): void {
    const meta = this.#meta === null ? null : this.#meta.#started.asMeta
    try {
      this.#supervisor = new Supervisor({
        ...this.#options,
        ...start,
        meta,
        effects: this.#effects,
        submit: (command, done) => this.submit(command, done),
        loop: meta?.loop ?? new ReplicaLoop(this.#node),
        reportMove: (move, done) => this.#admin.request(move, done),
        onTick: (nowMs) => {
          this.#checkReplay?.()
          if (meta === null && (this.placement.shards.length > 0 || this.#removal.isRefused))
            this.#removal.tick(nowMs)
          this.#dispatcher?.tick(nowMs)
          if (!isBelowMinimum(this)) this.#jobs.tick(nowMs)
          start.onTick(nowMs)
        },
      })
    } catch (error) {
      if (!isTooNew(error)) throw error
      return this.#options.onFatal(error)
    }
    this.#placement = this.placementOf(start)
    this.#dispatcher = new Dispatcher(this.#supervisor, this.#options, meta, this.#removal)
    this.#supervisor.start()
    this.#effects.reset()
    onStarted()
    this.#early.onStarted()
    this.#supervisor.replica.clients.waiters.wait(this.#mayServe, Number.POSITIVE_INFINITY, (isReached) => {
      this.#isServing = isReached
      this.#early.release((command, options, done) => this.execute(command, options, done))
    })
  }

  get isStarted(): boolean {
    return this.#supervisor !== null
  }

  get #started(): Supervisor {
    return must(this.#supervisor, 'started group')
  }

  /** Campaigns at once if there is no leader, instead of after the election timeout. PreVote makes that harmless. */
  campaign(): void {
    this.replica?.core.campaignSoon(1)
    this.#supervisor?.wake()
  }

  /** R17: transfers leadership if another node can take it within `waitMs`, and never campaigns again. */
  leave(waitMs: number, done: () => void): void {
    if (this.#supervisor === null) done()
    else this.#supervisor.leave(waitMs, done)
  }

  /** Answers every pending command, and refuses all later ones. */
  stop(): void {
    this.#isStopped = true
    this.#early.close()
    this.#supervisor?.stop()
    this.#dispatcher?.stop()
    if (this.#meta === null) return
    const { replica } = this
    if (replica !== null) addCounters(this.#meta.#deletedWork, workCounters({ ...this.#options, replica }))
    this.#meta.#shards = this.#meta.#shards.filter((shard) => shard !== this)
    // The process outlives a deleted replica, which gets no further tick or frame.
    this.#jobs.stop()
    this.#supervisor?.membership.stop()
    this.#admin.stop()
  }

  /** Returns the replica that sent a node's frame, and its payload; null if it is not for this replica (M25). */
  unwrap(node: PeerInfo, frame: Buffer): readonly [from: PeerInfo, payload: Buffer] | null {
    if (this.#shardTransport === null) return [node, frame]
    // M27: its vote could give a quorum to a removed node that cannot reach any member.
    if (this.#removal.isRefused) return null
    return this.#shardTransport.receive(node, frame, this.placement.shards[this.id - 1])
  }

  onFrame(from: PeerInfo, type: FrameType, payload: Buffer): void {
    if (type === FrameType.admin) this.#admin.onRequest(from.peerId, payload)
    else if (type === FrameType.adminReply) this.#admin.onReply(payload)
    else this.replica?.onFrame(from, type, payload)
  }

  onPeer(): void {
    this.#supervisor?.peerSeen()
  }

  onReconnected(node: PeerId, lane: Lane): void {
    for (const peer of this.#replicasOn(node)) this.replica?.onReconnected(peer, lane)
  }

  onControlLost(node: PeerId): void {
    for (const peer of this.#replicasOn(node)) {
      this.replica?.onControlLost(peer)
      this.#admin.connectionLost(peer)
    }
  }

  #replicasOn(node: PeerId): readonly PeerId[] {
    return this.#shardTransport?.replicasOn(node) ?? [node]
  }

  /**
   * Why a connection from this peer is refused, or null. Former members and older binaries (R7) get a reason, which
   * both sides log, instead of waiting for a leader. A joining node is validated by the leader, which answers the
   * operator.
   */
  admit(peer: PeerInfo): string | null {
    if (this.replica === null) return null
    const { configuration } = this.replica
    if (configuration.removed.includes(peer.peerId)) return removalRefusal(peer.name)
    return configuration.contains(peer.peerId) ? olderBinaryError(peer, this.state.engineLevel) : null
  }

  /** The node at the address of a member or a joining node was refused, or has refused this one. */
  onDialRefused(reason: string, byPeer: boolean): void {
    if (!byPeer) this.#supervisor?.membership.onPeerRefused(reason)
    else if (reason === removalRefusal(this.self.name)) this.#removal.refused()
  }

  admin(request: AdminRequest, done: (error: string | null) => void): void {
    if (!this.isStarted) done('this node is not a member of a cluster yet')
    else if (request.kind === 'rebalance' && this.#meta === null) done(null)
    else this.#admin.request(request, done)
  }

  /**
   * Reports the members and former members once the log that this process has found is replayed, unless it knows of
   * no commit. A node that is the only member will commit its whole log, which may add others.
   */
  whenMembersReplayed(
    report: (committed: Pick<Replica['configuration'], 'members' | 'former'>) => void,
  ): void {
    const { store, self } = this.#options
    const { core, configuration, applier } = this.#started.replica
    const { commitIndex, lastIndex } = core
    if (store.manifestIndex === 0 && commitIndex === 0) return
    this.#checkReplay = () => {
      const isAlone = configuration.members.every(({ peerId }) => peerId === self.peerId)
      if (applier.index < (isAlone ? lastIndex : commitIndex)) return
      this.#checkReplay = null
      report(configuration)
    }
    this.#checkReplay()
  }

  /**
   * WAIT: the number of other members that certainly have the session's writes. A follower knows only that every
   * acknowledged write is on a majority.
   */
  replicasHolding(session: Session): number {
    if (this.replica === null) return 0
    const index = sessionIn(this.id, session).lastWrite
    const { core, configuration } = this.replica
    const majority = Math.floor(configuration.confState.voters.length / 2)
    if (core.role !== 'leader') return majority
    const holding = core.status().progress.filter((progress) => progress.match >= index).length
    return Math.max(holding, majority)
  }

  /** `waitingFor` says what bootstrap still needs. */
  status(identity: NodeIdentity, shardMap: ShardMap, waitingFor: () => readonly string[]): NodeStatus {
    if (this.#supervisor === null) return bootstrappingStatus(identity, waitingFor())
    const { replica, space, leaving } = this.#supervisor
    const nowMs = this.#options.clock.monotonicMs()
    const shards = this.#shards.flatMap((shard) =>
      shard.replica === null ? [] : { ...shard.#options, replica: shard.replica },
    )
    return nodeStatus({
      ...this.#options,
      shards,
      deletedWork: this.#deletedWork,
      identity,
      replica,
      space,
      nowMs,
      leaving,
      isRefused: this.#removal.isRefused,
      groups: this.statuses(),
      shardMap,
    })
  }

  /** M6: the status of this group and of its shards, as far as they have started. */
  statuses(): GroupStatus[] {
    if (this.#supervisor === null) return []
    return [
      groupStatus(this.#options, this.#supervisor),
      ...this.#shards.flatMap((shard) => shard.statuses()),
    ]
  }

  randomKeyPosition(database: number, fraction: number): RandomKeyRange {
    return randomKeyPosition(this.#options, database, fraction)
  }

  position(): NodePosition {
    return positionOf(this.#options.self.name, this.#options.engine, this.replica)
  }

  metrics(): GroupMetrics {
    const { replica } = this
    const jobs = this.#jobs.metrics
    if (replica === null) return { stages: {}, clockSkewMs: 0, uncountedOutageMs: 0, jobs }
    const { synced, committed, applied, replied } = replica.stages
    return {
      stages: { queued: replica.leaderSide.proposer.queued, synced, committed, applied, replied },
      clockSkewMs: replica.time.skewMs() ?? 0,
      uncountedOutageMs: replica.time.uncountedOutageMs(),
      jobs,
    }
  }
}
