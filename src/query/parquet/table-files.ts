/**
 * Files of tables on one node: its storage root, what it exchanges with others, what it keeps in order, and the flushes
 * while it leads.
 */

import type { ExecuteDone } from '../../api/execute.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { isOfOwners } from '../../engine/tables/parquet/folders.ts'
import { encodeStep, type JobStep } from '../../engine/tables/parquet/job-steps.ts'
import type { Tables } from '../../engine/tables/tables.ts'
import { writeU32 } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Logger } from '../../lib/logger.ts'
import { limits } from '../../protocol/limits.ts'
import type { Member, PeerId } from '../../protocol/members.ts'
import type { OwnCommand } from '../../replica/clients/pending.ts'
import type { Configuration } from '../../replica/members/configuration.ts'
import type { Disk } from '../../storage/disk.ts'
import type { Jobs } from '../../storage/jobs.ts'
import type { Store } from '../../storage/store/types.ts'
import { decodeJsonFrame, encodeJsonFrame } from '../../transport/json-frame.ts'
import { FrameType, type Transport } from '../../transport/types.ts'
import type { FileLimits } from './changed-rows.ts'
import { FetchLanes } from './fetch-lanes.ts'
import { FileFetcher, readChunk } from './file-fetcher.ts'
import type { FileMessage } from './file-frames.ts'
import { FileKeeper } from './file-keeper.ts'
import { FileOffers } from './file-offers.ts'
import { Flusher } from './flusher.ts'
import { OwnersKeeper } from './owners/owners-keeper.ts'
import { isInside } from './paths.ts'
import { StorageRoot } from './storage-root.ts'

export interface TableFilesOptions {
  readonly group: number
  readonly self: Member
  readonly clusterId: string
  readonly clock: Clock
  readonly logger: Logger
  readonly transport: Transport
  readonly store: Store
  readonly disk: Disk
  readonly fileJobs: Jobs
  readonly storageRoot: string
  readonly reserveBytes: number
  readonly fileLimits?: FileLimits
  readonly tables: Tables
  readonly configuration: Configuration
  readonly leader: () => PeerId
  readonly leads: () => boolean
  /** R12: log time, in ms. */
  readonly nowMs: () => number
  readonly submit: (command: OwnCommand, done: ExecuteDone) => void
  readonly atBoundary: (done: (inTime: boolean) => void) => void
}

const FILE_LIMITS: FileLimits = {
  rows: limits.fileRows,
  bytes: limits.fileBytes,
  files: limits.tableFiles,
  owners: limits.fileOwners,
}
const ONE = ':1\r\n'

export class TableFiles {
  readonly root: StorageRoot
  readonly #options: TableFilesOptions
  readonly #fetcher: FetchLanes
  readonly #offers: FileOffers
  readonly keeper: FileKeeper
  readonly owners: OwnersKeeper
  readonly #flusher: Flusher

  constructor(options: TableFilesOptions) {
    const { self, configuration, storageRoot } = options
    this.#options = options
    this.root = new StorageRoot({ ...options, path: storageRoot, node: self.name })
    const { root } = this
    const send = (to: PeerId, message: FileMessage): void => this.#send(to, message)
    const voters = (): readonly PeerId[] => configuration.confState.voters
    const sources = (): readonly PeerId[] => this.#sources()
    this.#fetcher = new FetchLanes(() => new FileFetcher({ ...options, root, send, sources }))
    this.#offers = new FileOffers({ self: self.peerId, voters, send })
    this.keeper = new FileKeeper({ ...options, root, fetcher: this.#fetcher })
    this.owners = new OwnersKeeper({ ...options, root, fetcher: this.#fetcher })
    this.#flusher = new Flusher({
      ...options,
      root,
      self: self.name,
      jobs: options.fileJobs,
      offers: this.#offers,
      fileLimits: options.fileLimits ?? FILE_LIMITS,
      stampMs: options.nowMs,
      nameOf: (peer) => configuration.member(peer)?.name ?? String(peer),
      submit: (step, done) => this.#submitStep(step, done),
      begin: (ids, isOnlyDue, done) => options.submit(flushCommand(ids, isOnlyDue), () => done()),
      isSettled: (folder) => this.isSettled(folder),
      lookAgain: (folder) => this.#lookAgain(folder),
    })
  }

  tick(nowMs: number): void {
    this.#fetcher.tick(nowMs)
    this.#offers.tick(nowMs)
    this.keeper.tick(nowMs)
    this.owners.tick(nowMs)
    this.#flusher.tick(nowMs)
  }

  receive(from: PeerId, payload: Buffer): void {
    const frame = decodeJsonFrame<FileMessage>(payload)
    if (frame === null) return
    const { header: message, bytes } = frame
    // What another node names becomes a path here.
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

  /** This node has the folder of a table, or those of all owners in it, in order. */
  isSettled(folder: string): boolean {
    return isOfOwners(folder) ? this.owners.isSettled(folder) : this.keeper.isSettled(folder)
  }

  hasFailed(folder: string): boolean {
    return isOfOwners(folder) ? this.owners.hasFailed(folder) : this.keeper.hasFailed(folder)
  }

  #lookAgain(folder: string): void {
    if (this.#options.tables.cold.archive(folder) === null) this.owners.lookAgain(folder)
    else this.keeper.lookAgain(folder)
  }

  /** The leader first: it has what is newest. */
  #sources(): readonly PeerId[] {
    const { configuration, self, leader } = this.#options
    const others = configuration.members.map(({ peerId }) => peerId).filter((peer) => peer !== self.peerId)
    return others.sort((a, b) => Number(b === leader()) - Number(a === leader()))
  }

  #send(to: PeerId, message: FileMessage, bytes?: Buffer): void {
    const { transport, group } = this.#options
    transport.send(to, 'bulk', FrameType.files, group, encodeJsonFrame(message, bytes))
  }

  #submitStep(step: JobStep, done: (isDone: boolean) => void): void {
    const command = { code: internalCommands.stepJob.code, args: [encodeStep(step)] }
    this.#options.submit(command, ({ reply, error }) =>
      done(error === null && reply.toString('latin1') === ONE),
    )
  }
}

/** The command that begins flushes of these tables; `isOnlyDue`: of owners who have as much as the policy says. */
export function flushCommand(tables: readonly number[], isOnlyDue = false): OwnCommand {
  const ids = Buffer.allocUnsafe(4 * tables.length)
  for (const [i, id] of tables.entries()) writeU32(ids, 4 * i, id)
  return { code: internalCommands.beginFlushes.code, args: isOnlyDue ? [ids, Buffer.from('DUE')] : [ids] }
}
