/**
 * Node storage: opens a node's files in the order that crash recovery needs (R10). First come the directory's lock and
 * identity, then the log, then the store, which redoes a Raft snapshot install that the log has a record of. A
 * directory with a missing part is rejected.
 *
 *   <data>/IDENTITY, formation   the node's identity and its bootstrap record
 *   <data>/applying              the entry that is being replayed (apply-trace.ts)
 *   <data>/log/                  the write-ahead log
 *   <data>/store/                SSTables and manifest
 *   <data>/shards/K/             `applying` and `store/` of shard K
 */

import { ENGINE_LEVEL } from '../engine/level.ts'
import type { Clock } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import type { Logger } from '../lib/logger.ts'
import type { Random } from '../lib/random.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import { type Member, peerIdOf } from '../protocol/members.ts'
import { type ApplyTrace, isCrashLoop, openApplyTrace, worstFailure } from '../replica/apply-trace.ts'
import { DamageRegistry } from '../storage/damage.ts'
import {
  type DataDirectory,
  type DirectoryIdentity,
  groupFolder,
  openDataDirectory,
} from '../storage/data-directory.ts'
import type { Callback, Disk } from '../storage/disk.ts'
import type { Jobs } from '../storage/jobs.ts'
import { openStore } from '../storage/lsm/lsm-tree.ts'
import { readManifestFile } from '../storage/lsm/manifest-file.ts'
import type { Store } from '../storage/lsm/types.ts'
import { eachInSeries } from '../storage/steps.ts'
import type { FoundGroup, Log } from '../storage/wal/types.ts'
import { openLog } from '../storage/wal/write-ahead-log.ts'
import { loadBootstrapRecord } from './bootstrap/bootstrap-driver.ts'
import type { BootstrapRecord } from './bootstrap/bootstrap-record.ts'
import { DEFAULT_GROUP } from './default-group.ts'
import { checkDirectory, type PartsBeforeLog } from './missing-files.ts'

export interface NodeStorageOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly disk: Disk
  readonly jobs: Jobs
  readonly logJobs?: Jobs
  readonly logger: Logger
  readonly folder: string
  readonly node: string
  /** Where other nodes reach this one. */
  readonly peerAddress: string
  readonly onFatal: (error: Error) => void
  readonly segmentBytes: number
  readonly entryCacheBytes: number
  readonly memtableBytes: number
  readonly memtableLogBytes: number
  readonly blockCacheBytes: number
  readonly snapshotMemoryBytes?: number
  readonly engineLevel?: number
}

/** What each Raft group has for itself. The log is shared (M3). */
export interface GroupStorage {
  readonly store: Store
  readonly trace: ApplyTrace
}

/** Its own store and trace are those of the meta group. */
export interface NodeStorage extends GroupStorage {
  readonly dataFolder: DataDirectory
  readonly log: Log
  /** The damage found in this node's files. */
  readonly damage: DamageRegistry
  /** The bootstrap record of earlier starts. */
  readonly bootstrap: BootstrapRecord | null
  /** Makes a first record of the log durable, then calls back. */
  readonly beginLog: (done: () => void) => void
  /**
   * Opens this node's replica of a shard, after bootstrap. It is created durably unless the node has that generation
   * (M25). The shard's log must not be used before `done`.
   */
  openShard(group: number, generation: number, done: Callback<GroupStorage>): void
  close(done: () => void): void
}

export function openNodeStorage(options: NodeStorageOptions, done: Callback<NodeStorage>): void {
  const fail = (error: Error): void => done(error, undefined as never)
  openDataDirectory({ ...options, wallMs: options.clock.wallMs() }, (error, dataFolder) => {
    if (error !== null) return fail(error)
    const { lock } = dataFolder
    if (lock.gap !== '') options.logger.warn(lock.gap, { event: 'data_directory_lock_limited' })
    if (dataFolder.isNew)
      options.logger.info('Starting with a new, empty data directory', { event: 'data_directory_created' })
    openParts(options, dataFolder, (failure, storage) => {
      if (failure !== null) return lock.release(() => fail(failure))
      done(null, storage)
    })
  })
}

function openParts(
  options: NodeStorageOptions,
  dataFolder: DataDirectory,
  done: Callback<NodeStorage>,
): void {
  const { disk, folder, peerAddress } = options
  const fail = (error: Error): void => done(error, undefined as never)
  loadBootstrapRecord(disk, folder, selfMember(dataFolder, peerAddress), (error, bootstrap) => {
    if (error !== null) return fail(error)
    readManifestFile(disk, `${folder}/store`, (failure, bytes) => {
      if (failure !== null) return fail(failure)
      openBoth(options, dataFolder, { bootstrap, manifest: bytes }, done)
    })
  })
}

function openBoth(
  options: NodeStorageOptions,
  dataFolder: DataDirectory,
  { bootstrap, manifest }: PartsBeforeLog,
  done: Callback<NodeStorage>,
): void {
  const { folder, disk, jobs, clock, random, onFatal, segmentBytes, entryCacheBytes, logger } = options
  const damage = new DamageRegistry({ logger, folder, advice: adviceFor(dataFolder, options.peerAddress) })
  const refuse = (error: Error): void => {
    damage.report(error)
    done(error, undefined as never)
  }
  const logOptions = {
    folder: `${folder}/log`,
    disk,
    jobs,
    clock,
    random,
    onFatal,
    onDamage: damage.onDamage,
    segmentBytes,
    entryCacheBytes,
    engineLevelMax: options.engineLevel ?? ENGINE_LEVEL,
    validate: (found: FoundGroup) => checkParts(options, dataFolder, { bootstrap, manifest }, found),
  }
  openLog(logOptions, (error, log) => {
    if (error !== null) return refuse(error)
    openGroup(options, { dataFolder, log, damage }, DEFAULT_GROUP, (failure, meta) => {
      if (failure !== null) return log.close(() => refuse(failure))
      const groups = [meta]
      const beginLog = (begun: () => void): void => {
        log.group(DEFAULT_GROUP).append([], log.recovered(DEFAULT_GROUP).hardState, begun)
        log.flush()
      }
      const openShard = (group: number, _generation: number, opened: Callback<GroupStorage>): void =>
        openGroup(options, { dataFolder, log, damage }, group, (refusal, shard) => {
          if (refusal === null) groups.push(shard)
          opened(refusal, shard)
        })
      const close = (closed: () => void): void =>
        eachInSeries(
          groups,
          ({ trace, store }, next) => trace.close(() => store.close(() => next(null))),
          () => log.close(() => dataFolder.lock.release(closed)),
        )
      done(null, { ...meta, dataFolder, log, damage, bootstrap, beginLog, openShard, close })
    })
  })
}

function openGroup(
  options: NodeStorageOptions,
  { dataFolder, log, damage }: Pick<NodeStorage, 'dataFolder' | 'log' | 'damage'>,
  group: number,
  done: Callback<GroupStorage>,
): void {
  const { disk, jobs, clock, onFatal, logger } = options
  const folder = groupFolder(options.folder, group)
  const { install } = log.recovered(group)
  openStore(
    {
      folder: `${folder}/store`,
      disk,
      jobs,
      clock,
      scheduler: options.scheduler,
      filePrefix: filePrefix(dataFolder.identity),
      pendingInstall: install?.manifest ?? null,
      onFatal,
      onDamage: damage.onDamage,
      log: (level, message, fields) => logger[level](message, fields),
      memtableBytes: options.memtableBytes,
      memtableLogBytes: options.memtableLogBytes,
      blockCacheBytes: options.blockCacheBytes,
      pinnedBytes: options.snapshotMemoryBytes,
    },
    (error, store) => {
      if (error !== null) return done(error, undefined as never)
      if (install !== null) log.group(group).installed(install.index)
      const replayed = { applied: store.manifestIndex, last: log.group(group).lastIndex() }
      openApplyTrace({ disk, clock, folder, ...replayed }, (trace) => {
        reportFailure(trace, logger)
        done(null, { store, trace })
      })
    },
  )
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

/** An error if parts of the directory are missing or the manifest is damaged. */
function checkParts(
  { folder, peerAddress }: NodeStorageOptions,
  dataFolder: DataDirectory,
  parts: PartsBeforeLog,
  log: FoundGroup,
): Error | null {
  const missing = checkDirectory(folder, parts, log)
  if (missing === null || missing instanceof Error) return missing
  const what =
    `part of the data directory is missing: ${folder}/${missing}. Restore the missing files, or ` +
    `${replacement(dataFolder, peerAddress)}. A single-node cluster can instead start over in an empty ` +
    'directory, without its data'
  return codedError('INCOMPLETE', what)
}

/** The advice for damaged files. This node cannot repair them, but the other members have all the data. */
function adviceFor(dataFolder: DataDirectory, peerAddress: string): string {
  const alone = 'In a single-node cluster, first copy the data that is still readable to a new node'
  return `${replacement(dataFolder, peerAddress)}. ${alone}`
}

function replacement({ identity: { node } }: DataDirectory, peerAddress: string): string {
  return (
    `replace this node: stop it, move its data directory aside, start it again and run ` +
    `'kvorum node replace ${node} ${node} ${peerAddress}' against another member`
  )
}

/** SSTable file names are unique across nodes, because they start with the node's name and incarnation. */
export function filePrefix({ node, incarnation }: Pick<DirectoryIdentity, 'node' | 'incarnation'>): string {
  return `${node}-${incarnation.slice(0, 12)}`
}

/** This node as a member, by its identity on disk. */
export function selfMember({ identity }: Pick<DataDirectory, 'identity'>, peerAddress: string): Member {
  const { node: name, incarnation } = identity
  return { peerId: peerIdOf(name, incarnation), name, incarnation, peerAddress }
}
