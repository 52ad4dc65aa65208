/**
 * Reconciliation of one export directory with the replicated state: removes orphaned files, fetches missing ones, and
 * writes manifest.json. A file is removed only if its number has been allocated and it is neither committed nor being
 * written (Q17). A lagging node, or one that shares the directory, therefore keeps files that it does not know of yet.
 * Nothing is removed through a symbolic link that leads out of the storage.
 */

import type { ExportFileInfo } from '../engine/tables/maintenance/job-steps.ts'
import { errorCode } from '../lib/coded-error.ts'
import { parseJsonObject } from '../lib/json.ts'
import { readFileIfPresent } from '../storage/atomic-file.ts'
import type { Callback, Disk } from '../storage/disk.ts'
import { type CallbackStep, steps } from '../storage/steps.ts'
import type { FileFetcher } from './file-fetcher.ts'
import { fileName, fileNumber, MANIFEST } from './paths.ts'
import type { StorageRoot } from './storage-root.ts'

export interface ReconcileHost {
  readonly disk: Disk
  readonly root: StorageRoot
  readonly fetcher: Pick<FileFetcher, 'fetch'>
}

/** What a directory should contain. */
export interface DesiredDirectory {
  /** Relative to the storage root. */
  readonly folder: string
  /** All lower file numbers have been allocated. */
  readonly next: number
  /** The number of the file being written, or -1. */
  readonly writing: number
  readonly files: readonly ExportFileInfo[]
  /** Null if there should be no manifest; 'any' if it belongs to another table. */
  readonly manifest: ManifestFile | null | 'any'
}

interface ManifestFile {
  readonly version: number
  readonly text: string
}

export function reconcileDirectory(host: ReconcileHost, desired: DesiredDirectory, finished: Callback): void {
  const { root, fetcher } = host
  const { folder, files, manifest } = desired
  const isUnused = files.length === 0 && (manifest === null || manifest === 'any')
  const done = (error: Error | null): void => finished(isUnused && isForeign(error) ? null : error)
  root.list(folder, (error, names) => {
    if (error !== null) return done(error)
    const { orphans, missing } = compareDirectory(desired, names)
    steps(
      [
        (after) => (orphans.length === 0 ? after(null) : root.folder(folder, (failure, _) => after(failure))),
        // Another node that shares the directory may have removed them already.
        ...orphans.map(
          (name): CallbackStep =>
            (after) =>
              root.clear(`${root.path}/${folder}/${name}`, after),
        ),
        ...missing.map(
          (file): CallbackStep =>
            (after) =>
              fetcher.fetch({ folder, number: file.number }, file, 0, after),
        ),
        (after) => {
          if (manifest === null || manifest === 'any') after(null)
          else writeManifest(host, folder, manifest, after)
        },
      ],
      done,
    )
  })
}

/** Finds the names that must be removed from a directory, and the files that it lacks. */
export function compareDirectory(
  { next, writing, files, manifest }: DesiredDirectory,
  names: readonly string[],
): { readonly orphans: readonly string[]; readonly missing: readonly ExportFileInfo[] } {
  const numbers = new Set(files.map(({ number }) => number))
  const orphans = names.filter((name) => {
    const number = fileNumber(name)
    return number >= 0 && number < next && number !== writing && !numbers.has(number)
  })
  const hasNewer = names.some((name) => fileNumber(name) >= next)
  if (manifest === null && !hasNewer && names.includes(MANIFEST)) orphans.push(MANIFEST)
  const present = new Set(names)
  return { orphans, missing: files.filter(({ number }) => !present.has(fileName(number))) }
}

/** -1 if the manifest is absent or damaged. */
export function versionOfManifest(bytes: Buffer | null): number {
  return parseJsonObject<{ version: number }>(bytes?.toString() ?? '')?.version ?? -1
}

/** Whether a file, or a link that leads outside, is where our directory would be. */
function isForeign(error: Error | null): boolean {
  return ['ENOTDIR', 'LINK'].includes(errorCode(error) ?? '')
}

function writeManifest(
  { root, disk }: ReconcileHost,
  relative: string,
  { version, text }: ManifestFile,
  done: Callback,
): void {
  root.folder(relative, (error, folder) => {
    if (error !== null) return done(error)
    const path = `${folder}/${MANIFEST}`
    readFileIfPresent(disk, path, (failure, bytes) => {
      if (failure !== null) return done(failure)
      // In a shared directory, another node may have written a newer version.
      if (versionOfManifest(bytes) >= version) return done(null)
      root.write(path, Buffer.from(text), done)
    })
  })
}
