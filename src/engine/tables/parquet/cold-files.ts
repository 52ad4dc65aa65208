/**
 * Parquet export state: storages, jobs, and the export directory of each table. It is replicated state held in memory,
 * so planning and listing need no I/O. Changes since commit() can be rolled back (R2).
 */

import { must } from '../../../lib/assert.ts'
import type { ByteReader } from '../../../lib/byte-reader.ts'
import type { ByteWriter } from '../../../lib/byte-writer.ts'
import { limits } from '../../../protocol/limits.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import { textAtLevel } from '../../legacy-errors.ts'
import { ENGINE_LEVEL } from '../../level.ts'
import { ChangedFolders } from './changed-folders.ts'
import { readArchive, readJob, readStorage, writeArchive, writeJob, writeStorage } from './cold-codec.ts'
import {
  type Archive,
  isUnfinished,
  type Job,
  jobId,
  ONLY_DUE,
  OUTDATED,
  type StorageDefinition,
} from './definitions.ts'
import { filesStillHold } from './file-schema.ts'
import { OWNER } from './folders.ts'
import { UndoMap } from './undo-map.ts'

/** The storage that always exists. */
export const LOCAL_STORAGE = 'local'
export const SHARED_TEMPLATE = '{namespace}/{tableName}'
export const USER_TEMPLATE = `{namespace}/{tableName}/${OWNER}`
/** Job numbers are derived from the time: 16 per millisecond since 2024. */
const JOBS_SINCE_MS = 1_704_067_200_000
const JOBS_PER_MS = 16
const FORGOTTEN_JOBS = 100

/** The fields that the creator of a job supplies. */
export type NewJob = Pick<Job, 'kind' | 'state' | 'tableId' | 'namespace' | 'table' | 'folder'>

export class ColdFiles {
  readonly changedFolders = new ChangedFolders()
  readonly #storages = new UndoMap<string, StorageDefinition>()
  readonly #jobs = new UndoMap<number, Job>()
  readonly #archives = new UndoMap<string, Archive>()
  /** The export directory of each table, by table id. */
  readonly #folders = new UndoMap<number, string>()
  /** By table id: the current flush, and at most one more that waits for it. */
  readonly #flushes = new UndoMap<number, number>()
  readonly #waiting = new UndoMap<number, number>()
  /** The running schema job of each table that has a pending change. */
  readonly #schemaJobs = new UndoMap<number, number>()
  #lastJob = 0
  #committedLastJob = 0
  /** Increases with every change, so that the export service can detect new work. */
  #epoch = 0
  #committedEpoch = 0

  get epoch(): number {
    return this.#epoch
  }

  /** Looks a storage up by its case-insensitive name; null if there is none. */
  storage(name: string): StorageDefinition | null {
    return this.#storages.get(name.toLowerCase())
  }

  /** In the order of their names. */
  get storages(): StorageDefinition[] {
    return [...this.#storages.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  putStorage(storage: StorageDefinition): void {
    this.#storages.set(storage.name, storage)
    this.#epoch++
  }

  removeStorage(name: string): void {
    this.#storages.delete(name)
    this.#epoch++
  }

  job(number: number): Job | null {
    return this.#jobs.get(number)
  }

  /** Oldest first. */
  get jobs(): Job[] {
    return [...this.#jobs.values()].sort((a, b) => a.number - b.number)
  }

  /** The current flush of a table. */
  flushOf(tableId: number): Job | null {
    const number = this.#flushes.get(tableId)
    return number === null ? null : this.#jobs.get(number)
  }

  /** The newest unfinished flush of a table. It may be waiting for the current one. */
  lastFlushOf(tableId: number): Job | null {
    const number = this.#waiting.get(tableId)
    return number === null ? this.flushOf(tableId) : this.#jobs.get(number)
  }

  /** The oldest unfinished flush. */
  get nextFlush(): Job | null {
    let first = Number.POSITIVE_INFINITY
    for (const number of this.#flushes.values()) first = Math.min(first, number)
    return this.#jobs.get(first)
  }

  /** The job of the table's pending change; null when it has none. */
  schemaJobOf(tableId: number): Job | null {
    const number = this.#schemaJobs.get(tableId)
    return number === null ? null : this.#jobs.get(number)
  }

  addJob(job: NewJob, stampMs: number): Job {
    const times = { createdMs: stampMs, startedMs: 0, updatedMs: stampMs, finishedMs: 0 }
    const nothing = { file: -1, files: 0, rows: 0, changes: 0, message: '', node: '', holders: [] }
    const added: Job = { ...job, ...nothing, ...times, number: this.#nextJob(stampMs) }
    this.putJob(added, stampMs)
    this.#forgetOldJobs()
    return added
  }

  /** Replaces a job, and sets the timestamps that its state implies. */
  putJob(job: Job, stampMs: number): void {
    const isOver = !isUnfinished(job)
    const startedMs = job.state === 'running' && job.startedMs === 0 ? stampMs : job.startedMs
    const finishedMs = isOver && job.finishedMs === 0 ? stampMs : job.finishedMs
    const changes = isOver ? 0 : job.changes
    this.#jobs.set(job.number, { ...job, changes, startedMs, updatedMs: stampMs, finishedMs })
    if (job.kind === 'flush') this.#line(job, isOver)
    if (job.kind === 'schema' && isOver) this.#schemaJobs.delete(job.tableId)
    else if (job.kind === 'schema') this.#schemaJobs.set(job.tableId, job.number)
    this.#epoch++
  }

  archive(folder: string): Archive | null {
    return this.#archives.get(folder)
  }

  /** The export directory of a table; null before its first flush. */
  archiveOf(tableId: number): Archive | null {
    const folder = this.#folders.get(tableId)
    return folder === null ? null : this.#archives.get(folder)
  }

  /** In no particular order. */
  get archives(): IterableIterator<Archive> {
    return this.#archives.values()
  }

  /** The `_seq` up to which the table's changes are exported; 0 = none. */
  archivedSeq(tableId: number): number {
    return this.archiveOf(tableId)?.seq ?? 0
  }

  /** How many of a table's `changes` are not exported yet. */
  unwritten(tableId: number, changes: number): number {
    const written = this.archiveOf(tableId)?.changes ?? 0
    return written === OUTDATED ? changes : changes - written
  }

  /** Handles a new table definition. Files that no longer match it are marked to be rewritten. */
  alter(before: TableDefinition | null, after: TableDefinition | null): void {
    if (before === null || after === null || filesStillHold(before, after)) return
    const archive = this.archiveOf(before.id)
    const flush = this.flushOf(before.id)
    if (archive === null || (archive.files === 0 && flush === null)) return
    const isOfUsers = after.kind === 'user'
    // Each owner's files are rewritten separately. Existing files are outdated, and later ones are not.
    const first = isOfUsers ? archive.next : archive.first
    this.putArchive({ ...archive, changes: OUTDATED, first })
    if (flush === null) return
    if (!isOfUsers) this.putJob({ ...flush, changes: 0 }, flush.updatedMs)
    else if (flush.state === 'running') {
      const changes = flush.changes === ONLY_DUE ? ONLY_DUE : 0
      this.putJob({ ...flush, state: 'queued', file: -1, changes }, flush.updatedMs)
    }
  }

  putArchive(archive: Archive): void {
    const { folder, tableId } = archive
    const before = this.#archives.get(folder)
    if (before !== null && before.tableId !== tableId) this.#folders.delete(before.tableId)
    if (tableId !== 0) this.#folders.set(tableId, folder)
    this.#archives.set(folder, archive)
    this.#epoch++
  }

  /**
   * Handles a table that was dropped or got a new id: cancels its jobs, and schedules the removal of its files. A
   * cleanup job reports the progress (cleanupOf()).
   */
  release({ id: tableId, namespace, name }: TableDefinition, stampMs: number, level = ENGINE_LEVEL): void {
    const message = textAtLevel(level, 'the table was dropped or truncated')
    for (let flush = this.lastFlushOf(tableId); flush !== null; flush = this.lastFlushOf(tableId)) {
      this.putJob({ ...flush, state: 'cancelled', message }, stampMs)
    }
    const change = this.schemaJobOf(tableId)
    if (change !== null)
      this.putJob({ ...change, state: 'cancelled', message: 'the table was dropped' }, stampMs)
    const archive = this.archiveOf(tableId)
    const folder = archive?.folder ?? ''
    const job = { kind: 'cleanup', tableId, namespace, table: name, folder } as const
    if (archive === null) {
      this.addJob({ ...job, state: 'completed' }, stampMs)
      return
    }
    const nothing = { files: 0, rows: 0, seq: 0, changes: 0 }
    const released = { ...nothing, tableId: 0, first: archive.next, updatedMs: stampMs }
    this.putArchive({ ...archive, ...released, version: archive.version + 1 })
    this.#forgetOldArchives()
    this.addJob({ ...job, state: 'running' }, stampMs)
  }

  /** The id of the cleanup job of a dropped table; '' if the job is no longer in the history. */
  cleanupOf(tableId: number): string {
    for (const job of this.#jobs.values()) {
      if (job.kind === 'cleanup' && job.tableId === tableId) return jobId(job)
    }
    return ''
  }

  /** Called when the cluster reaches the version that introduced SQL. */
  begin(stampMs: number): void {
    this.putStorage({
      name: LOCAL_STORAGE,
      title: 'Local',
      description: 'The storage root of each node',
      folder: '',
      sharedTemplate: SHARED_TEMPLATE,
      userTemplate: USER_TEMPLATE,
      createdMs: stampMs,
      updatedMs: stampMs,
    })
    this.commit()
  }

  /** After a restore, files and jobs belong to the old cluster, so all is exported again. Schema jobs continue. */
  forgetFiles(): void {
    const running = this.jobs.filter((job) => job.kind === 'schema' && isUnfinished(job))
    for (const map of [this.#jobs, this.#archives, this.#folders, this.#flushes, this.#waiting]) map.clear()
    for (const job of running) this.#jobs.set(job.number, job)
    this.#epoch++
    this.commit()
  }

  commit(): void {
    if (this.#committedEpoch === this.#epoch) return
    this.#committedEpoch = this.#epoch
    this.#committedLastJob = this.#lastJob
    for (const map of this.#maps) map.commit()
  }

  rollBack(): void {
    if (this.#committedEpoch === this.#epoch) return
    this.#lastJob = this.#committedLastJob
    for (const map of this.#maps) map.rollBack()
    this.#committedEpoch = ++this.#epoch
  }

  save(writer: ByteWriter): void {
    writer.list(this.storages, (one) => writeStorage(writer, one))
    writer.u64(this.#lastJob)
    writer.list(this.jobs, (one) => writeJob(writer, one))
    const archives = [...this.#archives.values()].sort((a, b) => (a.folder < b.folder ? -1 : 1))
    writer.list(archives, (one) => writeArchive(writer, one))
  }

  /** `reader` is null if the saved state predates Parquet export. */
  load(reader: ByteReader | null): void {
    for (const map of this.#maps) map.clear()
    this.changedFolders.lose()
    this.#lastJob = 0
    this.#epoch++
    if (reader !== null) this.#load(reader)
    this.commit()
  }

  #load(reader: ByteReader): void {
    for (let left = reader.u32(); left > 0; left--) this.putStorage(readStorage(reader))
    this.#lastJob = reader.u64()
    for (let left = reader.u32(); left > 0; left--) {
      const job = readJob(reader)
      this.#jobs.set(job.number, job)
      if (job.kind === 'flush' && isUnfinished(job)) this.#line(job, false)
      if (job.kind === 'schema' && isUnfinished(job)) this.#schemaJobs.set(job.tableId, job.number)
    }
    for (let left = reader.u32(); left > 0; left--) {
      const archive = readArchive(reader)
      this.#archives.set(archive.folder, archive)
      if (archive.tableId !== 0) this.#folders.set(archive.tableId, archive.folder)
    }
  }

  get #maps(): readonly Pick<UndoMap<string, unknown>, 'commit' | 'rollBack' | 'clear'>[] {
    return [
      this.#storages,
      this.#jobs,
      this.#archives,
      this.#folders,
      this.#flushes,
      this.#waiting,
      this.#schemaJobs,
    ]
  }

  /** Adds a flush to the queue of its table, or removes it. */
  #line({ tableId, number }: Job, isOver: boolean): void {
    const first = this.#flushes.get(tableId)
    const second = this.#waiting.get(tableId)
    if (!isOver) (first === null || first === number ? this.#flushes : this.#waiting).set(tableId, number)
    else if (number === second) this.#waiting.delete(tableId)
    else if (number === first) {
      if (second === null) this.#flushes.delete(tableId)
      else this.#flushes.set(tableId, second)
      this.#waiting.delete(tableId)
    }
  }

  #nextJob(stampMs: number): number {
    this.#lastJob = Math.max(this.#lastJob + 1, (stampMs - JOBS_SINCE_MS) * JOBS_PER_MS)
    return this.#lastJob
  }

  /** Evicts old jobs in batches. Unfinished flushes and schema jobs stay; each table has at most three. */
  #forgetOldJobs(): void {
    const others = this.#jobs.size - this.#flushes.size - this.#waiting.size - this.#schemaJobs.size
    if (others <= limits.sqlJobs) return
    const old = this.jobs.filter((job) => job.kind === 'cleanup' || !isUnfinished(job))
    for (const { number } of old.slice(0, others - limits.sqlJobs + FORGOTTEN_JOBS)) this.#jobs.delete(number)
  }

  /** Directories without a table are remembered so that their file numbers are not reused. */
  #forgetOldArchives(): void {
    if (this.#archives.size - this.#folders.size <= limits.formerFolders) return
    const former = [...this.#archives.values()].filter(({ tableId }) => tableId === 0)
    former.sort((a, b) => a.updatedMs - b.updatedMs || (a.folder < b.folder ? -1 : 1))
    this.#archives.delete(must(former[0], 'folder without a table').folder)
  }
}
