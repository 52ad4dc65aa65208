/**
 * Group stores: the store and apply trace of each Raft group on this node, and the creation and deletion of replicas
 * (M25). A replica exists while the log has a live record of it. Its directory is made before that and removed
 * afterward, so a crash never leaves a replica without one.
 */

import { must } from '../lib/assert.ts'
import type { Logger } from '../lib/logger.ts'
import { META_GROUP } from '../protocol/shards.ts'
import { type ApplyTrace, isCrashLoop, openApplyTrace, worstFailure } from '../replica/apply-trace.ts'
import {
  type DirectoryIdentity,
  filePrefix,
  groupFolder,
  makeShardFolder,
} from '../storage/data-directory.ts'
import type { Callback } from '../storage/disk.ts'
import { openStore } from '../storage/lsm/lsm-tree.ts'
import { StoreResources } from '../storage/lsm/store-resources.ts'
import type { Store, StoreOptions } from '../storage/lsm/types.ts'
import { removeTree } from '../storage/remove-tree.ts'
import { type CallbackStep, steps } from '../storage/steps.ts'
import type { Log, ReplicaRecord } from '../storage/wal/types.ts'
import { shardLogger } from './shard-logger.ts'

/** What each Raft group has for itself. The log is shared (M3). */
export interface GroupStorage {
  readonly store: Store
  readonly trace: ApplyTrace
}

/** `folder` is the data directory. */
export interface GroupStoresOptions extends Omit<StoreOptions, 'filePrefix' | 'pendingInstall' | 'log'> {
  readonly identity: DirectoryIdentity
  readonly log: Log
  readonly logger: Logger
}

export class GroupStores {
  readonly #options: GroupStoresOptions
  readonly #resources: StoreResources
  readonly #open = new Map<number, GroupStorage>()

  constructor(options: GroupStoresOptions) {
    this.#options = options
    this.#resources = new StoreResources(options.clock, options)
  }

  /** Opens the meta group and every replica, so that damage fails startup. */
  start(done: Callback<GroupStorage>): void {
    const shards = [...this.#options.log.replicas()].map(([shard, { isDeleted }]) =>
      isDeleted ? this.#removeFolder(shard) : this.#openGroup(shard),
    )
    steps([this.#openGroup(META_GROUP), ...shards], (error) =>
      done(error, this.#open.get(META_GROUP) as GroupStorage),
    )
  }

  /** The storage of a replica that exists. */
  of(group: number): GroupStorage {
    return must(this.#open.get(group), 'storage of a group')
  }

  /** Durably creates or deletes a replica. Its log must not be used, and close() must not be called, before `done`. */
  change(shard: number, { generation, isDeleted }: ReplicaRecord, done: Callback): void {
    const { disk, folder, log } = this.#options
    const record: CallbackStep = (next) => {
      log.setReplica(shard, { generation, isDeleted }, () => next(null))
      log.flush()
    }
    if (isDeleted) steps([this.#closeGroup(shard), record, this.#removeFolder(shard)], done)
    else steps([(next) => makeShardFolder(disk, folder, shard, next), record, this.#openGroup(shard)], done)
  }

  close(done: () => void): void {
    steps(
      [...this.#open.keys()].map((group) => this.#closeGroup(group)),
      () => done(),
    )
  }

  #closeGroup(group: number): CallbackStep {
    const { store, trace } = this.of(group)
    this.#open.delete(group)
    return (next) => trace.close(() => store.close(() => next(null)))
  }

  #removeFolder(shard: number): CallbackStep {
    const { disk, folder } = this.#options
    return (next) => removeTree(disk, groupFolder(folder, shard), next)
  }

  #openGroup(group: number): CallbackStep {
    const { disk, clock, identity, log } = this.#options
    const folder = groupFolder(this.#options.folder, group)
    const logger = group === META_GROUP ? this.#options.logger : shardLogger(this.#options.logger, group)
    return (next) => {
      const { install } = log.recovered(group)
      openStore(
        {
          ...this.#options,
          folder: `${folder}/store`,
          resources: this.#resources,
          filePrefix: filePrefix(identity, group, log.replicas().get(group)?.generation ?? 0),
          pendingInstall: install?.manifest ?? null,
          syncLog: (synced) => log.syncDeferred(synced),
          log: (level, message, fields) => logger[level](message, fields),
        },
        (error, store) => {
          if (error !== null) return next(error)
          if (install !== null) log.group(group).installed(install.index)
          const replayed = { applied: store.manifestIndex, last: log.group(group).lastIndex() }
          openApplyTrace({ disk, clock, folder, ...replayed }, (trace) => {
            reportFailure(trace, logger)
            this.#open.set(group, { store, trace })
            next(null)
          })
        },
      )
    }
  }
}

/** R21. The node tries the entry again all the same: it may have more memory now, or be a version with a fix. */
function reportFailure(trace: ApplyTrace, logger: Logger): void {
  const failure = worstFailure(trace.failures)
  if (failure === null) return
  const { index: entry, command, count } = failure
  if (!isCrashLoop(failure))
    return logger.info('The previous process exited while applying a log entry', {
      event: 'apply_interrupted',
      entry,
    })
  const advice =
    "stop the node and run 'kvorum inspect' on its data directory; see docs/runbooks/crash-loop.md"
  logger.error('This node repeatedly crashes or hangs on the same log entry', {
    event: 'crash_loop',
    entry,
    command,
    count,
    advice,
  })
}
