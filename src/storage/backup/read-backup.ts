/** Backup reader: opens a stored backup as a source for a restore. */
import { must } from '../../lib/assert.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { limits } from '../../protocol/limits.ts'
import type { Callback } from '../disk.ts'
import { CorruptError } from '../lsm/errors.ts'
import { type BackupContents, decodeBackup } from './backup-file.ts'
import { decodeInto } from './decode-into.ts'
import { backupName, sstableObjectName } from './names.ts'
import { type BackupPart, type BackupSource, type BackupTarget, pathIn } from './types.ts'

/** The bytes of an object that one request reads. */
export const READ_BYTES = 1024 * 1024

export interface OpenedBackup extends BackupSource, BackupContents {
  /** The path of one of its SSTables, for messages. */
  fileOf(table: string): string
}

/**
 * `done` gets CORRUPT, with the file's name, if the descriptor is damaged, and ENOENT if it is missing. SSTables are
 * not checked in advance; their data is verified only by the whole-file checksum at the end.
 */
export function readBackup(target: BackupTarget, id: string, done: Callback<OpenedBackup>): void {
  readBackupFile(target, backupName(id), (error, contents) => {
    if (error !== null) return done(error, undefined)
    const tables = new Map(contents.tables.map((table) => [table.name, table]))
    const tableOf = (name: string): BackupPart => must(tables.get(name), 'SSTable of the backup')
    done(null, {
      ...contents,
      fileOf: (name) => pathIn(target, sstableObjectName(tableOf(name))),
      read: (name, offset, length, answer) => readSSTable(target, tableOf(name), offset, length, answer),
      release: () => {},
    })
  })
}

/** Reads a descriptor by object name, which also works for the marker of a backup in progress. */
export function readBackupFile(target: BackupTarget, name: string, done: Callback<BackupContents>): void {
  readObject(target, name, (error, bytes) => {
    if (error === null) decodeInto(() => decodeBackup(bytes, pathIn(target, name)), done)
    else done(error, undefined)
  })
}

function readSSTable(
  target: BackupTarget,
  table: BackupPart,
  offset: number,
  length: number,
  done: Callback<Buffer>,
): void {
  const name = sstableObjectName(table)
  const path = pathIn(target, name)
  const wanted = Math.min(length, Math.max(0, table.size - offset))
  target.read(name, offset, wanted, (error, bytes) => {
    if (errorCode(error) === 'ENOENT') done(new CorruptError(path, 0, 'the file is missing'), bytes)
    else if (error !== null) done(error, bytes)
    else if (bytes.length < wanted)
      done(new CorruptError(path, offset + bytes.length, 'the file is truncated'), bytes)
    else done(null, bytes)
  })
}

function readObject(target: BackupTarget, name: string, done: Callback<Buffer>): void {
  const chunks: Buffer[] = []
  let size = 0
  const more = (): void =>
    target.read(name, size, READ_BYTES, (error, bytes) => {
      if (error !== null) return done(error, bytes)
      chunks.push(bytes)
      size += bytes.length
      if (bytes.length < READ_BYTES) done(null, Buffer.concat(chunks))
      else if (size <= limits.backupFileBytes) more()
      else
        done(new CorruptError(pathIn(target, name), size, 'the file is too large to be a backup file'), bytes)
    })
  more()
}
