/**
 * The last steps that make a data directory an initial member's. The store is ready; the log, the bootstrap record and
 * the identity follow in an order that lets no node start before everything is durable.
 */

import { FIRST_GENERATION } from '../../engine/shards/placement.ts'
import type { Clock } from '../../lib/clock.ts'
import { codedError, errorCode } from '../../lib/coded-error.ts'
import type { Member } from '../../protocol/members.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { NO_PEER } from '../../raft/types.ts'
import type { ApplyTrace } from '../../replica/apply-trace.ts'
import { writeFileAtomically } from '../../storage/atomic-file.ts'
import type { Callback, DirectoryLock, Disk } from '../../storage/disk.ts'
import type { Store } from '../../storage/lsm/types.ts'
import { type CallbackStep, eachInSeries, steps } from '../../storage/steps.ts'
import type { Log } from '../../storage/wal/types.ts'
import { clusterIdOf, encodeBootstrapFile, shardCount, sortedByName } from '../bootstrap/bootstrap-record.ts'
import type { AbortableSteps } from './abortable-steps.ts'
import type { OfflineState } from './offline-state.ts'

const POLL_MS = 1_000
/** A placeholder. The others find the node at the address in its hello. */
export const ADDRESS_UNKNOWN = '0.0.0.0:9090'

export interface BeginLogOptions {
  /** Default: the meta group. */
  readonly group?: number
  readonly log: Log
  readonly store: Store
  readonly clock: Clock
  readonly attempt: AbortableSteps
}

/** Starts the log after the store's state, as after a Raft snapshot install: earlier entries are void (R10). */
export function beginLog(
  { group: id = META_GROUP, log, store, clock, attempt }: BeginLogOptions,
  done: Callback,
): void {
  const record = log.replicas().get(id)
  // The log lets only a higher generation follow a deleted replica.
  if (record?.isDeleted) log.setReplica(id, { generation: record.generation + 1, isDeleted: false }, () => {})
  // M25: a new cluster begins with the first generation, whichever a survivor's replica had.
  if (id !== META_GROUP && log.replicas().get(id)?.generation !== FIRST_GENERATION)
    log.setReplica(id, { generation: FIRST_GENERATION, isDeleted: false }, () => {})
  const group = log.group(id)
  const snapshot = store.snapshot()
  const { index, term, manifest } = snapshot
  snapshot.release()
  const hardState = { term, votedFor: NO_PEER, commitIndex: index }
  const stopWatching = watchLogSpace({ log, clock, attempt })
  group.install({ index, term, manifest }, hardState, () => {
    group.installed(index)
    group.append([], null, () => {
      stopWatching()
      done(null)
    })
    log.flush()
  })
  log.flush()
}

/** Fails the attempt while the log waits for disk space, which it would do forever. The result ends the watch. */
export function watchLogSpace({ log, clock, attempt }: Omit<BeginLogOptions, 'store'>): () => void {
  let isDurable = false
  const watch = (): void => {
    if (isDurable || attempt.isOver) return
    if (log.status().spaceShort) attempt.fail(codedError('ENOSPC', 'not enough disk space for the log'))
    else clock.setTimer(POLL_MS, watch)
  }
  clock.setTimer(POLL_MS, watch)
  return () => {
    isDurable = true
  }
}

/** The open resources of a directory that is being built. */
export interface OpenDirectory {
  readonly states: readonly OfflineState[]
  readonly log: Log | null
  readonly lock: DirectoryLock | null
  readonly trace?: ApplyTrace | null
}

/** Closes everything. Each directory stays locked until its files are closed, except a log that waits for space. */
export function closeAll(folders: readonly OpenDirectory[], done: () => void): void {
  const closing = folders.flatMap(({ states, log, lock, trace = null }): CallbackStep[] => [
    (next) => (trace === null ? next(null) : trace.close(() => next(null))),
    (next) => eachInSeries(states, ({ store }, then) => store.close(() => then(null)), next),
    (next) => (log === null || log.busy ? next(null) : log.close(() => next(null))),
    (next) => (lock === null ? next(null) : lock.release(() => next(null))),
  ])
  steps(closing, () => done())
}

/**
 * Renames the Parquet export, which belongs to the old cluster and is in the data directory unless --storage-root is
 * set. `done` gets its new path, or '' if there is none.
 */
export function setExportAside(
  disk: Disk,
  folder: string,
  incarnation: string,
  done: Callback<string>,
): void {
  const to = `${folder}/storage-before-${incarnation.slice(0, 8)}`
  disk.rename(`${folder}/storage`, to, (error) => {
    if (error !== null && errorCode(error) !== 'ENOENT') return done(error, '')
    disk.syncFolder(folder, (failure) => {
      if (failure !== null) return done(failure, '')
      disk.realPath(to, (missing, _) => done(null, missing === null ? to : ''))
    })
  })
}

/** R8: records that the cluster with these initial members exists. */
export function writeBootstrapRecord(
  disk: Disk,
  folder: string,
  initialMembers: readonly Member[],
  shards = 0,
): CallbackStep {
  const members = sortedByName(initialMembers)
  const record = {
    state: 'formed',
    clusterId: clusterIdOf(members, shards),
    members,
    ...shardCount(shards),
  } as const
  return (next) => writeFileAtomically(disk, `${folder}/formation`, encodeBootstrapFile(record), next)
}
