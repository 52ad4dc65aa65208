/**
 * Staged store: lets a store flush and compact without changing what its directory holds for the next start. Its
 * manifests go to a file of another name, and the SSTables that it began with stay. The staged state is then adopted or
 * discarded (M23). If neither happens, the next start removes the new SSTables as leftovers.
 */

import { must } from '../../lib/assert.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { crc32 } from '../../lib/crc32.ts'
import { readFileIfPresent, writeAndSyncFile } from '../atomic-file.ts'
import type { Callback, Disk, DiskFile } from '../disk.ts'
import { eachInSeries, mapValue, steps } from '../steps.ts'
import { CorruptError } from './errors.ts'
import { MANIFEST_NAME } from './file-names.ts'
import { decodeManifest, manifestSSTables } from './manifest.ts'
import type { SSTableInfo } from './sstable-format.ts'

const STAGED_NAME = 'manifest.staged'
const CHUNK_BYTES = 1024 * 1024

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

export function readStaged(disk: Disk, folder: string, done: Callback<Buffer>): void {
  readFileIfPresent(
    disk,
    `${folder}/${STAGED_NAME}`,
    mapValue(done, (bytes) => must(bytes, 'staged manifest')),
  )
}

export interface StagedCopy {
  /** The directories of two closed stores. */
  readonly from: string
  readonly to: string
  /** Those of `to`, as for stagingDisk(). Their SSTables must stay untouched, and equal names mean equal contents. */
  readonly manifests: readonly Buffer[]
}

/** Durably stages in one store what another has staged. */
export function copyStaged(disk: Disk, { from, to, manifests }: StagedCopy, done: Callback): void {
  const kept = new Set(
    manifests.flatMap((bytes) => manifestSSTables(decodeManifest(bytes))).map(({ name }) => name),
  )
  const copy = (table: SSTableInfo, next: Callback): void =>
    disk.open(`${from}/${table.name}`, 'read', (error, source) => {
      if (error !== null) return next(error)
      const end: Callback = (failure) => source.close(() => next(failure))
      disk.open(`${to}/${table.name}`, 'create', (failure, target) => {
        if (failure !== null) end(failure)
        else copyVerified(source, target, table, (problem) => target.close(() => end(problem)))
      })
    })
  readStaged(disk, from, (error, manifest) => {
    if (error !== null) return done(error)
    const tables = manifestSSTables(decodeManifest(manifest)).filter(({ name }) => !kept.has(name))
    steps(
      [
        (next) => eachInSeries(tables, copy, next),
        (next) => writeAndSyncFile(disk, `${to}/${STAGED_NAME}`, manifest, next),
        (next) => disk.syncFolder(to, next),
      ],
      done,
    )
  })
}

function copyVerified(source: DiskFile, target: DiskFile, table: SSTableInfo, done: Callback): void {
  const copyFrom = (offset: number, crc: number): void =>
    source.read(offset, CHUNK_BYTES, (error, bytes) => {
      if (error !== null) return done(error)
      if (bytes.length === 0)
        return crc === table.crc
          ? target.sync(done)
          : done(new CorruptError(source.path, 0, 'the file does not match its checksum'))
      target.write(offset, [bytes], (failure) =>
        failure === null ? copyFrom(offset + bytes.length, crc32(bytes, crc)) : done(failure),
      )
    })
  copyFrom(0, 0)
}
