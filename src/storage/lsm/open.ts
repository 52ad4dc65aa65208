/**
 * Store startup: opens the manifest, or the pending one of an unfinished snapshot install (R10), and its SSTables.
 * Files named by neither manifest are leftovers of jobs and transfers. They are removed, but only after both manifests
 * have been read.
 */

import type { LogFields } from '../../lib/logger.ts'
import { directoryOf } from '../atomic-file.ts'
import type { Callback, Disk } from '../disk.ts'
import { type CallbackStep, steps } from '../steps.ts'
import type { BlockCache } from './block-cache.ts'
import { orCorrupt } from './errors.ts'
import { isStoreFile, MANIFEST_NAME, numberOf } from './file-names.ts'
import {
  decodeManifest,
  EMPTY_MANIFEST,
  encodeManifest,
  type Manifest,
  manifestSSTables,
} from './manifest.ts'
import { readManifestFile, replaceManifestFile } from './manifest-file.ts'
import type { PageCacheReader } from './page-cache-reader.ts'
import { SSTableSet } from './sstable-set.ts'
import type { StoreOptions } from './types.ts'
import { LsmVersion } from './version.ts'

export interface OpenedFiles {
  readonly version: LsmVersion
  readonly tables: SSTableSet
}

export interface OpenFilesOptions extends StoreOptions {
  readonly cache: BlockCache
  readonly warmBlocks: PageCacheReader
  readonly warn: (message: string, fields: LogFields) => void
}

/** Fails with CORRUPT (with file and offset) if stored data is damaged, or with a system error. */
export function openFiles(options: OpenFilesOptions, done: Callback<OpenedFiles>): void {
  const opening = new StoreOpener(options)
  steps(opening.steps(), (error) => {
    if (error === null) done(null, opening.result())
    else opening.tables.close(() => done(error, undefined))
  })
}

class StoreOpener {
  readonly tables: SSTableSet
  readonly #options: OpenFilesOptions
  #names: readonly string[] = []
  #stored: Manifest = EMPTY_MANIFEST
  /** The manifest to open: the stored one or the pending one. */
  #manifest: Manifest = EMPTY_MANIFEST

  constructor(options: OpenFilesOptions) {
    this.#options = options
    this.tables = new SSTableSet(options)
  }

  steps(): CallbackStep[] {
    const { disk, folder } = this.#options
    return [
      (next) => disk.makeFolder(folder, next),
      (next) => disk.syncFolder(directoryOf(folder), next),
      // A killed process may have renamed the manifest without a sync. Sync before removing the old one's files.
      (next) => disk.syncFolder(folder, next),
      (next) => this.#list(disk, folder, next),
      (next) => this.#read(disk, folder, next),
      (next) => this.#choose(next),
      (next) => this.#removeLeftovers(next),
      (next) => this.tables.open(manifestSSTables(this.#manifest), (error, _) => next(error)),
      (next) => this.#redoInstall(disk, folder, next),
    ]
  }

  result(): OpenedFiles {
    const version = new LsmVersion(this.#manifest, this.tables.byName)
    return { version, tables: this.tables }
  }

  #list(disk: Disk, folder: string, next: Callback): void {
    disk.list(folder, (error, names) => {
      if (error === null) this.#names = names
      next(error)
    })
  }

  #read(disk: Disk, folder: string, next: Callback): void {
    readManifestFile(disk, folder, (error, bytes) => {
      if (error !== null || bytes === null) return next(error)
      const stored = orCorrupt(() => decodeManifest(bytes, `${folder}/${MANIFEST_NAME}`))
      if (stored instanceof Error) return next(stored)
      this.#stored = stored
      next(null)
    })
  }

  #choose(next: Callback): void {
    const { pendingInstall, filePrefix } = this.#options
    this.#manifest = this.#stored
    const failure = orCorrupt(() => {
      const pending = pendingInstall === null ? null : decodeManifest(pendingInstall, 'install record')
      if (pending !== null && pending.index > this.#stored.index) this.#manifest = pending
      return null
    })
    const used = this.#names.map((name) => numberOf(name, filePrefix))
    const nextFile = Math.max(
      this.#stored.nextFile,
      this.#manifest.nextFile,
      ...used.map((number) => number + 1),
    )
    this.#manifest = { ...this.#manifest, nextFile }
    next(failure)
  }

  #removeLeftovers(next: Callback): void {
    const named = new Set([this.#stored, this.#manifest].flatMap(manifestSSTables).map((info) => info.name))
    this.tables.removeFiles(this.#names.filter((name) => isStoreFile(name) && !named.has(name)))
    this.tables.whenRemoved(() => next(null))
  }

  /** Redoes R10 step 3: the pending manifest replaces the stored one, and then the old files are removed. */
  #redoInstall(disk: Disk, folder: string, next: Callback): void {
    if (this.#manifest.index === this.#stored.index) return next(null)
    replaceManifestFile(disk, folder, encodeManifest(this.#manifest), (result) => {
      if (result.kind !== 'durable') return next(result.error)
      const named = new Set(manifestSSTables(this.#manifest).map((info) => info.name))
      const old = manifestSSTables(this.#stored).map((info) => info.name)
      this.tables.removeFiles(old.filter((name) => !named.has(name)))
      this.tables.whenRemoved(() => next(null))
    })
  }
}
