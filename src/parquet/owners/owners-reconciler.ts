/**
 * OwnersReconciler: keeps this node's per-owner export directories of USER tables consistent with the replicated state
 * (reconcile.ts). Directories that a command has changed are reconciled at once. All are reconciled at startup, and
 * whenever the list of changes was lost. The directory of an owner without files is removed.
 */

import type { ExportDirectory } from '../../engine/tables/maintenance/definitions.ts'
import { isPerOwner, mayCollide } from '../../engine/tables/maintenance/directories.ts'
import { decodeFile } from '../../engine/tables/maintenance/job-steps.ts'
import {
  FILES_MAX,
  OwnerRecords,
  ownerOfRecord,
  ownerPart,
  readOwnerDirectory,
} from '../../engine/tables/maintenance/owner-records.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import type { Callback } from '../../storage/disk.ts'
import { eachInSeries } from '../../storage/steps.ts'
import { manifestText } from '../manifest.ts'
import { ownerDirectory } from '../paths.ts'
import type { ReconcilerOptions } from '../shared-reconciler.ts'
import {
  findOwnerDirectories,
  isOfGroup,
  isOwnerDirectory,
  ownerOfDirectory,
  removeOwnerDirectory,
} from './owner-directories.ts'

/** The number of owner records that are read together. */
const BATCH_SIZE = 100
/** The delay before a directory that could not be reconciled is tried again. */
const RETRY_MS = 10_000

/** The local state of one table's directories. */
interface TableDirectories {
  readonly tableId: number
  /** Owners whose directories must be reconciled now. */
  readonly owners: Set<string>
  /** Owners whose directories could not be reconciled. */
  readonly failed: Set<string>
  /** A full pass over all owners has completed. */
  isWhole: boolean
  /** The number of failures that have been logged. */
  loggedFailures: number
  /** When a failed full pass is retried. */
  retryAtMs: number
}

export interface OwnersReconcilerOptions extends ReconcilerOptions {
  readonly clock: Clock
}

export class OwnersReconciler {
  readonly #options: OwnersReconcilerOptions
  /** Keyed by the table's directory. */
  readonly #folders = new Map<string, TableDirectories>()
  /** Directories that may contain orphaned files. */
  readonly #dirty = new Set<string>()
  #losses = -1
  #isBusy = false
  /** The epoch of the export state when everything was last reconciled. */
  #epoch = -1
  #retryMs = Number.POSITIVE_INFINITY

  constructor(options: OwnersReconcilerOptions) {
    this.#options = options
  }

  /** `folder` is a table's directory, as the replicated state names it. */
  isReconciled(folder: string): boolean {
    const { maintenance } = this.#options.tables
    const archive = maintenance.directory(folder)
    const folders = this.#folders.get(folder)
    if (archive === null) return true
    if (folders?.tableId !== archive.tableId || this.#losses !== maintenance.changedDirectories.losses)
      return false
    return folders.isWhole && folders.owners.size === 0 && !maintenance.changedDirectories.has(folder)
  }

  hasFailed(folder: string): boolean {
    const folders = this.#folders.get(folder)
    return folders !== undefined && (folders.failed.size > 0 || (!folders.isWhole && folders.retryAtMs > 0))
  }

  /** A file was added to an owner's directory and may have become an orphan. */
  markDirty(folder: string): void {
    this.#dirty.add(folder)
    this.#epoch = -1
  }

  tick(nowMs: number): void {
    const { maintenance } = this.#options.tables
    if (this.#isBusy || (maintenance.epoch === this.#epoch && nowMs < this.#retryMs)) return
    this.#epoch = maintenance.epoch
    this.#takeChanges(nowMs)
    for (const [folder, folders] of this.#folders) {
      const { owners, isWhole, retryAtMs } = folders
      const isBackingOff = !isWhole && retryAtMs > nowMs
      if (isBackingOff) this.#retryMs = Math.min(this.#retryMs, retryAtMs)
      if (owners.size === 0 && (isWhole || isBackingOff)) continue
      this.#isBusy = true
      this.#reconcile(folder, folders, (error) => {
        this.#isBusy = false
        this.#epoch = -1
        // Moves this table to the back, so that the others come first.
        this.#folders.delete(folder)
        this.#folders.set(folder, folders)
        if (error !== null) folders.retryAtMs = nowMs + RETRY_MS
        this.#logFailures(folder, folders, error)
      })
      return
    }
  }

  /** Logs each failure only once. */
  #logFailures(folder: string, folders: TableDirectories, error: Error | null): void {
    const count = folders.failed.size + (error === null ? 0 : 1)
    if (count > folders.loggedFailures) {
      const reason =
        error?.message ?? `the directories of ${folders.failed.size} user(s) could not be updated`
      this.#options.logger.warn('Cannot bring the Parquet directories of a table up to date', {
        event: 'parquet_reconcile_failed',
        folder,
        error: reason,
      })
    }
    folders.loggedFailures = count
  }

  #takeChanges(nowMs: number): void {
    const { maintenance } = this.#options.tables
    const { destination } = this.#options
    const { changedDirectories } = maintenance
    if (this.#losses !== changedDirectories.losses) this.#folders.clear()
    this.#losses = changedDirectories.losses
    const changes = changedDirectories.take((folder) => destination.has(folder))
    for (const folder of this.#folders.keys())
      if (maintenance.directory(folder) === null) this.#folders.delete(folder)
    const isRetry = nowMs >= this.#retryMs
    if (isRetry) this.#retryMs = Number.POSITIVE_INFINITY
    for (const { folder, tableId } of maintenance.directories) {
      if (!isPerOwner(folder) || !destination.has(folder)) continue
      let folders = this.#folders.get(folder)
      if (folders?.tableId !== tableId) {
        folders = {
          tableId,
          owners: new Set(),
          failed: new Set(),
          isWhole: false,
          loggedFailures: 0,
          retryAtMs: 0,
        }
        this.#folders.set(folder, folders)
      }
      for (const owner of changes.get(folder) ?? []) folders.owners.add(owner)
      if (!isRetry) continue
      for (const owner of folders.failed) folders.owners.add(owner)
      folders.failed.clear()
    }
    for (const path of this.#dirty) this.#takeDirty(path)
  }

  /** Files from a running flush are checked after it ends, when most of them are committed. */
  #takeDirty(path: string): void {
    const { maintenance } = this.#options.tables
    for (const [folder, folders] of this.#folders) {
      if (!isOwnerDirectory(folder, path) || !isOfGroup(folder, path, this.#options.group.state.sharding))
        continue
      const owner = ownerOfDirectory(folder, path)
      if (maintenance.flushOf(folders.tableId)?.state === 'running') return
      if (owner === null) folders.isWhole = false
      else folders.owners.add(owner)
    }
    this.#dirty.delete(path)
  }

  #reconcile(folder: string, folders: TableDirectories, done: Callback): void {
    const owners = [...folders.owners]
    if (owners.length === 0) return this.#reconcileAll(folder, folders, done)
    const reconcile = (owner: string, next: Callback): void =>
      this.#reconcileOwner(folder, folders, owner, (error) => {
        if (error === null) folders.owners.delete(owner)
        next(error)
      })
    eachInSeries(owners.slice(0, BATCH_SIZE), reconcile, done)
  }

  /** A failure for one owner does not affect the others. */
  #reconcileOwner(folder: string, folders: TableDirectories, owner: string, done: Callback): void {
    const { group, tables } = this.#options
    const { tableId, failed } = folders
    const path = ownerDirectory(folder, owner, group.state.sharding.count)
    // These are taken before the reads, or a file that is committed meanwhile would look like an orphan.
    const former = tables.maintenance.directory(folder)
    const writing = tables.maintenance.flushOf(tableId)?.file ?? -1
    const end = (problem: Error | null): void => {
      if (problem !== null) {
        failed.add(owner)
        this.#retryMs = Math.min(this.#retryMs, this.#options.clock.monotonicMs() + RETRY_MS)
      }
      done(null)
    }
    // A file may arrive after its table was dropped.
    if (tableId === 0 && former?.tableId === 0) return this.#clear(former, path, former.next, end)
    const records = new OwnerRecords(tableId)
    const part = ownerPart(owner)
    const key = records.folder(part)
    group.readRange({ from: key, to: `${key}\0` }, 1, (error, found) => {
      if (error !== null) return done(error)
      const [record] = found
      const { from, to } = records.files(part)
      group.readRange({ from, to }, FILES_MAX, (failure, rows) => {
        if (failure !== null) return done(failure)
        const archive = tables.maintenance.directory(folder)
        const table = tables.definitions.tableById(tableId)
        if (archive?.tableId !== tableId || table === null) return done(null)
        this.#dirty.delete(path)
        const files = rows.map(({ value }) => decodeFile(value))
        const held = readOwnerDirectory(record?.value ?? null)
        const [user = owner] = owner.split('\x01')
        const text = held === null ? '' : manifestText({ table, user, ...held }, files)
        const manifest = held === null ? null : { version: held.version, text }
        const order = { folder: path, next: former?.next ?? 0, writing, files, manifest }
        this.#options.destination.reconcile(order, (problem) => {
          if (problem !== null || held !== null) end(problem)
          else this.#removeFolder(archive, path, done)
        })
      })
    })
  }

  /** Reconciles the directories of all owners with files, and then clears the orphaned directories. */
  #reconcileAll(folder: string, folders: TableDirectories, done: Callback): void {
    const { destination, group, tables } = this.#options
    const { maintenance, definitions } = tables
    const { tableId } = folders
    const archive = maintenance.directory(folder)
    if (archive === null) return done(null)
    const writing = maintenance.flushOf(tableId)?.file ?? -1
    // Any file that is written from now on has at least this number.
    const end = writing < 0 ? archive.next : Math.min(writing, archive.next)
    const left = new Set<string>()
    const { from, to } = new OwnerRecords(tableId).range('folder')
    const next = (key: ByteString): void =>
      group.readRange({ from: key, to }, BATCH_SIZE, (error, records) => {
        if (error !== null) return done(error)
        const last = records.at(-1)
        if (last === undefined) return clear()
        const reconcile = ({ key }: { readonly key: ByteString }, after: Callback): void => {
          const owner = ownerOfRecord(key)
          left.delete(ownerDirectory(folder, owner, group.state.sharding.count))
          this.#reconcileOwner(folder, folders, owner, after)
        }
        eachInSeries(records, reconcile, (failure) =>
          failure === null ? next(`${last.key}\0`) : done(failure),
        )
      })
    const clear = (): void => {
      let problem: Error | null = null
      const clearOne = (path: string, after: Callback): void =>
        this.#clear(archive, path, end, (error) => {
          problem ??= error
          after(null)
        })
      eachInSeries([...left], clearOne, () => {
        folders.isWhole = problem === null
        done(problem)
      })
    }
    findOwnerDirectories(destination, folder, (error, paths) => {
      if (error !== null) return done(error)
      for (const path of paths) if (isOfGroup(folder, path, group.state.sharding)) left.add(path)
      if (definitions.tableById(tableId) === null) clear()
      else next(from)
    })
  }

  /** Removes the files numbered below `end`, which are orphans. An owner who got files meanwhile comes next. */
  #clear(archive: ExportDirectory, path: string, end: number, done: Callback): void {
    const { maintenance } = this.#options.tables
    const isShared = [...maintenance.directories].some(
      ({ tableId, folder }) => tableId !== 0 && folder !== archive.folder && mayCollide(folder, path),
    )
    const order = {
      folder: path,
      next: end,
      writing: -1,
      files: [],
      manifest: isShared ? 'any' : null,
    } as const
    this.#options.destination.reconcile(order, (error) => {
      if (error !== null || isShared) done(error)
      else this.#removeFolder(archive, path, done)
    })
  }

  /** Even an empty directory reveals a user name. It stays during a flush, which may be about to write to it. */
  #removeFolder({ tableId, folder }: ExportDirectory, path: string, done: Callback): void {
    const { destination, tables } = this.#options
    if (tableId !== 0 && tables.maintenance.flushOf(tableId)?.state === 'running') {
      this.#dirty.add(path)
      return done(null)
    }
    removeOwnerDirectory(destination, folder, path, done)
  }
}
