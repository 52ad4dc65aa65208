/**
 * OwnersReconciler: keeps this node's per-owner export directories of USER tables consistent with the replicated state
 * (folder-order.ts). Directories that a command has changed are reconciled at once. All are reconciled at startup, and
 * whenever the list of changes was lost. The directory of an owner without files is removed.
 */

import type { Archive } from '../../../engine/tables/parquet/definitions.ts'
import { isOfOwners, mayMeet } from '../../../engine/tables/parquet/folders.ts'
import { decodeFile } from '../../../engine/tables/parquet/job-steps.ts'
import {
  FILES_MAX,
  OwnerRecords,
  ownerOfRecord,
  ownerPart,
  readFolder,
} from '../../../engine/tables/parquet/owner-records.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import type { Clock } from '../../../lib/clock.ts'
import type { Callback } from '../../../storage/disk.ts'
import { inTurn } from '../../../storage/steps.ts'
import type { FileKeeperOptions } from '../file-keeper.ts'
import { bringInOrder } from '../folder-order.ts'
import { manifestText } from '../manifest.ts'
import { ownerFolder } from '../paths.ts'
import { findFolders, isFolderOf, ownerOfFolder } from './owner-folders.ts'

/** The number of owner records that are read together. */
const STRETCH = 100
/** The delay before a directory that could not be reconciled is tried again. */
const REST_MS = 10_000

/** The local state of one table's directories. */
interface Folders {
  readonly tableId: number
  /** Owners whose directories must be reconciled now. */
  readonly owners: Set<string>
  /** Owners whose directories could not be reconciled. */
  readonly failed: Set<string>
  /** A full pass over all owners has completed. */
  isWhole: boolean
  /** The number of failures that have been logged. */
  told: number
  /** When a failed full pass is retried. */
  restMs: number
}

export interface OwnersKeeperOptions extends FileKeeperOptions {
  readonly clock: Clock
}

export class OwnersKeeper {
  readonly #options: OwnersKeeperOptions
  /** Keyed by the table's directory. */
  readonly #folders = new Map<string, Folders>()
  /** Directories that may contain orphaned files. */
  readonly #again = new Set<string>()
  #losses = -1
  #isBusy = false
  /** The epoch of the export state when everything was last reconciled. */
  #epoch = -1
  #retryMs = Number.POSITIVE_INFINITY

  constructor(options: OwnersKeeperOptions) {
    this.#options = options
  }

  /** `folder` is a table's directory, as the replicated state names it. */
  isSettled(folder: string): boolean {
    const { cold } = this.#options.tables
    const archive = cold.archive(folder)
    const folders = this.#folders.get(folder)
    if (archive === null) return true
    if (folders?.tableId !== archive.tableId || this.#losses !== cold.changedFolders.losses) return false
    return folders.isWhole && folders.owners.size === 0 && !cold.changedFolders.has(folder)
  }

  hasFailed(folder: string): boolean {
    return (this.#folders.get(folder)?.failed.size ?? 0) > 0
  }

  /** A file was added to an owner's directory and may have become an orphan. */
  lookAgain(folder: string): void {
    this.#again.add(folder)
    this.#epoch = -1
  }

  tick(nowMs: number): void {
    const { cold } = this.#options.tables
    if (this.#isBusy || (cold.epoch === this.#epoch && nowMs < this.#retryMs)) return
    this.#epoch = cold.epoch
    this.#takeChanges(nowMs)
    for (const [folder, folders] of this.#folders) {
      const { owners, isWhole, restMs } = folders
      const isResting = !isWhole && restMs > nowMs
      if (isResting) this.#retryMs = Math.min(this.#retryMs, restMs)
      if (owners.size === 0 && (isWhole || isResting)) continue
      this.#isBusy = true
      this.#settle(folder, folders, (error) => {
        this.#isBusy = false
        this.#epoch = -1
        // Moves this table to the back, so that the others come first.
        this.#folders.delete(folder)
        this.#folders.set(folder, folders)
        if (error !== null) folders.restMs = nowMs + REST_MS
        this.#tell(folder, folders, error)
      })
      return
    }
  }

  /** Logs each failure only once. */
  #tell(folder: string, folders: Folders, error: Error | null): void {
    const count = folders.failed.size + (error === null ? 0 : 1)
    if (count > folders.told) {
      const reason = error?.message ?? `those of ${folders.failed.size} user(s) are in trouble`
      this.#options.logger.warn('Folders of table files are not as they should be', { folder, error: reason })
    }
    folders.told = count
  }

  #takeChanges(nowMs: number): void {
    const { cold } = this.#options.tables
    const { changedFolders } = cold
    if (this.#losses !== changedFolders.losses) this.#folders.clear()
    this.#losses = changedFolders.losses
    const changes = changedFolders.take()
    for (const folder of this.#folders.keys()) if (cold.archive(folder) === null) this.#folders.delete(folder)
    const isRetry = nowMs >= this.#retryMs
    if (isRetry) this.#retryMs = Number.POSITIVE_INFINITY
    for (const { folder, tableId } of cold.archives) {
      if (!isOfOwners(folder)) continue
      let folders = this.#folders.get(folder)
      if (folders?.tableId !== tableId) {
        folders = { tableId, owners: new Set(), failed: new Set(), isWhole: false, told: 0, restMs: 0 }
        this.#folders.set(folder, folders)
      }
      for (const owner of changes.get(folder) ?? []) folders.owners.add(owner)
      if (!isRetry) continue
      for (const owner of folders.failed) folders.owners.add(owner)
      folders.failed.clear()
    }
    for (const path of this.#again) this.#takeAgain(path)
  }

  /** Files from a running flush are checked after it ends, when most of them are committed. */
  #takeAgain(path: string): void {
    const { cold } = this.#options.tables
    for (const [folder, folders] of this.#folders) {
      if (!isFolderOf(folder, path)) continue
      const owner = ownerOfFolder(folder, path)
      if (cold.flushOf(folders.tableId)?.state === 'running') return
      if (owner === null) folders.isWhole = false
      else folders.owners.add(owner)
    }
    this.#again.delete(path)
  }

  #settle(folder: string, folders: Folders, done: Callback): void {
    const owners = [...folders.owners]
    if (owners.length === 0) return this.#settleAll(folder, folders, done)
    const settle = (owner: string, next: Callback): void =>
      this.#settleOwner(folder, folders, owner, (error) => {
        if (error === null) folders.owners.delete(owner)
        next(error)
      })
    inTurn(owners.slice(0, STRETCH), settle, done)
  }

  /** A failure for one owner does not affect the others. */
  #settleOwner(folder: string, folders: Folders, owner: string, done: Callback): void {
    const { group, tables } = this.#options
    const { tableId, failed } = folders
    const path = ownerFolder(folder, owner)
    const former = tables.cold.archive(folder)
    const end = (trouble: Error | null): void => {
      if (trouble !== null) {
        failed.add(owner)
        this.#retryMs = Math.min(this.#retryMs, this.#options.clock.monotonicMs() + REST_MS)
      }
      done(null)
    }
    // A file may arrive after its table was dropped.
    if (tableId === 0 && former?.tableId === 0) return this.#clear(former, path, former.next, end)
    const records = new OwnerRecords(tableId)
    const part = ownerPart(owner)
    const place = records.folder(part)
    group.readRange({ from: place, to: `${place}\0` }, 1, (error, [record]) => {
      if (error !== null) return done(error)
      const { from, to } = records.files(part)
      group.readRange({ from, to }, FILES_MAX, (failure, rows) => {
        if (failure !== null) return done(failure)
        const archive = tables.cold.archive(folder)
        const table = tables.catalogue.tableById(tableId)
        if (archive?.tableId !== tableId || table === null) return done(null)
        this.#again.delete(path)
        const files = rows.map(({ value }) => decodeFile(value))
        const held = readFolder(record?.value ?? null)
        const [user = owner] = owner.split('\x01')
        const text = held === null ? '' : manifestText({ table, user, ...held }, files)
        const manifest = held === null ? null : { version: held.version, text }
        const writing = tables.cold.flushOf(tableId)?.file ?? -1
        const order = { folder: path, next: archive.next, writing, files, manifest }
        bringInOrder(this.#options, order, (trouble) => {
          if (trouble !== null || held !== null) end(trouble)
          else this.#removeFolder(archive, path, done)
        })
      })
    })
  }

  /** Reconciles the directories of all owners with files, and then clears the orphaned directories. */
  #settleAll(folder: string, folders: Folders, done: Callback): void {
    const { root, group, tables } = this.#options
    const { cold, catalogue } = tables
    const { tableId } = folders
    const archive = cold.archive(folder)
    if (archive === null) return done(null)
    const writing = cold.flushOf(tableId)?.file ?? -1
    // Any file that is written from now on has at least this number.
    const end = writing < 0 ? archive.next : Math.min(writing, archive.next)
    const left = new Set<string>()
    const { from, to } = new OwnerRecords(tableId).range('folder')
    const next = (place: ByteString): void =>
      group.readRange({ from: place, to }, STRETCH, (error, records) => {
        if (error !== null) return done(error)
        const last = records.at(-1)
        if (last === undefined) return clear()
        const settle = ({ key }: { readonly key: ByteString }, after: Callback): void => {
          const owner = ownerOfRecord(key)
          left.delete(ownerFolder(folder, owner))
          this.#settleOwner(folder, folders, owner, after)
        }
        inTurn(records, settle, (failure) => (failure === null ? next(`${last.key}\0`) : done(failure)))
      })
    const clear = (): void => {
      let trouble: Error | null = null
      const clearOne = (path: string, after: Callback): void =>
        this.#clear(archive, path, end, (error) => {
          trouble ??= error
          after(null)
        })
      inTurn([...left], clearOne, () => {
        folders.isWhole = trouble === null
        done(trouble)
      })
    }
    findFolders(root, folder, (error, paths) => {
      if (error !== null) return done(error)
      for (const path of paths) left.add(path)
      if (catalogue.tableById(tableId) === null) clear()
      else next(from)
    })
  }

  /** Removes the files numbered below `end`, which are orphans. An owner who got files meanwhile comes next. */
  #clear(archive: Archive, path: string, end: number, done: Callback): void {
    const { cold } = this.#options.tables
    const isShared = [...cold.archives].some(
      ({ tableId, folder }) => tableId !== 0 && folder !== archive.folder && mayMeet(folder, path),
    )
    const order = {
      folder: path,
      next: end,
      writing: -1,
      files: [],
      manifest: isShared ? 'any' : null,
    } as const
    bringInOrder(this.#options, order, (error) => {
      if (error !== null || isShared) done(error)
      else this.#removeFolder(archive, path, done)
    })
  }

  /** Even an empty directory reveals a user name. It stays during a flush, which may be about to write to it. */
  #removeFolder({ tableId, folder }: Archive, path: string, done: Callback): void {
    const { root, tables } = this.#options
    if (tableId !== 0 && tables.cold.flushOf(tableId)?.state === 'running') {
      this.#again.add(path)
      return done(null)
    }
    const parts = path.split('/')
    const named = parts.slice(folder.split('/').findIndex(isOfOwners))
    const paths = named.map((_, i) => parts.slice(0, parts.length - i).join('/'))
    // A directory that is not empty holds other data, and stays.
    inTurn(paths, (each, next) => root.removeFolder(each, () => next(null)), done)
  }
}
