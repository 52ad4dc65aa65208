/** Copies a state into an empty store: first the SSTables, which are verified together, and then the manifest. */
import type { BackupSource } from '../../storage/backup/types.ts'
import type { Callback } from '../../storage/disk.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { decodeManifest, manifestSSTables } from '../../storage/lsm/manifest.ts'
import type { SSTableInfo } from '../../storage/lsm/sstable-format.ts'
import type { Store } from '../../storage/lsm/types.ts'
import { eachInSeries, steps } from '../../storage/steps.ts'

const CHUNK_BYTES = 1024 * 1024

export interface StateSource extends Pick<BackupSource, 'manifest' | 'read'> {
  /** The file that holds an SSTable, for error messages. */
  readonly fileOf?: (table: string) => string
}

export interface StateCopy {
  readonly from: StateSource
  readonly to: Store
  /** Reports that this many more bytes were copied. */
  readonly onBytes: (bytes: number) => void
}

export function copyState(copy: StateCopy, done: Callback): void {
  const { from, to } = copy
  const tables = manifestSSTables(decodeManifest(from.manifest))
  steps(
    [
      (next) => to.filesPresent(from.manifest, (error, _) => next(error)),
      (next) => eachInSeries(tables, (table, then) => copySSTable(copy, table, 0, then), next),
      (next) =>
        to.receiveComplete(from.manifest, (error) =>
          next(error === null ? null : withSourceName(error, from, tables)),
        ),
      (next) => to.install(from.manifest, next),
    ],
    done,
  )
}

/** Copies the rest of an SSTable, starting at `offset`. */
function copySSTable(copy: StateCopy, table: SSTableInfo, offset: number, done: Callback): void {
  const { from, to, onBytes } = copy
  const { name, size } = table
  if (offset === size) return done(null)
  from.read(name, offset, Math.min(CHUNK_BYTES, size - offset), (error, bytes) => {
    if (error !== null) return done(error)
    if (bytes.length === 0) return done(new CorruptError(fileOf(from, name), offset, 'the file is truncated'))
    to.receive(name, offset, bytes, (failure) => {
      if (failure !== null) return done(failure)
      onBytes(bytes.length)
      copySSTable(copy, table, offset + bytes.length, done)
    })
  })
}

/** The store's error names its own copy of a damaged SSTable. This names the source instead. */
function withSourceName(error: Error, from: StateSource, tables: readonly SSTableInfo[]): Error {
  const table =
    error instanceof CorruptError ? tables.find(({ name }) => error.file.includes(`/${name}`)) : undefined
  if (table === undefined) return error
  return new CorruptError(fileOf(from, table.name), 0, 'the file does not match its checksum')
}

export function fileOf(from: StateSource, table: string): string {
  return from.fileOf?.(table) ?? table
}
