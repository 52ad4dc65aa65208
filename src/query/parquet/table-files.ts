/**
 * ParquetExport: one node's part in exporting tables to Parquet files. It owns the storage root, replicates files
 * between peers, reconciles the local directories, and registers the leader job that runs flushes.
 */

import type { Group } from '../../api/group.ts'
import { isOfOwners } from '../../engine/tables/parquet/folders.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Logger } from '../../lib/logger.ts'
import { limits } from '../../protocol/limits.ts'
import type { Member, PeerId } from '../../protocol/members.ts'
import type { Disk } from '../../storage/disk.ts'
import type { Jobs } from '../../storage/jobs.ts'
import { decodeJsonFrame, encodeJsonFrame } from '../../transport/json-frame.ts'
import { FrameType, type Transport } from '../../transport/types.ts'
import type { FileLimits } from './changed-rows.ts'
import { FetchLanes } from './fetch-lanes.ts'
import { FileFetcher, readChunk } from './file-fetcher.ts'
import type { FileMessage } from './file-frames.ts'
import { FileKeeper } from './file-keeper.ts'
import { FileOffers } from './file-offers.ts'
import { Flusher, isStepDone, stepCommand } from './flusher.ts'
import { OwnersKeeper } from './owners/owners-keeper.ts'
import { isInside } from './paths.ts'
import { StorageRoot } from './storage-root.ts'

export interface TableFilesOptions {
  readonly group: Group
  readonly self: Member
  readonly clusterId: string
  readonly clock: Clock
  readonly logger: Logger
  readonly transport: Transport
  readonly disk: Disk
  readonly fileJobs: Jobs
  readonly storageRoot: string
  readonly reserveBytes: number
  readonly fileLimits: FileLimits | undefined
}

const FILE_LIMITS: FileLimits = {
  rows: limits.fileRows,
  bytes: limits.fileBytes,
  files: limits.tableFiles,
  owners: limits.fileOwners,
}

export class TableFiles {
  readonly root: StorageRoot
  readonly #options: TableFilesOptions
  readonly #fetcher: FetchLanes
  readonly #offers: FileOffers
  readonly keeper: FileKeeper
  readonly owners: OwnersKeeper

  constructor(options: TableFilesOptions) {
    const { group, self, clusterId, clock, logger, transport, disk, reserveBytes } = options
    const { tables } = group.state
    const root = new StorageRoot({
      disk,
      clusterId,
      reserveBytes,
      path: options.storageRoot,
      node: self.name,
    })
    const send = (to: PeerId, message: FileMessage): void => this.#send(to, message)
    const sources = (): readonly PeerId[] => this.#sources()
    const fetcher = new FetchLanes(() => new FileFetcher({ clock, disk, transport, root, send, sources }))
    const offers = new FileOffers({ self: self.peerId, voters: () => group.cluster.voters, send })
    this.#options = options
    this.root = root
    this.#fetcher = fetcher
    this.#offers = offers
    this.keeper = new FileKeeper({ group, tables, disk, logger, root, fetcher })
    this.owners = new OwnersKeeper({ group, tables, disk, logger, root, fetcher, clock })
    const flusher = new Flusher({
      group,
      tables,
      clock,
      logger,
      root,
      offers,
      self: self.name,
      jobs: options.fileJobs,
      fileLimits: options.fileLimits ?? FILE_LIMITS,
      stampMs: () => group.leaderTimeMs() ?? group.logTimeMs(),
      nameOf: (peer) => group.cluster.members.find(({ peerId }) => peerId === peer)?.name ?? String(peer),
      submit: (step, done) =>
        group.submit(stepCommand(step), ({ error, reply }) => done(error === null && isStepDone(reply))),
      isSettled: (folder) => this.isSettled(folder),
      lookAgain: (folder) => this.#lookAgain(folder),
    })
    group.addLeaderJob(flusher)
  }

  tick(nowMs: number): void {
    this.#fetcher.tick(nowMs)
    this.#offers.tick(nowMs)
    this.keeper.tick(nowMs)
    this.owners.tick(nowMs)
  }

  receive(from: PeerId, payload: Buffer): void {
    const frame = decodeJsonFrame<FileMessage>(payload)
    if (frame === null) return
    const { header: message, bytes } = frame
    // Names from a peer become local paths, so they are validated.
    if (!Number.isSafeInteger(message.number) || !isInside(message.folder)) return
    const { clock } = this.#options
    switch (message.kind) {
      case 'offer': {
        const { folder, number, file } = message
        return this.#fetcher.fetch({ folder, number }, file, from, (error) => {
          this.#lookAgain(folder)
          if (error === null) this.#send(from, { kind: 'held', folder, number, checksum: file.checksum })
        })
      }
      case 'held':
        return this.#offers.held(from, message, clock.monotonicMs())
      case 'chunk':
        return this.#fetcher.chunk(from, message, bytes)
      case 'read': {
        const { folder, number, offset, bytes: wanted } = message
        if (!(offset >= 0 && wanted > 0)) return
        const source = { disk: this.#options.disk, root: this.root }
        readChunk(source, message, limits.snapshotChunkBytesMax, (chunk) =>
          this.#send(from, { kind: 'chunk', folder, number, offset }, chunk),
        )
      }
    }
  }

  /** Whether this node has reconciled the table's directory, or those of all its owners. */
  isSettled(folder: string): boolean {
    return isOfOwners(folder) ? this.owners.isSettled(folder) : this.keeper.isSettled(folder)
  }

  hasFailed(folder: string): boolean {
    return isOfOwners(folder) ? this.owners.hasFailed(folder) : this.keeper.hasFailed(folder)
  }

  #lookAgain(folder: string): void {
    if (this.#options.group.state.tables.cold.archive(folder) === null) this.owners.lookAgain(folder)
    else this.keeper.lookAgain(folder)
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
