/**
 * Atomic replacement of a small file: write a temporary file, sync it, rename it, and sync the directory. After a crash
 * the file has either the old or the new content, and after `done` it has the new content.
 */
import type { Callback, Disk, DiskFile } from './disk.ts'
import { steps } from './steps.ts'

const SUFFIX = '.tmp'

/** The directory that contains `path`. */
export function directoryOf(path: string): string {
  const slash = path.lastIndexOf('/')
  if (slash < 0) return '.'
  return slash === 0 ? '/' : path.slice(0, slash)
}

/**
 * Durably replaces the content of `path` with `bytes`. On an error the old content remains. Concurrent writers of one
 * path each need their own `suffix` for the temporary file.
 */
export function writeFileAtomically(
  disk: Disk,
  path: string,
  bytes: Buffer,
  done: Callback,
  suffix = SUFFIX,
): void {
  const unfinished = `${path}${suffix}`
  steps(
    [
      (next) => writeAndSyncFile(disk, unfinished, bytes, next),
      (next) => disk.rename(unfinished, path, next),
      (next) => disk.syncFolder(directoryOf(path), next),
    ],
    done,
  )
}

/** The whole content of a file, or null when it does not exist. */
export function readFileIfPresent(disk: Disk, path: string, done: Callback<Buffer | null>): void {
  disk.open(path, 'read', (error, file) => {
    if (error === null) readWhole(file, done)
    else if ('code' in error && error.code === 'ENOENT') done(null, null)
    else done(error, null)
  })
}

/** Creates or overwrites a file and syncs it, but not its directory. */
export function writeAndSyncFile(disk: Disk, path: string, bytes: Buffer, done: Callback): void {
  disk.open(path, 'create', (error, file) => {
    if (error !== null) {
      done(error)
      return
    }
    steps(
      [(next) => file.truncate(0, next), (next) => file.write(0, [bytes], next), (next) => file.sync(next)],
      (failure) => file.close((closing) => done(failure ?? closing)),
    )
  })
}

function readWhole(file: DiskFile, done: Callback<Buffer | null>): void {
  const finish: Callback<Buffer> = (...completion) => file.close(() => done(...completion))
  file.size((error, size) => {
    if (error !== null) finish(error, undefined)
    else file.read(0, size, finish)
  })
}
