/**
 * Group stores: the store and apply trace of each Raft group on this node, and the creation and deletion of replicas
 * (M25). A replica exists from the moment that its record is durable in the log. Its directory is made before that and
 * removed after its deletion, so a crash never leaves a live replica without one.
 */

import { must } from '../lib/assert.ts'
import { codedError } from '../lib/coded-error.ts'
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
import { type CallbackStep, eachInSeries, steps } from '../storage/steps.ts'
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
  /** Operations run one at a time. The first is under way. */
  readonly #queue: (() => void)[] = []

  constructor(options: GroupStoresOptions) {
    this.#options = options
    this.#resources = new StoreResources(options.clock, options)
  }

  /** Opens the meta group and every live replica, so that damage fails startup, and completes deletions. */
  start(done: Callback<GroupStorage>): void {
    const shards = [...this.#options.log.replicas()].map(([group, { isDeleted }]) =>
      isDeleted ? this.#removeFiles(group) : this.#openGroup(group),
    )
    steps([this.#openGroup(META_GROUP), ...shards], (error) =>
      done(error, this.#open.get(META_GROUP) as GroupStorage),
    )
  }

  openShard(group: number, generation: number, done: Callback<GroupStorage>): void {
    const { disk, clock, folder, log } = this.#options
    const open: CallbackStep = (next) => {
      const had = log.replicas().get(group)
      if (had?.generation === generation && !had.isDeleted) return clock.defer(() => next(null))
      if (had !== undefined && (!had.isDeleted || had.generation >= generation)) {
        const what = `this node ${had.isDeleted ? 'has deleted' : 'has'} generation ${had.generation}`
        const refusal = codedError(
          'WRONG_GENERATION',
          `cannot create generation ${generation} of shard ${group}: ${what}`,
        )
        return clock.defer(() => next(refusal))
      }
      steps(
        [
          this.#removeFiles(group),
          (then) => makeShardFolder(disk, folder, group, then),
          this.#record(group, { generation, isDeleted: false }),
          this.#openGroup(group),
        ],
        next,
      )
    }
    this.#enqueue(open, (error) => done(error, this.#open.get(group) as GroupStorage))
  }

  deleteShard(group: number, done: Callback): void {
    this.#enqueue((next) => {
      const { generation } = must(this.#options.log.replicas().get(group), 'replica to delete')
      const record = this.#record(group, { generation, isDeleted: true })
      steps([(then) => this.#closeGroup(group, then), record, this.#removeFiles(group)], next)
    }, done)
  }

  close(done: () => void): void {
    this.#enqueue(
      (next) => eachInSeries([...this.#open.keys()], (group, then) => this.#closeGroup(group, then), next),
      () => done(),
    )
  }

  #enqueue(operation: CallbackStep, done: Callback): void {
    const run = (): void =>
      operation((error) => {
        done(error)
        this.#queue.shift()
        this.#queue[0]?.()
      })
    if (this.#queue.push(run) === 1) run()
  }

  #record(group: number, replica: ReplicaRecord): CallbackStep {
    const { log } = this.#options
    return (next) => {
      log.setReplica(group, replica, () => next(null))
      log.flush()
    }
  }

  #removeFiles(group: number): CallbackStep {
    const { disk, folder } = this.#options
    return (next) => removeTree(disk, groupFolder(folder, group), next)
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

  #closeGroup(group: number, done: Callback): void {
    const { store, trace } = must(this.#open.get(group), 'open replica')
    this.#open.delete(group)
    trace.close(() => store.close(() => done(null)))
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
