/**
 * Node: the wiring of one process. It takes part in bootstrap (R8), starts its Raft groups when the cluster exists, and
 * implements the Executor that frontends call. Commands that arrive before the cluster exists wait for it.
 */

import type { Accounts } from '../api/accounts.ts'
import { NO_SCHEDULE } from '../api/backup-metrics.ts'
import type { BlockingApi } from '../api/blocking.ts'
import { awaitShards, type ShardsDone } from '../api/catalog-wait.ts'
import type {
  AdminRequest,
  EffectsListener,
  ExecuteDone,
  ExecuteOptions,
  NodeMetrics,
  NodePosition,
  NodeStatus,
  Principal,
  RandomKeyRange,
  Session,
} from '../api/execute.ts'
import type { Executor } from '../api/executor.ts'
import type { FileService } from '../api/files.ts'
import type { Groups } from '../api/groups.ts'
import type { ListingDone, ListingOptions } from '../api/listing.ts'
import type { LiveQueries } from '../api/live.ts'
import type { ShardMap } from '../api/shard-map.ts'
import type { ShardTunnels } from '../api/shard-tunnels.ts'
import type { SqlExecutor } from '../api/sql.ts'
import type { TopicApi } from '../api/topics.ts'
import type { WatchCursor, WatchRequest } from '../api/watch.ts'
import { RequestedBackups } from '../backup/requested-backups.ts'
import { BackupSchedule } from '../backup/schedule.ts'
import { BackupSources } from '../backup/source.ts'
import type { SettingName } from '../engine/cluster/settings.ts'
import { commandTable } from '../engine/commands/command-table.ts'
import type { KvEngine } from '../engine/engine.ts'
import { assert, must } from '../lib/assert.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import type { ParquetExport } from '../parquet/parquet-export.ts'
import type { Command } from '../protocol/commands.ts'
import type { Member } from '../protocol/members.ts'
import { errorCodeReply } from '../protocol/reply.ts'
import { META_GROUP } from '../protocol/shards.ts'
import { lostSlotLog, slotMetrics } from '../query/replication/slot-metrics.ts'
import type { RaftGroup } from '../replica/raft-group.ts'
import { BackendRegistry } from '../services/backend-registry.ts'
import { sharded, writeIdentity } from '../storage/data-directory.ts'
import type { Connection } from '../transport/network.ts'
import { FrameType, type PeerInfo, type Transport } from '../transport/types.ts'
import type { BootstrapResult } from './bootstrap/bootstrap.ts'
import { BootstrapDriver } from './bootstrap/bootstrap-driver.ts'
import { shardCount } from './bootstrap/bootstrap-record.ts'
import { compareClusterFlag } from './bootstrap/bootstrap-status.ts'
import { DnsDiscovery } from './bootstrap/discovery.ts'
import { decodeInvitation, encodeInvitation } from './bootstrap/invitation.ts'
import { seedDirectoryOf } from './bootstrap/seed-directory.ts'
import { helloOf, lowSpaceBytes } from './node-defaults.ts'
import type { NodeOptions } from './node-options.ts'
import { NodeReplicas, type NodeResources, type ReplicasStart } from './node-replicas.ts'
import { NodeServices } from './node-services.ts'
import type { NodeStorage } from './node-storage.ts'

/** How long a shutdown waits for the commands of blocked clients. The outcome of those that remain is unknown. */
const SETTLE_MS = 1_000

export class Node implements Executor {
  readonly commands = commandTable
  readonly scheduler: Scheduler
  readonly sql: SqlExecutor
  readonly fileStore: FileService
  readonly accounts: Accounts
  readonly live: LiveQueries
  readonly topics: TopicApi
  readonly waiting: BlockingApi
  readonly backends: BackendRegistry
  readonly backups: BackupSources
  readonly groups: Groups<RaftGroup>
  readonly shardMap: ShardMap
  readonly tunnels: ShardTunnels
  /** The meta group. */
  readonly group: RaftGroup
  /** The engines and the storage are public for offline tools and the simulation's checkers. */
  readonly engine: KvEngine
  readonly engines: readonly KvEngine[]
  readonly stores: Readonly<NodeReplicas['stores']>
  readonly storage: NodeStorage
  /** The Parquet export of each group that has started. */
  readonly exports: readonly ParquetExport[]
  readonly #replicas: NodeReplicas
  readonly #options: NodeOptions
  readonly #resources: NodeResources
  readonly #transport: Transport
  readonly #services: NodeServices
  /** Null if this node was given a list of members, or nothing. */
  readonly #discovery: DnsDiscovery | null
  readonly #bootstrap: BootstrapDriver
  /** Null until the group has started, and if backups cannot be configured. */
  #schedule: BackupSchedule | null = null
  /** The job of BACKUP DATABASE; null until the group has started. */
  #requestedBackups: RequestedBackups | null = null
  #bootstrapped: BootstrapResult | null = null
  /** Where clients reach the frontends. */
  #addresses: { readonly redisAddress: string; readonly httpAddress: string }
  #sentinelAddress: string | undefined
  #redisClusterAddress = ''
  /** Null once the groups have started. */
  #startListeners: (() => void)[] | null = []
  readonly #leaderListeners = new Set<() => void>()
  #nextSession = 1
  #stopped = false

  constructor(options: NodeOptions, resources: NodeResources) {
    const { settings, seams } = options
    const { clock, network } = seams
    const { scheduler, storage } = resources
    this.#options = options
    this.#resources = resources
    this.#transport = resources.transport
    this.#addresses = { redisAddress: settings.redisAddress, httpAddress: settings.httpAddress }
    this.scheduler = scheduler
    this.storage = storage
    this.#replicas = new NodeReplicas(options, resources, {
      whyNotReady: () => this.status().reasons[0],
      onLeaderChange: () => {
        for (const listener of this.#leaderListeners) listener()
      },
    })
    this.groups = this.#replicas.groups
    this.shardMap = this.#replicas.shardMap
    this.engines = this.#replicas.engines
    this.stores = this.#replicas.stores
    this.exports = this.#replicas.exports
    this.group = this.groups.meta
    this.engine = must(this.engines[META_GROUP], 'engine of the meta group')
    this.backends = new BackendRegistry({
      clock,
      random: seams.random,
      self: resources.self.peerId,
      nodeName: resources.self.name,
      peers: () => this.#transport.peers().map(({ info }) => info.peerId),
      send: (to, lane, chunks) => this.#transport.send(to, lane, FrameType.backends, META_GROUP, chunks),
    })
    this.#services = this.#makeServices()
    this.group.listen(lostSlotLog(this.group, options.logger))
    this.tunnels = this.#services.tunnels
    this.sql = this.#services.sql
    this.fileStore = this.#services.fileStore
    this.accounts = this.#services.accounts
    this.live = this.#services.live
    this.topics = this.#services.topics
    this.waiting = this.#services.waiting
    this.backups = new BackupSources({
      clock,
      groups: this.groups,
      shardMap: this.shardMap,
      tunnels: this.tunnels,
      identity: () => ({ clusterId: this.#clusterId, node: resources.self.name, version: options.version }),
    })
    const { discovery = null } = settings
    this.#discovery = discovery === null ? null : new DnsDiscovery({ clock, network, ...discovery })
    this.#bootstrap = this.#makeBootstrap()
  }

  #makeServices(): NodeServices {
    const { settings, seams, logger } = this.#options
    return new NodeServices(this.group, {
      self: this.#resources.self.peerId,
      clock: seams.clock,
      scheduler: this.scheduler,
      random: seams.random.fork('accounts'),
      passwordWork: seams.passwordWork,
      cryptJobs: seams.cryptJobs ?? seams.jobs,
      watchHistoryBytes: settings.watchHistoryBytes,
      slotKeepBytes: settings.slotKeepBytes,
      clientBytes: settings.clientBytes,
      memoryCeiling: settings.memoryCeiling,
      // R6: queries stop well before the node would report low space, which refuses writes.
      temporaryFiles: {
        disk: seams.disk,
        folder: settings.folder,
        reserveBytes: 2 * lowSpaceBytes(settings),
      },
      backends: this.backends,
      shardMap: this.shardMap,
      peers: this.#transport.tunnels,
      sessions: this,
      status: () => this.status(),
      files: (group) => this.exports[group] ?? null,
      backupRoot: () => settings.requestedBackups?.()?.path ?? null,
      passwordRules: settings.passwordRules,
      onBug: (error) =>
        logger.error('Internal error while executing a SQL statement', {
          event: 'sql_internal_error',
          stack: error.stack,
        }),
    })
  }

  #makeBootstrap(): BootstrapDriver {
    const { settings, seams, logger } = this.#options
    const { storage, transport, self } = this.#resources
    return new BootstrapDriver({
      self,
      listed: settings.cluster.filter(({ name }) => name !== ''),
      directory: seedDirectoryOf(self, settings.cluster, settings.discovery?.expect ?? null),
      discovery: this.#discovery,
      shards: settings.shards ?? 0,
      record: storage.bootstrap,
      clock: seams.clock,
      disk: seams.disk,
      dataFolder: settings.folder,
      transport,
      logger,
      beginLog: storage.beginLog,
      markSharded: (done) =>
        writeIdentity(seams.disk, settings.folder, sharded(storage.dataFolder.identity), done),
      onBootstrapped: (result) => this.#replicas.addShards(result, () => this.#onBootstrapped(result)),
    })
  }

  get #clusterId(): string {
    return this.#bootstrapped?.clusterId ?? ''
  }

  /** The Parquet export of the meta group; null until that has started. */
  get files(): ParquetExport | null {
    return this.exports[META_GROUP] ?? null
  }

  start(): void {
    this.#bootstrap.start()
  }

  get peerPort(): number {
    return this.#transport.port
  }

  /** Sets the client addresses once the frontends are listening. */
  setAddresses(redisAddress: string, httpAddress: string, sentinelAddress?: string): void {
    this.#addresses = { redisAddress, httpAddress }
    this.#sentinelAddress = sentinelAddress
    this.#announce()
  }

  setRedisClusterAddress(address: string): void {
    this.#redisClusterAddress = address
    this.#announce()
  }

  get shardCount(): number {
    return this.groups.shardCount
  }

  whenStarted(listener: () => void): void {
    if (this.#startListeners === null) listener()
    else this.#startListeners.push(listener)
  }

  /** A replica that is being copied or is departing may lack writes. One that has yet to start holds its commands. */
  #servingGroup({ shard }: Session): RaftGroup | undefined {
    if (shard === undefined) return this.group
    const group = this.groups.get(shard)
    return group?.isStarted && this.shardMap.localState(shard) !== 'serving' ? undefined : group
  }

  execute(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    const { shardKeys } = this.#services
    if (shardKeys.takes(options)) return shardKeys.execute(command, options, done)
    const group = this.#servingGroup(options.session)
    if (group !== undefined) return group.execute(command, options, done)
    const reply = errorCodeReply(
      'NOT_READY',
      `it does not serve shard ${options.session.shard}; use another node`,
    )
    done({ reply, error: 'NOT_READY' })
  }

  openSession(shard?: number): Session {
    return this.group.openSession(this.#nextSession++, shard)
  }

  closeSession(session: Session): void {
    session.closed = true
    this.#services.waiting.leave(session)
  }

  listen(listener: EffectsListener, group = META_GROUP): () => void {
    if (group === META_GROUP) return this.group.listen(listener)
    let detach: (() => void) | null = null
    const stop = this.groups.listen({
      added: (shard) => {
        if (shard.id === group) detach = shard.listen(listener)
      },
      removed: ({ id }) => {
        if (id === group) detach = null
      },
    })
    return () => {
      stop()
      detach?.()
    }
  }

  wantNotifications(classes: number): void {
    this.#replicas.wantNotifications(classes)
  }

  awaitShards(options: ExecuteOptions, done: ShardsDone): void {
    awaitShards(this.group, this.#options.seams.clock, options, done)
  }

  setting(name: SettingName): string | null {
    return this.group.state.setting(name)
  }

  status(): NodeStatus {
    const { self, bootId } = this.#resources
    const { version, machine = null } = this.#options
    const identity = {
      self,
      bootId,
      clusterId: this.#clusterId,
      version,
      machine,
      redisClusterAddress: this.#redisClusterAddress,
      ...this.#addresses,
    }
    const status = this.group.status(identity, this.shardMap, () => this.#bootstrap.status().reasons)
    return { ...status, shardCount: this.shardCount }
  }

  position(): NodePosition {
    return this.group.position()
  }

  watchLeader(listener: () => void): () => void {
    this.#leaderListeners.add(listener)
    return () => this.#leaderListeners.delete(listener)
  }

  openListing(options: ListingOptions, done: ListingDone): void {
    const { shardKeys } = this.#services
    if (shardKeys.takes(options)) return shardKeys.openListing(options, done)
    if (this.#servingGroup(options.session) === undefined) done(null, 'NOT_READY')
    else this.#services.listings.open(options, done)
  }

  watch(options: WatchRequest, onReady: () => void, principal?: Principal): WatchCursor | null {
    return this.#services.watches.open(options, onReady, principal)
  }

  randomKeyRange(database: number, fraction: number, shard = META_GROUP): RandomKeyRange {
    // Without the replica any range will do, because the command that reads it is refused.
    return (this.groups.get(shard) ?? this.group).randomKeyPosition(database, fraction)
  }

  get oldestWatchRevision(): number {
    return this.#services.watches.history.oldestRevision
  }

  measurements(): NodeMetrics {
    const { size, history } = this.#services.watches
    const names = new Set<string>()
    return {
      ...this.#replicas.metrics(),
      logSync: this.storage.log.syncDurations,
      // Another incarnation of a member may have had the same name; the newest one counts.
      peers: this.#transport
        .traffic()
        .toReversed()
        .filter(({ info }) => !names.has(info.name) && names.add(info.name))
        .map(({ info: { name, httpAddress }, ...traffic }) => ({ name, httpAddress, ...traffic })),
      watches: { open: size, historyBytes: history.bytes, oldestRevision: history.oldestRevision },
      slots: slotMetrics(this.group.state),
      spills: this.#services.hosts.meta.temporaryFiles.metrics,
      ...(this.#schedule?.measurements ?? NO_SCHEDULE),
    }
  }

  /** A backup destination does not answer, and an ordinary exit of the process would wait for it. */
  get isExitBlocked(): boolean {
    return this.#schedule?.isHanging === true || this.#requestedBackups?.isHanging === true
  }

  takeExecutedMs(shard = META_GROUP): number {
    return this.engines[shard]?.takeExecutedMs() ?? 0
  }

  readonly takeScriptCommands = (shard = META_GROUP) => this.engines[shard]?.takeScriptCommands() ?? null

  admin(request: AdminRequest, done: (error: string | null) => void): void {
    this.group.admin(request, done)
  }

  replicasHolding(session: Session): number {
    return this.groups.get(session.shard ?? META_GROUP)?.replicasHolding(session) ?? 0
  }

  shutdown(now: boolean): void {
    this.#options.onShutdown(now)
  }

  /** R17, first step: transfers leadership if another node can take it within `waitMs`. */
  leave(waitMs: number, done: () => void): void {
    const transfer = (): void => this.#replicas.leave(waitMs, done)
    this.#services.leave()
    if (this.#schedule === null) transfer()
    else this.#schedule.leave(transfer)
  }

  /** R17, last step: answers pending commands, archives the rest of the log, and closes every connection and file. */
  close(done: () => void): void {
    const close = (): void => {
      this.#stopped = true
      this.#bootstrap.stop()
      this.#requestedBackups?.stop()
      this.#replicas.stop(() => this.#transport.close(() => this.storage.close(done)))
    }
    this.#services.drain(() =>
      this.#settleClients(() => (this.#schedule === null ? close() : this.#schedule.stop(close))),
    )
  }

  /** Waits briefly until the commands in flight for blocked clients are settled, and the SQL locks are released. */
  #settleClients(done: () => void): void {
    let isOver = false
    const proceed = (): void => {
      if (isOver) return
      isOver = true
      // The last reply comes from within the applier, which must return before it is stopped.
      this.#options.seams.clock.defer(done)
    }
    this.#services.close(proceed)
    if (!isOver) this.#options.seams.clock.setTimer(SETTLE_MS, proceed)
  }

  /** R4's last resort: makes the other nodes see that this one is gone. */
  closeSockets(): void {
    this.#transport.close(() => {})
  }

  /** Accepts a peer connection that arrived through another listener. */
  acceptPeer(connection: Connection): void {
    this.#transport.accept(connection)
  }

  onFrame(from: PeerInfo, type: FrameType, group: number, payload: Buffer): void {
    if (this.#stopped) return
    if (type === FrameType.formation) return this.#bootstrap.receive(from, payload)
    if (type === FrameType.invite) return this.#onInvitation(payload)
    if (type === FrameType.backends) return this.backends.receive(from.peerId, payload)
    if (type === FrameType.backupReport) return this.#schedule?.reports.receive(from.peerId, payload)
    this.#replicas.onFrame(from, type, group, payload)
  }

  onPeer(): void {
    this.#bootstrap.peerSeen()
    this.group.onPeer()
    this.#replicas.reports.sendSoon()
  }

  #onInvitation(payload: Buffer): void {
    const invitation = decodeInvitation(payload)
    if (
      invitation === null ||
      !this.#bootstrap.join(invitation.clusterId, invitation.founders, invitation.shards)
    ) {
      this.#options.logger.warn('Refused an invitation to join a cluster', {
        event: 'invitation_refused',
        clusterId: invitation?.clusterId,
      })
    }
  }

  #onBootstrapped(result: BootstrapResult): void {
    if (this.#stopped) return
    assert(
      this.#bootstrapped === null,
      () => `Bootstrapped cluster ${result.clusterId} after ${this.#bootstrapped?.clusterId}`,
    )
    const { logger, settings } = this.#options
    const { shards = 0 } = result
    this.#bootstrapped = result
    logger.info('This node belongs to a cluster', {
      event: 'cluster_bootstrapped',
      clusterId: result.clusterId,
      founders: result.members.map((member) => member.name).join(','),
      ...shardCount(shards),
    })
    if (settings.shards && settings.shards !== shards) {
      const created = shards === 0 ? 'without shards' : `with --shards ${shards}`
      logger.warn(`--shards ${settings.shards} is ignored, because the cluster was created ${created}`, {
        event: 'shards_ignored',
      })
    }
    if (shards > 0) this.#services.serveShards(this.groups)
    this.#announce()
    this.#startGroups(result)
  }

  #startGroups({ clusterId, members, shards = 0 }: BootstrapResult): void {
    const { settings } = this.#options
    const discovery = this.#discovery
    const start = {
      clusterId,
      initialMembers: members,
      listed: () => discovery?.addresses().map((address) => ({ name: '', address })) ?? settings.cluster,
      movedRemedy: () =>
        discovery === null
          ? 'If member addresses have changed, restart the members with the new addresses in --cluster'
          : discovery.problem === ''
            ? `If its address has changed, ${discovery.name} must resolve to the new address`
            : `DNS discovery reports: ${discovery.problem}`,
      archivedIndex: (group) => this.#schedule?.freeIndex(group) ?? Number.POSITIVE_INFINITY,
      archiveNeeds: (shard) => this.#schedule?.needsReplica(shard) === true,
      onLowSpace: () => this.backups.releaseAll(),
      onPeers: (peers, present) => {
        this.#transport.setPeers(peers)
        this.#bootstrap.setMembers(present)
      },
      invite: (peer) => {
        const payload = encodeInvitation({ clusterId, founders: members, ...shardCount(shards) })
        this.#transport.send(peer, 'control', FrameType.invite, META_GROUP, [payload])
      },
    } satisfies ReplicasStart
    this.#replicas.start(start, () => {
      this.#startBackgroundWork()
      this.#checkList(members)
      for (const listener of this.#startListeners ?? []) listener()
      this.#startListeners = null
    })
  }

  #startBackgroundWork(): void {
    const { settings, seams, logger } = this.#options
    const { clock, disk } = seams
    const backups = {
      group: this.group,
      clusterId: this.#clusterId,
      clock,
      disk,
      logger,
      folder: settings.folder,
      lowSpaceBytes: lowSpaceBytes(settings),
      sources: this.backups,
    }
    this.#requestedBackups = new RequestedBackups({
      ...backups,
      node: this.#resources.self.name,
      random: seams.random,
      root: () => settings.requestedBackups?.() ?? null,
      reserved: () => [
        settings.folder,
        settings.storageRoot,
        settings.backups?.()?.folder ?? settings.folder,
      ],
    })
    this.group.addLeaderJob(this.#requestedBackups)
    if (settings.backups === undefined) return
    this.#schedule = new BackupSchedule({
      ...backups,
      groups: this.groups,
      self: this.#resources.self.peerId,
      tunnels: this.tunnels,
      transport: this.#transport,
      plan: settings.backups,
      random: seams.random.fork('backups'),
      log: this.storage.log,
    })
    this.#schedule.start()
  }

  /** R8: a --cluster list that differs from the committed configuration causes a warning, or in some cases an exit. */
  #checkList(initialMembers: readonly Member[]): void {
    const { settings, logger, onFatal } = this.#options
    const { self } = this.#resources
    this.group.whenMembersReplayed(({ members, former }) => {
      const { warnings, refusal } = compareClusterFlag(settings.cluster, members, self, former)
      for (const warning of warnings) logger.warn(warning, { event: 'cluster_list_mismatch' })
      if (refusal === null) return
      // A node that joined later may not yet have applied the entry that made it a member.
      const isMember = [...initialMembers, ...members].some(({ peerId }) => peerId === self.peerId)
      if (isMember) onFatal(new Error(refusal))
      else logger.warn(refusal, { event: 'cluster_list_mismatch' })
    })
  }

  #announce(): void {
    const { self, bootId } = this.#resources
    const settings = { ...this.#options.settings, ...this.#addresses }
    const hello = helloOf(self, bootId, this.#clusterId, settings)
    this.#transport.setHello({
      ...hello,
      sentinelAddress: this.#sentinelAddress,
      redisClusterAddress: this.#redisClusterAddress,
    })
  }
}
