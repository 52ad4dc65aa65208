/** Recursive removal of a directory. Symbolic links are removed, not followed. */
import { errorCode } from '../lib/coded-error.ts'
import { directoryOf } from './atomic-file.ts'
import type { Callback, Disk } from './disk.ts'
import { eachInSeries } from './steps.ts'

/** The removal is durable when `done` runs. A missing path is no error. */
export function removeTree(disk: Disk, path: string, done: Callback): void {
  remove(disk, path, (error) => {
    if (error === null) disk.syncFolder(directoryOf(path), done)
    else done(errorCode(error) === 'ENOENT' ? null : error)
  })
}

function remove(disk: Disk, path: string, done: Callback): void {
  disk.entry(path, (error, entry) => {
    if (error !== null) return done(error)
    if (entry.kind !== 'folder') return disk.remove(path, done)
    disk.list(path, (failure, names) => {
      if (failure !== null) return done(failure)
      eachInSeries(
        names,
        (name, next) => remove(disk, `${path}/${name}`, next),
        (cause) => (cause === null ? disk.removeFolder(path, done) : done(cause)),
      )
    })
  })
}
