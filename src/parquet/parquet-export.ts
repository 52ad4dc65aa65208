/**
 * ParquetExport: one replica's part in exporting its group's tables to Parquet files. It replicates files between
 * peers, and for each destination reconciles the directories and registers the leader job that runs flushes.
 */

import type { Group } from '../api/group.ts'
import { isPerOwner } from '../engine/tables/maintenance/directories.ts'
import { must } from '../lib/assert.ts'
import type { Clock } from '../lib/clock.ts'
import type { Logger } from '../lib/logger.ts'
import { limits } from '../protocol/limits.ts'
import type { Member, PeerId } from '../protocol/members.ts'
import type { Disk } from '../storage/disk.ts'
import type { Jobs } from '../storage/jobs.ts'
import type { ObjectStore } from '../storage/object-store.ts'
import { decodeJsonFrame, encodeJsonFrame } from '../transport/json-frame.ts'
import { FrameType, type GroupTransport } from '../transport/types.ts'
import type { ExportFileLimits } from './changed-rows.ts'
import { BucketDestination } from './destinations/bucket-destination.ts'
import type { ExportDestination } from './destinations/destination.ts'
import { DiskDestination } from './destinations/disk-destination.ts'
import { isStepDone, ParquetExportJob, stepCommand } from './export-job.ts'
import type { ExportQueues } from './export-queues.ts'
import { FetchLanes, FileFetcher, readChunk } from './file-fetcher.ts'
import type { FileMessage } from './file-frames.ts'
import { FileOffers } from './file-offers.ts'
import { OwnersReconciler } from './owners/owners-reconciler.ts'
import { ARCHIVES_FOLDER, isInBucket, isInside } from './paths.ts'
import { removeShardFiles, type ShardFilesOptions } from './shard-files.ts'
import { SharedReconciler } from './shared-reconciler.ts'
import { StorageRoot } from './storage-root.ts'
import { UserArchives, type UserArchivesOptions } from './user-exports/user-archives.ts'

export interface ParquetExportOptions {
  readonly group: Group
  readonly self: Member
  readonly clusterId: string
  readonly clock: Clock
  readonly logger: Logger
  readonly transport: GroupTransport
  readonly disk: Disk
  readonly fileJobs: Jobs
  /** Shared by the groups of the node. */
  readonly queues: ExportQueues
  readonly storageRoot: string
  /** Null without --storage-s3. */
  readonly objects: ObjectStore | null
  readonly reserveBytes: number
  readonly fileLimits: ExportFileLimits | undefined
}

const FILE_LIMITS: ExportFileLimits = {
  rows: limits.fileRows,
  bytes: limits.fileBytes,
  files: limits.tableFiles,
  owners: limits.fileOwners,
}

/** A move waits this long for the next file, because the rest may be lost on every node. */
export const MISSING_FILES_MS = 60_000
/** That wait starts again if the leader is silent for this long, or the move does not ask. */
const CUT_OFF_MS = 5_000

/** A destination with its reconcilers. */
interface ExportLane {
  readonly destination: ExportDestination
  readonly shared: SharedReconciler
  readonly owners: OwnersReconciler
}

export class ParquetExport {
  readonly root: StorageRoot
  readonly #options: ParquetExportOptions
  readonly #fetcher: FetchLanes
  readonly #offers: FileOffers
  readonly bucket: BucketDestination
  readonly archives: UserArchives
  readonly #lanes: readonly ExportLane[]
  /** The bytes of files that other nodes have sent. */
  receivedBytes = 0
  /** Since when a move has waited for files without getting any, and when it last asked. */
  #wait: { readonly sinceMs: number; askedMs: number } | null = null

  constructor(options: ParquetExportOptions) {
    const { group, self, clusterId, clock, transport, disk, objects, reserveBytes } = options
    const root = new StorageRoot({
      disk,
      clusterId,
      reserveBytes,
      path: options.storageRoot,
      // Groups share the root as nodes may, so each needs its own temporary names.
      node: group.state.sharding.isShard ? `${self.name}@${group.id}` : self.name,
    })
    const send = (to: PeerId, message: FileMessage): void => this.#send(to, message)
    const sources = (): readonly PeerId[] => this.#sources()
    const fetching = { clock, disk, transport, root, send, sources, onFetched: this.#onFetched }
    const offering = { self: self.peerId, voters: () => group.cluster.voters, send }
    const fetcher = new FetchLanes(fetching)
    const offers = new FileOffers(offering)
    this.#options = options
    this.root = root
    this.#fetcher = fetcher
    this.#offers = offers
    this.bucket = new BucketDestination({ objects, clusterId, node: self.name })
    const local = new DiskDestination({ clock, disk, root, fetcher, offers })
    this.#lanes = [local, this.bucket].map((destination) => this.#startLane(destination))
    this.archives = new UserArchives({
      ...this.#jobHost,
      disk,
      root,
      fetcher: new FileFetcher(fetching),
      offers: new FileOffers(offering),
    })
  }

  readonly #onFetched = (bytes: number): void => {
    this.receivedBytes += bytes
    this.#wait = null
  }

  /** What all leader jobs of the export need. */
  get #jobHost(): Omit<UserArchivesOptions, 'disk' | 'root' | 'fetcher' | 'offers'> {
    const { group, self, clock, logger, fileJobs, queues, fileLimits = FILE_LIMITS } = this.#options
    const nameOf = (peer: PeerId): string =>
      group.cluster.members.find(({ peerId }) => peerId === peer)?.name ?? String(peer)
    return { group, clock, logger, queues, fileLimits, nameOf, self: self.name, jobs: fileJobs }
  }

  #startLane(destination: ExportDestination): ExportLane {
    const { group } = this.#options
    const host = { ...this.#jobHost, tables: group.state.tables, destination }
    const exportJob = new ParquetExportJob({
      ...host,
      stampMs: () => group.leaderTimeMs() ?? group.logTimeMs(),
      submit: (step, done) =>
        group.submit(stepCommand(step), ({ error, reply }) => done(error === null && isStepDone(reply))),
      isReconciled: (folder) => this.isReconciled(folder),
      hasFailed: (folder) => this.hasFailed(folder),
      markDirty: (folder) => this.markDirty(folder),
    })
    group.addLeaderJob(exportJob)
    return { destination, shared: new SharedReconciler(host), owners: new OwnersReconciler(host) }
  }

  /** For a replica that was deleted. */
  stop(): void {
    this.#fetcher.stop()
    this.archives.fetcher.stop()
  }

  /** Removes a stopped shard's files from the storage root, which no other node may use. A failure is only logged. */
  removeFiles(given: Pick<ShardFilesOptions, 'meta' | 'isWanted'>, done: () => void): void {
    const { disk, group, logger } = this.#options
    const destination = this.destinationOf(ARCHIVES_FOLDER)
    removeShardFiles({ ...given, disk, destination, root: this.root, shard: group.state }, (error) => {
      if (error !== null && given.isWanted())
        logger.warn('Cannot remove the Parquet files of a deleted replica', {
          event: 'parquet_reconcile_failed',
          folder: this.root.path,
          error: error.message,
        })
      done()
    })
  }

  /** M24: whether a move must wait, because this replica of a shard has yet to fetch files from the others. */
  awaitsFiles(nowMs: number): boolean {
    const isComplete = [...this.#options.group.state.tables.maintenance.directories]
      .filter(({ folder, tableId }) => tableId !== 0 && isPerOwner(folder) && !isInBucket(folder))
      .every(({ folder }) => this.isReconciled(folder) && !this.hasFailed(folder))
    if (isComplete && this.archives.isReconciled) {
      this.#wait = null
      return false
    }
    // A replica that is cut off learns nothing about the files. Its leader may have them all.
    const { group, self, transport } = this.#options
    const { leader } = group.cluster
    const isCutOff = leader !== self.peerId && nowMs - transport.lastHeardMs(leader) > CUT_OFF_MS
    if (this.#wait === null || isCutOff || nowMs - this.#wait.askedMs > CUT_OFF_MS)
      this.#wait = { sinceMs: nowMs, askedMs: nowMs }
    this.#wait.askedMs = nowMs
    return nowMs - this.#wait.sinceMs < MISSING_FILES_MS
  }

  tick(nowMs: number): void {
    this.#fetcher.tick(nowMs)
    this.#offers.tick(nowMs)
    this.archives.tick(nowMs)
    for (const { shared, owners } of this.#lanes) {
      shared.tick(nowMs)
      owners.tick(nowMs)
    }
  }

  receive(from: PeerId, payload: Buffer): void {
    const frame = decodeJsonFrame<FileMessage>(payload)
    if (frame === null) return
    const { header: message, bytes } = frame
    // Names from a peer become local paths, so they are validated.
    if (!Number.isSafeInteger(message.number) || !isInside(message.folder)) return
    const { clock } = this.#options
    const { fetcher, offers } =
      message.folder === ARCHIVES_FOLDER ? this.archives : { fetcher: this.#fetcher, offers: this.#offers }
    switch (message.kind) {
      case 'offer': {
        const { folder, number, file } = message
        return fetcher.fetch({ folder, number }, file, from, (error) => {
          this.markDirty(folder)
          if (error === null) this.#send(from, { kind: 'held', folder, number, checksum: file.checksum })
        })
      }
      case 'held':
        return offers.held(from, message, clock.monotonicMs())
      case 'chunk':
        return fetcher.chunk(from, message, bytes)
      case 'read': {
        const { folder, number, offset, bytes: length } = message
        if (!(offset >= 0 && length > 0)) return
        const source = { disk: this.#options.disk, root: this.root }
        readChunk(source, message, limits.snapshotChunkBytesMax, (chunk) =>
          this.#send(from, { kind: 'chunk', folder, number, offset }, chunk),
        )
      }
    }
  }

  destinationOf(folder: string): ExportDestination {
    return this.#laneOf(folder).destination
  }

  /** The manifest.json of a shared table; '' if it is not cached. */
  manifestOf(folder: string): string {
    return this.#laneOf(folder).shared.manifestOf(folder)
  }

  /** Whether this node has reconciled the table's directory, or those of all its owners. */
  isReconciled(folder: string): boolean {
    return this.#reconcilerOf(folder).isReconciled(folder)
  }

  hasFailed(folder: string): boolean {
    return this.#reconcilerOf(folder).hasFailed(folder)
  }

  #laneOf(folder: string): ExportLane {
    return must(
      this.#lanes.find(({ destination }) => destination.has(folder)),
      'destination',
    )
  }

  #reconcilerOf(folder: string): SharedReconciler | OwnersReconciler {
    const { shared, owners } = this.#laneOf(folder)
    return isPerOwner(folder) ? owners : shared
  }

  /** Reports that the directory may contain orphaned files. */
  markDirty(folder: string): void {
    if (folder === ARCHIVES_FOLDER) return this.archives.markDirty()
    const { shared, owners } = this.#laneOf(folder)
    if (this.#options.group.state.tables.maintenance.directory(folder) === null) owners.markDirty(folder)
    else shared.markDirty(folder)
  }

  /** The leader comes first, because it has the newest files. */
  #sources(): readonly PeerId[] {
    const { group, self } = this.#options
    const { members, leader } = group.cluster
    const others = members.map(({ peerId }) => peerId).filter((peer) => peer !== self.peerId)
    return others.sort((a, b) => Number(b === leader) - Number(a === leader))
  }

  #send(to: PeerId, message: FileMessage, bytes?: Buffer): void {
    const { transport, group } = this.#options
    transport.send(to, 'bulk', FrameType.files, group.id, encodeJsonFrame(message, bytes))
  }
}
