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
import { META_GROUP } from '../protocol/shards.ts'
import { DamageRegistry } from '../storage/damage.ts'
import { type DataDirectory, openDataDirectory } from '../storage/data-directory.ts'
import type { Callback, Disk } from '../storage/disk.ts'
import type { Jobs } from '../storage/jobs.ts'
import type { FoundGroup, Log } from '../storage/wal/types.ts'
import { openLog } from '../storage/wal/write-ahead-log.ts'
import { loadBootstrapRecord } from './bootstrap/bootstrap-driver.ts'
import type { BootstrapRecord } from './bootstrap/bootstrap-record.ts'
import { type GroupStorage, GroupStores } from './group-stores.ts'
import { checkDirectory, type PartsBeforeLog, readManifests } from './missing-files.ts'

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

export type { GroupStorage }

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
  readonly groups: Pick<GroupStores, 'of' | 'change'>
  close(done: () => void): void
}

export function openNodeStorage(options: NodeStorageOptions, done: Callback<NodeStorage>): void {
  const fail = (error: Error): void => done(error, undefined)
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
  const fail = (error: Error): void => done(error, undefined)
  loadBootstrapRecord(disk, folder, selfMember(dataFolder, peerAddress), (error, bootstrap) => {
    if (error !== null) return fail(error)
    readManifests(disk, folder, (failure, manifests) => {
      if (failure !== null) return fail(failure)
      openBoth(options, dataFolder, { bootstrap, manifests }, done)
    })
  })
}

function openBoth(
  options: NodeStorageOptions,
  dataFolder: DataDirectory,
  parts: PartsBeforeLog,
  done: Callback<NodeStorage>,
): void {
  const { folder, disk, jobs, clock, random, onFatal, segmentBytes, entryCacheBytes, logger } = options
  const damage = new DamageRegistry({ logger, folder, advice: adviceFor(dataFolder, options.peerAddress) })
  const refuse = (error: Error): void => {
    damage.report(error)
    done(error, undefined)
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
    validate: (found: (group: number) => FoundGroup) => checkParts(options, dataFolder, parts, found),
  }
  openLog(logOptions, (error, log) => {
    if (error !== null) return refuse(error)
    const stores = new GroupStores({
      ...options,
      log,
      identity: dataFolder.identity,
      onDamage: damage.onDamage,
      pinnedBytes: options.snapshotMemoryBytes,
    })
    stores.start((failure, meta) => {
      if (failure !== null) return stores.close(() => log.close(() => refuse(failure)))
      const beginLog = (begun: () => void): void => {
        log.group(META_GROUP).append([], log.recovered(META_GROUP).hardState, begun)
        log.flush()
      }
      done(null, {
        ...meta,
        dataFolder,
        log,
        damage,
        bootstrap: parts.bootstrap,
        beginLog,
        groups: stores,
        close: (closed) => stores.close(() => log.close(() => dataFolder.lock.release(closed))),
      })
    })
  })
}

/** An error if parts of the directory are missing or the manifest is damaged. */
function checkParts(
  { folder, peerAddress }: NodeStorageOptions,
  dataFolder: DataDirectory,
  parts: PartsBeforeLog,
  log: (group: number) => FoundGroup,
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

/** This node as a member, by its identity on disk. */
export function selfMember({ identity }: Pick<DataDirectory, 'identity'>, peerAddress: string): Member {
  const { node: name, incarnation } = identity
  return { peerId: peerIdOf(name, incarnation), name, incarnation, peerAddress }
}
