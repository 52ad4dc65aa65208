/**
 * Staged store: lets a store flush and compact without changing what its directory holds for the next start. Its
 * manifests go to a file of another name, and the SSTables that it began with stay. The staged state is then adopted or
 * discarded (M23). If neither happens, the next start removes the new SSTables as leftovers.
 */
import { errorCode } from '../../lib/coded-error.ts'
import type { Callback, Disk } from '../disk.ts'
import { eachInSeries } from '../steps.ts'
import { MANIFEST_NAME } from './file-names.ts'
import { decodeManifest, manifestSSTables } from './manifest.ts'

const STAGED_NAME = 'manifest.staged'

/** The disk for the store in `folder`. `manifests` are those that a start could use: the stored and the pending one. */
export function stagingDisk(disk: Disk, folder: string, manifests: readonly Buffer[]): Disk {
  const tables = manifests.flatMap((bytes) => manifestSSTables(decodeManifest(bytes)))
  const kept = new Set(tables.map(({ name }) => `${folder}/${name}`))
  return {
    get isCold() {
      return disk.isCold
    },
    whenAhead: disk.whenAhead.bind(disk),
    open: disk.open.bind(disk),
    list: disk.list.bind(disk),
    entry: disk.entry.bind(disk),
    realPath: disk.realPath.bind(disk),
    makeFolder: disk.makeFolder.bind(disk),
    removeFolder: disk.removeFolder.bind(disk),
    syncFolder: disk.syncFolder.bind(disk),
    space: disk.space.bind(disk),
    lock: disk.lock.bind(disk),
    rename: (from, to, done) =>
      disk.rename(from, to === `${folder}/${MANIFEST_NAME}` ? `${folder}/${STAGED_NAME}` : to, done),
    remove: (path, done) => (kept.has(path) ? disk.entry(path, () => done(null)) : disk.remove(path, done)),
  }
}

/** Makes the staged state that of the closed store, unless that was done already. */
export function adoptStaged(disk: Disk, folder: string, done: Callback): void {
  disk.rename(`${folder}/${STAGED_NAME}`, `${folder}/${MANIFEST_NAME}`, (error) => {
    if (error === null || errorCode(error) === 'ENOENT') disk.syncFolder(folder, done)
    else done(error)
  })
}

/** Removes what the closed store has staged. Only the names of those SSTables may start with `filePrefix`. */
export function discardStaged(disk: Disk, folder: string, filePrefix: string, done: Callback): void {
  disk.list(folder, (error, names) => {
    if (error !== null) return done(error)
    const staged = names.filter((name) => name === STAGED_NAME || name.startsWith(`${filePrefix}-`))
    eachInSeries(staged, (name, next) => disk.remove(`${folder}/${name}`, next), done)
  })
}
