/**
 * Node replicas: this node's replicas, each with its engine and Parquet export. It creates and deletes those of shards
 * as the placement changes (M25), one at a time.
 */

import { resolve, sep } from 'node:path'
import type { GroupMetrics } from '../api/execute.ts'
import { Groups } from '../api/groups.ts'
import { NodeReports } from '../api/node-reports.ts'
import { KvEngine } from '../engine/engine.ts'
import { CollectionIds } from '../engine/keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from '../engine/level.ts'
import { FIRST_GENERATION, type Placement } from '../engine/shards/placement.ts'
import { must } from '../lib/assert.ts'
import type { Logger } from '../lib/logger.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import { ExportQueues } from '../parquet/export-queues.ts'
import { ParquetExport } from '../parquet/parquet-export.ts'
import { limits } from '../protocol/limits.ts'
import type { Member } from '../protocol/members.ts'
import { DEFAULT_REPLICAS, META_GROUP } from '../protocol/shards.ts'
import { RaftGroup } from '../replica/raft-group.ts'
import { FrameType, type PeerInfo, type Transport } from '../transport/types.ts'
import type { BootstrapResult } from './bootstrap/bootstrap.ts'
import { lowSpaceBytes } from './node-defaults.ts'
import type { NodeOptions } from './node-options.ts'
import { NodeShardMap } from './node-shard-map.ts'
import type { GroupStorage, NodeStorage } from './node-storage.ts'
import { nextReplicaChange, type ReplicaChange } from './replica-changes.ts'
import { shardLogger } from './shard-logger.ts'
import { totalMetrics } from './total-metrics.ts'

/** How often the replicas are compared with the placement. */
const REVIEW_MS = 50

/** What openNode() has opened. */
export interface NodeResources {
  readonly scheduler: Scheduler
  readonly storage: NodeStorage
  readonly transport: Transport
  readonly self: Member
  readonly bootId: string
}

export interface ReplicasStart
  extends Omit<Parameters<RaftGroup['start']>[0], 'random' | 'onTick' | 'archivedIndex'> {
  /** R9: nothing outside the group needs its entries up to here. */
  readonly archivedIndex: (group: number) => number
}

interface NodeHooks {
  /** The reason with which commands are refused before the start and after the stop. */
  readonly whyNotReady: () => string | undefined
  /** The leader of the meta group has changed. */
  readonly onLeaderChange: () => void
}

export class NodeReplicas {
  readonly groups: Groups<RaftGroup>
  readonly shardMap: NodeShardMap
  readonly reports: NodeReports
  /** All three are indexed by group, and have holes for the shards that this node lacks. */
  readonly stores: GroupStorage['store'][] = []
  readonly engines: KvEngine[] = []
  readonly exports: ParquetExport[] = []
  readonly #exportQueues = new ExportQueues()
  readonly #options: NodeOptions
  readonly #resources: NodeResources
  readonly #hooks: NodeHooks
  #start: ReplicasStart | null = null
  /** What follows the creation or deletion of a replica's storage; null unless one is in progress. */
  #afterChange: (() => void) | null = null
  /** The total of the deleted replicas, if any, so that the node's metrics never fall. */
  #deletedMetrics: readonly GroupMetrics[] = []
  #reviewMs = 0
  #notificationClasses = 0
  #isLeaving = false

  constructor(options: NodeOptions, resources: NodeResources, hooks: NodeHooks) {
    const { self, transport } = resources
    const { silenceMs } = options.settings.timing
    this.#options = options
    this.#resources = resources
    this.#hooks = hooks
    this.reports = new NodeReports({ self: self.peerId, clock: options.seams.clock, transport, silenceMs })
    this.groups = new Groups(this.#makeGroup(META_GROUP, FIRST_GENERATION))
    this.shardMap = new NodeShardMap(self.peerId, this.groups, this.reports)
  }

  /**
   * Adds the stored shards once bootstrap has fixed their number, and creates those of an initial member. `done` is not
   * called if the node stops first.
   */
  addShards({ clusterId, members, shards: count = 0 }: BootstrapResult, done: () => void): void {
    if (count === 0) return done()
    const engine = must(this.engines[META_GROUP], 'engine of the meta group')
    engine.assignGroup({ group: META_GROUP, count })
    for (const [shard, { generation, isDeleted }] of this.#resources.storage.log.replicas())
      if (!isDeleted) this.groups.add(this.#makeGroup(shard, generation))
    this.#follow(this.groups.meta.placementOf({ clusterId, initialMembers: members }), done)
  }

  /** `onStarted` runs when all groups have started, and before the commands that have been waiting. */
  start(start: ReplicasStart, onStarted: () => void): void {
    this.#startGroup(this.groups.meta, start, () => {
      for (const shard of this.groups.shards) this.#startGroup(shard, start, () => {})
      this.#start = start
      onStarted()
    })
  }

  /** R17: transfers the leadership of all groups at the same time. */
  leave(waitMs: number, done: () => void): void {
    this.#isLeaving = true
    let left = this.groups.all.length
    for (const group of this.groups.all) {
      group.leave(waitMs, () => {
        if (--left === 0) done()
      })
    }
  }

  /** Stops all groups at once, and calls `done` when the storage may be closed. */
  stop(done: () => void): void {
    this.#isLeaving = true
    for (const group of this.groups.all) group.stop()
    if (this.#afterChange === null) done()
    else this.#afterChange = done
  }

  metrics(): GroupMetrics {
    const { meta, shards } = this.groups
    return totalMetrics(meta.metrics(), [...shards.map((shard) => shard.metrics()), ...this.#deletedMetrics])
  }

  wantNotifications(classes: number): void {
    this.#notificationClasses = classes
    for (const { id } of this.groups.all) this.engines[id]?.wantNotifications(classes)
  }

  onFrame(node: PeerInfo, type: FrameType, id: number, frame: Buffer): void {
    if (type === FrameType.nodeReport) return this.reports.receive(node.peerId, frame)
    const group = this.groups.get(id)
    const unwrapped = group?.unwrap(node, frame)
    if (unwrapped == null) return
    const [from, payload] = unwrapped
    if (type === FrameType.files) this.exports[id]?.receive(from.peerId, payload)
    else group?.onFrame(from, type, payload)
  }

  /** Runs outside the tick of the replica loop, which must not lose or gain a replica in the middle of it. */
  readonly #review = (): void => {
    if (this.#isLeaving || this.#start === null) return
    const { meta, shards } = this.groups
    const { settings, seams } = this.#options
    this.reports.tick(seams.clock.monotonicMs(), () => ({
      domain: settings.failureDomain ?? this.#resources.self.name,
      isEligible: meta.isEligible,
      replicas: shards.map((shard) => {
        const report = shard.report()
        return {
          ...report,
          receivedBytes: report.receivedBytes + (this.exports[shard.id]?.receivedBytes ?? 0),
        }
      }),
    }))
    this.shardMap.announce()
    if (this.#afterChange === null)
      this.#follow(
        () => meta.placement,
        () => {},
      )
  }

  #tick(group: number, nowMs: number): void {
    this.exports[group]?.tick(nowMs)
    if (group !== META_GROUP || this.groups.shardCount === 0 || nowMs < this.#reviewMs) return
    this.#reviewMs = nowMs + REVIEW_MS
    this.#options.seams.clock.defer(this.#review)
  }

  /** Creates and deletes replicas until they match the placement. */
  #follow(placement: () => Placement, done: () => void): void {
    const { self, storage } = this.#resources
    const change = nextReplicaChange(placement(), self.peerId, storage.log.replicas())
    if (change === null) return done()
    this.#afterChange = () => {
      if (!change.isDeleted) this.#add(change)
      if (!this.#isLeaving) this.#follow(placement, done)
    }
    const finish = (error: Error | null): void => {
      const next = this.#afterChange
      this.#afterChange = null
      if (error === null) next?.()
      else this.#options.onFatal(error)
    }
    const record = (): void => storage.groups.change(change.shard, change, finish)
    if (change.isDeleted) this.#remove(change, () => (this.#isLeaving ? finish(null) : record()))
    else record()
  }

  #add({ shard, generation }: ReplicaChange): void {
    const group = this.#makeGroup(shard, generation)
    this.groups.add(group)
    if (this.#start === null) return
    this.#options.logger.info('Copying a shard to this node', { event: 'replica_created', shard, generation })
    this.#startGroup(group, this.#start, () => {})
  }

  /** The Parquet files go before the deletion is recorded, so a node that stops halfway deletes the replica again. */
  #remove({ shard, generation }: ReplicaChange, done: () => void): void {
    const files = this.exports[shard]
    const group = must(this.groups.get(shard), 'shard to delete')
    this.#options.logger.info('Deleting a replica that its shard no longer needs', {
      event: 'replica_deleted',
      shard,
      generation,
    })
    group.stop()
    this.#deletedMetrics = [totalMetrics(group.metrics(), this.#deletedMetrics)]
    this.groups.remove(group)
    for (const byGroup of [this.stores, this.engines, this.exports]) delete byGroup[shard]
    this.shardMap.announce()
    // Other nodes may share a storage root that is outside the data directory.
    const { folder, storageRoot } = this.#options.settings
    if (files === undefined || !storageRoot.startsWith(resolve(folder) + sep)) done()
    else files.removeFiles({ meta: this.groups.meta.state, isWanted: () => !this.#isLeaving }, done)
  }

  #loggerOf(group: number): Logger {
    const { logger } = this.#options
    return group === META_GROUP ? logger : shardLogger(logger, group)
  }

  #makeGroup(group: number, generation: number): RaftGroup {
    const { settings, seams, onFatal, onDead } = this.#options
    const { self, bootId, transport, storage } = this.#resources
    const { clock, disk } = seams
    const { store, trace } = storage.groups.of(group)
    const meta = group === META_GROUP ? null : this.groups.meta
    const ids = new CollectionIds(settings.collectionShape)
    const engine = new KvEngine(store, () => clock.monotonicMs(), settings.engineLevel, ids)
    if (meta !== null) engine.assignGroup({ group, count: this.groups.shardCount })
    engine.wantNotifications(this.#notificationClasses)
    this.stores[group] = store
    this.engines[group] = engine
    const options = {
      group,
      generation,
      nodeReports: this.reports,
      replicas: settings.replicas ?? DEFAULT_REPLICAS,
      self,
      bootId,
      clock,
      logger: this.#loggerOf(group),
      transport,
      disk,
      folder: settings.folder,
      log: storage.log,
      store,
      trace,
      damage: storage.damage,
      engine,
      timing: settings.timing,
      coreLimits: settings.coreLimits ?? {},
      trailingLogBytes: settings.trailingLogBytes,
      lowSpaceBytes: lowSpaceBytes(settings),
      slicedReplyBytes: settings.clientBytes ?? limits.clientBytes,
      confirmOutageUntil: settings.confirmOutageUntil ?? 0,
      scheduler: this.#resources.scheduler,
      engineLevelMax: settings.engineLevel ?? ENGINE_LEVEL,
      onFatal,
      onDead,
      awaitsFiles: () => this.exports[group]?.awaitsFiles(clock.monotonicMs()) === true,
      onLeaderChange: meta === null ? this.#hooks.onLeaderChange : () => this.reports.sendSoon(),
    }
    const whyNotReady = (): string | undefined =>
      this.engines[group] === engine ? this.#hooks.whyNotReady() : `shard ${group} has moved to another node`
    return new RaftGroup(options, whyNotReady, meta)
  }

  #startGroup(group: RaftGroup, start: ReplicasStart, onStarted: () => void): void {
    const { id } = group
    const own = {
      random: this.#options.seams.random.fork(id === META_GROUP ? 'replica' : `shard ${id}`),
      archivedIndex: () => start.archivedIndex(id),
      onTick: (nowMs: number) => this.#tick(id, nowMs),
    }
    group.start({ ...start, ...own }, () => {
      this.exports[id] = this.#makeExport(group, start.clusterId)
      onStarted()
    })
  }

  #makeExport(group: RaftGroup, clusterId: string): ParquetExport {
    const { settings, seams } = this.#options
    const { self, transport } = group
    return new ParquetExport({
      group,
      clusterId,
      self,
      transport,
      clock: seams.clock,
      disk: seams.disk,
      logger: this.#loggerOf(group.id),
      queues: this.#exportQueues,
      fileJobs: seams.fileJobs ?? seams.jobs,
      storageRoot: settings.storageRoot,
      objects: seams.objects ?? null,
      reserveBytes: lowSpaceBytes(settings),
      fileLimits: settings.fileLimits,
    })
  }
}
