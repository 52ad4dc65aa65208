/**
 * SharedReconciler: keeps this node's export directories of shared tables consistent with the replicated state
 * (folder-order.ts).
 */

import type { Group } from '../../api/group.ts'
import { isOfOwners } from '../../engine/tables/parquet/folders.ts'
import { decodeFile, type FileFacts } from '../../engine/tables/parquet/job-steps.ts'
import type { TablesView } from '../../engine/tables/tables.ts'
import type { Logger } from '../../lib/logger.ts'
import { limits } from '../../protocol/limits.ts'
import { kinds, TablePlaces } from '../../sql/rows/places.ts'
import type { Callback } from '../../storage/disk.ts'
import { bringInOrder, type OrderHost } from './folder-order.ts'
import { manifestText } from './manifest.ts'

/** The most files of one table that are considered. */
const FILES_MAX = 1_000_000
/** The delay before a directory that could not be reconciled is tried again. */
const REST_MS = 10_000

export interface FileKeeperOptions extends OrderHost {
  readonly tables: TablesView
  readonly group: Pick<Group, 'readRange'>
  readonly logger: Logger
}

export class FileKeeper {
  readonly #options: FileKeeperOptions
  /** For each directory, the version that this node has reconciled. */
  readonly #settled = new Map<string, number>()
  readonly #failed = new Map<string, number>()
  /** Directories that may contain orphaned files. */
  readonly #again = new Set<string>()
  /** When the first failed directory is retried; Infinity if there is none. */
  #retryMs = Number.POSITIVE_INFINITY
  /** The manifest.json of recently reconciled directories, for system.manifest. */
  readonly #texts = new Map<string, string>()
  #textBytes = 0
  #isBusy = false
  /** The epoch of the export state when all directories were last reconciled. */
  #epoch = -1

  constructor(options: FileKeeperOptions) {
    this.#options = options
  }

  isSettled(folder: string): boolean {
    const archive = this.#options.tables.cold.archive(folder)
    return archive === null || this.#settled.get(folder) === archive.version
  }

  /** Returns '' if the text is not cached, even though the file exists. */
  manifestOf(folder: string): string {
    return this.#texts.get(folder) ?? ''
  }

  hasFailed(folder: string): boolean {
    return this.#failed.has(folder)
  }

  /** A file was added to the directory and may have become an orphan. */
  lookAgain(folder: string): void {
    this.#again.add(folder)
    this.#epoch = -1
  }

  tick(nowMs: number): void {
    const { cold } = this.#options.tables
    if (this.#isBusy || (cold.epoch === this.#epoch && nowMs < this.#retryMs)) return
    for (const { folder, version } of cold.archives) {
      if (isOfOwners(folder)) continue
      const retryMs = this.#failed.get(folder)
      const isDone =
        this.#settled.get(folder) === version && !this.#again.has(folder) && retryMs === undefined
      if (isDone || (retryMs ?? 0) > nowMs) continue
      this.#isBusy = true
      this.#again.delete(folder)
      this.#settle(folder, (error) => {
        this.#isBusy = false
        if (error === null) this.#failed.delete(folder)
        else this.#fail(folder, error, nowMs)
      })
      return
    }
    for (const folder of this.#failed.keys()) if (cold.archive(folder) === null) this.#failed.delete(folder)
    this.#epoch = cold.epoch
    this.#retryMs = Math.min(...this.#failed.values())
  }

  #fail(folder: string, error: Error, nowMs: number): void {
    const { logger, root } = this.#options
    if (!this.#failed.has(folder)) {
      logger.warn('A folder of table files is not as it should be', {
        folder: `${root.path}/${folder}`,
        error: error.message,
      })
    }
    this.#failed.set(folder, nowMs + REST_MS)
  }

  #settle(folder: string, done: Callback): void {
    const { tables, group } = this.#options
    const tableId = tables.cold.archive(folder)?.tableId ?? 0
    if (tableId === 0) return this.#compare(folder, tableId, [], done)
    const { from, to } = TablePlaces.ofRecord(tableId, '').range(kinds.file)
    group.readRange({ from, to }, FILES_MAX, (error, rows) => {
      if (error !== null) done(error)
      else
        this.#compare(
          folder,
          tableId,
          rows.map(({ value }) => decodeFile(value)),
          done,
        )
    })
  }

  /** `files` are valid only if the directory still belongs to the table. */
  #compare(folder: string, tableId: number, files: readonly FileFacts[], done: Callback): void {
    const { tables } = this.#options
    const archive = tables.cold.archive(folder)
    if (archive === null || archive.tableId !== tableId) return done(null)
    const { next, version } = archive
    const writing = tables.cold.flushOf(tableId)?.file ?? -1
    const table = tables.catalogue.tableById(tableId)
    const text = table === null ? '' : manifestText({ table, user: null, ...archive }, files)
    this.#remember(folder, text)
    const manifest = table === null ? null : { version, text }
    bringInOrder(this.#options, { folder, next, writing, files, manifest }, (failure) => {
      if (failure === null) this.#settled.set(folder, version)
      done(failure)
    })
  }

  #remember(folder: string, text: string): void {
    this.#textBytes -= this.#texts.get(folder)?.length ?? 0
    this.#texts.delete(folder)
    if (text === '' || this.#textBytes + text.length > limits.manifestBytes) return
    this.#texts.set(folder, text)
    this.#textBytes += text.length
  }
}
