/**
 * ExportAttempt: one attempt of the leader to build a user's archive. Like a Parquet file (Q17), the archive is synced
 * on a majority before a command commits it, so a completed job can be downloaded after the loss of any node.
 */

import type { Group, OwnCommand } from '../../api/group.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { jobId, type TableJob, type UserArchive } from '../../engine/tables/maintenance/definitions.ts'
import { encodeFinishedExport, roomFor } from '../../engine/tables/maintenance/user-exports.ts'
import type { Clock } from '../../lib/clock.ts'
import { codedError, errorCode } from '../../lib/coded-error.ts'
import type { Logger } from '../../lib/logger.ts'
import { limits } from '../../protocol/limits.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { Callback, Disk, DiskFile } from '../../storage/disk.ts'
import type { Jobs } from '../../storage/jobs.ts'
import { eachInSeries, steps } from '../../storage/steps.ts'
import type { ExportFileLimits } from '../changed-rows.ts'
import { stepCommand } from '../export-job.ts'
import type { ExportQueues } from '../export-queues.ts'
import type { FileOffers } from '../file-offers.ts'
import { ARCHIVES_FOLDER, nameOfFile } from '../paths.ts'
import type { StorageRoot } from '../storage-root.ts'
import { TEMP_SUFFIX } from '../writer/write-spec.ts'
import { ArchiveContents } from './archive-contents.ts'
import { archiveOf } from './archive-names.ts'
import { ZipFile } from './zip-file.ts'

export interface AttemptHost {
  readonly group: Group
  readonly clock: Clock
  readonly logger: Logger
  readonly disk: Disk
  readonly jobs: Jobs
  readonly queues: ExportQueues
  readonly root: StorageRoot
  readonly offers: FileOffers
  readonly fileLimits: ExportFileLimits
  readonly nameOf: (peer: PeerId) => string
  /** Reports that the directory may contain an orphaned archive. */
  readonly markDirty: () => void
}

export class ExportAttempt {
  readonly #host: AttemptHost
  readonly #job: TableJob
  #isStopped = false
  #archive: UserArchive = { bytes: 0, checksum: 0 }
  #message = ''
  /** The attempt has nothing more to do. If its job is still unfinished, another attempt must follow. */
  isOver = false

  /** This node must have taken the job. */
  constructor(host: AttemptHost, job: TableJob) {
    this.#host = host
    this.#job = job
    const { root, disk } = host
    root.folder(ARCHIVES_FOLDER, (error, folder) => {
      if (error !== null) return this.#fail(error)
      const path = `${folder}/${nameOfFile(archiveOf(job))}`
      steps(
        [
          (next) => root.clear(path + TEMP_SUFFIX, next),
          (next) => this.#write(path + TEMP_SUFFIX, next),
          (next) => disk.rename(path + TEMP_SUFFIX, path, next),
          (next) => disk.syncFolder(folder, next),
          (next) => next(this.#cancellation),
        ],
        (failure) => (failure === null ? this.#replicate() : this.#fail(failure)),
      )
    })
  }

  /** Called when this node loses leadership or the job is ended. */
  stop(): void {
    this.#isStopped = true
    this.#host.offers.withdraw()
  }

  get #cancellation(): Error | null {
    return this.#isStopped ? codedError('CANCELLED', 'the attempt has lost its job') : null
  }

  #write(path: string, done: Callback): void {
    this.#host.disk.open(path, 'create', (error, file) => {
      if (error !== null) done(error)
      else this.#fill(file, (failure) => file.close((closing) => done(failure ?? closing)))
    })
  }

  #fill(file: DiskFile, done: Callback): void {
    const { group, jobs, fileLimits } = this.#host
    const { owner, createdMs } = this.#job
    // This node has applied the command that began the job, and with it all of the user's earlier writes.
    group.snapshot(group.ownReadOptions('stale'), (pin) => {
      if (typeof pin === 'string') return done(codedError('GONE', pin))
      const tables = group.state.tables.definitions.tables.filter(({ kind }) => kind === 'user')
      const zip = new ZipFile({ file, timeMs: createdMs, mayGrow: this.#growthCheck() })
      const contents = new ArchiveContents({ pin, owner, zip, jobs, fileLimits })
      eachInSeries(
        tables,
        (table, next) => contents.add(table, (error) => next(error ?? this.#cancellation)),
        (error) => {
          pin.release()
          if (error !== null) return done(error)
          this.#message = contents.summary
          zip.finish((failure, archive) => {
            if (failure === null) this.#archive = archive
            done(failure)
          })
        },
      )
    })
  }

  /** Exports run one at a time, so the space of the others can only shrink meanwhile. */
  #growthCheck(): (bytes: number, total: number, done: Callback) => void {
    const { group, root } = this.#host
    const roomBytes = roomFor(group.state.tables.maintenance, this.#job.owner, group.state.sharding.count)
    return (bytes, total, done) => {
      if (this.#isStopped) done(this.#cancellation)
      else if (total > limits.userExportBytes)
        done(new Error(`the export is larger than ${limits.userExportBytes} bytes (limit userExportBytes)`))
      else if (total > roomBytes)
        done(
          new Error(
            'the space for exports is used up (limit clusterExportBytes): try again when older ones have expired',
          ),
        )
      else root.checkFreeSpace(bytes, done)
    }
  }

  #replicate(): void {
    const { offers, clock, nameOf } = this.#host
    const { number: job, file: attempt } = this.#job
    const { folder, number } = archiveOf(this.#job)
    const archive = this.#archive
    offers.offer([{ folder, file: { ...archive, number } }], clock.monotonicMs(), (holders, error) => {
      if (error !== null) return this.#fail(error)
      const finished = { job, attempt, archive, message: this.#message, holders: holders.map(nameOf).sort() }
      this.#end({ code: internalCommands.finishUserExport.code, args: [encodeFinishedExport(finished)] })
    })
  }

  #fail(error: Error): void {
    // A snapshot is evicted when writes need its memory. The next attempt takes a new one.
    if (this.#isStopped || errorCode(error) === 'GONE') return this.#end(null)
    const { number: job, file } = this.#job
    const fields = { event: 'user_export_failed', job: jobId(this.#job), error: error.message }
    this.#host.logger.warn('Export of user data failed', fields)
    // Any user can read the message, and the texts of system errors contain paths.
    const code = errorCode(error)
    const message =
      code === '' ? error.message : `the archive could not be stored (${code}): see the node's log`
    this.#end(stepCommand({ kind: 'end', job, file, state: 'failed', message }))
  }

  #end(command: OwnCommand | null): void {
    const end = (): void => {
      this.isOver = true
      this.#host.markDirty()
    }
    if (command === null) end()
    else this.#host.group.submit(command, end)
  }
}
