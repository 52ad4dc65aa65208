/** Manifest file I/O: reads the file, and replaces it atomically (write, sync, rename, sync the directory). */
import { errorCode } from '../../lib/coded-error.ts'
import { readFileIfPresent, writeAndSyncFile } from '../atomic-file.ts'
import type { Callback, Disk } from '../disk.ts'
import { MANIFEST_NAME, MANIFEST_NEW_NAME } from './file-names.ts'

/**
 * The result of a replacement. `lost`: nothing changed, and it may be retried. `unknown`: either manifest may survive a
 * crash, so the files of both must be kept and this process must exit.
 */
export type ManifestWriteResult =
  | { readonly kind: 'durable' }
  | { readonly kind: 'lost'; readonly error: Error }
  | { readonly kind: 'unknown'; readonly error: Error }

/** The bytes of the manifest, or null when there is none. */
export function readManifestFile(disk: Disk, folder: string, done: Callback<Buffer | null>): void {
  readFileIfPresent(disk, `${folder}/${MANIFEST_NAME}`, done)
}

export function replaceManifestFile(
  disk: Disk,
  folder: string,
  bytes: Buffer,
  done: (result: ManifestWriteResult) => void,
): void {
  const path = `${folder}/${MANIFEST_NEW_NAME}`
  writeAndSyncFile(disk, path, bytes, (error) => {
    if (error !== null) return done({ kind: 'lost', error })
    disk.rename(path, `${folder}/${MANIFEST_NAME}`, (renameError) => {
      if (renameError !== null) {
        const kind = errorCode(renameError) === 'ENOSPC' ? 'lost' : 'unknown'
        return done({ kind, error: renameError })
      }
      disk.syncFolder(folder, (syncError) => {
        done(syncError === null ? { kind: 'durable' } : { kind: 'unknown', error: syncError })
      })
    })
  })
}
