/** Node replicas: this node's replica of each Raft group, with its engine and Parquet export, from start to stop. */

import { Groups } from '../api/groups.ts'
import { KvEngine } from '../engine/engine.ts'
import { CollectionIds } from '../engine/keyspace/collections/collection-ids.ts'
import { ENGINE_LEVEL } from '../engine/level.ts'
import type { Logger } from '../lib/logger.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import { ExportQueues } from '../parquet/export-queues.ts'
import { ParquetExport } from '../parquet/parquet-export.ts'
import { limits } from '../protocol/limits.ts'
import type { Member } from '../protocol/members.ts'
import { META_GROUP } from '../protocol/shards.ts'
import { RaftGroup } from '../replica/raft-group.ts'
import type { Callback } from '../storage/disk.ts'
import { FrameType, type PeerInfo, type Transport } from '../transport/types.ts'
import { lowSpaceBytes } from './node-defaults.ts'
import type { NodeOptions } from './node-options.ts'
import type { GroupStorage, NodeStorage } from './node-storage.ts'
import { shardLogger } from './shard-logger.ts'

/** What openNode() has opened. */
export interface NodeResources {
  readonly scheduler: Scheduler
  readonly storage: NodeStorage
  /** Empty unless the node already belonged to a sharded cluster. */
  readonly shards: readonly GroupStorage[]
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
  /** All three are indexed by group. */
  readonly stores: GroupStorage['store'][] = []
  readonly engines: KvEngine[] = []
  readonly exports: ParquetExport[] = []
  readonly #exportQueues = new ExportQueues()
  readonly #options: NodeOptions
  readonly #resources: NodeResources
  readonly #hooks: NodeHooks
  /** What follows the creation of the shards' storage; null unless that is in progress. */
  #afterOpening: Callback<GroupStorage[]> | null = null

  constructor(options: NodeOptions, resources: NodeResources, hooks: NodeHooks) {
    this.#options = options
    this.#resources = resources
    this.#hooks = hooks
    this.groups = new Groups(this.#makeGroup(META_GROUP, resources.storage, null))
  }

  /** Adds the shards, once bootstrap has fixed their number. `done` is not called if the node stops first. */
  addShards(count: number, done: () => void): void {
    if (count === 0) return done()
    const { storage, shards } = this.#resources
    const add = (opened: readonly GroupStorage[]): void => {
      const groups = opened.map((shard, at) => this.#makeGroup(at + 1, shard, this.groups.meta))
      for (const [group, engine] of this.engines.entries()) engine.assignGroup({ group, count })
      this.groups.addShards(groups)
      done()
    }
    if (shards.length > 0) return add(shards)
    this.#afterOpening = (error, opened) => (error === null ? add(opened) : this.#options.onFatal(error))
    storage.openShards(count, (error, opened) => {
      const next = this.#afterOpening
      this.#afterOpening = null
      next?.(error, opened)
    })
  }

  /** `onStarted` runs when all groups have started, and before the commands that have been waiting. */
  start(start: ReplicasStart, onStarted: () => void): void {
    this.#startGroup(this.groups.meta, start, () => {
      for (const shard of this.groups.shards) this.#startGroup(shard, start, () => {})
      onStarted()
    })
  }

  /** R17: transfers the leadership of all groups at the same time. */
  leave(waitMs: number, done: () => void): void {
    let left = this.groups.all.length
    for (const group of this.groups.all) {
      group.leave(waitMs, () => {
        if (--left === 0) done()
      })
    }
  }

  /** Stops all groups at once, and calls `done` when the storage may be closed. */
  stop(done: () => void): void {
    for (const group of this.groups.all) group.stop()
    if (this.#afterOpening === null) done()
    else this.#afterOpening = done
  }

  onFrame(from: PeerInfo, type: FrameType, group: number, payload: Buffer): void {
    if (type === FrameType.files) this.exports[group]?.receive(from.peerId, payload)
    else this.groups.all[group]?.onFrame(from, type, payload)
  }

  #loggerOf(group: number): Logger {
    const { logger } = this.#options
    return group === META_GROUP ? logger : shardLogger(logger, group)
  }

  #makeGroup(group: number, { store, trace }: GroupStorage, meta: RaftGroup | null): RaftGroup {
    const { settings, seams, onFatal, onDead } = this.#options
    const { self, bootId, transport, storage } = this.#resources
    const { clock, disk } = seams
    const ids = new CollectionIds(settings.collectionShape)
    const engine = new KvEngine(store, () => clock.monotonicMs(), settings.engineLevel, ids)
    this.stores[group] = store
    this.engines[group] = engine
    const options = {
      group,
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
      engineLevelMax: settings.engineLevel ?? ENGINE_LEVEL,
      onFatal,
      onDead,
      ...(meta === null ? { onLeaderChange: this.#hooks.onLeaderChange } : {}),
    }
    return new RaftGroup(options, this.#hooks.whyNotReady, meta)
  }

  #startGroup(group: RaftGroup, start: ReplicasStart, onStarted: () => void): void {
    const { id } = group
    const own = {
      random: this.#options.seams.random.fork(id === META_GROUP ? 'replica' : `shard ${id}`),
      archivedIndex: () => start.archivedIndex(id),
      onTick: (nowMs: number) => this.exports[id]?.tick(nowMs),
    }
    group.start({ ...start, ...own }, () => {
      this.exports[id] = this.#makeExport(group, start.clusterId)
      onStarted()
    })
  }

  #makeExport(group: RaftGroup, clusterId: string): ParquetExport {
    const { settings, seams } = this.#options
    const { self, transport } = this.#resources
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
