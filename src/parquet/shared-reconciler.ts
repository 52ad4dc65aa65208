/**
 * SharedReconciler: keeps this node's export directories of shared tables consistent with the replicated state
 * (reconcile.ts).
 */

import type { Group } from '../api/group.ts'
import { isPerOwner } from '../engine/tables/maintenance/directories.ts'
import { decodeFile, type ExportFileInfo } from '../engine/tables/maintenance/job-steps.ts'
import type { TablesView } from '../engine/tables/tables.ts'
import type { Logger } from '../lib/logger.ts'
import { limits } from '../protocol/limits.ts'
import { kinds, TableKeyspace } from '../sql/rows/storage-keys.ts'
import type { Callback } from '../storage/disk.ts'
import type { ExportDestination } from './destinations/destination.ts'
import { manifestText } from './manifest.ts'

/** The most files of one table that are considered. */
const FILES_MAX = 1_000_000
/** The delay before a directory that could not be reconciled is tried again. */
const RETRY_MS = 10_000

export interface ReconcilerOptions {
  readonly destination: ExportDestination
  readonly tables: TablesView
  readonly group: Pick<Group, 'readRange' | 'state'>
  readonly logger: Logger
}

export class SharedReconciler {
  readonly #options: ReconcilerOptions
  /** For each directory, the version that this node has reconciled. */
  readonly #reconciled = new Map<string, number>()
  readonly #failed = new Map<string, number>()
  /** Directories that may contain orphaned files. */
  readonly #dirty = new Set<string>()
  /** When the first failed directory is retried; Infinity if there is none. */
  #retryMs = Number.POSITIVE_INFINITY
  /** The manifest.json of recently reconciled directories, for system.manifest. */
  readonly #manifests = new Map<string, string>()
  #textBytes = 0
  #isBusy = false
  /** The epoch of the export state when all directories were last reconciled. */
  #epoch = -1

  constructor(options: ReconcilerOptions) {
    this.#options = options
  }

  isReconciled(folder: string): boolean {
    const archive = this.#options.tables.maintenance.directory(folder)
    return archive === null || this.#reconciled.get(folder) === archive.version
  }

  /** Returns '' if the text is not cached, even though the file exists. */
  manifestOf(folder: string): string {
    return this.#manifests.get(folder) ?? ''
  }

  hasFailed(folder: string): boolean {
    return this.#failed.has(folder)
  }

  /** A file was added to the directory and may have become an orphan. */
  markDirty(folder: string): void {
    this.#dirty.add(folder)
    this.#epoch = -1
  }

  tick(nowMs: number): void {
    const { maintenance } = this.#options.tables
    if (this.#isBusy || (maintenance.epoch === this.#epoch && nowMs < this.#retryMs)) return
    for (const { folder, version } of maintenance.directories) {
      if (isPerOwner(folder) || !this.#options.destination.has(folder)) continue
      const retryMs = this.#failed.get(folder)
      const isDone =
        this.#reconciled.get(folder) === version && !this.#dirty.has(folder) && retryMs === undefined
      if (isDone || (retryMs ?? 0) > nowMs) continue
      this.#isBusy = true
      this.#dirty.delete(folder)
      this.#reconcile(folder, (error) => {
        this.#isBusy = false
        if (error === null) this.#failed.delete(folder)
        else this.#fail(folder, error, nowMs)
      })
      return
    }
    for (const folder of this.#failed.keys())
      if (maintenance.directory(folder) === null) this.#failed.delete(folder)
    this.#epoch = maintenance.epoch
    this.#retryMs = Math.min(...this.#failed.values())
  }

  #fail(folder: string, error: Error, nowMs: number): void {
    const { logger, destination } = this.#options
    if (!this.#failed.has(folder)) {
      logger.warn('Cannot bring a Parquet directory up to date', {
        event: 'parquet_reconcile_failed',
        folder: destination.pathOf(folder),
        error: error.message,
      })
    }
    this.#failed.set(folder, nowMs + RETRY_MS)
  }

  #reconcile(folder: string, done: Callback): void {
    const { tables, group } = this.#options
    const { tableId = 0, version } = tables.maintenance.directory(folder) ?? {}
    if (tableId === 0) return this.#compare(folder, [], done)
    const { from, to } = TableKeyspace.ofRecord(tableId, '').range(kinds.file)
    group.readRange({ from, to }, FILES_MAX, (error, rows) => {
      // A file that was committed during the read would look like an orphan, so a later tick starts again.
      if (error !== null || tables.maintenance.directory(folder)?.version !== version) return done(error)
      this.#compare(
        folder,
        rows.map(({ value }) => decodeFile(value)),
        done,
      )
    })
  }

  #compare(folder: string, files: readonly ExportFileInfo[], done: Callback): void {
    const { tables } = this.#options
    const archive = tables.maintenance.directory(folder)
    if (archive === null) return done(null)
    const { next, version, tableId } = archive
    const writing = tables.maintenance.flushOf(tableId)?.file ?? -1
    const table = tables.definitions.tableById(tableId)
    const text = table === null ? '' : manifestText({ table, user: null, ...archive }, files)
    this.#cacheManifest(folder, text)
    const manifest = table === null ? null : { version, text }
    this.#options.destination.reconcile({ folder, next, writing, files, manifest }, (failure) => {
      if (failure === null) this.#reconciled.set(folder, version)
      done(failure)
    })
  }

  #cacheManifest(folder: string, text: string): void {
    this.#textBytes -= this.#manifests.get(folder)?.length ?? 0
    this.#manifests.delete(folder)
    if (text === '' || this.#textBytes + text.length > limits.manifestBytes) return
    this.#manifests.set(folder, text)
    this.#textBytes += text.length
  }
}
