/**
 * UserArchives: one node's copies of users' archives. It fetches those that the replicated state describes, removes all
 * others, and reads them for downloads. Archives have their own fetcher and offers, so that they delay no flush.
 */

import {
  groupOfJob,
  isUnfinished,
  type TableJob,
  type UserArchive,
} from '../../engine/tables/maintenance/definitions.ts'
import { codedError, errorCode } from '../../lib/coded-error.ts'
import type { Callback } from '../../storage/disk.ts'
import { eachInSeries, steps } from '../../storage/steps.ts'
import { type FileFetcher, readChunk } from '../file-fetcher.ts'
import type { FileOffers } from '../file-offers.ts'
import { ARCHIVES_FOLDER, nameOfFile } from '../paths.ts'
import { archiveOf, parseArchiveName } from './archive-names.ts'
import type { AttemptHost } from './export-attempt.ts'
import { UserExportJob } from './user-export-job.ts'

/** The delay before a directory that could not be reconciled is tried again. */
const RETRY_MS = 10_000

export interface UserArchivesOptions extends Omit<AttemptHost, 'markDirty'> {
  readonly self: string
  readonly fetcher: FileFetcher
}

/** A completed export whose archive still exists. */
export type DownloadableExport = TableJob & { readonly archive: UserArchive }

export function isDownloadable(job: TableJob): job is DownloadableExport {
  return job.archive !== null
}

export class UserArchives {
  readonly fetcher: FileFetcher
  readonly offers: FileOffers
  readonly job: UserExportJob
  readonly #options: UserArchivesOptions
  /** The jobs whose local archive had the right checksum. */
  readonly #verified = new Set<number>()
  /** The exports with which the directory was last reconciled. */
  #reconciled: readonly TableJob[] | null = null
  #retryMs = Number.POSITIVE_INFINITY
  #isBusy = false
  #hasFailed = false

  constructor(options: UserArchivesOptions) {
    this.#options = options
    this.fetcher = options.fetcher
    this.offers = options.offers
    this.job = new UserExportJob({ ...options, markDirty: () => this.markDirty() }, options.self)
    options.group.addLeaderJob(this.job)
  }

  get isReconciled(): boolean {
    return (
      !this.#isBusy &&
      !this.#hasFailed &&
      this.#reconciled === this.#options.group.state.tables.maintenance.userExports
    )
  }

  /** An archive was added to the directory and may have become an orphan. */
  markDirty(): void {
    this.#reconciled = null
  }

  tick(nowMs: number): void {
    const { group, logger } = this.#options
    this.fetcher.tick(nowMs)
    this.offers.tick(nowMs)
    const { userExports } = group.state.tables.maintenance
    if (this.#isBusy || (userExports === this.#reconciled && nowMs < this.#retryMs)) return
    this.#isBusy = true
    this.#reconciled = userExports
    this.#reconcile((error, isComplete) => {
      this.#isBusy = false
      this.#retryMs = error === null && isComplete ? Number.POSITIVE_INFINITY : nowMs + RETRY_MS
      if (error !== null && !this.#hasFailed) {
        const fields = { event: 'parquet_reconcile_failed', folder: ARCHIVES_FOLDER, error: error.message }
        logger.warn('Cannot bring the exports of user data up to date', fields)
      }
      this.#hasFailed = error !== null
    })
  }

  /** Makes sure that this node has an intact copy, which it fetches from another node if necessary. */
  prepare(job: DownloadableExport, done: Callback): void {
    if (this.#verified.has(job.number)) return done(null)
    this.fetcher.fetch(archiveOf(job), job.archive, 0, (error) => {
      if (error === null) this.#verified.add(job.number)
      // The export may have been removed during the fetch.
      this.markDirty()
      done(error)
    })
  }

  /** Reads up to `bytes` bytes of a prepared archive. `offset` must be before its end. */
  read(job: DownloadableExport, offset: number, bytes: number, done: Callback<Buffer>): void {
    readChunk(this.#options, { kind: 'read', ...archiveOf(job), offset, bytes }, bytes, (chunk) => {
      if (chunk.length > 0) return done(null, chunk)
      this.#verified.delete(job.number)
      done(codedError('ENOENT', 'the archive was removed'), chunk)
    })
  }

  /** `done` gets false if the directory has archives of jobs that this node does not know of yet. */
  #reconcile(done: Callback<boolean>): void {
    const { group, disk, root } = this.#options
    const { maintenance } = group.state.tables
    const folder = `${root.path}/${ARCHIVES_FOLDER}`
    const isOwn = (name: string): boolean =>
      groupOfJob(parseArchiveName(name)?.job ?? 0, group.state.sharding.count) === group.state.sharding.group
    // Unlike root.list(), this does not create the storage root on a node that never exports.
    disk.list(folder, (error, listed) => {
      if (error !== null && errorCode(error) !== 'ENOENT') return done(error, false)
      const names = error === null ? listed.filter(isOwn) : []
      const wanted = maintenance.userExports.filter(isDownloadable)
      for (const number of this.#verified)
        if (maintenance.job(number)?.archive == null) this.#verified.delete(number)
      const orphans = names.filter((name) => this.#isOrphan(name))
      const missing = wanted.filter((job) => !names.includes(nameOfFile(archiveOf(job))))
      const isComplete = names.every((name) => (parseArchiveName(name)?.job ?? 0) <= maintenance.lastJob)
      const fetch = (job: DownloadableExport, next: Callback): void =>
        this.fetcher.fetch(archiveOf(job), job.archive, 0, next)
      steps(
        [
          (next) =>
            orphans.length === 0 ? next(null) : root.folder(ARCHIVES_FOLDER, (refused, _) => next(refused)),
          (next) => eachInSeries(orphans, (name, after) => root.clear(`${folder}/${name}`, after), next),
          (next) => eachInSeries(missing, fetch, next),
        ],
        (failure) => done(failure, isComplete),
      )
    })
  }

  /** A lagging node keeps the archives of jobs and attempts that are newer than its state. */
  #isOrphan(name: string): boolean {
    const { maintenance } = this.#options.group.state.tables
    const found = parseArchiveName(name)
    if (found === null || found.job > maintenance.lastJob) return false
    const job = maintenance.job(found.job)
    if (job !== null && isUnfinished(job)) return found.attempt < job.file
    return job?.archive == null || found.attempt !== job.file
  }
}
