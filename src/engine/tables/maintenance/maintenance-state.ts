/**
 * Maintenance state: the jobs of a group (schema changes, backups, flushes and exports), with the storages and export
 * directories that they write to. It is replicated state held in memory, so planning and listing need no I/O. Changes
 * since commit() can be rolled back (R2).
 */

import { must } from '../../../lib/assert.ts'
import type { ByteReader } from '../../../lib/byte-reader.ts'
import type { ByteWriter } from '../../../lib/byte-writer.ts'
import { limits } from '../../../protocol/limits.ts'
import { firstOwnNumber, type GroupIdentity, META_GROUP } from '../../../protocol/shards.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import { isTemporaryNamespace } from '../../../sql/schema/temporary.ts'
import { textAtLevel } from '../../history/error-texts.ts'
import { ENGINE_LEVEL } from '../../level.ts'
import { ChangedDirectories } from './changed-directories.ts'
import {
  readExportDirectory,
  readJob,
  readStorage,
  writeExportDirectory,
  writeJob,
  writeStorage,
} from './codec.ts'
import {
  type ExportDirectory,
  isFlush,
  isTask,
  isUnfinished,
  jobId,
  ONLY_DUE,
  OUTDATED,
  type StorageDefinition,
  type TableJob,
  type TaskKind,
} from './definitions.ts'
import { OWNER } from './directories.ts'
import { filesStayValid } from './file-schema.ts'
import { UndoMap } from './undo-map.ts'

/** The storage that always exists. */
export const LOCAL_STORAGE = 'local'
export const SHARED_TEMPLATE = '{namespace}/{tableName}'
export const USER_TEMPLATE = `{namespace}/{tableName}/${OWNER}`
/** Job numbers are derived from the time: 16 per millisecond since 2024. */
const JOBS_SINCE_MS = 1_704_067_200_000
const JOBS_PER_MS = 16
const JOB_EVICTION_BATCH = 100

/** The fields that the creator of a job supplies. */
export type NewJob = Pick<TableJob, 'kind' | 'state' | 'tableId' | 'namespace' | 'table' | 'folder'> &
  Partial<Pick<TableJob, 'parameters' | 'owner'>>

export class MaintenanceState {
  readonly changedDirectories = new ChangedDirectories()
  readonly #identity: GroupIdentity
  readonly #storages = new UndoMap<string, StorageDefinition>()
  readonly #jobs = new UndoMap<number, TableJob>()
  readonly #directories = new UndoMap<string, ExportDirectory>()
  /** The export directory of each table, by table id. */
  readonly #pathByTable = new UndoMap<number, string>()
  /** By table id: the current flush, and at most one more that waits for it. */
  readonly #flushes = new UndoMap<number, number>()
  readonly #waiting = new UndoMap<number, number>()
  /** The running schema job of each table that has a pending change. */
  readonly #schemaJobs = new UndoMap<number, number>()
  /** The unfinished tasks, by job number. */
  readonly #tasks = new UndoMap<number, TableJob>()
  /** The result of `userExports`; null once that is outdated. */
  #userExports: readonly TableJob[] | null = null
  #lastJob = 0
  #committedLastJob = 0
  /** Increases with every change, so that the export service can detect new work. */
  #epoch = 0
  #committedEpoch = 0

  constructor(identity: GroupIdentity = { group: META_GROUP, count: 0 }) {
    this.#identity = identity
  }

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

  /** The names of the storages that were put or removed since commit(). */
  get changedStorages(): string[] {
    return this.#storages.changedKeys
  }

  putStorage(storage: StorageDefinition): void {
    this.#storages.set(storage.name, storage)
    this.#epoch++
  }

  removeStorage(name: string): void {
    this.#storages.delete(name)
    this.#epoch++
  }

  job(number: number): TableJob | null {
    return this.#jobs.get(number)
  }

  /** Oldest first. */
  get jobs(): TableJob[] {
    return [...this.#jobs.values()].sort((a, b) => a.number - b.number)
  }

  /** No job has ever had a higher number. */
  get lastJob(): number {
    return this.#lastJob
  }

  /** The exports of user data that have not expired, oldest first. It is the same array until one of them changes. */
  get userExports(): readonly TableJob[] {
    this.#userExports ??= this.jobs.filter(({ kind }) => kind === 'user_export')
    return this.#userExports
  }

  removeUserExport(number: number): void {
    this.#jobs.delete(number)
    this.#tasks.delete(number)
    this.#userExports = null
    this.#epoch++
  }

  /** The current flush of a table. */
  flushOf(tableId: number): TableJob | null {
    const number = this.#flushes.get(tableId)
    return number === null ? null : this.#jobs.get(number)
  }

  /** The newest unfinished flush of a table. It may be waiting for the current one. */
  lastFlushOf(tableId: number): TableJob | null {
    const number = this.#waiting.get(tableId)
    return number === null ? this.flushOf(tableId) : this.#jobs.get(number)
  }

  /** The current flush of each table, oldest first. */
  get flushes(): TableJob[] {
    const numbers = [...this.#flushes.values()].sort((a, b) => a - b)
    return numbers.map((number) => must(this.#jobs.get(number), 'flush'))
  }

  /** The oldest unfinished flush. */
  get nextFlush(): TableJob | null {
    let first = Number.POSITIVE_INFINITY
    for (const number of this.#flushes.values()) first = Math.min(first, number)
    return this.#jobs.get(first)
  }

  /** The job of the table's pending change; null when it has none. */
  schemaJobOf(tableId: number): TableJob | null {
    const number = this.#schemaJobs.get(tableId)
    return number === null ? null : this.#jobs.get(number)
  }

  /** The unfinished tasks of a kind, oldest first. */
  tasks(kind: TaskKind): TableJob[] {
    return [...this.#tasks.values()].filter((job) => job.kind === kind).sort((a, b) => a.number - b.number)
  }

  addJob(job: NewJob, stampMs: number): TableJob {
    const times = { createdMs: stampMs, startedMs: 0, updatedMs: stampMs, finishedMs: 0 }
    const nothing = { file: -1, files: 0, rows: 0, changes: 0, message: '', node: '', holders: [] }
    const added: TableJob = {
      parameters: '',
      owner: '',
      archive: null,
      ...job,
      ...nothing,
      ...times,
      number: this.#nextJob(stampMs),
    }
    this.putJob(added, stampMs)
    this.#evictOldJobs()
    return added
  }

  /** Replaces a job, and sets the timestamps that its state implies. */
  putJob(job: TableJob, stampMs: number): void {
    const isFinished = !isUnfinished(job)
    const startedMs = job.state === 'running' && job.startedMs === 0 ? stampMs : job.startedMs
    const finishedMs = isFinished && job.finishedMs === 0 ? stampMs : job.finishedMs
    const changes = isFinished ? 0 : job.changes
    const stored = { ...job, changes, startedMs, updatedMs: stampMs, finishedMs }
    this.#jobs.set(job.number, stored)
    if (job.kind === 'user_export') this.#userExports = null
    if (isFlush(job)) this.#updateQueue(job, isFinished)
    if (isTask(job) && isFinished) this.#tasks.delete(job.number)
    else if (isTask(job)) this.#tasks.set(job.number, stored)
    if (job.kind === 'schema' && isFinished) this.#schemaJobs.delete(job.tableId)
    else if (job.kind === 'schema') this.#schemaJobs.set(job.tableId, job.number)
    this.#epoch++
  }

  directory(folder: string): ExportDirectory | null {
    return this.#directories.get(folder)
  }

  /** The export directory of a table; null before its first flush. */
  directoryOf(tableId: number): ExportDirectory | null {
    const folder = this.#pathByTable.get(tableId)
    return folder === null ? null : this.#directories.get(folder)
  }

  /** In no particular order. */
  get directories(): IterableIterator<ExportDirectory> {
    return this.#directories.values()
  }

  /** The `_seq` up to which the table's changes are exported; 0 = none. */
  exportedSeq(tableId: number): number {
    return this.directoryOf(tableId)?.seq ?? 0
  }

  /** How many of a table's `changes` are not exported yet. */
  unwritten(tableId: number, changes: number): number {
    const written = this.directoryOf(tableId)?.changes ?? 0
    return written === OUTDATED ? changes : changes - written
  }

  /** Handles a new table definition. Files that no longer match it are marked to be rewritten. */
  alter(before: TableDefinition | null, after: TableDefinition | null): void {
    if (before === null || after === null || filesStayValid(before, after)) return
    const directory = this.directoryOf(before.id)
    const flush = this.flushOf(before.id)
    if (directory === null || (directory.files === 0 && flush === null)) return
    const isOfUsers = after.kind === 'user'
    // Each owner's files are rewritten separately. Existing files are outdated, and later ones are not.
    const first = isOfUsers ? directory.next : directory.first
    this.putDirectory({ ...directory, changes: OUTDATED, first })
    if (flush === null) return
    if (!isOfUsers) this.putJob({ ...flush, changes: 0 }, flush.updatedMs)
    else if (flush.state === 'running') {
      const changes = flush.changes === ONLY_DUE ? ONLY_DUE : 0
      this.putJob({ ...flush, state: 'queued', file: -1, changes }, flush.updatedMs)
    }
  }

  putDirectory(directory: ExportDirectory): void {
    const { folder, tableId } = directory
    const before = this.#directories.get(folder)
    if (before !== null && before.tableId !== tableId) this.#pathByTable.delete(before.tableId)
    if (tableId !== 0) this.#pathByTable.set(tableId, folder)
    this.#directories.set(folder, directory)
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
    // F11: it has no files, and its jobs would push all others out of the history.
    if (isTemporaryNamespace(namespace)) return
    const directory = this.directoryOf(tableId)
    const folder = directory?.folder ?? ''
    const job = { kind: 'cleanup', tableId, namespace, table: name, folder } as const
    if (directory === null) {
      if (this.#identity.group === META_GROUP) this.addJob({ ...job, state: 'completed' }, stampMs)
      return
    }
    const nothing = { files: 0, rows: 0, seq: 0, changes: 0 }
    const released = { ...nothing, tableId: 0, first: directory.next, updatedMs: stampMs }
    this.putDirectory({ ...directory, ...released, version: directory.version + 1 })
    this.#evictOldDirectories()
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
    for (const map of [
      this.#jobs,
      this.#directories,
      this.#pathByTable,
      this.#flushes,
      this.#waiting,
      this.#tasks,
    ])
      map.clear()
    this.#userExports = null
    for (const job of running) this.#jobs.set(job.number, job)
    this.#epoch++
    this.commit()
  }

  /** M22: job numbers continue above those of every old group, and only the meta group has schema jobs. */
  beginGroup(lastJob: number, keepsSchemaJobs: boolean): void {
    this.#lastJob = lastJob
    if (!keepsSchemaJobs) for (const map of [this.#jobs, this.#schemaJobs]) map.clear()
    this.forgetFiles()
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
    this.#userExports = null
    this.#committedEpoch = ++this.#epoch
  }

  save(writer: ByteWriter): void {
    writer.list(this.storages, (one) => writeStorage(writer, one))
    writer.u64(this.#lastJob)
    writer.list(this.jobs, (one) => writeJob(writer, one))
    const directories = [...this.#directories.values()].sort((a, b) => (a.folder < b.folder ? -1 : 1))
    writer.list(directories, (one) => writeExportDirectory(writer, one))
  }

  /** `reader` is null if the saved state predates Parquet export. */
  load(reader: ByteReader | null): void {
    for (const map of this.#maps) map.clear()
    this.changedDirectories.lose()
    this.#userExports = null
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
      if (isFlush(job) && isUnfinished(job)) this.#updateQueue(job, false)
      if (isTask(job) && isUnfinished(job)) this.#tasks.set(job.number, job)
      if (job.kind === 'schema' && isUnfinished(job)) this.#schemaJobs.set(job.tableId, job.number)
    }
    for (let left = reader.u32(); left > 0; left--) {
      const directory = readExportDirectory(reader)
      this.#directories.set(directory.folder, directory)
      if (directory.tableId !== 0) this.#pathByTable.set(directory.tableId, directory.folder)
    }
  }

  get #maps(): readonly Pick<UndoMap<string, unknown>, 'commit' | 'rollBack' | 'clear'>[] {
    return [
      this.#storages,
      this.#jobs,
      this.#directories,
      this.#pathByTable,
      this.#flushes,
      this.#waiting,
      this.#schemaJobs,
      this.#tasks,
    ]
  }

  /** Adds a flush to the queue of its table, or removes it. */
  #updateQueue({ tableId, number }: TableJob, isFinished: boolean): void {
    const first = this.#flushes.get(tableId)
    const second = this.#waiting.get(tableId)
    if (!isFinished) (first === null || first === number ? this.#flushes : this.#waiting).set(tableId, number)
    else if (number === second) this.#waiting.delete(tableId)
    else if (number === first) {
      if (second === null) this.#flushes.delete(tableId)
      else this.#flushes.set(tableId, second)
      this.#waiting.delete(tableId)
    }
  }

  #nextJob(stampMs: number): number {
    const from = Math.max(this.#lastJob + 1, (stampMs - JOBS_SINCE_MS) * JOBS_PER_MS)
    this.#lastJob = firstOwnNumber(from, this.#identity)
    return this.#lastJob
  }

  /** Evicts old jobs in batches. Unfinished ones stay, except for cleanups; each table has at most three. */
  #evictOldJobs(): void {
    const unfinished = this.#flushes.size + this.#waiting.size + this.#schemaJobs.size + this.#tasks.size
    // Exports of user data stay until they expire.
    const others = this.#jobs.size - unfinished - this.userExports.filter((job) => !isUnfinished(job)).length
    if (others <= limits.sqlJobs) return
    const old = this.jobs.filter(
      (job) => job.kind === 'cleanup' || (!isUnfinished(job) && job.kind !== 'user_export'),
    )
    for (const { number } of old.slice(0, others - limits.sqlJobs + JOB_EVICTION_BATCH))
      this.#jobs.delete(number)
  }

  /** Directories without a table are remembered so that their file numbers are not reused. */
  #evictOldDirectories(): void {
    if (this.#directories.size - this.#pathByTable.size <= limits.formerFolders) return
    const former = [...this.#directories.values()].filter(({ tableId }) => tableId === 0)
    former.sort((a, b) => a.updatedMs - b.updatedMs || (a.folder < b.folder ? -1 : 1))
    this.#directories.delete(must(former[0], 'directory without a table').folder)
  }
}
